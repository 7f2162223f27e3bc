// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

// healthyNodes returns a store of n voters, m1 to mN, with the last one as the leader.
func healthyNodes(n int) []control.Node {
	var peers []control.Peer
	var members []control.Member
	for i := 1; i <= n; i++ {
		peers = append(peers, control.Peer{Name: fmt.Sprint("m", i), Host: fmt.Sprint("10.0.0.", i), Port: control.DefaultPort})
		members = append(members, control.Member{Peer: peers[i-1], ID: fmt.Sprint("id", i), Generation: 5})
	}
	var nodes []control.Node
	for _, m := range members {
		nodes = append(nodes, control.Node{
			Peer: m.Peer, Peers: peers, Role: control.RoleFollower, Healthy: true, HasData: true,
			StoreID: "store", ID: m.ID, Generation: 5, Members: slices.Clone(members),
		})
	}
	nodes[n-1].Role = control.RoleLeader
	return nodes
}

func empty(nodes ...*control.Node) {
	for _, n := range nodes {
		*n = control.Node{Peer: n.Peer, Peers: n.Peers, Role: control.RoleWaiting}
	}
}

func down(nodes ...*control.Node) {
	for _, n := range nodes {
		*n = control.Node{Peer: n.Peer, Role: control.RoleUnreachable, Problem: control.NoAnswer}
	}
}

func TestNextStep(t *testing.T) {
	type three = *control.Node
	for _, c := range []struct {
		name     string
		change   func(self, b, leader three)
		failures int
		want     step
		reason   string
	}{
		{"all empty", func(a, b, c three) { empty(a, b, c) }, 0, stepCreate, ""},
		{"a silent peer may have a store", func(a, b, c three) { empty(a, b); down(c) }, 0, stepWait, "waiting for m3"},
		{"the lists of peers differ", func(a, b, c three) { empty(a, b, c); b.Peers = b.Peers[:2] }, 0, stepWait, "m2 lists other peers"},
		{"one copy survives", func(a, b, c three) { empty(a, b); c.Healthy = false }, 0, stepWait, "no leader"},
		{"lost directory", func(a, _, _ three) { empty(a) }, 0, stepJoin, "no data"},
		{"two stores to join", func(a, b, _ three) { empty(a); b.StoreID = "other" }, 0, stepWait, "different stores"},
		{"restart", func(_, _, _ three) {}, 0, stepRun, ""},
		{"first to boot", func(_, b, c three) { down(b, c) }, 0, stepRun, ""},
		{"removed", func(_, _, c three) { c.Members = c.Members[1:] }, 0, stepJoin, "removed"},
		{"another store's leader", func(_, _, c three) { c.StoreID, c.Members = "other", c.Members[1:] }, maxFailures, stepRun, ""},
		{"restored", func(a, _, _ three) { a.Generation = 4 }, 0, stepJoin, "restored"},
		{"restored, and needed for a majority", func(a, b, c three) { a.Generation = 4; down(c) }, 0, stepWait, "restored"},
		{"damaged", func(_, _, _ three) {}, maxFailures, stepJoin, "damaged"},
		{"perhaps damaged, and needed for a majority", func(_, _, c three) { down(c) }, maxFailures, stepRun, ""},
		{"recovered elsewhere", func(_, _, c three) { c.Epoch, c.StoreID = 1, "new" }, 0, stepJoin, "recovered on m3"},
		{"the old majority outlives a recovery", func(_, b, _ three) { b.Epoch, b.StoreID, b.Healthy = 1, "new", false }, 0, stepWait, "recovered on m2"},
		{"recovered here", func(a, _, _ three) { a.Epoch, a.StoreID, a.ID = 1, "", "" }, 0, stepRun, ""},
	} {
		nodes := healthyNodes(3)
		nodes[0].Role, nodes[0].Healthy = control.RoleWaiting, false
		c.change(&nodes[0], &nodes[1], &nodes[2])
		report := control.Assess(nodes)
		if got, reason := nextStep(nodes[0], c.failures, &report); got != c.want || !strings.Contains(reason, c.reason) {
			t.Errorf("%s: step %d (%s), want %d (%s)", c.name, got, reason, c.want, c.reason)
		}
	}
}

