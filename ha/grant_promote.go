// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "cmp"

// This file implements how a member becomes primary when no member holds the grant (the leader
// lock). It covers the election and the steps before the server accepts writes.

// dutyElecting finalizes this member's position, and takes the grant if it is the best candidate.
func (d grantArbiter) dutyElecting() {
	o := &d.in.View.Obs
	if !d.electionOpen() {
		return
	}
	d.watchPartner()
	if d.in.View.ObsBegan < d.m.FreeSince && d.m.ObserveAt > d.now {
		d.observeNow()
	}
	if d.hungStandby() || d.stalledStandby() {
		d.stopStandby()
		return
	}
	if d.mustStartForElection() && d.engineReady() {
		// After an unclean stop, the end of the WAL is known only after recovery. The server can
		// also serve reads while no member can be elected.
		d.order(Action{Kind: ActStart, Mode: StartStandby, Limit: d.set.PromoteLimit})
		return
	}
	if o.Answers && !o.Writable && d.mustDetachForElection() && d.engineReady() {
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
		d.setProblem(cmp.Or(d.m.Veto, d.holdProblem(d.election.Hold)))
	}
	if d.now < d.m.TakeAt {
		d.at(d.m.TakeAt)
		return
	}
	switch {
	case d.election.Hold == HoldNoCandidate && d.c.RequestRev != 0 && d.c.Request.Kind == RequestFailover:
		d.giveUpRequest(e)
	case !d.wonElection() || !d.mayLead() || d.vetoed():
		// The election has not chosen a member yet, or has chosen a different one.
	case d.reachableFenceLevel() < d.set.Fencing:
		d.setProblem("no promotion: fencing level " + d.set.Fencing.String() + " is required, and only " + d.reachableFenceLevel().String() + " can be reached")
	case !d.mayFailOver():
		d.holdBack()
	default:
		d.acquire(d.cause(), d.election.Behind)
	}
}

// mustStartForElection reports whether a stopped server must be started during an election.
func (d grantArbiter) mustStartForElection() bool {
	o := &d.in.View.Obs
	if o.Data != DataPresent || o.Running || d.inDowntime() {
		return false
	}
	releasedLongAgo := d.m.GaveRev != 0 && !d.resumesAfterStop() && !d.choosing()
	return !o.Clean || !d.isDetached() || releasedLongAgo
}

// mustDetachForElection reports whether the server must detach before its position is final.
func (d grantArbiter) mustDetachForElection() bool {
	// Some of a standby's missing WAL may be local but not yet replayed. The engine is asked once.
	asks := d.m.Reached.Short && !d.m.Reached.Asked && d.lacksWhatItHad()
	return !d.isDetached() || asks
}

// wonElection reports whether the election has chosen this member, and its final WAL position (its
// promise) is in the store.
func (d grantArbiter) wonElection() bool {
	return d.election.Hold == HoldNone && d.election.Chosen == d.in.Self.Name && d.m.Published.Final == d.m.FreeTerm
}

