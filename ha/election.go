// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Election is the record of one look at the candidates.
type Election struct {
	Term     Term      `json:"term"` // to be given
	Verdicts []Verdict `json:"verdicts"`
	Chosen   MemberID  `json:"chosen,omitempty"`
	Hold     Hold      `json:"hold"`
	Until    Instant   `json:"until,omitempty"` // when a hold may end by time alone
	Behind   Bytes     `json:"behind"`          // what promoting Chosen may lose; 0 with synchronous replication
	Loss     Loss      `json:"loss,omitzero"`   // the verdict on promoting Chosen
	Forced   bool      `json:"forced,omitempty"`
}

// Hold is why an election does not promote anybody yet.
type Hold uint8

// The holds, in the order in which they are looked at.
const (
	HoldNone        Hold = iota
	HoldOldPrimary       // the former primary's node lives and has not said that its server is stopped
	HoldSettle           // members that live have not fixed their position
	HoldSeen             // too few of the synchronous set were seen to know all acknowledged writes
	HoldNoCandidate      // no member may be promoted
	HoldTurn             // another member is better and gets its chance first
	HoldApproval         // an operator has to approve the failover
	HoldOutdated         // the records are older than the databases, and not all members were seen
)

var holdTexts = [...]string{ // read-only
	"none", "the former primary may still accept writes", "waiting for members to fix their position",
	"too few members of the synchronous set were seen", "no member may be promoted", "a better member goes first",
	"waiting for an operator's approval", "the store has older records than the databases, and not all members are there",
}

// String gives the hold in a few words.
func (h Hold) String() string { return nameOf(h, holdTexts[:]) }

// MarshalText gives the form of String.
func (h Hold) MarshalText() ([]byte, error) { return marshalName(h, holdTexts[:]) }

// UnmarshalText reads the form of String.
func (h *Hold) UnmarshalText(text []byte) error { return unmarshalName(h, holdTexts[:], text) }

// problem is what an operator should read while the hold lasts; nothing for
// those that pass by themselves.
func (h Hold) problem() string {
	switch h {
	case HoldOldPrimary, HoldSeen, HoldNoCandidate, HoldApproval, HoldOutdated:
		return "no election: " + h.String()
	}
	return ""
}

// elector looks at the records of a cluster whose grant is free.
type elector struct {
	c        *Cluster
	set      Settings
	policy   Policy
	free     time.Duration // how long this node has seen the grant free
	freeFrom Instant
	last     LSN // last known position of the former primary
	wall     int64
	force    bool // a forced failover
	again    bool // nobody else may be promoted: the last holder may be, whatever its tag says
	to       MemberID
}

// elect judges all members. me decides only whose turn it is.
func (e elector) elect(me MemberID) *Election {
	out := &Election{Term: e.c.nextTerm(e.force), Verdicts: make([]Verdict, 0, len(e.c.Members)), Forced: e.force}
	e.last = lastKnown(e.c)
	var able []Candidate
	top := e.top()
	for i := range e.c.Members {
		m := &e.c.Members[i]
		v := Verdict{Member: m.Name, Timeline: m.Status.Timeline, LSN: m.Status.LSN, Behind: shared(&e.c.Reign, m).Behind(e.last)}
		v.Reason = e.judge(m, v.Behind, top)
		if v.Why = m.why(v.Reason); v.Reason == ReasonEligible {
			able = append(able, e.candidate(m))
		}
		out.Verdicts = append(out.Verdicts, v)
	}
	if len(able) == 0 && !e.again && e.free >= e.reserveFor() {
		// A person has made a member primary that is never to be promoted, and
		// the others may have lost what it then wrote. That it comes back is no
		// promotion.
		e.again = true
		return e.elect(me)
	}
	slices.SortFunc(able, func(a, b Candidate) int {
		return cmp.Or(cmpBool(a.Cascade, b.Cascade), cmpBool(a.Cooling, b.Cooling), e.policy(a, b), strings.Compare(string(a.Member), string(b.Member)))
	})
	e.hold(out, able, me)
	if out.Chosen != "" {
		if out.Loss = JudgeLoss(e.lossInput(out.Chosen)); strayed(e.c, e.c.Member(out.Chosen)) {
			out.Loss.Kind = LossUnknown // its WAL may have diverged, however far it goes
		}
		if s := &e.c.Member(out.Chosen).Status; s.Short != 0 && confirming(e.c.Rules) {
			out.Loss = Loss{Bytes: max(out.Loss.Bytes, s.Applied.Behind(s.Short))} // only a forced failover chooses it
		}
		if e.c.lossUnproven(e.c.Member(out.Chosen)) {
			out.Loss.Kind = LossUnknown
		}
	}
	for i := range out.Verdicts {
		switch v := &out.Verdicts[i]; {
		case v.Member == out.Chosen:
			v.Reason = ReasonChosen
			if asynchronous(e.c.Rules) || e.force {
				out.Behind = v.Behind
			}
		case v.Reason == ReasonEligible && e.failed(v.Member):
			v.Reason = ReasonFailedBefore
		case v.Reason == ReasonEligible && e.cooling(v.Member):
			v.Reason = ReasonCoolDown
		}
	}
	return out
}

