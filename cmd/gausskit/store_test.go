// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

func TestRecoveryPlan(t *testing.T) {
	node := func(name string, role control.Role, revision int64) control.Node {
		return control.Node{Peer: control.Peer{Name: name}, Role: role, Revision: revision, HasData: revision > 0}
	}
	r := control.Assess([]control.Node{
		node("m1", control.RoleFollower, 7), node("m2", control.RoleFollower, 9), node("m3", control.RoleWaiting, 0), node("m4", control.RoleUnreachable, 0),
	})
	for _, c := range []struct{ on, snapshot, want string }{
		{"", "", "m2 becomes the only voter of a new store, created from its own data (revision 9)"},
		{"", "", "Make sure that these hosts are down: m4."},
		{"m1", "", "m2 has newer data (revision 9)"},
		{"m3", "", "m3 has no data"},
		{"m3", "a.db", "created from the snapshot a.db"},
		{"m4", "a.db", "start its member first"},
		{"m5", "", "--on must name a node"},
	} {
		got := ""
		if target, err := recoveryTarget(&r, c.on, "m1", c.snapshot != ""); err != nil {
			got = err.Error()
		} else {
			plan := recoveryPlan("orders", &r, target, c.snapshot)
			got = strings.Join(plan.Steps, "\n") + "\n" + plan.Risk
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("--on %q --from %q: want %q:\n%s", c.on, c.snapshot, c.want, got)
		}
	}
}

func TestRecoveryWithoutAReachableNodeIsRefused(t *testing.T) {
	r := control.Assess([]control.Node{{Peer: control.Peer{Name: "m1"}, Role: control.RoleUnreachable}})
	if _, err := recoveryTarget(&r, "", "operator", false); err == nil || !strings.Contains(err.Error(), "start a member first") {
		t.Errorf("recoveryTarget returned %v, want a refusal that says to start a member", err)
	}
}
