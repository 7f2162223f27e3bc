// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "cmp"

// From a free grant to a primary: the election as this member sees it, and what has to be
// done before its server accepts writes.

// dutyElecting fixes this member's position, and takes the grant when this
// member is the best candidate.
func (d grantArbiter) dutyElecting() {
	o := &d.in.View.Obs
	if !d.electionOpen() {
		return
	}
	d.watchPartner()
	if d.in.View.ObsBegan < d.m.FreeSince && d.m.ObserveAt > d.now {
		d.m.ObserveAt = d.now
	}
	if d.hungStandby() || d.stalledStandby() {
		d.stopStandby()
		return
	}
	if o.Data == DataPresent && !o.Running && !d.inDowntime() && (!o.Clean || !d.turnedAway() || d.m.GaveRev != 0 && !d.choosing()) && d.engineReady() {
		// The end of WAL that was torn off is known only after recovery, and while
		// nobody can be elected this server can at least be read from.
		d.order(Action{Kind: ActStart, Mode: StartStandby, Limit: d.set.PromoteLimit})
		return
	}
	asks := d.lacksWhatItHad() && !d.m.Reached.Asked // some of that may be here, and the server has not read it
	if o.Answers && !o.Writable && (!d.turnedAway() || asks) && d.engineReady() {
		d.m.Reached.Asked = d.m.Reached.Short
		d.order(Action{Kind: ActDetach, Limit: d.set.StoreLimit * 5})
		return
	}
	e := d.elector()
	d.election = e.elect(d.in.Self.Name)
	if d.election.Until != 0 {
		d.at(d.election.Until)
	}
	if d.m.Fails == 0 {
		d.m.Problem = cmp.Or(d.m.Veto, d.holdProblem(d.election.Hold))
	}
	if d.now < d.m.TakeAt {
		d.at(d.m.TakeAt)
		return
	}
	switch {
	case d.election.Hold == HoldNoCandidate && d.c.RequestRev != 0 && d.c.Request.Kind == RequestFailover:
		d.giveUpRequest(e)
	case d.election.Hold != HoldNone || d.election.Chosen != d.in.Self.Name || d.m.Published.Final != d.m.FreeTerm || !d.mayLead() || d.vetoed():
		// Not yet, or not this member.
	case d.fenceHope() < d.set.Fencing:
		d.m.Problem = "no promotion: fencing level " + d.set.Fencing.String() + " is required, and only " + d.fenceHope().String() + " can be reached"
	case !d.mayFailOver():
		d.holdBack()
	default:
		d.acquire(d.cause(), d.election.Behind)
	}
}

// giveUpRequest ends a failover request that nobody can carry out: the member
// it names may not be promoted, and has had its time.
func (d grantArbiter) giveUpRequest(e elector) {
	if e.free < e.reserveFor() {
		d.at(d.m.FreeSince.Add(e.reserveFor()))
		return
	}
	why := "no member may be promoted"
	for _, v := range d.election.Verdicts {
		if v.Member == d.c.Request.To {
			why = string(v.Member) + ": " + v.Reason.String()
		}
	}
	d.answer(AnswerRefused, why)
}

func (d grantArbiter) elector() elector {
	e := elector{c: d.c, set: d.set, policy: d.in.Policy, freeFrom: d.m.FreeSince, free: d.now.Sub(d.m.FreeSince), wall: d.in.View.Wall}
	if e.policy == nil {
		e.policy = DefaultPolicy
	}
	if d.c.RequestRev != 0 && d.c.Request.Kind == RequestFailover {
		e.to, e.force = d.c.Request.To, d.c.Request.Force
	}
	return e
}

// cause says in a few words why the next term begins. What was handed over
// went to a member with all that was acknowledged: where the election cannot tell that
// nothing is lost, the member has failed over, whatever was ordered. The end of a holder
// that was never promoted does not tell: the primary before it may have written more.
func (d grantArbiter) cause() string {
	r := &d.c.Reign
	switch {
	case r.Term == 0:
		return "first primary"
	case d.election.Loss.Kind != LossSafe:
		return causeFailover
	case d.c.RequestRev != 0 && d.c.Request.Cause != "" && r.To == d.in.Self.Name:
		return d.c.Request.Cause
	case d.c.RequestRev != 0 && (r.To == d.in.Self.Name || d.c.Request.Kind == RequestFailover):
		return d.c.Request.Kind.String()
	case r.To == d.in.Self.Name, r.Released && r.Exact && !r.Failed:
		return "handed over"
	}
	return causeFailover
}

// causeFailover is the cause of a term that a failure or an order began which
// nobody prepared.
const causeFailover = "failover"

// heldUpInACircle reports whether a promotion waits for its watchdog, or for the end of a pledge,
// while the upstream has turned to this member. Should it never come, the circle would stay (C2).
func (d grantArbiter) heldUpInACircle() bool {
	return (!d.guarded() || d.pledged()) && d.fresh() && d.feedsItself()
}

