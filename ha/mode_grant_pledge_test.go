// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// failSafe puts a cluster in fail-safe mode, and configures its members for it.
func failSafe(c *ha.Cluster) {
	c.Settings.FailSafe = true
	list := &ha.FailSafe{For: ha.Duration(5 * time.Second)}
	for i := range c.Members {
		m := &c.Members[i]
		m.Session.Claim, m.Status.Peer = "dir of "+string(m.Name), string(m.Name)+":8008"
		list.Successors = append(list.Successors, ha.Successor{Member: m.Name, Claim: m.Session.Claim})
	}
	c.Reign.FailSafe, c.Reign.Barrier = list, "x"
}

// cutOff returns a primary that has lost contact with the store. The argument is the time since it
// sent its last lease renewal.
func cutOff(since time.Duration) *ha.Input {
	in := idlePrimary()
	failSafe(in.View.Cluster)
	in.Self.Claim = "dir of m1"
	in.Machine.LeaseSent, in.Machine.RenewAt, in.View.StoreProblem = in.Now.Add(-since), in.Now.Add(time.Second), "gone"
	return in
}

// pledged gives a primary the pledges of some members. The ago argument is the time since the
// pledges were requested.
func pledged(in *ha.Input, ago time.Duration, from ...ha.MemberID) *ha.Input {
	for _, name := range from {
		in.Machine.Pledge.Got = append(in.Machine.Pledge.Got, ha.Pledge{
			Successor: ha.Successor{Member: name, Claim: "dir of " + string(name)}, Asked: in.Now.Add(-ago), For: 5 * time.Second,
		})
	}
	return in
}

// inFailSafe puts the cluster of a random input in fail-safe mode.
func inFailSafe(r *rand.Rand, in *ha.Input) {
	c := in.View.Cluster
	if c == nil || c.Settings.Arbitration != ha.ArbitrationGrant || c.FollowingRev != 0 || in.Self.Shadow || in.Machine.State == ha.StateShadow {
		return
	}
	some := func(n int) bool { return r.IntN(n) == 0 }
	failSafe(c)
	c.Settings.Durability.Quorum, c.Reign.Quorum, in.Machine.Quorum = false, false, false
	if in.Self.Claim = "dir of " + string(in.Self.Name); some(4) {
		in.Machine.Pledge.Until = in.Now.Add(time.Duration(r.IntN(6)-2) * time.Second)
	}
	if some(3) {
		c.Reign.Holder, c.Reign.Instance, c.Reign.Term, c.Reign.Released = in.Self.Name, in.Self.Instance, in.Machine.Term, false
		c.Grant.Term = c.Reign.Term
		pledged(in, time.Duration(r.IntN(5))*time.Second, "m1", "m2", "m3", "m4")
	}
	if some(3) {
		in.Pledge = &ha.PledgeRequest{Cluster: in.Self.Cluster, Member: in.Self.Name, Claim: in.Self.Claim, Holder: c.Reign.Holder, Instance: c.Reign.Instance, Term: c.Reign.Term, For: ha.Duration(5 * time.Second)}
	}
}

