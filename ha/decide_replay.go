// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"errors"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/internal/replay"
)

// Record is a decision with its complete input. It can be stored as JSON and replayed on any
// machine; see [Record.Replay]. It contains names, addresses, and the output of the engine, the
// store and the hook. This package puts no secrets into it.
type Record struct {
	Input    Input    `json:"input"`
	Decision Decision `json:"decision"`
}

// ErrReplay means that replaying a record produced a different decision. The error that wraps it
// names the fields that differ.
var ErrReplay = errors.New("ha: the replayed decision differs from the recorded one")

// Replay runs [Decide] on the record's input and compares the result with the recorded decision as
// JSON. The wording of messages is ignored, because it changes between releases. A custom [Policy]
// is not serialized, so set Input.Policy first.
func (r *Record) Replay() error {
	differ, err := replay.Differences(Decide(&r.Input), r.Decision)
	if err != nil {
		return fmt.Errorf("ha: replay: %w", err)
	}
	if differ != nil {
		return fmt.Errorf("%w: %s", ErrReplay, strings.Join(differ, "; "))
	}
	return nil
}
