// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// partitioned returns the records of a cluster in quorum mode whose primary m1 and standby m2 have
// lost their sessions. From the records alone, they may be down or cut off.
func partitioned() *ha.Cluster {
	c := &ha.Cluster{
		Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}},
		ReignRev: 2, Reign: ha.Reign{Term: 3, Holder: "m1", Promoted: true, Quorum: true, Timeline: 1},
		RulesRev: 3, Rules: []ha.SyncRule{{Primary: "m1", K: 1, Members: []ha.MemberID{"m2", "m3", "m4"}}},
	}
	for i, name := range []ha.MemberID{"m1", "m2", "m3", "m4"} {
		m := ha.Member{Name: name, Known: true, Status: ha.MemberStatus{
			State: ha.StateStandby, Role: ha.RoleStandby, Data: ha.DataPresent, Running: true, CanHalt: true, Timeline: 1, LSN: 0x100,
		}}
		if i >= 2 {
			m.SessionRev = 4
		}
		c.Members = append(c.Members, m)
	}
	return c
}

func TestMessagesAboutAnUnseenPrimaryClaimOnlyWhatIsKnown(t *testing.T) {
	var out bytes.Buffer
	p := newLab(t).program(screen{}, "", &out, &out)
	expect := func(what, text string, want bool) {
		t.Helper()
		if got := strings.Join(strings.Fields(out.String()), " "); strings.Contains(got, text) != want {
			t.Errorf("%s is %q; contains %q = %t, want %t", what, got, text, !want, want)
		}
	}
	for name, c := range map[string]struct {
		change   func(*ha.Cluster)
		mayWrite bool
	}{
		"quorum mode":       {func(*ha.Cluster) {}, true},
		"lease mode":        {func(c *ha.Cluster) { c.Reign.Quorum = false }, false},
		"released":          {func(c *ha.Cluster) { c.Reign.Released = true }, false},
		"all standbys seen": {func(c *ha.Cluster) { c.Members[1].SessionRev = 4 }, false},
	} {
		records := partitioned()
		c.change(records)
		s := ha.StatusOf("orders", records)
		out.Reset()
		p.writeHeading(&out, &s)
		expect(name+": the heading", "unless m1 is only cut off", c.mayWrite)
		if alarm, blocked := s.WritesBlocked(); !blocked || strings.Contains(alarm.Text, "unless m1 is only cut off") != c.mayWrite {
			t.Errorf("%s: the alarm is %q, want a reservation: %t", name, alarm.Text, c.mayWrite)
		}
	}

	out.Reset()
	stop := ha.MakePlan("orders", partitioned(), ha.Order{Kind: ha.OrderStop}, nil)
	writePlan(p, &out, &stop)
	expect("the plan of stop", "no manager is connected to the store on m1, m2, so a server there may still be running, and m1 may still accept writes", true)

	out.Reset()
	records := partitioned()
	records.Members[3].Status.Short = 0x200
	failover := ha.MakePlan("orders", records, ha.Order{Kind: ha.OrderFailover}, nil)
	p.explainRefusal(&ha.RefusedError{Verdicts: failover.Verdicts})
	expect("the refusal", "m2: its manager is not running, or cannot reach the store", true)
	expect("the refusal", "m3: a candidate with WAL up to 0/100 m4: a candidate with WAL up to 0/100 (it has lost WAL", true)
	expect("the refusal", "ranks higher", false)

	out.Reset()
	writePlan(p, &out, &ha.Plan{Order: ha.Order{Kind: ha.OrderRemove}, Cluster: "orders", Target: "m2"})
	expect("the plan of remove", "removal of m2 from orders", true)
	if got := (&ha.RefusedError{Order: ha.OrderConfig, Failed: true, Why: "x"}).Error(); got != "ha: configuration change failed: x" {
		t.Errorf("the error is %q, want it to name a configuration change", got)
	}
}
