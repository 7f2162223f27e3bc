// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Aged returns a copy of receivers that were observed some time ago, and adds the elapsed time to
// each receiver's period of silence. If stale receivers were treated as current, a primary that has
// been voted out would appear to keep its standbys forever (W3).
func Aged(receivers []ha.Receiver, by time.Duration) []ha.Receiver {
	aged := slices.Clone(receivers)
	for i := range aged {
		aged[i].Silent += by
	}
	return aged
}
