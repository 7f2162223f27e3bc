// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// lostMajority returns the records of a group of three that has lost m2 and m3, with the given
// changes.
func lostMajority(change ...func(*ha.Cluster)) *ha.Cluster {
	c := &ha.Cluster{Revision: 90, SettingsRev: 1, ReignRev: 40, Settings: ha.Settings{Arbitration: ha.ArbitrationDCF}}
	c.Reign = ha.Reign{Term: 4, Holder: "m2", Promoted: true, Elected: 6, Timeline: 6}
	for i := range 3 {
		m := ha.Member{Name: ha.MemberID(fmt.Sprintf("m%d", i+1)), Known: true, StatusRev: dcs.Revision(50 + i)}
		m.Status = ha.MemberStatus{
			State: ha.StateStandby, Role: ha.RoleStandby, Data: ha.DataPresent, Timeline: 6, LSN: 0x5000,
			Group: ha.GroupStatus{Node: i + 1, Role: ha.GroupFollower, Term: 6, Index: 100, Weight: 1, Voters: 3, Total: 3, Alone: 1},
		}
		c.Members = append(c.Members, m)
	}
	alive("m1")(c)
	for _, f := range change {
		f(c)
	}
	return c
}

// alive marks a member's manager and server as running. The server knows of no leader.
func alive(name ha.MemberID) func(*ha.Cluster) {
	return func(c *ha.Cluster) {
		m := c.Member(name)
		m.SessionRev, m.Session.Instance = 60, "run of "+string(name)
		m.Status.Instance, m.Status.Running = m.Session.Instance, true
		m.Status.Group.Role = ha.GroupCandidate
	}
}

func grouped(name ha.MemberID, f func(*ha.GroupStatus)) func(*ha.Cluster) {
	return func(c *ha.Cluster) { f(&c.Member(name).Status.Group) }
}

// decides puts a member in minority mode.
func decides(name ha.MemberID, step ha.MinorityStep) func(*ha.Cluster) {
	return func(c *ha.Cluster) {
		c.MinorityRev, c.Minority = 70, ha.Minority{ID: "r1", Survivor: name, Votes: 1, Step: step, By: "ann", Stopped: []ha.MemberID{"m2", "m3"}}
	}
}

