// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

func prefersTheLastName(c *ha.Config) {
	c.Policy = func(a, b ha.Candidate) int { return strings.Compare(string(b.Member), string(a.Member)) }
}

// standbys returns the standbys of three members, in the order of their names.
func standbys(primary ha.MemberID) []ha.MemberID {
	return slices.DeleteFunc([]ha.MemberID{"m1", "m2", "m3"}, func(m ha.MemberID) bool { return m == primary })
}

func (l *lab) planned(admin *ha.Admin, kind ha.OrderKind) ha.Plan {
	l.Helper()
	l.settled(3)
	l.pass(5 * time.Second)
	p, err := admin.Plan(l.Context(), ha.Order{Kind: kind})
	if err != nil || p.Refused != "" {
		l.Fatalf("Plan(%v) = %v with the refusal %q", kind, err, p.Refused)
	}
	return p
}

func TestApplyPromotesTheMemberOfThePlan(t *testing.T) {
	for _, kind := range []ha.OrderKind{ha.OrderSwitchover, ha.OrderFailover} {
		inLab(t, func(l *lab) {
			old := l.healthy(3)
			p := l.planned(l.admin, kind)
			p.Target = l.other(old, p.Target) // as if that member had been ahead when the plan was created
			if answer, err := l.admin.Apply(l.Context(), p); err != nil || answer.Primary != p.Target {
				t.Errorf("Apply(%v) = %+v, %v; want %s as the primary", kind, answer, err, p.Target)
			}
		})
	}
}

func TestPlanAndForecastUseTheNodesPolicy(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3, prefersTheLastName)
		admin, want := l.nodes[old].Admin().As("ann"), standbys(old)[1]
		p := l.planned(admin, ha.OrderSwitchover)
		read, err := admin.Status(l.Context())
		local, _ := l.nodes[old].Cluster()
		if err != nil || read.Failover.Successor != want || local.Failover.Successor != want || read.Failover.Candidates != nil {
			t.Errorf("forecasts = %+v and %+v, %v; want %s alone", read.Failover, local.Failover, err, want)
		}
		if answer, err := admin.Apply(l.Context(), p); err != nil || p.Target != want || answer.Primary != want {
			t.Errorf("the plan names %s, and Apply() = %+v, %v; want %s in both", p.Target, answer, err, want)
		}
	})
}

func TestPlanWithoutThePolicyLeavesTheChoiceToIt(t *testing.T) {
	for _, kind := range []ha.OrderKind{ha.OrderSwitchover, ha.OrderFailover} {
		inLab(t, func(l *lab) {
			both := standbys(l.healthy(3, prefersTheLastName))
			p := l.planned(l.admin, kind)
			if steps := strings.Join(p.Steps, "\n"); p.Target != "" || !slices.Equal(p.Candidates, both) || !strings.Contains(steps, "the best of "+string(both[0])) {
				t.Errorf("the %v has the target %q and the candidates %q, want only the candidates %q:\n%s", kind, p.Target, p.Candidates, both, steps)
			}
			if answer, err := l.admin.Apply(l.Context(), p); err != nil || answer.Primary != both[1] {
				t.Errorf("Apply(%v) = %+v, %v; want the policy's choice, %s", kind, answer, err, both[1])
			}
		})
	}
}

func TestFailoverPlanNamesOnlyASettledTarget(t *testing.T) {
	busy := of("m1", at(0x6000))
	for _, c := range []struct {
		name    string
		records *ha.Cluster
		force   bool
		target  ha.MemberID
	}{
		{name: "final positions", records: records(3, confirmedByBoth, of("m2", at(0x4000))), target: "m3"},
		{name: "idle primary", records: led(3, confirmedByBoth), target: "m2"},
		{name: "busy primary", records: led(3, confirmedByBoth, busy)},
		{name: "busy primary, forced", records: led(3, confirmedByBoth, busy), force: true, target: "m2"},
		{name: "busy primary with one candidate", records: led(3, confirmedByBoth, busy, of("m2", tagged)), target: "m3"},
		{name: "a starting standby may have more WAL", records: records(3, of("m3", starting))},
	} {
		p := ha.MakePlan("c1", c.records, ha.Order{Kind: ha.OrderFailover, Force: c.force}, nil)
		if p.Refused != "" || p.Target != c.target || (len(p.Candidates) == 2) != (c.target == "") {
			t.Errorf("%s: refusal %q, target %q and candidates %q; want the target %q, or else two candidates", c.name, p.Refused, p.Target, p.Candidates, c.target)
		}
	}
}
