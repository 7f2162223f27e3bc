// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// stalledLeader returns the input of m2, which the group has elected, but whose server is still a standby.
func stalledLeader() *ha.Input {
	in := copiedFollower()
	m1 := &in.View.Cluster.Member("m1").Status
	m1.State, m1.Writable = ha.StateStandby, false
	m1.Group = ha.GroupStatus{Node: 1, Role: ha.GroupFollower, Term: 7, Leader: 2, Majority: true, Weight: 1, Total: 3}
	in.View.Cluster.Member("m2").Status.Group.Node = 2
	in.View.Obs.Group = &ha.Group{Node: 2, Role: ha.GroupLeader, Term: 7, Leader: 2, Majority: true, Nodes: make([]ha.GroupNode, 3)}
	return in
}

func silence(in *ha.Input) { in.View.Obs.Answers, in.View.Obs.Group = false, nil }

// secondsUntil lets a member decide once a second until it requests an action. It returns 0 if that takes over five minutes.
func secondsUntil(in *ha.Input, kind ha.ActionKind, everySecond func(*ha.Input)) int {
	for second := 1; second <= 300; second++ {
		in.Now = in.Now.Add(time.Second)
		in.View.ObsBegan = in.Now
		in.Machine.LeaseSent, in.Machine.RenewAt = in.Now, in.Now.Add(time.Second)
		everySecond(in)
		out := ha.Decide(in)
		in.Machine = out.Machine
		clear(in.Machine.Flights[:])
		if slices.ContainsFunc(out.Actions, func(a ha.Action) bool { return a.Kind == kind }) {
			return second
		}
	}
	return 0
}

func TestElectedServerThatAcceptsNoWritesIsStopped(t *testing.T) {
	for name, c := range map[string]struct {
		everySecond func(*ha.Input)
		want        int
	}{
		"it responds":         {func(*ha.Input) {}, 61},
		"it does not respond": {silence, 61},
		"it replays WAL":      {func(in *ha.Input) { in.View.Obs.Applied++ }, 0},
		"it recovers without responding": {func(in *ha.Input) {
			silence(in)
			in.View.Obs.LSN++
		}, 0},
		"another node leads": {func(in *ha.Input) {
			silence(in)
			in.View.Cluster.Member("m1").Status.Group.Leader = 3
		}, 0},
		"the cluster is paused": {func(in *ha.Input) { in.View.Cluster.PauseRev = 1 }, 0},
	} {
		if got := secondsUntil(stalledLeader(), ha.ActStop, c.everySecond); got != c.want {
			t.Errorf("if %s, the server is stopped after %d s, want %d (0 is never)", name, got, c.want)
		}
	}
}

func TestStalledLeaderLetsTheOthersElectAndGetsMoreTime(t *testing.T) {
	in := stalledLeader()
	running := in.View.Obs
	secondsUntil(in, ha.ActStop, func(*ha.Input) {})
	stopped := func(in *ha.Input) {
		silence(in)
		in.View.Obs.Running = false
	}
	if got := secondsUntil(in, ha.ActStart, stopped); got != 11 {
		t.Errorf("the server is started after %d s, want 11", got)
	}
	if got := secondsUntil(in, ha.ActStop, func(in *ha.Input) { in.View.Obs = running }); got != 121 {
		t.Errorf("the server is stopped again after %d s, want 121", got)
	}
}
