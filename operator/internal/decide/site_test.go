// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package decide_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/decide"
)

func TestSites(t *testing.T) {
	addresses := []string{"north:5432"}
	follow, promote := &api.Source{Addresses: addresses}, &api.Source{Addresses: addresses, Promote: &api.Promotion{Force: true}}
	standby := &ha.SourceReport{Main: "m1", Following: ha.Following{Source: ha.Source{Addresses: addresses}}}
	for name, c := range map[string]struct {
		spec     *api.Source
		store    *ha.SourceReport
		promoted bool
		want     string
	}{
		"a standby":                   {follow, standby, false, ""},
		"a new address":               {&api.Source{Addresses: []string{"other:5432"}}, standby, false, "ChangingSource 0"},
		"a promotion":                 {promote, standby, false, "Promoting 0"},
		"after it":                    {promote, nil, true, ""},
		"after a switch back by hand": {promote, standby, true, "RoleDiffers 0"},
		"a removed section":           {nil, standby, false, "RoleDiffers 0"},
		"an old manifest":             {follow, nil, false, "RoleDiffers 0"},
		"a superseded cluster":        {follow, &ha.SourceReport{}, false, "RoleDiffers 0"},
	} {
		v := healthy(3)
		if c.store == nil {
			v.Store.Status.Partner = &ha.PartnerReport{Partner: ha.Partner{Source: standby.Source}}
		}
		if v.Source, v.Store.Status.Source, v.Database.Promoted = c.spec, c.store, c.promoted; next(v) != c.want {
			t.Errorf("%s: the next step is %q, want %q", name, next(v), c.want)
		}
	}
}

func TestPromotionNeedsAHandOverOrForce(t *testing.T) {
	planned := api.Promotion{SourceStopped: true, UpTo: "0/10"}
	promotions := []api.Promotion{{SourceStopped: true}, planned, {SourceStopped: true, UpTo: planned.UpTo, Force: true}, {Force: true}}
	for name, c := range map[string]struct {
		change func(*ha.SourceReport, *ha.MemberStatus)
		first  int // of the promotions that proceed
	}{
		"has handed over": {func(*ha.SourceReport, *ha.MemberStatus) {}, 1},
		"did so long ago": {func(_ *ha.SourceReport, m *ha.MemberStatus) {
			m.Problem, m.ProblemCode = "text", cause.SourceHasNoPrimary
		}, 1},
		"is unreachable":    {func(_ *ha.SourceReport, m *ha.MemberStatus) { m.Problem, m.ProblemCode = "text", cause.SourceSilent }, 2},
		"wrote beyond upTo": {func(s *ha.SourceReport, _ *ha.MemberStatus) { s.Status.LSN = 17 }, 2},
		"is taking over":    {func(s *ha.SourceReport, _ *ha.MemberStatus) { s.End = 16 }, 2},
		"has taken over":    {func(s *ha.SourceReport, _ *ha.MemberStatus) { s.Addresses = nil }, 2},
		"accepts writes":    {func(s *ha.SourceReport, _ *ha.MemberStatus) { s.Status.Lost = 0 }, 3},
		"has more WAL":      {func(s *ha.SourceReport, _ *ha.MemberStatus) { s.Has = 15 }, 3},
	} {
		v, source := healthy(3), &ha.SourceReport{Main: "m1", Has: 16, Status: ha.SourceStatus{Lost: 1}}
		v.Store.Status.Source, source.Addresses = source, []string{"north:5432"}
		c.change(source, &v.Store.Status.Members[0].Status)
		for i, promotion := range promotions {
			if v.Source = (&api.Source{Promote: &promotion}); (next(v) == "Promoting 0") != (i >= c.first) {
				t.Errorf("the source %s: with %+v, the next step is %q", name, promotion, next(v))
			}
		}
	}
}

func TestForceIsNotKeptForALaterPartition(t *testing.T) {
	v, source := healthy(3), &ha.SourceReport{Main: "m1", Status: ha.SourceStatus{Writable: true}}
	v.Store.Status.Source, source.Addresses = source, []string{"north:5432"}
	v.Source = &api.Source{Promote: &api.Promotion{SourceStopped: true, Force: true}}
	v.Database.Refuted = v.IsRefuted()
	if source.Status = (ha.SourceStatus{Lost: 1}); !v.IsRefuted() || next(v) != "AwaitingSource 0" {
		t.Errorf("in a partition, the next step is %q, want a lasting refusal", next(v))
	}
	v.Database.Refuted, source.Status = false, ha.SourceStatus{}
	if main := &v.Store.Status.Members[0]; !main.Alive || main.Name != source.Main {
		t.Fatalf("the first member is %+v, want a running main standby", main)
	} else if main.Status.Streaming = true; !v.IsRefuted() {
		t.Error("a source that only streams leaves the request in effect, want a refusal")
	}
	v.Database.Refuted = true
	if v.Source.Promote.Force = false; v.IsRefuted() {
		t.Error("the refusal remains without force, want it cleared")
	}
}

