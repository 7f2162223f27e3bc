// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/internal/lineage"
	"github.com/gausskit/gausskit/internal/compare"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// Election is the result of one evaluation of the candidates.
type Election struct {
	Term     Term      `json:"term"` // term to be assigned
	Verdicts []Verdict `json:"verdicts"`
	Chosen   MemberID  `json:"chosen,omitempty"`
	Hold     Hold      `json:"hold"`
	Until    Instant   `json:"until,omitempty"` // when the election may stop waiting
	Behind   Bytes     `json:"behind"`          // WAL that may be lost by promoting Chosen; 0 with synchronous replication
	Loss     Loss      `json:"loss,omitzero"`   // whether promoting Chosen may lose data
	Forced   bool      `json:"forced,omitempty"`
}

// Hold is the reason why an election is still waiting and has not chosen a member.
type Hold uint8

// The reasons why an election may wait.
const (
	HoldNone        Hold = iota
	HoldOldPrimary       // the former primary's manager is running and has not yet reported that its server is stopped
	HoldSettle           // running members have not reported their final position
	HoldSeen             // too few synchronous standbys have reported to guarantee that one has all acknowledged writes
	HoldNoCandidate      // no member may be promoted
	HoldTurn             // another member is better and gets its chance first
	HoldApproval         // an operator has to approve the failover
	HoldOutdated         // the store's records are older than the databases, and not all members have reported
	HoldStarting         // a member whose server is starting may have writes that the candidates lack
	HoldDelayed          // the default failover limit delays the failover
)

var waitTexts = [...]string{ // read-only
	"none", "the former primary may still accept writes", "waiting for members to fix their position",
	"too few members of the synchronous set were seen", "no member may be promoted", "a better member goes first",
	"waiting for an operator's approval", "the store has older records than the databases, and not all members are there",
	"waiting for a starting member that may have more WAL", "delayed after repeated failovers",
}

// String returns a short description of why the election waits.
func (h Hold) String() string { return enum.StoredName(h, waitTexts[:]) }

// MarshalText returns the same text as String.
func (h Hold) MarshalText() ([]byte, error) { return enum.Marshal(h, waitTexts[:]) }

// UnmarshalText parses the text that String returns.
func (h *Hold) UnmarshalText(text []byte) error { return enum.Unmarshal(h, waitTexts[:], text) }

// problem returns the message for operators while the election waits. It is empty if the wait
// will end without intervention.
func (h Hold) problem() string {
	switch h {
	case HoldOldPrimary, HoldSeen, HoldNoCandidate, HoldApproval, HoldOutdated:
		return noElection + h.description()
	}
	return ""
}

// elector runs an election on the records of a cluster in which no member holds the grant.
type elector struct {
	c        *Cluster
	set      Settings
	policy   Policy
	free     time.Duration // how long this node has seen that no member holds the grant
	freeFrom Instant
	ableFrom Instant  // since when all eligible candidates have been able to take the grant
	last     LSN      // last known position of the former primary
	floor    position // how far the records confirm writes
	wall     int64
	delay    time.Duration // see failoverLimit
	force    bool          // a forced failover
	again    bool          // the last holder may be re-elected despite its tags, because no other member is eligible
	to       MemberID

	lostLease Instant // when a lease that the store has lost expires at the latest; 0 if none can be valid
}

// elect evaluates all members. The argument me is used only to decide whose turn it is to take the
// grant.
func (e elector) elect(me MemberID) *Election {
	out := &Election{Term: e.c.nextTerm(e.force), Verdicts: make([]Verdict, 0, len(e.c.Members)), Forced: e.force}
	e.last, e.floor = lastKnown(e.c), e.c.confirmedFloor()
	var able []Candidate
	top := e.top()
	for i := range e.c.Members {
		m := &e.c.Members[i]
		v := Verdict{Member: m.Name, Timeline: m.Status.Timeline, LSN: m.Status.LSN, Behind: shared(&e.c.Reign, m).Behind(e.last)}
		v.Reason = e.judge(m, v.Behind, top)
		v.Why = m.why(v.Reason)
		if v.Reason == ReasonEligible {
			able = append(able, e.candidate(m))
		}
		out.Verdicts = append(out.Verdicts, v)
	}
	if len(able) == 0 && !e.again && e.free >= e.reserveFor() {
		// Allow the last primary to resume even if it is tagged never to be promoted. An operator
		// may have promoted it by force, and the other members may lack its writes.
		e.again = true
		return e.elect(me)
	}
	e.c.setReplayDelays(able)
	slices.SortFunc(able, func(a, b Candidate) int {
		return cmp.Or(compare.Bools(a.Cascade, b.Cascade), compare.Bools(a.Cooling, b.Cooling), e.policy(a, b), strings.Compare(string(a.Member), string(b.Member)))
	})
	e.decideWait(out, able, me)
	if out.Chosen != "" {
		out.Loss, _ = e.lossOf(e.c.Member(out.Chosen))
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

// lossInput returns the input for JudgeLoss.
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
		// The last writes came either from an earlier primary, or from the last grant holder before
		// it recorded its promotion. No member has reported where those writes end.
		in.Old = MemberEnd{Timeline: r.Timeline, LSN: r.Last}
	case r.Released && r.Exact && (r.Promoted || !r.leftBehind(e.c.Member(r.Holder))): // otherwise End is on an earlier timeline
		in.Old, in.OldExact = MemberEnd{Member: r.Holder, Timeline: r.Timeline, LSN: r.End}, true
	default:
		in.Old = MemberEnd{Member: r.Holder, Timeline: r.Timeline, LSN: e.last}
	}
	if r.Parent != 0 {
		in.Branches = []Branch{{Timeline: r.Timeline, Parent: r.Parent, Start: r.Start}}
	}
	return in
}

