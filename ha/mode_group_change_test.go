// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// headed returns the records of a healthy group of the given size, led by m1.
func headed(members int, change ...func(*ha.Cluster)) *ha.Cluster {
	c := &ha.Cluster{
		Revision: 90, SettingsRev: 1, ReignRev: 40, GrantRev: 40, Settings: ha.Settings{Arbitration: ha.ArbitrationDCF},
		Grant: ha.Grant{Holder: "m1", Term: 4}, Reign: ha.Reign{Term: 4, Holder: "m1", Promoted: true, Elected: 6, Timeline: 6},
	}
	for i := range members {
		m := ha.Member{Name: ha.MemberID(fmt.Sprintf("m%d", i+1)), Known: true, StatusRev: 50, SessionRev: 60, Session: ha.Session{Instance: "a run"}}
		m.Status = ha.MemberStatus{Instance: "a run", State: ha.StateStandby, Data: ha.DataPresent, Running: true, Timeline: 6, LSN: 0x500000}
		m.Status.Group = ha.GroupStatus{Node: i + 1, Role: ha.GroupFollower, Term: 6, Leader: 1, Majority: true, Weight: 1, Voters: members, Total: members}
		if i == 0 {
			m.Status.State, m.Status.Writable, m.Status.Group.Role = ha.StateLeading, true, ha.GroupLeader
		}
		c.Members = append(c.Members, m)
	}
	for _, f := range change {
		f(c)
	}
	return c
}

func gone(name ha.MemberID) func(*ha.Cluster) {
	return func(c *ha.Cluster) { c.Member(name).SessionRev = 0 }
}

// voteless makes a member passive.
func voteless(name ha.MemberID) func(*ha.Cluster) {
	return func(c *ha.Cluster) {
		g := &c.Member(name).Status.Group
		g.Role, g.Weight = ha.GroupPassive, 0
		for i := range c.Members {
			c.Members[i].Status.Group.Total--
		}
	}
}

