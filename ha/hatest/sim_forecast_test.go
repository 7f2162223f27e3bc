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

// TestForecastWithTwoConfirmations compares the forecast with what follows the loss of the primary's host.
func TestForecastWithTwoConfirmations(t *testing.T) {
	faults := [][]string{
		nil, {"crash standby"}, {"hang standby"}, {"unfit standby settings"}, {"downtime standby 1h force"},
		{"unfit m3 settings", "slow-log m2 200ms"}, {"slow-log standby 1s"}, {"quiet-log standby on"},
	}
	stalled := 0
	for seed := range 4 * len(faults) {
		c := hatest.NewCluster(hatest.Options{Seed: uint64(seed), Members: 3 + seed%2, Settings: ha.Settings{Durability: ha.Durability{K: 2, Quorum: seed%4 < 2}}})
		mustSettle(t, c)
		if c.Primary() != "m1" {
			c.Switchover("m1")
			mustSettle(t, c)
		}
		for _, fault := range faults[seed/4] {
			if err := c.Do(fault); err != nil {
				t.Fatal(err)
			}
		}
		c.Run(6 * time.Second)
		old, f := c.Primary(), ha.StatusOf("", c.Records()).Failover
		if f == nil {
			t.Fatalf("seed %d: the status has no forecast", seed)
		}
		c.Crash(old)
		c.Run(100 * time.Millisecond)
		acked := c.Acked()
		c.Run(30 * time.Second)
		records := c.Records()
		promoted, commits := records.Reign.Holder != old, c.Acked() > acked
		blocked := !promoted && slices.ContainsFunc(f.Blockers, func(m ha.MemberID) bool { return records.Member(m).Status.LSN > records.Member(f.Successor).Status.LSN })
		if blocked {
			stalled++
		}
		asForecast := (promoted || f.Successor == "") && (commits || f.HostLostSeconds == 0)
		if (!asForecast && !blocked) || c.Lost() != 0 {
			t.Errorf("seed %d, %q: promoted = %t, commits = %t, lost = %d; the forecast was %+v", seed, faults[seed/4], promoted, commits, c.Lost(), f)
		}
	}
	if stalled == 0 {
		t.Error("no blocker prevented a failover, want at least one")
	}
}
