// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Aged returns a copy of a cached list of WAL receivers, with the age of the list added to the time
// since each receiver last replied. Without this adjustment, a primary that has been voted out
// would appear to have connected standbys forever (rule W3).
func Aged(receivers []ha.Receiver, by time.Duration) []ha.Receiver {
	aged := slices.Clone(receivers)
	for i := range aged {
		aged[i].Silent += by
	}
	return aged
}