// giveUpRequest rejects a failover request that cannot be executed: its target is still not
// eligible after the waiting period.
func (d grantArbiter) giveUpRequest(e elector) {
	if e.free < e.reserveFor() {
		d.at(d.m.FreeSince.Add(e.reserveFor()))
		return
	}
	why := "no member may be promoted"
	for _, v := range d.election.Verdicts {
		if v.Member == d.c.Request.To {
			why = string(v.Member) + ": " + v.Reason.Description()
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

// cause briefly describes why the next term begins. A handover implies that the new holder has all
// acknowledged writes. If the election cannot prove this, the change is recorded as a failover,
// even if a handover was requested. If the last grant holder was never promoted, reaching the end
// of its WAL is not proof, because the primary before it may have written more.
func (d grantArbiter) cause() string {
	r := &d.c.Reign
	switch {
	case r.Term == 0:
		return "first primary"
	case d.election.Loss.Kind != LossSafe:
		return causeFailover
	case d.c.Pause.Starting && !d.ordered():
		return "cluster started"
	case d.c.RequestRev != 0 && d.c.Request.Cause != "" && r.To == d.in.Self.Name:
		return d.c.Request.Cause
	case d.c.RequestRev != 0 && (r.To == d.in.Self.Name || d.c.Request.Kind == RequestFailover):
		return d.c.Request.Kind.String()
	case r.To == d.in.Self.Name, r.Released && r.Exact && !r.Failed:
		return "handed over"
	}
	return causeFailover
}

// causeFailover is the cause of a term that began without a prepared handover, after a failure or
// on request.
const causeFailover = "failover"

// blockedByCycle reports whether this member and its upstream follow each other while this member's
// promotion is delayed. The promotion may be waiting for the watchdog, or for a pledge to expire.
// If the promotion never happened, the cycle would remain (C2).
func (d grantArbiter) blockedByCycle() bool {
	return (!d.guarded() || d.pledged()) && d.fresh() && d.feedsItself()
}

// dutyPromoting calls the hook, fences, records the synchronous set, confirms the grant (R3), waits
// for the watchdog if one is needed, and promotes.
func (d grantArbiter) dutyPromoting() {
	m, o := &d.m, &d.in.View.Obs
	if (m.PromoFail && d.mustDetach()) || d.blockedByCycle() {
		if d.engineReady() {
			d.order(Action{Kind: ActDetach, Limit: d.set.StoreLimit * 5})
		}
		return
	}
	if d.pledged() {
		return // E2: even with the grant, wait until this member's pledge has expired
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
		// Require a synchronous standby even if the settings have changed. Otherwise this server
		// could keep committing after the standbys have elected another primary.
		k = max(k, 1)
	}
	if len(d.c.Rules) == 0 {
		loose = d.former() // the former primary acknowledged writes without waiting for a standby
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
		d.failPromotion("its server exited during every promotion attempt; check the server's log")
	case !o.Running:
		d.order(Action{Kind: ActStart, Mode: StartStandby, Limit: d.set.PromoteLimit})
	case o.Answers && o.Recovering && m.Reached != (Reached{}) && m.Touched:
		d.observeBy(d.now.Add(d.set.Heartbeat / 10)) // the server restarted, and must read its own WAL before its position is known
		d.at(m.ObserveAt)
	case o.Answers && d.lacksWhatItHad():
		d.failPromotion(shortProblem(m.Reached.LSN))
	case o.Answers:
		m.Start = max(m.Start, o.LSN)
		m.Tries++
		d.order(Action{Kind: ActPromote, Term: m.Term, Timeline: d.timeline(), LSN: m.Start, Sync: sync, Limit: longLimit})
	}
}

// begun reports whether a promotion has already created this term's timeline. The server must not
// be promoted twice: the second timeline would have a number reserved for a later term, or appear
// newer than the partner cluster's.
func (d grantArbiter) begun() bool {
	return d.m.Tries > 0 && d.timeline() != 0 && d.in.View.Obs.Timeline >= d.timeline()
}

// promotionTries limits how many times a server may exit during its promotion. A retry is
// worthwhile because the engine may fix the cause when it restarts the server. If the server exits
// again, another member should become primary.
const promotionTries = 2

// former returns the member that may have acknowledged writes before this node's term without
// waiting for a standby. That is normally the previous holder. If it is uncertain whether that
// holder was ever promoted, an earlier holder may have been the last writer, and the election's
// verdict is unknown.
func (d grantArbiter) former() MemberID {
	r := &d.c.Reign
	holder, known := r.Former, r.Loss.Kind != LossUnknown
	if r.Term < d.m.Term { // the cached records do not show this node's term yet
		holder, known = r.Holder, r.Promoted
	}
	if holder != "" && !known {
		return unknownPrimary
	}
	return holder
}

// timeline returns the timeline that a promotion in this node's term creates, or 0 to let the
// engine choose. Left to itself, a server picks the next timeline number that it has not seen. Two
// servers promoted in isolation would then pick the same number, and their WAL would be
// indistinguishable. Each term is assigned once (R2), so this number is unique.
func (d grantArbiter) timeline() uint32 { return d.c.timelineOf(d.m.Term) }

// timelineOf returns the timeline that a term's promotion creates, or 0 if servers choose their
// own.
func (c *Cluster) timelineOf(term Term) uint32 {
	if c.Identity.Timeline == 0 {
		return 0
	}
	return c.Identity.Timeline + uint32(term)
}

// confirmed reports whether a recent read of the store showed this member as the holder (R3).
func (d grantArbiter) confirmed() bool {
	return d.m.Confirmed && d.now.Sub(d.m.ConfirmAt) <= d.set.StoreLimit
}

// confirm starts a linearizable read of the grant.
func (d grantArbiter) confirm() {
	if d.storeReady() {
		d.m.Confirmed = false
		d.order(Action{Kind: ActConfirm, Term: d.m.Term, Limit: d.set.StoreLimit})
	}
}
