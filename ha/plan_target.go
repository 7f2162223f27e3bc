// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// A plan names the next primary only if it can bind the request to that member. Otherwise it lists the candidates.

// bound returns the plan with its target as part of the request, so that the managers choose no other member.
func (p Plan) bound() Plan {
	if oneOf(p.Order.Kind, OrderSwitchover, OrderFailover) && p.Order.To == "" && p.Order.At.IsZero() {
		p.Order.To = p.Target
	}
	return p
}

// hidesPolicy reports whether the managers rank candidates with a policy that the caller does not have.
func (c *Cluster) hidesPolicy(known Policy) bool {
	return known == nil && c.has(func(m *Member) bool { return m.Alive() && m.Status.CustomPolicy })
}

// leaveOpen replaces the target of a request that names no member with the candidates, if there are several. They are
// the eligible members, and those in more.
func (p *Plan) leaveOpen(more ...MemberID) {
	var names []MemberID
	for _, v := range p.Verdicts {
		if v.mayWin() || slices.Contains(more, v.Member) {
			names = append(names, v.Member)
		}
	}
	if p.Order.To != "" || len(names) < 2 {
		return
	}
	for i := range p.Verdicts {
		if v := &p.Verdicts[i]; v.Reason == ReasonChosen {
			v.Reason = ReasonEligible
		}
	}
	p.Target, p.Candidates = "", names
}

// leaveToElection leaves the target of a failover open if the election will have positions that the preview lacks.
// A request for one member would then fail, or skip the wait for a member with more WAL.
func (p *Plan) leaveToElection(c *Cluster, e *preview) {
	pending, awaited := e.pending(), e.c.namesOf(e.mayHaveMoreWAL)
	unseen := slices.ContainsFunc(p.Verdicts, func(v Verdict) bool { return v.mayWin() && slices.Contains(pending, v.Member) })
	awaited = slices.DeleteFunc(awaited, func(m MemberID) bool { return e.force || m == p.Primary })
	if unseen || len(awaited) > 0 || (!e.force && c.mayFallBehind(p.Target)) {
		p.leaveOpen(awaited...)
	}
}

func (v Verdict) mayWin() bool {
	return oneOf(v.Reason, ReasonChosen, ReasonEligible, ReasonCoolDown, ReasonFailedBefore)
}

// mayFallBehind reports whether a standby may lack acknowledged WAL at the moment when a failover stops the primary.
func (c *Cluster) mayFallBehind(name MemberID) bool {
	m := c.Member(name)
	return m != nil && m.Status.LSN != lastKnown(c) && c.holderStepsDown() && confirming(c.Rules)
}

// successors returns the members that the plan may promote.
func (p *Plan) successors() []MemberID {
	if p.Target != "" {
		return []MemberID{p.Target}
	}
	return p.Candidates
}

// successor returns the next primary as the steps call it.
func (p *Plan) successor() MemberID {
	switch {
	case p.Target != "":
		return p.Target
	case len(p.Candidates) > 0:
		return MemberID("the best of " + display.Names(p.Candidates))
	}
	return "the best standby"
}
