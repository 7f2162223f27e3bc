// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// TestStandbyThatLags checks that a lagging standby leaves the synchronous set, so that the other
// standby can take over alone if the lagging one dies together with the primary. The lagging
// standby returns to the set later, and is not removed while it is needed.
func TestStandbyThatLags(t *testing.T) {
	for seed := range uint64(6) {
		set := ha.Settings{MaxLag: 64 * ha.KiB, Durability: ha.Durability{K: 1, Quorum: true}}
		c := hatest.NewCluster(hatest.Options{Seed: seed, Settings: set, ClockDrift: true, WriteEvery: 20 * time.Millisecond})
		if !c.Settle(time.Minute) {
			t.Fatal("the cluster did not settle within a minute")
		}
		primary := c.Primary()
		standbys := slices.DeleteFunc(c.Members(), func(m ha.MemberID) bool { return m == primary })
		slow, other := standbys[0], standbys[1]
		counts := func() bool {
			return slices.ContainsFunc(c.Records().Rules, func(r ha.SyncRule) bool { return slices.Contains(r.Members, slow) })
		}
		c.SlowReplication(slow, 2*time.Second)
		c.Run(time.Minute)
		if counts() {
			t.Fatalf("seed %d: %s lags and counts on: %+v", seed, slow, c.Records().Rules)
		}
		switch seed % 3 {
		case 0: // the lagging standby catches up
			c.SlowReplication(slow, 0)
			c.Run(time.Minute)
			if !counts() {
				t.Errorf("seed %d: %s does not count again: %+v", seed, slow, c.Records().Rules)
			}
		case 1: // the lagging standby is needed to confirm commits
			c.Crash(other)
			c.Run(time.Minute)
			if !counts() {
				t.Errorf("seed %d: %s is the only standby left, but the rules do not count it: %+v", seed, slow, c.Records().Rules)
			}
		case 2: // the lagging standby dies together with the primary
			c.Crash(slow)
			c.Crash(primary)
			c.Run(10 * time.Second)
			if now := c.Primary(); now != other {
				t.Errorf("seed %d: the primary is %q", seed, now)
			}
		}
		if err := c.Broken(); err != nil {
			t.Fatal(err)
		}
	}
}
