// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Aged returns a copy of receivers, observed some time ago, with that time added to their silence.
// Treated as current, stale receivers would vouch forever for a primary that has been outvoted
// (W3).
func Aged(receivers []ha.Receiver, by time.Duration) []ha.Receiver {
	aged := slices.Clone(receivers)
	for i := range aged {
		aged[i].Silent += by
	}
	return aged
}