// dutyPromoting asks the hook, fences, puts the synchronous set on record, confirms the grant (R3), waits
// for the watchdog where one is needed, and promotes.
func (d grantArbiter) dutyPromoting() {
	m, o := &d.m, &d.in.View.Obs
	if m.PromoFail && d.mustDetach() || d.heldUpInACircle() {
		if d.engineReady() {
			d.order(Action{Kind: ActDetach, Limit: d.set.StoreLimit * 5})
		}
		return
	}
	if d.pledged() {
		return // E2: a grant that came late waits until the pledge is over
	}
	if d.in.Self.HasHook && m.Hooked != HookPromote {
		if d.idle(LaneEngine) && !m.PromoFail {
			d.order(Action{Kind: ActHook, Hook: HookPromote, Term: m.Term, Limit: d.set.SwitchoverLimit})
		}
		return
	}
	if is := d.fencing(); is != fencingDone {
		d.fence(is)
		return
	}
	if !d.engineReady() || m.Promoted || m.PromoFail || o.Writable {
		return
	}
	k, loose := d.set.Durability.K, MemberID("")
	if d.c.Reign.Quorum {
		k = max(k, 1) // who is outvoted must not acknowledge alone, also when the settings have changed since
	}
	if len(d.c.Rules) == 0 {
		loose = d.former() // what was acknowledged before was so by it alone
	}
	sync := wantedSync(d.c, d.in.Self.Name, k)
	if wide := widened(d.c.Rules, d.in.Self.Name, sync, loose); wide != nil {
		d.commitRules(wide)
		return
	}
	if !d.confirmed() {
		d.confirm()
		return
	}
	if !d.guarded() {
		return
	}
	switch {
	case !o.Running && (m.Resumed || d.begun()) && o.Role == RolePrimary:
		d.order(Action{Kind: ActStart, Mode: StartPrimary, Term: m.Term, Sync: sync, Limit: d.set.PromoteLimit})
	case !o.Running && m.Tries >= promotionTries, o.Answers && d.begun():
		m.PromoFail, m.Problem = true, "its server has ended in each promotion: look at its log"
	case !o.Running:
		d.order(Action{Kind: ActStart, Mode: StartStandby, Limit: d.set.PromoteLimit})
	case o.Answers && o.Recovering && m.Reached != (Reached{}) && m.Touched:
		m.ObserveAt = min(m.ObserveAt, d.now.Add(d.set.Heartbeat/10)) // it has started again: what it has is known when it has read its own WAL
		d.at(m.ObserveAt)
	case o.Answers && d.lacksWhatItHad():
		m.PromoFail, m.Problem = true, shortProblem(m.Reached.LSN)
	case o.Answers:
		m.Start = max(m.Start, o.LSN)
		m.Tries++
		d.order(Action{Kind: ActPromote, Term: m.Term, Timeline: d.timeline(), LSN: m.Start, Sync: sync, Limit: longLimit})
	}
}

// begun reports whether a promotion has begun the timeline of this term. A second one would begin
// that of a later term, or one that passes for newer than a partner's.
func (d grantArbiter) begun() bool {
	return d.m.Tries > 0 && d.timeline() != 0 && d.in.View.Obs.Timeline >= d.timeline()
}

// promotionTries is how often a server may end while it becomes primary. Once, it may have
// lacked what its engine gives it at the next start; after that, another member should lead.
const promotionTries = 2

// former is who may have acknowledged alone before this node's term: the holder of
// the term before, unless that may have been cut short before it was primary. Then it
// was one of those before it. The verdict of the election is unknown where that is so.
func (d grantArbiter) former() MemberID {
	r := &d.c.Reign
	holder, known := r.Former, r.Loss.Kind != LossUnknown
	if r.Term < d.m.Term { // the records at hand do not show the own term yet
		holder, known = r.Holder, r.Promoted
	}
	if holder != "" && !known {
		return unknownPrimary
	}
	return holder
}

// timeline is the one that a promotion in this node's term begins, 0 to leave
// it to the engine. Servers choose the next number that they have not heard of;
// two that were promoted apart would choose the same, and nobody could tell
// their WAL apart any more. A term is given once (R2), so this one is unique.
func (d grantArbiter) timeline() uint32 { return d.c.timelineOf(d.m.Term) }

// timelineOf is the timeline that the promotion of a term begins; 0 where servers choose their own.
func (c *Cluster) timelineOf(term Term) uint32 {
	if c.Identity.Timeline == 0 {
		return 0
	}
	return c.Identity.Timeline + uint32(term)
}

// confirmed reports whether the grant was read from the store as this
// member's a moment ago (R3).
func (d grantArbiter) confirmed() bool {
	return d.m.Confirmed && d.now.Sub(d.m.ConfirmAt) <= d.set.StoreLimit
}

// confirm orders that it be read.
func (d grantArbiter) confirm() {
	if d.storeReady() {
		d.m.Confirmed = false
		d.order(Action{Kind: ActConfirm, Term: d.m.Term, Limit: d.set.StoreLimit})
	}
}
