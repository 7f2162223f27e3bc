// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"time"

	"github.com/gausskit/gausskit/ha/hatest"
)

// gap runs until another row is acknowledged, and returns how long that took.
func gap(c *hatest.Cluster, limit time.Duration) time.Duration {
	began, acked := c.Now(), c.Acked()
	for c.Acked() == acked && c.Now() < began+2*limit {
		c.Run(5 * time.Millisecond)
	}
	return c.Now() - began
}