// TestPrimaryRunsOnPledges checks that a primary keeps running after its lease expires, as long as
// every other member has pledged not to be promoted. Each pledge must remain valid for at least the
// lease's safety margin.
func TestPrimaryRunsOnPledges(t *testing.T) {
	for name, c := range map[string]struct {
		in   *ha.Input
		want ha.State
	}{
		"all have pledged":                 {pledged(cutOff(20*time.Second), time.Second, "m2", "m3"), ha.StatePrimary},
		"one has not":                      {pledged(cutOff(20*time.Second), time.Second, "m2"), ha.StateDemoting},
		"the oldest pledge is nearly over": {pledged(pledged(cutOff(20*time.Second), time.Second, "m2"), 4*time.Second, "m3"), ha.StateDemoting},
		"the lease holds still":            {cutOff(3 * time.Second), ha.StatePrimary},
		"the mode is off": {func() *ha.Input {
			in := pledged(cutOff(20*time.Second), time.Second, "m2", "m3")
			in.View.Cluster.Reign.FailSafe = nil
			return in
		}(), ha.StateDemoting},
		"another data directory has pledged": {func() *ha.Input {
			in := pledged(cutOff(20*time.Second), time.Second, "m2", "m3")
			in.Machine.Pledge.Got[1].Claim = "another"
			return in
		}(), ha.StateDemoting},
		"a change of the list may still come": {func() *ha.Input {
			in := pledged(cutOff(20*time.Second), time.Second, "m2", "m3")
			in.Machine.Pledge.AskedOn = in.View.Cluster.ReignRev
			in.Machine.Pledge.Asked = []ha.FailSafe{{For: ha.Duration(5 * time.Second), Successors: []ha.Successor{{Member: "m4", Claim: "dir of m4"}}}}
			return in
		}(), ha.StateDemoting},
		"the list may be gone": {func() *ha.Input {
			in := pledged(cutOff(20*time.Second), time.Second, "m2", "m3")
			in.Machine.Pledge.AskedOn, in.Machine.Pledge.AskedNone = in.View.Cluster.ReignRev, true
			return in
		}(), ha.StateDemoting},
		"another member has the grant": {func() *ha.Input {
			in := pledged(cutOff(20*time.Second), time.Second, "m2", "m3")
			c := in.View.Cluster
			c.GrantRev, c.Grant = 99, ha.Grant{Holder: "m2", Term: 8}
			return in
		}(), ha.StateDemoting},
	} {
		if d := ha.Decide(c.in); d.To != c.want {
			t.Errorf("%s: %v (%v), want %v", name, d.To, d.Trigger, c.want)
		}
	}
}

// TestPrimaryRequestsPledgesInTime checks that a primary requests pledges (promises from the other
// members not to take over) only once a lease renewal is late.
func TestPrimaryRequestsPledgesInTime(t *testing.T) {
	asks := func(in *ha.Input) []ha.PledgeRequest {
		for _, a := range ha.Decide(in).Actions {
			if a.Kind == ha.ActPledge {
				return a.Ask
			}
		}
		return nil
	}
	if got := asks(cutOff(time.Second)); got != nil {
		t.Errorf("asks %v although the lease was just renewed", got)
	}
	got := asks(cutOff(2 * time.Second))
	if len(got) != 2 || got[0].Member != "m2" || got[0].Claim != "dir of m2" || got[0].Address != "m2:8008" || got[0].Term != 7 || time.Duration(got[0].For) != 5*time.Second {
		t.Errorf("pledge requests = %+v, want two, the first to m2 for 5s in term 7", got)
	}
}

// TestPledgeConditions checks how a member responds to requests for a pledge, which is a promise
// not to take over as primary. It also checks that the member honours a pledge that it has given.
func TestPledgeConditions(t *testing.T) {
	ask := func(change func(*ha.PledgeRequest, *ha.Input)) (*ha.Input, ha.Decision) {
		in := idleStandby()
		failSafe(in.View.Cluster)
		in.Self.Claim = "dir of m2"
		in.Pledge = &ha.PledgeRequest{Cluster: "c1", Member: "m2", Claim: "dir of m2", Holder: "m1", Instance: "run1", Term: 7, For: ha.Duration(5 * time.Second)}
		change(in.Pledge, in)
		return in, ha.Decide(in)
	}
	in, d := ask(func(*ha.PledgeRequest, *ha.Input) {})
	if d.Pledge == nil || !d.Pledge.Pledged || d.Machine.Pledge.Until != in.Now.Add(5*time.Second) {
		t.Fatalf("answer = %+v, valid until %v; want a pledge for 5s", d.Pledge, d.Machine.Pledge.Until)
	}
	for want, change := range map[string]func(*ha.PledgeRequest, *ha.Input){
		"this is m2 of c1":                       func(q *ha.PledgeRequest, _ *ha.Input) { q.Cluster = "c2" },
		"has another data directory":             func(q *ha.PledgeRequest, _ *ha.Input) { q.Claim = "dir of a copy" },
		"requested period is too long":           func(q *ha.PledgeRequest, _ *ha.Input) { q.For = ha.Duration(2 * time.Hour) },
		"term 6 of m1 has ended":                 func(q *ha.PledgeRequest, _ *ha.Input) { q.Term = 6 },
		"term 7 of m3 has ended":                 func(q *ha.PledgeRequest, _ *ha.Input) { q.Holder = "m3" },
		"its manager is shutting down":           func(_ *ha.PledgeRequest, in *ha.Input) { in.View.Closing = true },
		"its server may accept writes":           func(_ *ha.PledgeRequest, in *ha.Input) { in.View.ObsKnown = false },
		"it is acquiring the leader lock itself": func(_ *ha.PledgeRequest, in *ha.Input) { in.Machine.GrantRev = 200 },
		"an operator has requested another primary": func(_ *ha.PledgeRequest, in *ha.Input) {
			c := in.View.Cluster
			c.GrantRev, c.Grant = 0, ha.Grant{}
			c.RequestRev, c.Request = 90, ha.Request{ID: "r1", Kind: ha.RequestFailover}
		},
	} {
		_, d := ask(change)
		if d.Pledge == nil || d.Pledge.Pledged || !strings.Contains(d.Pledge.Why, want) || d.Machine.Pledge.Until != 0 {
			t.Errorf("answer = %+v, valid until %v; want a refusal with %q", d.Pledge, d.Machine.Pledge.Until, want)
		}
	}
}

