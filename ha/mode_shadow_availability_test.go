// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// observedCluster returns the records of managers in shadow mode. The first is the primary's, and each host has the name of its member.
func observedCluster(names ...ha.MemberID) *ha.Cluster {
	c := &ha.Cluster{}
	for i, name := range names {
		m := ha.Member{Name: name, Known: true, SessionRev: 1, StatusRev: 1, ShadowRev: 1}
		m.Status = ha.MemberStatus{State: ha.StateShadow, Role: ha.RoleStandby, Data: ha.DataPresent, Running: true, Streaming: i > 0, Writable: i == 0}
		m.Shadow.Store.Own = string(name)
		c.Members = append(c.Members, m)
	}
	c.Members[0].Status.Role = ha.RolePrimary
	return c
}

func TestTakeOverNeedsConsentToLessAvailability(t *testing.T) {
	type change = func(c *ha.Cluster)
	needs := func(hosts string) change { return func(c *ha.Cluster) { c.Members[0].Shadow.Store.Needed = hosts } }
	after := func(d ha.Durability) change { return func(c *ha.Cluster) { c.Members[0].Shadow.Durability = d } }
	now := func(k int, names ...ha.MemberID) change {
		return func(c *ha.Cluster) {
			c.Members[0].Shadow.SyncK = k
			if len(names) > 0 {
				c.Members[0].Shadow.Sync = ha.SyncSet{K: k, Members: names}
			}
		}
	}
	fences := func(i int) change { return func(c *ha.Cluster) { c.Members[i].Shadow.Store.Fences = true } }
	brokenDevice := func(c *ha.Cluster) {
		c.Members[1].Status.Warnings = c.Members[1].Status.Warnings.With(readiness.FenceDeviceFailing, "cannot power off the host of m1")
	}
	failSafe := func(c *ha.Cluster) { c.Members[0].Shadow.FailSafe = true }
	unreported := func(c *ha.Cluster) {
		c.Members[0].Status.EmbeddedStore, c.Members[0].Shadow.Store = true, ha.StoreHosts{}
	}
	unhealthy := func(c *ha.Cluster) { c.Members[0].Shadow.Store.Advice = "wait for it" }
	oneMachine := func(c *ha.Cluster) { c.Members[1].Shadow.Store.Own = "m1" }
	stored := func(c *ha.Cluster) { c.SettingsRev, c.Settings.Durability.K = 1, 1 }
	strict, degrades, quorum := after(ha.Durability{K: 1}), after(ha.Durability{K: 1, Degrade: time.Second}), after(ha.Durability{K: 1, Quorum: true})

	for name, tt := range map[string]struct {
		members int
		tool    string
		changes []change
		refusal string // "" if the take-over needs no force
	}{
		"two voters":                     {2, "om", []change{needs("m1,m2"), degrades}, "losing the host of m1 or the host of m2 stops writes"},
		"two voters and strict commits":  {2, "om", []change{needs("m1,m2"), strict, now(1, "m2")}, "stops writes"},
		"two voters in fail-safe mode":   {2, "patroni", []change{needs("m1,m2"), failSafe}, "the host of m2 stops writes"},
		"a witness":                      {2, "om", []change{degrades}, ""},
		"devices":                        {2, "cm", []change{needs("m1,m2"), fences(0), fences(1), degrades}, ""},
		"one device":                     {2, "cm", []change{needs("m1,m2"), fences(0)}, "losing the host of m1 stops"},
		"a broken device":                {2, "cm", []change{needs("m1,m2"), fences(0), fences(1), brokenDevice}, "fix the fence device (m2 cannot"},
		"voters not reported":            {2, "om", []change{unreported}, "has not reported"},
		"an earlier release's program":   {3, "om", []change{unreported}, ""},
		"an unhealthy store node":        {3, "om", []change{unreported, unhealthy}, "wait for it"},
		"one machine":                    {2, "om", []change{needs("m1"), oneMachine}, ""},
		"one etcd server":                {3, "cm", []change{needs("etcd1")}, "losing the host etcd1 stops writes"},
		"one etcd server, fail-safe":     {3, "cm", []change{needs("etcd1"), failSafe}, ""},
		"one etcd server, quorum":        {3, "cm", []change{needs("etcd1"), quorum}, ""},
		"etcd beside a standby, quorum":  {3, "cm", []change{needs("m2"), quorum}, ""},
		"etcd beside the primary":        {3, "cm", []change{needs("m1"), quorum}, "losing the host of m1 stops"},
		"commits begin to wait":          {2, "om", []change{strict}, "losing the host of m2 blocks commits until it returns, because durability.k is 1. To avoid that, set durability.degrade in the member files"},
		"stored settings begin to wait":  {2, "om", []change{degrades, stored}, "edit-config"},
		"commits wait already":           {2, "om", []change{strict, now(1, "m2")}, ""},
		"commits wait for any name":      {2, "om", []change{strict, now(1)}, ""},
		"a spare standby":                {3, "om", []change{strict}, ""},
		"OM waits for both standbys":     {3, "om", []change{after(ha.Durability{K: 2}), now(2, "m2", "m3")}, ""},
		"Patroni would drop one of them": {3, "patroni", []change{after(ha.Durability{K: 2}), now(2, "m2", "m3")}, "the host of m2 or m3 blocks"},
		"a second standby is awaited":    {3, "om", []change{after(ha.Durability{K: 2}), now(1, "m2")}, "the host of m3 blocks"},
	} {
		c := observedCluster([]ha.MemberID{"m1", "m2", "m3"}[:tt.members]...)
		for _, apply := range tt.changes {
			apply(c)
		}
		plan := ha.MakePlan("c1", c, ha.TakeOverSpec{Manager: tt.tool}.Order(), nil)
		if !strings.Contains(plan.Refused, tt.refusal) || (tt.refusal == "" && plan.Refused != "") {
			t.Errorf("%s: the refusal is %q, want %q", name, plan.Refused, tt.refusal)
		}
		forced := ha.MakePlan("c1", c, ha.TakeOverSpec{Manager: tt.tool, Force: true}.Order(), nil)
		if forced.Refused != "" || (tt.refusal != "" && forced.Risk == "") {
			t.Errorf("%s: with Force, the refusal is %q and the risk %q; want only a risk", name, forced.Refused, forced.Risk)
		}
	}
}

// TestStoreHostsReachThePlan checks the path from the report of a running node to the refusal.
func TestStoreHostsReachThePlan(t *testing.T) {
	inLab(t, func(l *lab) {
		l.shadowed()
		l.nodes["m1"].SetStoreHosts(ha.StoreHosts{Needed: "etcd1"})
		l.pass(10 * time.Second)
		_, err := l.admin.TakeOver(l.Context(), ha.TakeOverSpec{Manager: "cm"})
		if no, ok := errors.AsType[*ha.RefusedError](err); !ok || len(no.Obstacles) != 1 || no.Obstacles[0].Kind != ha.ObstacleAvailability {
			l.Fatalf("take-over = %v, want only the obstacle %v", err, ha.ObstacleAvailability)
		}
		if _, err := l.admin.TakeOver(l.Context(), ha.TakeOverSpec{Manager: "cm", Force: true}); err != nil {
			l.Errorf("forced take-over = %v, want nil", err)
		}
	})
}
