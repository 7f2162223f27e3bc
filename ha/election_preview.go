// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// preview runs the election ahead of time, on a copy of the records in which the primary has stopped and
// the members have reported their positions. Forecasts and plans use it, so that they judge as the managers will.
type preview struct {
	elector
	*Election
}

// previewOptions describes the event that starts a previewed election.
type previewOptions struct {
	request Request // a failover request; zero if the primary's host is lost
	policy  Policy
	wall    int64

	waited time.Duration // members take part if their lastResortDelay is no longer than this
}

func (c *Cluster) previewElection(o previewOptions) preview {
	p := preview{elector: elector{
		c: c.afterPrimaryStops(o), set: c.Settings.WithDefaults(), policy: o.policy, wall: o.wall,
		free: 8 * MaxLimit, to: o.request.To, force: o.request.Force, // all timeouts have expired
	}}
	if p.policy == nil {
		p.policy = DefaultPolicy
	}
	p.Election = p.elect("")
	if p.Hold == HoldNoCandidate {
		p.catchUp()
		p.Election = p.elect("")
	}
	return p
}

// afterPrimaryStops returns the records on which the next election would run.
func (c *Cluster) afterPrimaryStops(o previewOptions) *Cluster {
	next, q := *c, o.request
	next.Members = slices.Clone(c.Members)
	next.Grant = Grant{}
	next.GrantRev = 0
	next.Request, next.RequestRev = q, 0
	if q.Kind == RequestFailover {
		next.RequestRev = c.Revision + 1
	}
	for i := range next.Members {
		m := &next.Members[i]
		switch holder := m.Name == c.Reign.Holder; {
		case holder && q.Kind != RequestFailover:
			m.SessionRev = 0
		case holder && m.Alive():
			next.Reign.Released = true
		}
		if delay := m.lastResortDelay(); delay != 0 && delay <= o.waited {
			m.Status.Unfit = ""
		}
	}
	for i := range next.Members { // whether a cascade standby takes part depends on all other members
		m := &next.Members[i]
		if q.Kind != RequestFailover && m.serverResponds() {
			m.Status.Suspect = c.Reign.Term
		}
		if m.wouldReport(&next) && !(m.Name == c.Grant.Holder && suspected(c)) {
			m.Status.Final = c.Reign.Term + 1
		}
	}
	for i := range next.Members { // a promotion fails only after the election
		m := &next.Members[i]
		if w, blocked := m.Status.Warnings.Get(readiness.PromotionBlocked); blocked && q.Kind != RequestFailover {
			m.Status.Unfit = cmp.Or(m.Status.Unfit, w.Text)
		}
		if q.Kind != RequestFailover {
			m.Status.Unfit = cmp.Or(m.Status.Unfit, c.fenceObstacle(m))
		}
	}
	return &next
}

// lastResortDelay returns how long after the loss of the primary an unfit member takes part in an election anyway, or 0.
func (m *Member) lastResortDelay() time.Duration {
	if m.isLastResort() {
		return readiness.LastResortDelay
	}
	return m.Status.UnfitFor
}

// lastResortDelays returns the members' distinct delays, shortest first.
func (c *Cluster) lastResortDelays() (delays []time.Duration) {
	for i := range c.Members {
		if delay := c.Members[i].lastResortDelay(); delay != 0 {
			delays = append(delays, delay)
		}
	}
	slices.Sort(delays)
	return slices.Compact(delays)
}

// wouldReport reports whether a member's status shows that it could report its final position now; see
// grantArbiter.positionIsFinal.
func (m *Member) wouldReport(c *Cluster) bool {
	return m.mayVote(c) && m.statusIsCurrent() && m.serverResponds() && !m.warns(readiness.DetachBlocked)
}

func (m *Member) serverResponds() bool {
	s := &m.Status
	return s.Streaming || (s.Running && s.Data == DataPresent && s.ProblemCode != cause.Unresponsive)
}

// mayVote reports whether a member takes part in an election once its server responds.
func (m *Member) mayVote(c *Cluster) bool {
	present := m.Alive() && !oneOf(m.Status.State, StateFenced, StateStopping)
	hasItsWAL := m.keptWAL() || (m.Status.Data == DataPresent && (!confirming(c.Rules) || c.forcedOn(m.Name)))
	return present && hasItsWAL && !m.staysOut(c) && !m.abstains(c)
}

// catchUp moves the streaming standbys that keep up to the furthest position. Members publish their positions
// at different moments, so a small difference between two reports does not mean that one lacks WAL.
func (p *preview) catchUp() {
	end := max(p.top().lsn, lastKnown(p.c))
	for i := range p.c.Members {
		s := &p.c.Members[i].Status
		receives := s.State == StateStandby && s.Streaming && !s.Dry && !s.Lags
		if receives && (confirming(p.c.Rules) || s.LSN.Behind(end) <= p.set.MaxLag) {
			s.Timeline, s.LSN = max(s.Timeline, p.c.Reign.Timeline), max(s.LSN, end)
		}
	}
}

// pending lists the members that would take part in the election, but cannot report a position yet.
func (p *preview) pending() []MemberID {
	return p.c.namesOf(func(m *Member) bool { return m.mayVote(p.c) && !p.final(m) })
}

// obstacle says why the election chooses no member.
func (p *preview) obstacle() string {
	var why []string
	if p.Hold != HoldNoCandidate {
		why = append(why, p.Hold.description())
	} else if markedDegraded(p.c.Rules) {
		why = append(why, "the primary is degraded, and may have the only copy of acknowledged writes")
	}
	for _, v := range p.Verdicts {
		replaced := v.Member == p.c.Reign.Holder && v.Member != p.to
		if replaced || oneOf(v.Reason, ReasonEligible, ReasonCoolDown, ReasonReserved) {
			continue
		}
		text := cmp.Or(v.Why, v.Reason.Description())
		if w, _ := p.c.Member(v.Member).Status.Warnings.Get(readiness.DetachBlocked); v.Reason == ReasonNotFinal {
			text = cmp.Or(w.Text, "its server cannot report its WAL position")
		}
		why = append(why, string(v.Member)+": "+text)
	}
	return strings.Join(why, "; ")
}