// lossInput is what the verdict on the loss stands on.
func (e elector) lossInput(chosen MemberID) LossInput {
	r := &e.c.Reign
	in := LossInput{Rules: e.c.Rules, Chosen: chosen, Seen: make([]MemberEnd, 0, len(e.c.Members))}
	for i := range e.c.Members {
		if m := &e.c.Members[i]; e.final(m) {
			in.Seen = append(in.Seen, MemberEnd{Member: m.Name, Timeline: m.Status.Timeline, LSN: m.Status.LSN})
		}
	}
	switch {
	case r.Term == 0:
		in.OldExact = true
	case !r.Promoted && !e.lastHasAll():
		// Who wrote last is some holder before, or this one for the moment that
		// it took to say so: nobody's end says how far it was.
		in.Old = MemberEnd{Timeline: r.Timeline, LSN: r.Last}
	case r.Released && r.Exact:
		in.Old, in.OldExact = MemberEnd{Member: r.Holder, Timeline: r.Timeline, LSN: r.End}, true
	default:
		in.Old = MemberEnd{Member: r.Holder, Timeline: r.Timeline, LSN: e.last}
	}
	if r.Parent != 0 {
		in.Branches = []Branch{{Timeline: r.Timeline, Parent: r.Parent, Start: r.Start}}
	}
	return in
}

// final reports whether the member's position is its last word for this election.
func (e elector) final(m *Member) bool { return m.Alive() && m.Status.Final == e.c.Reign.Term+1 }

// position is a point in the history of the WAL: the later timeline wins,
// then the later byte.
type position struct {
	timeline uint32
	lsn      LSN
}

func (p position) compare(o position) int {
	return cmp.Or(cmp.Compare(p.timeline, o.timeline), cmp.Compare(p.lsn, o.lsn))
}

func (m *Member) position() position { return position{m.Status.Timeline, m.Status.LSN} }

// top is the furthest position of all members whose position is final. That of
// a cascade standby counts for nothing: what was acknowledged is on the members
// that the rules name, and it may have more than they, from a parent that died.
func (e elector) top() position {
	var top position
	for i := range e.c.Members {
		if m := &e.c.Members[i]; e.final(m) && m.position().compare(top) > 0 && !m.cascades(e.c) && !strayed(e.c, m) {
			top = m.position()
		}
	}
	return top
}

// judge gives one member its reason, ReasonEligible when nothing is against it:
// its fitness, and what only an election knows.
func (e elector) judge(m *Member, behind Bytes, top position) Reason {
	s, r := &m.Status, &e.c.Reign
	ask := fitness{force: e.force, named: e.to == m.Name, last: e.again && e.c.ledLast(m.Name)}
	switch reason := ask.judge(e.c, m); {
	case reason != ReasonEligible:
		return reason
	case m.staysOut(e.c):
		return ReasonCascadeLast
	case !e.final(m):
		return ReasonNotFinal
	case e.to != "" && e.to != m.Name:
		return ReasonReserved
	case e.force:
		return ReasonEligible
	case strayed(e.c, m):
		return ReasonStrayed
	case confirming(e.c.Rules) && m.position().compare(top) < 0:
		return ReasonBehindSeen
	case m.position().compare(confirmedEnd(e.c.Rules)) < 0:
		return ReasonBehindSeen
	case behind == 0 && r.Released && r.Exact && r.Promoted: // it has all, however late it was before
	case asynchronous(e.c.Rules) && (behind > e.set.MaxLag || e.set.MaxLagTime > 0 && s.LagTime > e.set.MaxLagTime):
		return ReasonLag
	case r.To == m.Name && r.Exact && s.LSN < r.End && e.free < e.reserveFor():
		return ReasonLag // a hand-over loses nothing: the rest of the WAL is still to come
	}
	return ReasonEligible
}

