// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// servers returns a cluster whose first member is the primary.
func servers(members ...ha.MemberStatus) *ha.Cluster {
	c := &ha.Cluster{Revision: 50, GrantRev: 10, ReignRev: 11, Grant: ha.Grant{Holder: "m1", Term: 3}, Reign: ha.Reign{Term: 3, Holder: "m1", Promoted: true}}
	for i, s := range members {
		name := ha.MemberID([]string{"m1", "m2", "m3"}[i])
		s.State, s.Running, s.Streaming, s.Data = ha.StateStandby, true, i > 0, ha.DataPresent
		if i == 0 {
			s.State, s.Writable = ha.StatePrimary, true
		}
		c.Members = append(c.Members, ha.Member{Name: name, Known: true, StatusRev: 20, SessionRev: 5, Session: ha.Session{Instance: "i"}, Status: s})
	}
	return c
}

// TestRestartOrder checks that standbys restart first when a limit is raised, and that the primary
// restarts first when it is lowered. A premature restart is refused with the name of the member
// that must go first.
func TestRestartOrder(t *testing.T) {
	room := func(connections, locks int) ha.Capacity {
		return ha.Capacity{Connections: connections, Workers: 8, Senders: 10, Locks: locks}
	}
	is := func(c ha.Capacity) ha.MemberStatus { return ha.MemberStatus{Capacity: c} }
	// to(c, next) builds a member whose limits change from c to next at its next restart. kept(...)
	// builds a member that must keep its current limits because its WAL still requires them.
	to := func(c, next ha.Capacity) ha.MemberStatus {
		return ha.MemberStatus{Capacity: c, Configured: next, PendingRestart: true}
	}
	kept := func(c, next ha.Capacity) ha.MemberStatus {
		return ha.MemberStatus{Capacity: c, Configured: next}
	}
	other := func(s ha.MemberStatus) ha.MemberStatus { s.PendingRestart = true; return s }
	low, high := room(100, 64), room(200, 64)
	for name, c := range map[string]struct {
		members []ha.MemberStatus
		order   string
		refused map[ha.MemberID]string // expected refusals of unforced restarts; all other restarts are allowed
	}{
		"nothing is pending": {[]ha.MemberStatus{is(low), is(low), is(low)}, "", map[ha.MemberID]string{
			"m1": "no changed setting requires a restart", "m2": "no changed setting requires a restart", "m3": "no changed setting requires a restart"}},
		"nothing is known": {[]ha.MemberStatus{other(is(ha.Capacity{})), other(is(ha.Capacity{}))}, "m2 m1", nil},
		"another setting":  {[]ha.MemberStatus{other(is(low)), other(is(low)), other(is(high))}, "m2 m3 m1", nil},
		"a value rises": {[]ha.MemberStatus{to(low, high), to(low, high), to(low, high)}, "m2 m3 m1", map[ha.MemberID]string{
			"m1": "m1: m2 has max_connections 100 instead of 200, as m1 would have after its restart; higher values go to the standbys first: restart m2 first"}},
		"one standby is left": {[]ha.MemberStatus{to(low, high), is(high), to(low, high)}, "m3 m1", map[ha.MemberID]string{
			"m1": "restart m3 first", "m2": "no changed setting requires a restart"}},
		"a standby was forgotten": {[]ha.MemberStatus{to(low, high), is(high), is(low)}, "m1", map[ha.MemberID]string{
			"m1": "m3 would have max_connections 100 instead of 200, as m1 would have after its restart; higher values go to the standbys first: change the parameters of m3, and restart it first",
			"m2": "no changed setting requires a restart", "m3": "no changed setting requires a restart"}},
		"the primary is left": {[]ha.MemberStatus{to(low, high), is(high), is(high)}, "m1", map[ha.MemberID]string{
			"m2": "no changed setting requires a restart", "m3": "no changed setting requires a restart"}},
		"a value falls": {[]ha.MemberStatus{to(high, low), kept(high, low), kept(high, low)}, "m1 m2 m3", map[ha.MemberID]string{
			"m2": "m2: it would have max_connections 100 instead of 200, as m1 has; lower values go to the primary first: restart m1 first",
			"m3": "restart m1 first"}},
		"the primary was first, and the log is on its way": {[]ha.MemberStatus{is(low), kept(high, low), to(high, low)}, "m3", map[ha.MemberID]string{
			"m1": "no changed setting requires a restart"}},
		"the primary keeps what standbys would give up": {[]ha.MemberStatus{is(high), kept(high, low), is(high)}, "", map[ha.MemberID]string{
			"m1": "no changed setting requires a restart", "m2": "change the parameters of m1, and restart it first", "m3": "no changed setting requires a restart"}},
		"one rises and one falls": {[]ha.MemberStatus{to(room(100, 128), high), to(room(100, 128), high), to(room(100, 128), high)}, "m2 m3 m1 m2 m3", map[ha.MemberID]string{
			"m1": "restart m2 first"}},
	} {
		cluster := servers(c.members...)
		s := ha.StatusOf("c1", cluster)
		var order []string
		for _, m := range s.RestartOrder() {
			order = append(order, string(m))
		}
		if got := strings.Join(order, " "); got != c.order {
			t.Errorf("%s: order %q, want %q", name, got, c.order)
		}
		for _, m := range cluster.Members {
			p := ha.MakePlan("c1", cluster, ha.Order{Kind: ha.OrderRestart, Member: m.Name, Primary: true}, nil)
			if want := c.refused[m.Name]; want == "" && p.Refused != "" || !strings.Contains(p.Refused, want) {
				t.Errorf("%s: restart of %s: refused %q, want %q", name, m.Name, p.Refused, want)
			}
			// A standby may be restarted at any time, even if it needs no restart. The primary must wait for
			// its standbys, which could not replay its WAL otherwise.
			p = ha.MakePlan("c1", cluster, ha.Order{Kind: ha.OrderRestart, Member: m.Name, Primary: true, Force: true}, nil)
			if early := m.Name == "m1" && strings.Contains(c.refused["m1"], "first"); early != (p.Refused != "") {
				t.Errorf("%s: forced restart of %s: refused %q", name, m.Name, p.Refused)
			}
		}
	}
}

