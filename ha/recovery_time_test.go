// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

const caughtUp = 10 * time.Millisecond

func replays(name ha.MemberID, d time.Duration) func(*ha.Cluster) {
	return of(name, func(s *ha.MemberStatus) { s.RecoveryTime = d })
}

// estimating returns the input of a synchronous primary that needs 20 s for a restart.
func estimating() *ha.Input {
	in := idlePrimary()
	c := in.View.Cluster
	c.Settings.Durability.K, c.Rules = 1, nil
	rule("m1", 1, "m2", "m3")(c)
	for _, name := range []ha.MemberID{"m2", "m3"} {
		s := &c.Member(name).Status
		s.RecoveryTime, s.Upstream = caughtUp, "m1"
	}
	replays("m1", 20*time.Second)(c)
	return in
}

func TestRestartOrFailover(t *testing.T) {
	stored := func(change func(*ha.Cluster)) func(*ha.Input) { return func(in *ha.Input) { change(in.View.Cluster) } }
	for _, x := range []struct {
		name      string
		change    func(*ha.Input)
		failsOver bool
	}{
		{"long recovery", func(*ha.Input) {}, true},
		{"the standbys have noticed", stored(of("m2", func(s *ha.MemberStatus) { s.Streaming = false })), true},
		{"short recovery", func(in *ha.Input) { in.View.Obs.RecoveryTime = 300 * time.Millisecond }, false},
		{"no estimate", func(in *ha.Input) { in.View.Obs.RecoveryTime = 0 }, false},
		{"store unreachable", func(in *ha.Input) { in.View.StoreProblem = "timeout" }, false},
		{"paused", stored(paused), false},
		{"approval", stored(func(c *ha.Cluster) { c.Settings.Approve = true }), false},
		{"restartLimit", stored(func(c *ha.Cluster) { c.Settings.RestartLimit = ha.DefaultRestartLimit }), false},
		{"asynchronous", stored(func(c *ha.Cluster) { c.Settings.Durability.K, c.Rules = 0, nil }), false},
		{"unconfirmed writes", stored(rule("m1", 0)), false},
		{"a standby is down", stored(member("m3", func(m *ha.Member) { m.SessionRev = 0 })), false},
		{"a standby is unfit", stored(of("m3", func(s *ha.MemberStatus) { s.Unfit = "paused" })), false},
		{"a standby has a backlog", stored(replays("m3", time.Minute)), false},
		{"a standby runs an older release", stored(replays("m3", 0)), false},
		{"failover limit", func(in *ha.Input) {
			in.View.Wall = int64(time.Hour)
			in.View.Cluster.Settings.FailoverLimit = 1
			in.View.Cluster.Failovers = []ha.Failover{{Term: 7, From: "m2", To: "m1", Automatic: true, Wall: in.View.Wall - 1}}
		}, false},
	} {
		in := estimating()
		o := &in.View.Obs
		*o = ha.Observation{Data: o.Data, SystemID: o.SystemID, Role: ha.RolePrimary, Timeline: o.Timeline, LSN: o.LSN, RecoveryTime: 20 * time.Second}
		x.change(in)
		if d := ha.Decide(in); (d.To == ha.StateDemoting) != x.failsOver {
			t.Errorf("%s: the state is %v after %v, want a failover: %v", x.name, d.To, d.Trigger, x.failsOver)
		}
	}
}

func TestElectionCountsBacklog(t *testing.T) {
	type changes = []func(*ha.Cluster)
	crashed := func(c *ha.Cluster) {
		c.Reign.Released, c.Reign.Failure = true, ha.FailureCrash
		m := c.Member("m1")
		m.SessionRev, m.Session.Instance, m.Status.State = 20, "run1", ha.StateElecting
	}
	for _, x := range []struct {
		name    string
		changes changes
		want    ha.MemberID
	}{
		{"equal", nil, "m2"},
		{"backlog", changes{replays("m2", 5*time.Second)}, "m3"},
		{"small backlog", changes{replays("m2", 300*time.Millisecond)}, "m2"},
		{"backlog and more WAL", changes{replays("m2", 5*time.Second), of("m2", at(0x5001))}, "m2"},
		{"older release", changes{replays("m2", 5*time.Second), replays("m3", 0)}, "m2"},
		{"waits for a quick recovery", changes{crashed, replays("m1", 300*time.Millisecond)}, ""},
		{"does not wait for a slow recovery", changes{crashed, replays("m1", 20*time.Second)}, "m2"},
		{"waits if a rule needs the report", changes{crashed, replays("m1", 20*time.Second), member("m3", func(m *ha.Member) { m.SessionRev = 0 })}, ""},
	} {
		c := records(3, slices.Concat(changes{rule("m1", 1, "m2", "m3"), replays("m2", caughtUp), replays("m3", caughtUp)}, x.changes)...)
		if e := ha.Elect(c, ha.Settings{}, nil, 0, ha.Request{}, ""); e.Chosen != x.want {
			t.Errorf("%s: chose %q (hold: %v), want %q", x.name, e.Chosen, e.Hold, x.want)
		}
	}
}