func TestOnlyAVoterBesideAWorkingMajorityIsLeftBehind(t *testing.T) {
	for name, c := range map[string]struct {
		change func(self, b, leader *control.Node)
		want   bool
	}{
		"the others work":           {func(_, _, _ *control.Node) {}, true},
		"this node works":           {func(a, _, _ *control.Node) { a.Healthy = true }, false},
		"the leader is unreachable": {func(_, _, c *control.Node) { down(c) }, false},
		"the majority needs it":     {func(_, b, _ *control.Node) { down(b) }, false},
		"it is a learner":           {func(a, _, _ *control.Node) { a.Role = control.RoleLearner }, false},
		"it has another store":      {func(a, _, _ *control.Node) { a.StoreID = "other" }, false},
	} {
		nodes := healthyNodes(3)
		nodes[0].Healthy = false
		c.change(&nodes[0], &nodes[1], &nodes[2])
		report := control.Assess(nodes)
		if got := leftBehind(&nodes[0], &report); got != c.want {
			t.Errorf("%s: leftBehind = %t, want %t", name, got, c.want)
		}
	}
}

// TestStoreIsCreatedOnce tries every combination of empty, unreachable and existing nodes.
func TestStoreIsCreatedOnce(t *testing.T) {
	const n, combinations = 4, 3 * 3 * 3 * 3
	for combination := range combinations {
		nodes := healthyNodes(n)
		for i, rest := 0, combination; i < n; i, rest = i+1, rest/3 {
			[]func(...*control.Node){empty, down, func(...*control.Node) {}}[rest%3](&nodes[i])
		}
		report := control.Assess(nodes)
		for i, self := range nodes {
			if self.Role == control.RoleUnreachable {
				continue
			}
			if next, _ := nextStep(self, 0, &report); (next == stepCreate) != (combination == 0 && i == 0) {
				t.Errorf("combination %d: %s takes step %d", combination, self.Name, next)
			}
		}
	}
}

func TestMayStop(t *testing.T) {
	for _, c := range []struct {
		name          string
		voters        int
		change        func(n []control.Node)
		stop, restart bool
	}{
		{"all healthy", 3, func([]control.Node) {}, true, true},
		{"alone", 1, func([]control.Node) {}, true, true},
		{"one of two", 2, func([]control.Node) {}, false, true},
		{"another is down", 3, func(n []control.Node) { down(&n[1]) }, false, false},
		{"another is catching up", 3, func(n []control.Node) { n[1].Healthy = false }, false, false},
		{"another is stopping", 3, func(n []control.Node) { n[1].Stopping = true }, false, false},
		{"the last two are leaving", 3, func(n []control.Node) { down(&n[1]); n[2].Leaving = true }, true, false},
		{"no majority anyway", 3, func(n []control.Node) { down(&n[1], &n[2]) }, true, true},
		{"one of five is down", 5, func(n []control.Node) { down(&n[1]) }, true, true},
		{"two of five are down", 5, func(n []control.Node) { down(&n[1], &n[2]) }, false, false},
	} {
		nodes := healthyNodes(c.voters)
		c.change(nodes)
		report := control.Assess(nodes)
		if stop, restart := mayStop(nodes[0], false, &report), mayStop(nodes[0], true, &report); stop != c.stop || restart != c.restart {
			t.Errorf("%s: may stop %t, may restart %t", c.name, stop, restart)
		}
	}
}

func TestDefragmentationNeedsAllVoters(t *testing.T) {
	nodes := healthyNodes(3)
	nodes[1].Size, nodes[1].SizeInUse = 40<<20, 1<<20
	if report := control.Assess(nodes); fragmented(&report) != &nodes[1] {
		t.Error("m2 is not defragmented")
	}
	down(&nodes[0])
	if report := control.Assess(nodes); fragmented(&report) != nil {
		t.Error("m2 is defragmented while the majority depends on it")
	}
}

func TestSimultaneousRecoveriesHaveDifferentEpochs(t *testing.T) {
	var r control.Report
	for _, name := range []string{"m1", "m2", "m3"} {
		r.Nodes = append(r.Nodes, control.Node{Peer: control.Peer{Name: name}})
	}
	chosenBy := map[int64]string{}
	for second := int64(1000); second < 1010; second++ {
		for _, n := range r.Nodes {
			epoch := nextEpoch(time.Unix(second, 0), n.Name, &r)
			if other, taken := chosenBy[epoch]; epoch < second || (taken && other != n.Name) {
				t.Errorf("%s chooses the epoch %d at %d, want a current one that %q does not choose", n.Name, epoch, second, other)
			}
			chosenBy[epoch] = n.Name
		}
	}
}
