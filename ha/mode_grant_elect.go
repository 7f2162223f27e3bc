// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/internal/message/cause"

// This file implements how a member becomes primary when no member holds the grant (the leader
// lock). It covers the election; mode_grant_promotion.go has the steps that follow.

// dutyElecting finalizes this member's position, and takes the grant if it is the best candidate.
func (d grantArbiter) dutyElecting() {
	o := &d.in.View.Obs
	if !d.candidacy.open() {
		return
	}
	d.remote.watchPartner()
	if d.in.View.ObsBegan < d.candidacy.openSince && d.server.dueAt > d.now {
		d.server.observeNow()
	}
	if d.hungStandby() || d.stalledStandby() {
		d.stopper.stopStandby()
		return
	}
	if d.mustStartForElection() && d.engine.ready() {
		// After an unclean stop, the end of the WAL is known only after recovery. The server can
		// also serve reads while no member can be elected.
		d.engine.start(Action{Mode: StartStandby, Limit: d.set.PromoteLimit})
		return
	}
	if o.Answers && !o.Writable && d.mustDetachForElection() && d.engine.ready() {
		d.wal.noteRechecked()
		d.order(Action{Kind: ActDetach, Limit: d.set.StoreLimit * 5})
		return
	}
	e := d.candidacy.elector()
	d.election = d.candidacy.elect(e)
	if d.election.Until != 0 {
		d.wakeAt(d.election.Until)
	}
	if d.engine.failures == 0 {
		d.candidacy.reportWait()
	}
	if !d.reached(d.promotion.retryAt) {
		return
	}
	walIsMissing := d.c.awaitsAllWAL() && !d.c.has(func(m *Member) bool { return m.Name == d.c.Reign.Holder && m.Alive() && m.Status.Data == DataPresent })
	switch r := &d.c.Reign; {
	case r.Chosen && d.c.GrantRev == 0 && d.c.RequestRev != 0 && d.c.Request.Term < r.Term:
		d.store.answer(AnswerFailed, string(r.Holder)+" did not complete its promotion; see the alarm "+string(AlarmStoreRecovery))
	case d.election.Hold == HoldNoCandidate && (d.c.requested(RequestFailover) || (d.c.requested(RequestSwitchover) && walIsMissing)):
		d.candidacy.giveUpRequest(e)
	case !d.candidacy.won() || !d.candidacy.mayLead() || d.promotion.vetoedLocally():
		// The election has not chosen a member yet, or has chosen a different one.
	case d.promotion.reachableFenceLevel() < d.set.Fencing:
		d.setProblem(cause.FencingUnavailable, "no promotion: fencing level "+d.set.Fencing.String()+
			" is required, and only "+d.promotion.reachableFenceLevel().String()+" can be reached")
	case !d.candidacy.mayFailOver():
		d.candidacy.deferFailover()
	default:
		d.acquire(d.candidacy.cause(), d.election.Behind)
	}
}

// mustStartForElection reports whether a stopped server must be started during an election.
func (d grantArbiter) mustStartForElection() bool {
	o := &d.in.View.Obs
	if o.Data != DataPresent || o.Running || d.inDowntime() {
		return false
	}
	releasedLongAgo := d.lock.releasedRev != 0 && !d.resumesAfterStop() && !d.awaitsElection()
	// An operator needs to read the rows of both sides of a fork before choosing one.
	mustRecover := !o.Clean && (d.lock.releasedRev == 0 || !d.c.sitsOut(d.in.Self.Name, o.RecoveryTime))
	return mustRecover || !d.engine.isDetached() || releasedLongAgo || d.c.contested()
}

// mustDetachForElection reports whether the server must detach before its position is final.
func (d grantArbiter) mustDetachForElection() bool {
	// Some of a standby's missing WAL may be local but not yet replayed. The engine is asked once.
	asks := d.wal.Short && !d.wal.Asked && d.wal.lacksWhatItHad()
	return !d.engine.isDetached() || asks
}