// strayed reports whether a member is on another timeline than that of a primary
// that was taken over, before it has followed it: it may be what a split under
// the former manager left behind, whatever its number and its length. What the
// holder of a later term wrote before that was on record has a higher number
// than all that the former manager left.
//
// So has one that went on with the other of two clusters when that was promoted, because
// its node did not live: it is on a timeline that nobody here can have begun.
func strayed(c *Cluster, m *Member) bool {
	r, at := &c.Reign, m.Status.Timeline
	if r.Void != 0 && at == r.Void {
		return true // it has followed a short promotion
	}
	return r.Adopted && at != c.adopted() && (r.Promoted || at <= c.Identity.Timeline) || c.partners(at) || c.forked(m)
}

// partners reports whether a timeline is that of the partner, after it was promoted. Without
// one, who is beyond all that is on record was promoted by hand, and is no stranger.
func (c *Cluster) partners(at uint32) bool {
	own := c.Reign.Promoted || c.Reign.Timeline > c.Identity.Timeline // a promotion since the cluster was promoted is on record
	return c.PartnerRev != 0 && own && at > c.ownTimelines()
}

// adopted is the timeline that this cluster has taken over. A main standby that was to end
// that the cluster follows another one, and was not promoted, has gone on with it.
func (c *Cluster) adopted() uint32 {
	r := &c.Reign
	if m := c.Member(r.Holder); m != nil && m.Alive() && !r.Promoted && r.Cause == causeClusterPromoted {
		return m.Status.Timeline
	}
	return r.Timeline
}

// shared is how far the member's WAL goes along with that of the newest reign:
// what an older timeline has behind the point where they part is other WAL.
func shared(r *Reign, m *Member) LSN {
	if r.leftBehind(m) {
		return min(m.Status.LSN, r.Start)
	}
	return m.Status.LSN
}

// leftBehind reports whether a member is on an older timeline than the last primary began. A
// term whose holder was not promoted has that one's timeline on record.
func (r *Reign) leftBehind(m *Member) bool {
	return (r.Promoted || r.Parent != 0 && !r.Main && !r.Adopted) && m.Status.Timeline < r.Timeline
}

// reserveFor is how long a grant that was handed to a member waits for it.
func (e elector) reserveFor() time.Duration { return 4 * e.set.StoreLimit }

// hold decides whether the best candidate may go, and whose turn it is.
func (e elector) hold(out *Election, able []Candidate, me MemberID) {
	r := &e.c.Reign
	// Whether the member that the grant was handed to can be promoted. When it has all WAL, up
	// to an exact end, no other can be better, and nobody needs to be waited for. The end of a
	// holder that was not promoted is none when the primary before it may have written more.
	heir := e.to == "" && slices.ContainsFunc(able, func(c Candidate) bool { return c.Member == r.To })
	exact := r.Released && r.Exact && (r.Promoted || r.Main || r.Loss.Kind == LossSafe)
	switch {
	case !needsPromises(e.c) && !oldPrimaryStopped(e.c):
		out.Hold = HoldOldPrimary
	case e.free < e.set.ElectionWait && e.unsettled() && !(heir && exact):
		out.Hold, out.Until = HoldSettle, e.freeFrom.Add(e.set.ElectionWait)
	case !e.force && e.c.unproven():
		out.Hold = HoldOutdated
	case !e.force && e.awaitsFounder():
		out.Hold = HoldSettle
	case !e.force && e.c.outdated() && !e.allSeen():
		out.Hold = HoldOutdated
	case !e.force && !e.lastHasAll() && !rulesHold(e.c.Rules, e.c.Members, e.final):
		out.Hold = HoldSeen
	case len(able) == 0:
		out.Hold = HoldNoCandidate
		if e.free < e.reserveFor() {
			out.Until = e.freeFrom.Add(e.reserveFor())
		}
	default:
		out.Chosen = able[0].Member
		if t := e.c.Member(r.To); t != nil && t.Alive() && e.free < e.reserveFor() && e.to == "" {
			out.Chosen = r.To
			if !heir {
				out.Chosen, out.Hold, out.Until = "", HoldTurn, e.freeFrom.Add(e.reserveFor())
				return
			}
		}
		rank := slices.IndexFunc(able, func(c Candidate) bool { return c.Member == me })
		if out.Chosen == me || rank < 0 {
			return
		}
		// The best one gets its chance; when it does not take it, the next does.
		turn := e.set.ElectionWait + time.Duration(rank)*2*e.set.StoreLimit
		if r.To != "" {
			turn += e.reserveFor()
		}
		if e.free < turn {
			out.Hold, out.Until = HoldTurn, e.freeFrom.Add(turn)
			return
		}
		out.Chosen = me
	}
}

