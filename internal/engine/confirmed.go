// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"fmt"

	"github.com/gausskit/gausskit/ha"
)

// LacksConfirmed returns the error for a primary whose WAL ends before ha.StartSpec.Confirmed. It wraps
// ha.ErrNeedsRejoin, so that the manager releases the leader lock instead of trying again.
func LacksConfirmed(end, confirmed ha.LSN) error { return &shortWAL{end, confirmed} }

type shortWAL struct{ end, confirmed ha.LSN }

func (e *shortWAL) Error() string {
	return fmt.Sprintf("its WAL ends at %v, but a standby has received WAL up to %v, as after a restore from a snapshot; it does not resume as the primary", e.end, e.confirmed)
}

func (e *shortWAL) Unwrap() error { return ha.ErrNeedsRejoin }
