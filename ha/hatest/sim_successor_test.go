// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hatest_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

func excludesAllStandbys(c *ha.Cluster, primary ha.MemberID) bool {
	for i := range c.Members {
		m := &c.Members[i]
		tagged := m.Status.Tags.NeverPromote || (m.Status.Tags.Cascade && !m.Status.Tags.Promotable)
		if m.Name != primary && !tagged && !m.Down() {
			return false
		}
	}
	return true
}

// TestClusterWithoutAlarmsFailsOver injects faults into the standbys. If the status shows no alarm,
// the cluster must survive the loss of the primary, unless tags or downtimes exclude every standby and the forecast says so.
func TestClusterWithoutAlarmsFailsOver(t *testing.T) {
	well, ill := 0, 0
	for seed := range uint64(120) {
		r := rand.New(rand.NewPCG(seed, 0))
		o := hatest.RandomOptions(seed, 2+r.IntN(3))
		o.Late, o.Settings.Approve, o.Settings.FailoverLimit, o.Settings.Fencing = 0, false, -1, ha.FenceNone
		c := hatest.NewCluster(o)
		if !c.Settle(time.Minute) {
			t.Fatalf("seed %d: the cluster did not settle; broken rule: %v", seed, c.Broken())
		}
		for range 1 + r.IntN(3) {
			faults := []string{
				"unfit standby settings", "unfit all paused", "unfit m2 delayed", "downtime standby 1h", "downtime m3 1h force", "probe standby veto", "probe m2 object",
				"slow-log standby 1s", "slow-log m2 200ms", "hang standby", "quiet-log standby on", "reinit standby", "probe primary dead",
			}
			if err := c.Do(faults[r.IntN(len(faults))]); err != nil && o.Members > 2 {
				t.Fatal(err)
			}
			c.Run(time.Duration(r.IntN(8000)) * time.Millisecond)
		}
		c.Run(20 * time.Second)
		s, old := ha.StatusOf("sim", c.Records()), c.Primary()
		if len(s.Alarms()) > 0 || old == "" {
			ill++
			continue
		}
		if excludesAllStandbys(c.Records(), old) {
			if f := s.Failover; f == nil || f.Successor != "" || !f.Intended {
				t.Errorf("seed %d: the forecast is %+v, want no successor on purpose", seed, f)
			}
			continue
		}
		well++
		c.Crash(old)
		for end := c.Now() + s.Bound.NodeCrash.Total(); c.Now() < end && c.Primary() == ""; {
			c.Run(100 * time.Millisecond)
		}
		if next := c.Primary(); next == "" || c.Broken() != nil {
			t.Errorf("seed %d: there was no alarm, but no member took over from %s: %v", seed, old, c.Broken())
			for _, m := range c.Records().Members {
				t.Logf("%s: %+v", m.Name, m.Status)
			}
		}
	}
	if well < 20 || ill < 20 {
		t.Errorf("%d clusters were well and %d were not: the test says little", well, ill)
	}
}