// oldPrimaryStopped reports whether the last holder's server is known not to
// accept writes: the holder gave the grant back (which it does only then), or
// its session is over (then its deadline has passed, R1), or its node says so
// itself. A grant that was merely deleted proves nothing.
func oldPrimaryStopped(c *Cluster) bool {
	r := &c.Reign
	if r.Term == 0 || r.Released {
		return true
	}
	old := c.Member(r.Holder)
	if old == nil || !old.Alive() || old.Status.Final == r.Term+1 {
		return true
	}
	// A later run of the same node: its own word counts, once it has given it.
	return old.Session.Instance != r.Instance && old.Status.Instance == old.Session.Instance &&
		!old.Status.Writable && old.Status.State != StateStarting && old.Status.State != StateDemoting
}

// unsettled reports whether a member that lives and has data may still fix
// its position.
func (e elector) unsettled() bool {
	for i := range e.c.Members {
		m := &e.c.Members[i]
		if needsPromises(e.c) && !m.suspects(e.c) {
			continue // it still hears from the old holder, or is that
		}
		if m.Down() && !m.Status.Running || m.staysOut(e.c) || m.abstains(e.c) {
			continue // its server is left as it is, or it has no voice
		}
		if m.Alive() && !e.final(m) && m.Status.Data != DataNone && m.Status.Data != DataBroken &&
			m.Status.State != StateFenced && m.Status.State != StateStopping {
			return true
		}
	}
	return false
}

// lastHasAll reports whether the last holder of the grant was seen and has, by
// itself, everything that was acknowledged: what was so under it, and, because it
// was elected on that, all that was before; but for what a forced failover gave up
// when it made it primary.
//
// When its promotion is not on record it may have been primary for a moment, or
// never. Then the verdict of its election has to say that it lacked nothing, and
// nobody who was seen may be ahead of it: a former holder by force whose promotion
// was not put on record, either, would be, on a newer timeline, without what the
// force gave up.
func (e elector) lastHasAll() bool {
	r := &e.c.Reign
	last := e.c.Member(r.Holder)
	if last == nil || !e.final(last) {
		return false
	}
	return r.Promoted || r.Loss.Kind == LossSafe && last.position() == e.top()
}

// allSeen reports whether each member that has data has fixed its position. Then the furthest
// has all.
func (e elector) allSeen() bool {
	return !slices.ContainsFunc(e.c.Members, func(m Member) bool {
		return !e.final(&m) && !m.staysOut(e.c) && m.Status.Data != DataNone && m.Status.Data != DataBroken
	})
}

// lastKnown is the furthest position of the former primary that anybody
// knows: from its status, which outlives it, and from what it said when it
// gave the grant back.
func lastKnown(c *Cluster) LSN {
	r := &c.Reign
	last := max(r.Last, r.Start)
	switch m := c.Member(r.Holder); {
	case m == nil:
	case r.Promoted && m.Status.Timeline >= r.Timeline:
		last = max(last, m.Status.LSN)
	case !r.Promoted && r.leftBehind(m):
		return last // its end is that of WAL which the last primary never had, and nobody lags that
	}
	return max(last, r.End)
}