func TestSwitchoverAvoidsBacklog(t *testing.T) {
	in := estimating()
	c := in.View.Cluster
	replays("m2", 5*time.Second)(c)
	of("m3", at(0x4000))(c)
	if to, reason := ha.SwitchTarget(c, &in.View.Obs, ha.Request{Kind: ha.RequestSwitchover}, nil); to != "m3" {
		t.Errorf("the target is %q (%v), want m3, which has an older report but no backlog", to, reason)
	}
}

func TestSwitchoverKeepsLogicalSlots(t *testing.T) {
	in := estimating()
	c := in.View.Cluster
	of("m3", at(0x4000))(c)
	c.Member("m3").Status.LogicalSlots = "orders"
	if to, reason := ha.SwitchTarget(c, &in.View.Obs, ha.Request{Kind: ha.RequestSwitchover}, nil); to != "m3" {
		t.Errorf("the target is %q (%v), want m3, which has an older report but also the slot", to, reason)
	}
}

func TestStatusHasExpectedOutage(t *testing.T) {
	c := estimating().View.Cluster
	c.Reign.Quorum = true
	want := ha.ExpectedOutage{HostLostSeconds: 1.35, ServerKilledSeconds: 0.36}
	if got := ha.StatusOf("c1", c).ExpectedOutage; got == nil || *got != want {
		t.Errorf("ExpectedOutage = %+v, want %+v", got, want)
	}
	replays("m1", 0)(c)
	if got := ha.StatusOf("c1", c).ExpectedOutage; got != nil {
		t.Errorf("ExpectedOutage = %+v for a primary without an estimate, want none", got)
	}
}

// electedBy turns the cluster of estimating into one whose database chooses the primary m1.
func electedBy(a ha.Arbitration) *ha.Cluster {
	c := estimating().View.Cluster
	c.Settings = ha.Settings{Arbitration: a, TTL: 5 * time.Second, Heartbeat: time.Second}
	for i := range c.Members {
		m := &c.Members[i]
		m.Status.RecoveryTime = 0
		m.Status.Group = ha.GroupStatus{Role: ha.GroupFollower, Majority: true, Weight: 1, Total: 3}
		c.DMS.Instances = append(c.DMS.Instances, ha.ResourceInstance{Name: m.Name, Status: ha.ResourceOnline})
	}
	leader := &c.Member("m1").Status
	leader.State, leader.Group.Role, leader.RecoveryTime = ha.StateLeading, ha.GroupLeader, 2300*time.Millisecond
	return c
}

func TestExpectedOutageWhereTheDatabaseElects(t *testing.T) {
	standbys := func(change func(*ha.MemberStatus)) func(*ha.Cluster) {
		return func(c *ha.Cluster) {
			change(&c.Member("m2").Status)
			change(&c.Member("m3").Status)
		}
	}
	for name, tt := range map[string]struct {
		arbitration            ha.Arbitration
		change                 func(*ha.Cluster)
		hostLost, serverKilled float64
	}{
		"DCF":                    {ha.ArbitrationDCF, func(*ha.Cluster) {}, 2.3, 2.3},
		"DCF with a backlog":     {ha.ArbitrationDCF, replays("m3", time.Second), 3.3, 3.3},
		"DCF without a spare":    {ha.ArbitrationDCF, func(c *ha.Cluster) { c.Member("m2").Status.Running = false }, 0, 0},
		"pool":                   {ha.ArbitrationStorage, func(*ha.Cluster) {}, 14, 4.8},
		"pool without a restart": {ha.ArbitrationStorage, func(c *ha.Cluster) { c.Settings.RestartLimit = ha.AtOnce }, 14, 3.5},
		"pool with approval":     {ha.ArbitrationStorage, func(c *ha.Cluster) { c.Settings.Approve = true }, 0, 4.8},
		"pool that cannot fence": {ha.ArbitrationStorage, standbys(func(s *ha.MemberStatus) { s.Storage.CannotFence = true }), 0, 4.8},
		"pool without a standby": {ha.ArbitrationStorage, standbys(func(s *ha.MemberStatus) { s.Running = false }), 0, 4.8},
	} {
		c := electedBy(tt.arbitration)
		tt.change(c)
		var got ha.ExpectedOutage
		if o := ha.StatusOf("c1", c).ExpectedOutage; o != nil {
			got = *o
		}
		if want := (ha.ExpectedOutage{HostLostSeconds: tt.hostLost, ServerKilledSeconds: tt.serverKilled}); got != want {
			t.Errorf("%s: ExpectedOutage = %+v, want %+v", name, got, want)
		}
	}
}