// TestPledgeBlocksElection checks three cases in which a member must not become primary: it has pledged not
// to, its manager may have given that pledge before a restart, or the last primary did not list the
// member as a successor.
func TestPledgeBlocksElection(t *testing.T) {
	takes := func(change func(*ha.Input)) bool {
		in := election()
		failSafe(in.View.Cluster)
		in.Self.Claim = "dir of m2"
		change(in)
		for _, a := range ha.Decide(in).Actions {
			if a.Kind == ha.ActAcquire {
				return true
			}
		}
		return false
	}
	if !takes(func(*ha.Input) {}) {
		t.Error("nothing binds the best candidate, and it does not take the grant")
	}
	for name, change := range map[string]func(*ha.Input){
		"it has pledged":                         func(in *ha.Input) { in.Machine.Pledge.Until = in.Now.Add(time.Second) },
		"an earlier run of its manager may have": func(in *ha.Input) { in.View.Cluster.Reign.FailSafe.For = ha.Duration(2 * time.Minute) },
		"it is on no list":                       func(in *ha.Input) { in.View.Cluster.Reign.FailSafe.Successors[1].Member = "m9" },
		"another data directory is on the list":  func(in *ha.Input) { in.View.Cluster.Reign.FailSafe.Successors[1].Claim = "another" },
	} {
		if takes(change) {
			t.Errorf("%s, and it takes the grant", name)
		}
	}
}

// TestOlderReleasesCannotReadTheList checks that managers of older releases cannot decode a term
// record (Reign) that lists successors. They would otherwise hold an election while the primary is
// still running in fail-safe mode.
func TestOlderReleasesCannotReadTheList(t *testing.T) {
	in := idlePrimary()
	failSafe(in.View.Cluster)
	in.View.Cluster.Reign.FailSafe = nil
	in.Self.Claim = "dir of m1"
	for _, a := range ha.Decide(in).Actions {
		for _, op := range a.Txn.Then {
			if !strings.HasSuffix(op.Key, "/state/reign") {
				continue
			}
			var old struct { // as in the first release
				Failure ha.Failure `json:"failure,omitempty"`
			}
			if err := json.Unmarshal(op.Value, &old); err == nil || !strings.Contains(err.Error(), "failSafe") {
				t.Errorf("an older release reads %s: %v", op.Value, err)
			}
			var now ha.Reign
			if err := json.Unmarshal(op.Value, &now); err != nil || now.FailSafe == nil || len(now.FailSafe.Successors) != 3 {
				t.Errorf("decoded term = %+v, %v; want three successors", now, err)
			}
			return
		}
	}
	t.Error("the primary names no successors")
}

// TestFailSafeNeedsAllManagers checks that fail-safe mode cannot be enabled while older managers
// are running, because they would be unable to read the settings.
func TestFailSafeNeedsAllManagers(t *testing.T) {
	c := led(3)
	failSafe(c)
	c.Settings.FailSafe = false
	order := ha.Order{Kind: ha.OrderConfig, Settings: &ha.Settings{FailSafe: true}}
	if p := ha.MakePlan("c1", c, order, nil); p.Refused != "" {
		t.Errorf("the plan was refused: %s", p.Refused)
	}
	c.Member("m3").Status.Peer = ""
	if p := ha.MakePlan("c1", c, order, nil); !strings.Contains(p.Refused, "manager of m3") {
		t.Errorf("with a manager of an older release: %q", p.Refused)
	}
}