func TestGroupChangePlans(t *testing.T) {
	join := ha.GroupChange{Kind: ha.NodeJoins, Member: "m9", Node: 9, Address: "10.0.0.9:7000", Role: ha.GroupPassive}
	with := func(ch ha.GroupChange, f func(*ha.GroupChange)) ha.GroupChange { f(&ch); return ch }
	role := func(m ha.MemberID, r ha.GroupRole) ha.GroupChange {
		return ha.GroupChange{Kind: ha.NodeRole, Member: m, Role: r}
	}
	leave := func(m ha.MemberID) ha.GroupChange { return ha.GroupChange{Kind: ha.NodeLeaves, Member: m} }
	for name, test := range map[string]struct {
		c    *ha.Cluster
		ch   ha.GroupChange
		want string // expected obstacle kind and part of its reason; "" if the change is allowed
	}{
		"joins":                        {headed(3), join, ""},
		"joins as logger":              {headed(3), with(join, func(c *ha.GroupChange) { c.Role = ha.GroupLogger }), ""},
		"joins with a vote":            {headed(3), with(join, func(c *ha.GroupChange) { c.Role = ha.GroupFollower }), "cannot lead: a node must join without a vote"},
		"joins nowhere":                {headed(3), with(join, func(c *ha.GroupChange) { c.Address = "db9:7000" }), "settings: address \"db9:7000\""},
		"joins under a number in use":  {headed(3), with(join, func(c *ha.GroupChange) { c.Node = 2 }), "settings: node number 2 belongs to m2"},
		"joins under no number":        {headed(3), with(join, func(c *ha.GroupChange) { c.Node = 0 }), "settings: node 0"},
		"joins twice":                  {headed(3), with(join, func(c *ha.GroupChange) { c.Member, c.Node = "m2", 2 }), "settings: m2: its node is already in the group"},
		"logger beside a dead voter":   {headed(3, gone("m3")), with(join, func(c *ha.GroupChange) { c.Role = ha.GroupLogger }), "majority lost: the group would lose its majority: 2 of 4 votes"},
		"leaves":                       {headed(3), leave("m2"), ""},
		"leaves beside a dead voter":   {headed(3, gone("m3")), leave("m2"), "majority lost: the group would lose its majority: 1 of 3 votes"},
		"a dead one leaves":            {headed(3, gone("m3")), leave("m3"), ""},
		"the leader leaves":            {headed(3), leave("m1"), "leader elected: m1 leads the group; switch over first"},
		"nobody leaves":                {headed(3), leave("m7"), "member missing: there is no member m7"},
		"a vote of five less":          {headed(5), role("m2", ha.GroupPassive), ""},
		"a vote of three less":         {headed(3), role("m2", ha.GroupPassive), "majority lost: the group has 3 votes"},
		"passive already":              {headed(5, voteless("m5")), role("m5", ha.GroupPassive), "cannot lead: m5 is already passive"},
		"gets a vote":                  {headed(4, voteless("m4")), role("m4", ha.GroupFollower), ""},
		"gets a vote beside dead ones": {headed(5, voteless("m5"), gone("m3"), gone("m4")), role("m5", ha.GroupFollower), ""},
		"gets a vote too early": {headed(4, voteless("m4"), func(c *ha.Cluster) { c.Member("m4").Status.LSN = 0x100 }), role("m4", ha.GroupFollower),
			"less log: m4 is 5242624 B of WAL behind"},
		"becomes a logger":       {headed(3), role("m2", ha.GroupLogger), "cannot lead: m2: a node cannot change to or from logger"},
		"the leader's role":      {headed(5), role("m1", ha.GroupPassive), "leader elected: m1 leads"},
		"no leader":              {headed(3, func(c *ha.Cluster) { c.GrantRev, c.Grant = 0, ha.Grant{} }), leave("m2"), "no primary: the group has no leader"},
		"while one is alone":     {headed(3, decides("m1", ha.MinorityRebuild)), leave("m2"), "another decides alone: m1"},
		"during a switchover":    {headed(3, func(c *ha.Cluster) { c.RequestRev = 80 }), leave("m2"), "under way"},
		"during another":         {headed(3, func(c *ha.Cluster) { c.RegroupRev, c.Regroup = 80, ha.Regroup{ID: "r1", Change: join, By: "ann"} }), leave("m2"), "under way: a change of the group (m9 joins)"},
		"without a group":        {&ha.Cluster{}, leave("m2"), "mode: this cluster has no DCF group"},
		"nothing of all that is": {headed(3), ha.GroupChange{}, "settings"},
	} {
		t.Run(name, func(t *testing.T) {
			p := ha.MakePlan("c1", test.c, test.ch.Order("why"), nil)
			var got []string
			for _, o := range p.Obstacles {
				got = append(got, fmt.Sprintf("%v: %s", o.Kind, o.Why))
			}
			text := strings.Join(got, "; ")
			if (test.want == "") != (text == "") || !strings.HasPrefix(text, test.want) {
				t.Errorf("got %q, want %q", text, test.want)
			}
			if test.want == "" && (len(p.Steps) == 0 || p.Refused != "") {
				t.Errorf("plan = %+v, want steps and no refusal", p)
			}
		})
	}
}

// TestUncertainAnswerDiffersFromAFailure checks that a caller can distinguish an unknown result from a failure.
func TestUncertainAnswerDiffersFromAFailure(t *testing.T) {
	err := error(&ha.RefusedError{Order: ha.OrderGroup, Why: "no answer", Failed: true, Doubt: true})
	if !ha.Uncertain(err) || !errors.Is(err, ha.ErrFailed) || !strings.Contains(err.Error(), "may have happened") {
		t.Errorf("error = %v (uncertain: %v), want an uncertain ErrFailed", err, ha.Uncertain(err))
	}
	if ha.Uncertain(&ha.RefusedError{Failed: true}) {
		t.Errorf("Uncertain of a definite failure = true, want false")
	}
}
