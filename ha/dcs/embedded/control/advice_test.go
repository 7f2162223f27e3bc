// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package control_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

func TestAdviceWithoutALeader(t *testing.T) {
	const recoverStore = "gausskit store recover"
	for name, c := range map[string]struct {
		change     func(nodes []control.Node)
		want, omit string
	}{
		"two restored hosts": {func(n []control.Node) { n[1].Obsolete, n[2].Obsolete = true, true }, "m2, m3 were restored", "missing members"},
		"two full disks":     {func(n []control.Node) { n[1].DiskFull, n[2].DiskFull = true, true }, "free disk space on m2, m3", recoverStore},
		"a full disk and a restored host": {
			func(n []control.Node) { n[1].DiskFull, n[2].Obsolete = true, true }, "free disk space on m2", recoverStore,
		},
		"a restore in place that skipped a host": {
			func(n []control.Node) { n[1].HasData, n[2].HasData = false, false }, "run gausskit set-aside on m1 too", "missing members",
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
