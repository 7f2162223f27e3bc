// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// TestLateSuccessClearsTheProblem covers an action that times out although the standby reaches its
// upstream.
func TestLateSuccessClearsTheProblem(t *testing.T) {
	for _, tc := range []struct {
		problem            string
		streaming, cleared bool
	}{
		{ha.ActFollow.String() + ": timeout", true, true},
		{ha.ActStart.String() + ": timeout", true, true},
		{ha.ActFollow.String() + ": timeout", false, false},
		{"another manager runs under this member's name", true, false},
	} {
		in := idleStandby()
		in.Machine.Problem, in.View.Obs.Streaming = tc.problem, tc.streaming
		if got := ha.Decide(in).Machine.Problem; (got == "") != tc.cleared {
			t.Errorf("%q, streaming %t: the problem is %q", tc.problem, tc.streaming, got)
		}
	}
}

func TestNoPrimaryBeginsAfterTheLastSignOfThePrimary(t *testing.T) {
	for name, c := range map[string]struct {
		streaming, fences bool
		want              time.Duration
	}{
		"the stream has ended":                {want: 2 * time.Second},
		"the engine does not time its stream": {streaming: true, want: 14 * time.Second},
		"the survivor revokes the lease":      {streaming: true, fences: true, want: time.Second},
	} {
		in := election()
		in.Self.Monitors, in.Machine.Sign = true, in.Now.Add(-2*time.Second)
		in.View.Cluster.Settings = ha.Settings{TTL: 15 * time.Second, Heartbeat: time.Second}
		in.View.Obs.Streaming, in.View.StoreVoters.Fences = c.streaming, c.fences
		in.Outcomes = []ha.Outcome{{ID: 9, Kind: ha.ActObserve, Result: ha.ResultDone}}
		in.Machine.Flights[ha.LaneObserve] = ha.Flight{ID: 9, Kind: ha.ActObserve}
		if got := in.Now.Sub(ha.Decide(in).Machine.Warnings.Commits.FailingSince); got != c.want {
			t.Errorf("%s: the primary was lost %v ago, want %v", name, got, c.want)
		}
	}
}

func TestSurvivorForgetsAServerThatHasStoppedSince(t *testing.T) {
	c := lostMajority(decides("m1", ha.MinorityRebuild), alive("m2"), func(c *ha.Cluster) {
		c.Minority.Turn, c.Identity.SystemID = "m2", "db"
		c.GrantRev, c.Grant = 80, ha.Grant{Holder: "m1", Term: 5, Instance: "run1"}
		c.Reign = ha.Reign{Term: 5, Holder: "m1", Instance: "run1", Promoted: true, Elected: 7, Timeline: 7}
		c.Member("m1").Session.Instance, c.Member("m1").SessionRev = "run1", 20
	})
	in := quiet("m1", ha.StateMinority, c)
	in.Machine.Problem, in.Machine.ProblemCode = "these servers are not known to be stopped: m3", cause.NotStopped
	in.Machine.GrantRev, in.Machine.Term = c.GrantRev, 5
	o := &in.View.Obs
	o.Role, o.Writable, o.SystemID = ha.RolePrimary, true, "db"
	o.Group = &ha.Group{Node: 1, Leader: 1, Term: 7, Role: ha.GroupLeader, Mode: ha.RunMinority, Majority: true,
		Nodes: []ha.GroupNode{{Node: 1, Weight: 1}, {Node: 2, Weight: 1}, {Node: 3, Weight: 1}}}
	if d := ha.Decide(in); d.To != ha.StateMinority || d.Machine.Problem != "" {
		t.Errorf("state %v with the problem %q, want no problem during the copy of m2", d.To, d.Machine.Problem)
	}
}
