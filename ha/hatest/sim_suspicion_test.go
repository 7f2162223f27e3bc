// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hatest_test

import (
	"testing"
	"time"
)

// TestSilentPrimaryIsReplacedAtOnce covers a WAL receiver that times out just after its member has
// reported the primary as suspect. The timeout makes the member observe its server again. The
// member must keep suspecting the primary; otherwise the election would be aborted, and the
// failover would be delayed by SuspectAfter.
func TestSilentPrimaryIsReplacedAtOnce(t *testing.T) {
	set := asking(false)
	limit := set.WithDefaults().SuspectAfter * 3 / 2
	for seed := range uint64(60) { // in three of these seeds, two receivers time out at the critical moment
		c := sighted(t, seed, set)
		p := c.Primary()
		c.HangServer(p)
		c.Freeze(p)
		if took := gap(c, time.Minute); took > limit {
			t.Errorf("seed %d: %v without writes, at most %v", seed, took, limit)
		}
		if err := c.Broken(); err != nil {
			t.Fatal(err)
		}
	}
}