// final reports whether the member has reported its final position for this election.
func (e elector) final(m *Member) bool { return m.Alive() && m.Status.Final == e.c.Reign.Term+1 }

// position is a point in the history of the WAL. Positions are ordered by timeline, and then by
// byte offset.
type position struct {
	timeline uint32
	lsn      LSN
}

func (p position) compare(o position) int {
	return cmp.Or(cmp.Compare(p.timeline, o.timeline), cmp.Compare(p.lsn, o.lsn))
}

func (m *Member) position() position { return position{m.Status.Timeline, m.Status.LSN} }

// top returns the furthest final position of all members. Cascade standbys are ignored:
// acknowledged writes are on the members that the synchronous rules list, and a cascade standby may
// have received additional WAL from a parent that has died.
func (e elector) top() position {
	var top position
	for i := range e.c.Members {
		if m := &e.c.Members[i]; e.final(m) && m.position().compare(top) > 0 && !m.cascades(e.c) && !onForeignTimeline(e.c, m) {
			top = m.position()
		}
	}
	return top
}

// judge returns the Reason for one member, or ReasonEligible if nothing excludes it. It combines
// the general eligibility checks (fitness.judge) with those specific to elections.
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
	case onForeignTimeline(e.c, m):
		return ReasonStrayed
	case confirming(e.c.Rules) && m.position().compare(top) < 0:
		return ReasonBehindSeen
	case r.Term == 0 && m.position().compare(top) < 0:
		return ReasonBehindSeen // no record shows which writes were acknowledged before the first term
	case m.position().compare(confirmedEnd(e.c.Rules)) < 0:
		return ReasonBehindSeen
	case confirming(e.c.Rules) && m.position().compare(e.floor) < 0:
		return ReasonBehindSeen // the member was restored from a snapshot
	case behind == 0 && r.Released && r.Exact && r.Promoted: // the member has all WAL, whatever its earlier lag
	case (e.c.degraded(e.set) || e.c.awaitsAllWAL()) && behind > 0, e.mayLackDegradedWrites(m):
		return ReasonLag
	case asynchronous(e.c.Rules) && (behind > e.set.MaxLag || (e.set.MaxLagTime > 0 && s.LagTime > e.set.MaxLagTime)):
		return ReasonLag
	case r.To == m.Name && r.Exact && s.LSN < r.End && e.free < e.reserveFor():
		return ReasonLag // a switchover must lose no data, so wait for the remaining WAL
	}
	return ReasonEligible
}

// awaitsAllWAL reports whether an asynchronous primary has stopped as planned. Only a failure, a
// requested failover or the member's removal justifies the loss of its commits.
func (c *Cluster) awaitsAllWAL() bool {
	planned := c.Reign.Released && c.Reign.Failure == FailureNone && c.Reign.Exact && c.Reign.Promoted
	return planned && asynchronous(c.Rules) && !c.requested(RequestFailover) && c.Member(c.Reign.Holder) != nil
}

// onForeignTimeline reports whether a member's timeline may not belong to this cluster's history.
// Two cases need explanation.
//
// First, the primary was adopted from another HA tool, and the member is on a different timeline
// and has not followed that primary yet. Its WAL may then come from a split brain under that tool,
// whatever its timeline and length. WAL from a later, unrecorded promotion can be told apart,
// because its timeline is higher than any that the tool created.
//
// Second, the partner cluster was promoted, and the member's server followed it while the manager
// was down. The member is then on a timeline that this cluster cannot have created.
func onForeignTimeline(c *Cluster, m *Member) bool {
	r, at := &c.Reign, m.Status.Timeline
	if r.Void != 0 && at == r.Void {
		return true // the member followed a primary that was promoted without applying all its WAL
	}
	bypassed := r.Parent != 0 && r.Parent < at && at < r.Timeline && at <= c.Identity.Timeline
	if bypassed && c.RecoveryRev == 0 && c.PartnerRev == 0 {
		return true // the member has kept the other tool's timeline beyond the cluster's first promotion
	}
	offAdoptedTimeline := r.Adopted && at != c.adopted() && (r.Promoted || at <= c.Identity.Timeline)
	return offAdoptedTimeline || c.partners(at) || c.forked(m) || c.onNamesake(m)
}