func TestRunModePlans(t *testing.T) {
	gone := []ha.MemberID{"m2", "m3"}
	for name, test := range map[string]struct {
		c    *ha.Cluster
		spec ha.RunModeSpec
		want string // the obstacles as kind:member, or the target if there are none
	}{
		"the survivor, by the operator's word": {lostMajority(), ha.RunModeSpec{Stopped: gone}, "m1"},
		"no word":                              {lostMajority(), ha.RunModeSpec{}, "not known to be stopped:m2 not known to be stopped:m3"},
		"a device instead of a word":           {lostMajority(grouped("m1", func(s *ha.GroupStatus) { s.Fencer = ha.FenceDevice })), ha.RunModeSpec{}, "m1"},
		"all live":                             {lostMajority(alive("m2"), alive("m3"), grouped("m3", func(s *ha.GroupStatus) { s.Index = 101 })), ha.RunModeSpec{}, "m3"},
		"another has more log": {lostMajority(alive("m2"), grouped("m2", func(s *ha.GroupStatus) { s.Index = 101 })),
			ha.RunModeSpec{Survivor: "m1", Stopped: gone}, "less log:m2"},
		"by force": {lostMajority(alive("m2"), grouped("m2", func(s *ha.GroupStatus) { s.Index = 101 })),
			ha.RunModeSpec{Survivor: "m1", Stopped: gone, Force: true}, "m1"},
		"a passive node":        {lostMajority(grouped("m1", func(s *ha.GroupStatus) { s.Role, s.Alone, s.Weight = ha.GroupPassive, 0, 0 })), ha.RunModeSpec{Stopped: gone}, "cannot lead:"},
		"one that is gone":      {lostMajority(), ha.RunModeSpec{Survivor: "m2", Stopped: gone}, "cannot lead:m2"},
		"one that there is not": {lostMajority(), ha.RunModeSpec{Survivor: "m9", Stopped: gone}, "cannot lead:m9"},
		"a leader": {lostMajority(grouped("m1", func(s *ha.GroupStatus) { s.Role, s.Leader, s.Majority = ha.GroupFollower, 2, true })),
			ha.RunModeSpec{Stopped: gone}, "leader elected:m1"},
		"a node without a member":            {lostMajority(grouped("m1", func(s *ha.GroupStatus) { s.Voters = 4 })), ha.RunModeSpec{Stopped: gone}, "not known to be stopped:a node of the group that is not a member"},
		"a word on that":                     {lostMajority(grouped("m1", func(s *ha.GroupStatus) { s.Voters = 4 })), ha.RunModeSpec{Stopped: append(gone, "logger-4")}, "m1"},
		"itself named":                       {lostMajority(), ha.RunModeSpec{Survivor: "m1", Stopped: append(gone, "m1")}, "not known to be stopped:m1"},
		"twice":                              {lostMajority(decides("m1", ha.MinorityRebuild)), ha.RunModeSpec{}, "under way:m1"},
		"a second one":                       {lostMajority(decides("m1", ha.MinorityRebuild), alive("m2")), ha.RunModeSpec{Survivor: "m2", Stopped: []ha.MemberID{"m3"}}, "another decides alone:m1"},
		"a second one by force":              {lostMajority(decides("m1", ha.MinorityRebuild), alive("m2")), ha.RunModeSpec{Survivor: "m2", Stopped: []ha.MemberID{"m3"}, Force: true}, "m2"},
		"in place of one that is gone":       {gone1(), ha.RunModeSpec{Survivor: "m2", Stopped: []ha.MemberID{"m3"}, Force: true}, "another decides alone:m1 not known to be stopped:m1"},
		"in place of one that is gone, word": {gone1(), ha.RunModeSpec{Survivor: "m2", Stopped: []ha.MemberID{"m1", "m3"}, Force: true}, "m2"},
		"another mode":                       {&ha.Cluster{}, ha.RunModeSpec{}, "mode:"},
	} {
		t.Run(name, func(t *testing.T) {
			test.spec.Mode = ha.RunMinority
			p := ha.MakePlan("c1", test.c, test.spec.Order(), nil)
			var got []string
			for _, o := range p.Obstacles {
				got = append(got, fmt.Sprintf("%v:%s", o.Kind, o.Member))
				if !strings.Contains(p.Refused, o.Why) {
					t.Errorf("refused: %s; it does not say %q", p.Refused, o.Why)
				}
			}
			if p.Refused == "" {
				got = []string{string(p.Target)}
			}
			if text := strings.Join(got, " "); text != test.want {
				t.Errorf("got %s, want %s (%s)", text, test.want, p.Refused)
			}
		})
	}
}

// gone1 is a cluster whose survivor m1 is lost, while m2 is running.
func gone1() *ha.Cluster {
	return lostMajority(decides("m1", ha.MinorityRebuild), alive("m2"), func(c *ha.Cluster) {
		m := c.Member("m1")
		m.SessionRev, m.Session = 0, ha.Session{}
	})
}

// TestRunModeNormal checks that a request for minority mode can be cancelled only before it takes
// effect.
func TestRunModeNormal(t *testing.T) {
	order := ha.RunModeSpec{Mode: ha.RunNormal}.Order()
	keys := ha.KeysOf("c1")
	for step, deletes := range map[ha.MinorityStep]bool{ha.MinorityHold: true, ha.MinorityRebuild: false} {
		c := lostMajority(decides("m1", step))
		p := ha.MakePlan("c1", c, order, nil)
		if p.Refused != "" || len(p.Steps) == 0 {
			t.Errorf("plan at step %v = %+v, want steps and no refusal", step, p)
		}
		txn := p.Txn(keys, c, ha.Issue{ID: "r2", Actor: "bob"})
		gone := slices.ContainsFunc(txn.Then, func(o dcs.Op) bool { return o.Delete && strings.HasSuffix(o.Key, "/minority") })
		if gone != deletes {
			t.Errorf("%v: the record is deleted: %v, want %v", step, gone, deletes)
		}
	}
	for _, c := range []*ha.Cluster{lostMajority(), lostMajority(decides("m1", ha.MinorityDone))} {
		if p := ha.MakePlan("c1", c, order, nil); len(p.Obstacles) != 1 || p.Obstacles[0].Kind != ha.ObstacleMode {
			t.Errorf("plan in normal mode = %+v, want one obstacle about the mode", p)
		}
	}
}

