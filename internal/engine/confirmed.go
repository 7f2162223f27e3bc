// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"fmt"

	"github.com/gausskit/gausskit/ha"
)

// LacksConfirmed returns the error for a server whose WAL ends before ha.StartSpec.Confirmed.
func LacksConfirmed(end, confirmed ha.LSN) error {
	return fmt.Errorf("%w: it ends at %v instead of %v, as after a restore from a snapshot", ha.ErrLostWAL, end, confirmed)
}