// partners reports whether a timeline was created by the partner cluster since its promotion. It
// returns false if there is no partner: an unrecorded higher timeline then means that a member of
// this cluster was promoted by hand.
func (c *Cluster) partners(at uint32) bool {
	own := c.Reign.Promoted || c.Reign.Timeline > c.Identity.Timeline // a member was promoted after this cluster stopped being a standby cluster
	return c.PartnerRev != 0 && own && at > c.ownTimelines()
}

// adopted returns the timeline that this cluster took over. If a main standby began to promote the
// cluster but did not finish, it stays on the source cluster's timeline.
func (c *Cluster) adopted() uint32 {
	r := &c.Reign
	if m := c.Member(r.Holder); m != nil && m.Alive() && !r.Promoted && r.Cause == causeClusterPromoted {
		return m.Status.Timeline
	}
	return r.Timeline
}

// shared returns the position up to which the member's WAL matches that of the latest term's
// primary. If the member is on an older timeline, its WAL past the branch point does not count.
func shared(r *Reign, m *Member) LSN {
	if r.leftBehind(m) {
		return min(lineage.Parse(r.Lineage).Shared(m.Status.Timeline, m.Status.LSN), r.Start)
	}
	return m.Status.LSN
}

// leftBehind reports whether a member is on an older timeline than the last primary. If the holder
// of a term was never promoted, the term records the previous primary's timeline.
func (r *Reign) leftBehind(m *Member) bool {
	recordsPrimary := r.Promoted || (r.Parent != 0 && !r.Main && !r.Adopted)
	return recordsPrimary && m.Status.Timeline < r.Timeline
}

// excludes reports whether a server has WAL that is not part of the term's timeline. The holder has compared the WAL of
// a standby that streams from it. Until it replays past the start, openGauss reports the older timeline for such a standby.
func (r *Reign) excludes(o *Observation) bool {
	start := max(r.Start, r.Received)
	follows := o.Streaming && o.Upstream == r.Holder && o.Applied <= start
	return !follows && o.Timeline != 0 && o.Timeline < r.Timeline && o.LSN > start
}

// reserveFor returns how long a released grant is reserved for its designated successor.
func (e elector) reserveFor() time.Duration { return 4 * e.set.StoreLimit }

// decideWait decides whether the best candidate may proceed, and whose turn it is.
func (e elector) decideWait(out *Election, able []Candidate, me MemberID) {
	r := &e.c.Reign
	// targetEligible is true if the designated successor is eligible. If the end of the old
	// primary's WAL is known exactly and the successor has reached it, no member can be better, and
	// there is no need to wait for the others. The end of the WAL is not known exactly if the last
	// grant holder was never promoted, because the primary before it may have written more.
	targetEligible := e.to == "" && slices.ContainsFunc(able, func(c Candidate) bool { return c.Member == r.To })
	hadAllWAL := r.Promoted || r.Main || r.Loss.Kind == LossSafe
	exact := r.Released && r.Exact && hadAllWAL
	switch {
	case !needsPromises(e.c) && !oldPrimaryStopped(e.c):
		out.Hold = HoldOldPrimary
	case e.force && e.lostLease != 0: // without force, the election waits for all members
		out.Hold, out.Until = HoldOldPrimary, e.lostLease
	case e.free < e.set.ElectionWait && e.unsettled() && !(targetEligible && exact):
		out.Hold, out.Until = HoldSettle, e.freeFrom.Add(e.set.ElectionWait)
	case !e.force && e.c.unproven():
		out.Hold = HoldOutdated
	case !e.force && e.awaitsFounder():
		out.Hold = HoldSettle
	case !e.force && e.c.outdated() && (!e.allSeen() || e.c.promotedByHand() != ""):
		out.Hold = HoldOutdated
	case !e.force && !e.lastHasAll() && !rulesHold(e.c.Rules, e.c.Members, e.final):
		out.Hold = HoldSeen
	case e.awaitsStart(able):
		out.Hold, out.Until = HoldStarting, e.freeFrom.Add(e.set.PromoteLimit)
	case len(able) == 0:
		out.Hold = HoldNoCandidate
		if e.free < e.reserveFor() {
			out.Until = e.freeFrom.Add(e.reserveFor())
		}
	case e.delays(able[0].Member):
		out.Hold, out.Until = HoldDelayed, e.freeFrom.Add(e.delay)
	default:
		out.Chosen = able[0].Member
		if t := e.c.Member(r.To); t != nil && t.Alive() && e.free < e.reserveFor() && e.to == "" {
			out.Chosen = r.To
			if !targetEligible {
				out.Until = e.freeFrom.Add(e.reserveFor())
				out.Chosen = ""
				out.Hold = HoldTurn
				return
			}
		}
		rank := slices.IndexFunc(able, func(c Candidate) bool { return c.Member == me })
		if out.Chosen == me || rank < 0 {
			return
		}
		// The best candidate goes first. If it does not take the grant in time, the next one may.
		turn := e.set.ElectionWait
		if r.To != "" {
			turn += e.reserveFor()
		}
		if turn = max(turn, e.ableFrom.Sub(e.freeFrom)) + time.Duration(rank)*2*e.set.StoreLimit; e.free < turn {
			out.Hold, out.Until = HoldTurn, e.freeFrom.Add(turn)
			return
		}
		out.Chosen = me
	}
}

