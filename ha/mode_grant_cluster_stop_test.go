// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func stopped(c *ha.Cluster) {
	c.PauseRev, c.Pause = 40, ha.Pause{Reason: "power", By: "ann", Stopped: true}
}

// stoppingCluster returns the input of a primary whose cluster is being stopped.
func stoppingCluster() *ha.Input {
	in := idlePrimary()
	stopped(in.View.Cluster)
	return in
}

func TestStopAndStartPlans(t *testing.T) {
	older := func(i int) func(*ha.Cluster) {
		return func(c *ha.Cluster) { c.Members[i].Status.CanHaltAnyMode = false }
	}
	died := func(i int) func(*ha.Cluster) { return func(c *ha.Cluster) { dead(&c.Members[i]) } }
	group := func(changes ...func(*ha.Cluster)) func(*ha.Cluster) {
		return func(c *ha.Cluster) {
			c.Settings.Arbitration = ha.ArbitrationDCF
			for i := range c.Members {
				c.Members[i].Status.Group = ha.GroupStatus{Node: i + 1, Weight: 1, Total: 3}
			}
			for _, change := range changes {
				change(c)
			}
		}
	}
	for _, c := range []struct {
		name    string
		change  func(*ha.Cluster)
		kind    ha.OrderKind
		refused string
	}{
		{"stop", func(*ha.Cluster) {}, ha.OrderStop, ""},
		{"stop again", stopped, ha.OrderStop, ""},
		{"stop while paused", paused, ha.OrderStop, ""},
		{"stop with a dead standby", func(c *ha.Cluster) { dead(&c.Members[2]) }, ha.OrderStop, ""},
		{"stop during a switchover", asked, ha.OrderStop, "switchover requested by ann is in progress"},
		{"stop during an upgrade", func(c *ha.Cluster) { c.PauseRev, c.Pause.Upgrade = 40, true }, ha.OrderStop, "major upgrade"},
		{"stop with an older manager", func(c *ha.Cluster) { c.Members[1].Status.CanHalt = false }, ha.OrderStop, "m2 is an older release"},
		{"stop with DCF", group(), ha.OrderStop, ""},
		{"stop with DCF and an older manager", group(older(1)), ha.OrderStop, "m2 is an older release"},
		{"stop with DCF and a dead older manager", group(older(1), died(1)), ha.OrderStop, ""},
		{"stop with DCF and a majority of dead older managers", group(older(1), died(1), older(2), died(2)), ha.OrderStop, "m2 is an older release"},
		{"stop during a change of the group", group(func(c *ha.Cluster) { c.Regroup.ID = "r1" }), ha.OrderStop, "change of the DCF group"},
		{"stop a standby cluster", func(c *ha.Cluster) { c.FollowingRev, c.Reign.Promoted = 9, false }, ha.OrderStop, ""},
		{"stop a standby cluster with an older manager", func(c *ha.Cluster) {
			c.FollowingRev = 9
			older(2)(c)
		}, ha.OrderStop, "m3 is an older release"},
		{"start", stopped, ha.OrderStart, ""},
		{"start a running cluster", func(*ha.Cluster) {}, ha.OrderStart, ""},
		{"resume a stopped cluster", stopped, ha.OrderResume, "the cluster is stopped"},
		{"fail over a stopped cluster", stopped, ha.OrderFailover, "the cluster is stopped"},
	} {
		records := idlePrimary().View.Cluster
		for i := range records.Members {
			records.Members[i].Status.CanHalt, records.Members[i].Status.CanHaltAnyMode = true, true
		}
		c.change(records)
		got := ha.MakePlan("c1", records, ha.Order{Kind: c.kind}, nil).Refused
		if (got == "") != (c.refused == "") || !strings.Contains(got, c.refused) {
			t.Errorf("%s: the refusal is %q, want %q", c.name, got, c.refused)
		}
	}
}

func TestStoppedClusterHasOneAlarm(t *testing.T) {
	c := stoppingCluster().View.Cluster
	for i := range c.Members {
		s := &c.Members[i].Status
		s.Running, s.Writable, s.Streaming = false, false, false
	}
	if got := ha.StatusOf("c1", c).ActiveAlarms(); len(got) != 1 || got[0].Code != ha.AlarmClusterStopped {
		t.Errorf("the alarms are %+v, want only %s", got, ha.AlarmClusterStopped)
	}
}

// A timeline that the records lack makes an election wait for all members, which a pause keeps out.
func TestPrimaryRecordsTheTimelineOfARestart(t *testing.T) {
	in := idlePrimary()
	in.View.Obs.Timeline = in.View.Cluster.Reign.Timeline + 1
	actions := ha.Decide(in).Actions
	if !slices.ContainsFunc(actions, func(a ha.Action) bool { return a.Kind == ha.ActReign }) {
		t.Errorf("the actions are %+v, want one that records the term", actions)
	}
}
