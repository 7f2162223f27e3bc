// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package control_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

func TestCauseOfAMissingLeader(t *testing.T) {
	for name, c := range map[string]struct {
		change     func(nodes []control.Node)
		want, omit string
	}{
		"two restored hosts": {func(n []control.Node) { n[1].Obsolete, n[2].Obsolete = true, true }, "m2, m3 were restored", "others are unreachable"},
		"two full disks":     {func(n []control.Node) { n[1].DiskFull, n[2].DiskFull = true, true }, "free disk space on m2, m3", "no leader can be elected"},
		"a full disk and a restored host": {
			func(n []control.Node) { n[1].DiskFull, n[2].Obsolete = true, true }, "free disk space on m2", "no leader can be elected",
		},
		"a restore in place that skipped a host": {
			func(n []control.Node) { n[1].HasData, n[2].HasData = false, false }, "m2, m3 are empty", "others are unreachable",
		},
		"a recovered node that is starting": {
			func(n []control.Node) { n[0].Epoch, n[0].Role, n[0].Members = 1, control.RoleWaiting, nil }, "m1 has not read the membership", "no leader can be elected",
		},
		"a recovered node that cannot start": {
			func(n []control.Node) { n[0].Epoch, n[0].Obsolete, n[0].Members = 1, true, nil }, "m1 is damaged", "0 voters",
		},
		"all addresses have changed": {
			func(n []control.Node) { n[0].Host, n[1].Host, n[2].Host = "a", "b", "c" }, "m2 from m2:0 to b:0, m3 from m3:0 to c:0", "others are unreachable",
		},
		"one host has moved, and two are down": {
			func(n []control.Node) {
				n[0].Host = "a"
				n[1].Role, n[2].Role = control.RoleUnreachable, control.RoleUnreachable
			}, "others are unreachable", "have moved",
		},
		"an undo that skipped a host": {func(n []control.Node) { n[1].StoreID = "restored" }, "set-aside --undo", "delete"},
		"a second host with the leader's name": {
			func(n []control.Node) {
				n[0].Healthy, n[1].Healthy = true, true
				n[2] = control.Node{Peer: control.Peer{Name: "m3", Host: "other"}, Role: control.RoleWaiting}
			}, "two hosts may have the same name", "no leader",
		},
	} {
		var members []control.Member
		var nodes []control.Node
		for _, name := range []string{"m1", "m2", "m3"} {
			members = append(members, control.Member{Peer: control.Peer{Name: name, Host: name}, ID: name})
		}
		for _, m := range members {
			nodes = append(nodes, control.Node{Peer: m.Peer, ID: m.ID, Role: control.RoleFollower, HasData: true, Members: members})
		}
		c.change(nodes)
		if got := strings.Join(control.Assess(nodes).Problems, "\n"); !strings.Contains(got, c.want) || strings.Contains(got, c.omit) {
			t.Errorf("%s: the problems are\n%s\nwant %q and no %q", name, got, c.want, c.omit)
		}
	}
}

func TestIncompletePeersAreReported(t *testing.T) {
	for _, c := range []struct {
		listed, voters int
		reported       bool
	}{{1, 1, false}, {1, 2, true}, {1, 3, true}, {2, 3, false}, {2, 5, true}, {3, 5, false}} {
		var peers []control.Peer
		var members []control.Member
		for _, name := range []string{"m1", "m2", "m3", "m4", "m5"}[:c.voters] {
			peers = append(peers, control.Peer{Name: name, Host: name})
			members = append(members, control.Member{Peer: peers[len(peers)-1], ID: name})
		}
		var nodes []control.Node
		for _, m := range members {
			nodes = append(nodes, control.Node{Peer: m.Peer, ID: m.ID, Role: control.RoleFollower, Healthy: true, HasData: true, Peers: peers, Members: members})
		}
		nodes[0].Role, nodes[0].Peers = control.RoleLeader, peers[:c.listed]
		problems := control.Assess(nodes).Problems
		if reported := len(problems) == 1 && strings.Contains(problems[0], "member file of m1"); reported != c.reported || len(problems) > 1 {
			t.Errorf("m1 lists %d of %d voters: the problems are %q, want a report: %t", c.listed, c.voters, problems, c.reported)
		}
	}
}