func TestOnlyTheOperatorsPartnerIsRemoved(t *testing.T) {
	for by, want := range map[string]string{decide.Actor: "ChangingPartner 0", "ann": ""} {
		v := healthy(3)
		if v.Store.Status.Partner = (&ha.PartnerReport{Partner: ha.Partner{By: by}}); next(v) != want {
			t.Errorf("with a partner from %s, the next step is %q, want %q", by, next(v), want)
		}
	}
}

func TestSwitchoverKeepsLogicalSlots(t *testing.T) {
	for _, c := range []struct{ onLast, policy, want string }{
		{"a b", "", "SwitchingOver 1"}, {"a", "", "AwaitingPrimaryUpdate 1"}, {"a", api.Forced, "SwitchingOver 1"},
	} {
		v := healthy(3)
		outdate(&v, 1)
		for i, slots := range []string{"a b", "a b", c.onLast} {
			v.Store.Status.Members[i].Status.LogicalSlots = slots
		}
		if v.PrimaryUpdate = c.policy; next(v) != c.want {
			t.Errorf("with %+v, the next step is %q", c, next(v))
		}
	}
}

func TestTheMemberThatIsDownTriesTheParameters(t *testing.T) {
	for trying, want := range map[ha.MemberID]string{"m3": "ChangingParameters 2", "m2": "Waiting 0", "m1": "Waiting 0"} {
		v := healthy(3)
		down(&v.Members[1])
		v.Members[1].UnreadyFor, v.Store.Status.Members[1].Status.Running = time.Minute, false
		if v.Store.Parameters.Trial = (&params.Trial{Member: trying}); next(v) != want {
			t.Errorf("with a trial on %s, the next step is %q, want %q", trying, next(v), want)
		}
	}
}

func TestOnlyTheSpecsSettingsAreManaged(t *testing.T) {
	long := new(api.Duration("20s"))
	for name, c := range map[string]struct {
		spec, applied *api.Duration
		want          string
	}{
		"set by hand": {nil, nil, ""}, "in effect": {long, nil, ""}, "removed": {nil, long, "ChangingSettings 0"}, "changed": {new(api.Duration("9s")), long, "ChangingSettings 0"},
	} {
		v := healthy(3)
		if v.Store.Status.Settings.TTL, v.Settings.TTL, v.Database.Settings.TTL = 20*time.Second, c.spec, c.applied; next(v) != c.want {
			t.Errorf("%s: the next step is %q, want %q", name, next(v), c.want)
		}
	}
}

func TestRecoveryNode(t *testing.T) {
	for name, c := range map[string]struct {
		moved  int
		change func(last *control.Node)
		want   bool
	}{
		"all have moved":       {3, func(*control.Node) {}, true},
		"one has moved":        {1, func(*control.Node) {}, false},
		"one is silent":        {3, func(n *control.Node) { n.Role = control.RoleUnreachable }, false},
		"one has old peers":    {3, func(n *control.Node) { n.Peers = nil }, false},
		"already rebuilt":      {3, func(n *control.Node) { n.Epoch++ }, false},
		"a voter is elsewhere": {3, func(n *control.Node) { n.Members = []control.Member{{Peer: control.Peer{Name: "m4"}}} }, false},
	} {
		peers := []control.Peer{{Name: "m1"}, {Name: "m2"}, {Name: "m3"}}
		var nodes []control.Node
		for i, p := range peers {
			nodes = append(nodes, control.Node{Peer: p, Peers: peers, Role: control.RoleWaiting, HasData: true, Revision: int64(i)})
		}
		c.change(&nodes[2])
		if got, err := decide.RecoveryNode(nodes, c.moved); (err == nil) != c.want || (c.want && got.Name != "m3") {
			t.Errorf("%s: RecoveryNode = %v, %v, want m3 = %v", name, got, err, c.want)
		}
	}
}