// TestPlansOfRequestsInADCFGroup checks how ordinary requests are planned in a DCF group, where the database's
// own rules apply.
func TestPlansOfRequestsInADCFGroup(t *testing.T) {
	led := lostMajority(alive("m2"), alive("m3"), func(c *ha.Cluster) {
		c.GrantRev, c.Grant = 41, ha.Grant{Holder: "m2", Term: 4}
		for i := range c.Members {
			st := &c.Members[i].Status
			st.Group.Role, st.Group.Leader, st.Group.Majority = ha.GroupFollower, 2, true
		}
		m := c.Member("m2")
		m.Status.State, m.Status.Writable, m.Status.Group.Role = ha.StateLeading, true, ha.GroupLeader
	})
	plan := func(o ha.Order) ha.Plan { return ha.MakePlan("c1", led, o, nil) }
	if p := plan(ha.Order{Kind: ha.OrderFailover}); p.Refused == "" {
		t.Errorf("the plan of a failover was accepted, want a refusal")
	}
	if p := plan(ha.Order{Kind: ha.OrderSwitchover}); p.Refused != "" || p.Target != "m1" || p.Order.To != "m1" {
		t.Errorf("switchover plan = %+v, want the target m1", p)
	}
	led.Member("m1").Status.Group.Role = ha.GroupPassive
	if p := plan(ha.Order{Kind: ha.OrderSwitchover, To: "m1"}); !strings.Contains(p.Refused, ha.ReasonNoVote.String()) {
		t.Errorf("switchover to a passive node: %q", p.Refused)
	}
	led.Member("m3").Status.LSN = 0
	led.Member("m2").Status.LSN = 0x5000000
	if p := plan(ha.Order{Kind: ha.OrderSwitchover}); !strings.Contains(p.Refused, ha.ReasonLag.String()) {
		t.Errorf("switchover to one that lags: %q", p.Refused)
	}
	if p := plan(ha.Order{Kind: ha.OrderRestart, Member: "m2", Force: true, Primary: true}); p.Refused == "" {
		t.Error("the leader is restarted")
	}
	other := ha.Settings{}
	if p := plan(ha.Order{Kind: ha.OrderConfig, Settings: &other}); !strings.Contains(p.Refused, "arbitration") {
		t.Errorf("refusal = %q, want one that names arbitration", p.Refused)
	}
}

func TestArbitrationForbidsWhatTheGroupDoes(t *testing.T) {
	for name, s := range map[string]ha.Settings{
		"Durability": {Durability: ha.Durability{K: 1}}, "Fencing": {Fencing: ha.FenceDevice}, "Approve": {Approve: true},
		"AskPrimary": {AskPrimary: true},
	} {
		s.Arbitration = ha.ArbitrationDCF
		if err := s.Validate(); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("Validate = %v, want an error that names %s", err, name)
		}
	}
	s := ha.Settings{Arbitration: ha.ArbitrationDCF}
	text, err := s.MarshalJSON()
	var back ha.Settings
	if err != nil || back.UnmarshalJSON(text) != nil || back != s {
		t.Errorf("JSON = %s, %v, read back as %+v; want %+v", text, err, back, s)
	}
}

// This example shows what an operator sees before letting one member continue alone after the
// majority is lost.
func ExampleRunModeSpec() {
	spec := ha.RunModeSpec{Mode: ha.RunMinority, Stopped: []ha.MemberID{"m2", "m3"}, Reason: "rack 4 burnt"}
	p := ha.MakePlan("c1", lostMajority(), spec.Order(), nil) // or Admin.Plan
	for _, step := range p.Steps {
		fmt.Println("-", step)
	}
	fmt.Println("risk:", p.Risk)
	fmt.Println("loss:", p.Loss)
	// Output:
	// - m2, m3: stopped, according to your confirmation
	// - m1 is recorded as the only member that may run without a majority, then set to minority mode with 1 votes
	// - writes resume, with a single copy
	// - the other members are copied from it one at a time, as soon as their managers run
	// - when a majority has all WAL, normal mode is set; the remaining members are copied after that
	// risk: if the server of m2, m3 is in fact running and clients reach it, two servers acknowledge writes, and the writes of one of them are lost; acknowledged writes that m1 does not have are lost: unknown, because members that may have them are unreachable
	// loss: unknown
}
