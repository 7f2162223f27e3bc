// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Aged are the standbys that a server showed so long ago. Nothing was heard of them since: taken
// for news, they would vouch for ever for a primary that was outvoted (W3).
func Aged(receivers []ha.Receiver, by time.Duration) []ha.Receiver {
	aged := slices.Clone(receivers)
	for i := range aged {
		aged[i].Silent += by
	}
	return aged
}