// oldPrimaryStopped reports whether the last holder's server is known not to accept writes. This is
// known if (1) the holder has released the grant, which it does only after stopping the server; (2)
// its session has expired, so its deadline has passed (R1); or (3) its manager reports that the
// server accepts no writes. A grant that was merely deleted proves nothing.
func oldPrimaryStopped(c *Cluster) bool {
	r := &c.Reign
	if r.Term == 0 || r.Released {
		return true
	}
	old := c.Member(r.Holder)
	if old == nil || !old.Alive() || old.Status.Final == r.Term+1 {
		return true
	}
	// If the manager has restarted, trust only a status that the new process has published.
	restarted := old.Session.Instance != r.Instance && old.Status.Instance == old.Session.Instance
	return restarted && !old.Status.Writable && old.Status.State != StateStarting && old.Status.State != StateDemoting
}

// unsettled reports whether a running member with data may still report its final position.
func (e elector) unsettled() bool {
	for i := range e.c.Members {
		m := &e.c.Members[i]
		if needsPromises(e.c) && !m.suspects(e.c) {
			continue // the member still receives WAL from the old holder, or is the old holder
		}
		if (m.Down() && !m.Status.Running) || m.staysOut(e.c) || m.abstains(e.c) {
			continue // the member's server is kept stopped, or the member has no vote
		}
		mayReport := m.Status.Data != DataNone && m.Status.Data != DataBroken && !e.c.sitsOut(m.Name, m.Status.RecoveryTime)
		if m.Alive() && !e.final(m) && mayReport && !oneOf(m.Status.State, StateFenced, StateStopping) {
			return true
		}
	}
	return false
}

// lastHasAll reports whether the last grant holder has reported its position and is known to have
// all acknowledged writes. It has the writes of its own term, and its election showed that it has
// all earlier ones. If it was promoted by force, the writes lost in that failover are ignored.
//
// If its promotion is not recorded, the holder may have been primary briefly or not at all. Two
// more conditions then apply: its election was judged lossless, and no member reports a position
// ahead of it. A member can be ahead because of an earlier forced promotion that was also not
// recorded. Its newer timeline would lack the writes lost in that promotion.
func (e elector) lastHasAll() bool {
	r := &e.c.Reign
	last := e.c.Member(r.Holder)
	if last == nil || !e.final(last) {
		return false
	}
	return r.Promoted || (r.Loss.Kind == LossSafe && last.position() == e.top())
}

// allSeen reports whether every member with data has reported its final position. The furthest one
// then has all writes.
func (e elector) allSeen() bool {
	return !e.c.has(func(m *Member) bool {
		return !e.final(m) && !m.staysOut(e.c) && m.Status.Data != DataNone && m.Status.Data != DataBroken
	})
}

// lastKnown returns the former primary's furthest known position. The position comes from that
// member's last status, which stays in the store, and from its release of the grant.
func lastKnown(c *Cluster) LSN {
	r := &c.Reign
	last := max(r.Last, r.Start)
	switch m := c.Member(r.Holder); {
	case m == nil:
	case r.Promoted && m.Status.Timeline >= r.Timeline:
		last = max(last, m.Status.LSN, m.Status.LastLed)
	case r.Promoted:
		last = max(last, m.Status.LastLed)
	case !r.Promoted && r.leftBehind(m):
		return last // ignore this member's position: the last primary never had that WAL
	}
	return max(last, r.End)
}
