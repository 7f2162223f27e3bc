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
		{"stop with DCF", func(c *ha.Cluster) { c.Settings.Arbitration = ha.ArbitrationDCF }, ha.OrderStop, "stop its managers"},
		{"start", stopped, ha.OrderStart, ""},
		{"start a running cluster", func(*ha.Cluster) {}, ha.OrderStart, ""},
		{"resume a stopped cluster", stopped, ha.OrderResume, "run gausskit start"},
		{"fail over a stopped cluster", stopped, ha.OrderFailover, "run gausskit start"},
	} {
		records := idlePrimary().View.Cluster
		for i := range records.Members {
			records.Members[i].Status.CanHalt = true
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