// TestRestartsInOrderTerminate checks that restarting members in the suggested order always
// terminates, and that no standby ever has lower limits than the primary, for any initial and
// target values.
func TestRestartsInOrderTerminate(t *testing.T) {
	values := []int{50, 100, 200}
	for n := range 3 * 3 * 3 * 3 {
		was, will := ha.Capacity{Connections: values[n%3], Locks: values[n/3%3]}, ha.Capacity{Connections: values[n/9%3], Locks: values[n/27%3]}
		now := []ha.Capacity{was, was, was}
		look := func() *ha.Cluster { // builds the state as postgres.Engine would report it
			var list []ha.MemberStatus
			for i, has := range now {
				s := ha.MemberStatus{Capacity: has}
				if has != will {
					s.Configured = will
				}
				next := will
				if i > 0 { // a standby needs the primary's limits to replay its WAL
					next = ha.Capacity{Connections: max(will.Connections, now[0].Connections), Locks: max(will.Locks, now[0].Locks)}
				}
				s.PendingRestart = next != has
				list = append(list, s)
			}
			return servers(list...)
		}
		s := ha.StatusOf("c1", look())
		for _, name := range s.RestartOrder() {
			c := look()
			if p := ha.MakePlan("c1", c, ha.Order{Kind: ha.OrderRestart, Member: name, Primary: true}, nil); p.Refused != "" {
				t.Fatalf("changing %+v to %+v in the order %v: a restart was refused: %s", was, will, s.RestartOrder(), p.Refused)
			}
			i := slices.Index([]ha.MemberID{"m1", "m2", "m3"}, name)
			now[i] = will
			if i > 0 {
				now[i] = ha.Capacity{Connections: max(will.Connections, now[0].Connections), Locks: max(will.Locks, now[0].Locks)}
			}
			for _, standby := range now[1:] {
				if standby.Connections < now[0].Connections || standby.Locks < now[0].Locks {
					t.Fatalf("%+v to %+v: %v: a standby has less than the primary: %+v", was, will, s.RestartOrder(), now)
				}
			}
		}
		if now[0] != will || now[1] != will || now[2] != will {
			t.Errorf("limits after restarts in the order %v = %+v, want a change from %+v to %+v", s.RestartOrder(), now, was, will)
		}
	}
}
