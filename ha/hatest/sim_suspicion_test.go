// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"testing"
	"time"
)

// TestSilentPrimaryIsReplacedAtOnce: the receivers give a lost machine up a moment after their
// members have said that they doubt it, and the members look once more. Nobody takes the doubt
// back for that: the others would end the election, and the next one begins SuspectAfter later.
func TestSilentPrimaryIsReplacedAtOnce(t *testing.T) {
	set := asking(false)
	limit := set.WithDefaults().SuspectAfter * 3 / 2
	for seed := range uint64(60) { // in three of them two receivers end at the wrong moment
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
