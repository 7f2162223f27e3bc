// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file writes the records at the start and end of a term: taking and releasing the grant, and
// recording the promotion.

// take submits a transaction built by leaderLock.takeTxn. It is used when this node is about to
// promote its server, or has already done so.
func (d grantArbiter) take(next Reign, txn dcs.Txn, resumed bool) {
	d.lock.noteAttempt(&next, resumed)
	d.promotion.forgetFencing() // discard the fencing results of the previous term
	d.writes.planHush(&next)
	d.lock.noteTaking()
	d.store.commit(ActAcquire, txn)
}

// acquire takes the grant with the next term, if this member may.
func (d grantArbiter) acquire(cause string, behind Bytes) {
	if !d.mayAcquire() {
		return
	}
	if d.c.PartnerRev != 0 {
		switch {
		case d.remote.yieldsToPartner():
			d.standDown(d.c.Reign)
			return
		case d.remote.mustQueryPartner():
			return
		}
	}
	r := &d.c.Reign
	resumed := r.Holder == d.in.Self.Name && r.Promoted && d.in.View.Obs.Role == RolePrimary
	next := d.successorReign(cause, behind, resumed)
	d.attribute(&next)
	next.Hush = d.writes.hushFor(&next) // stored so that a restarted manager still waits before it reports the server as taking writes
	txn := d.acquireTxn(&next)
	d.take(next, txn, resumed)
}

// mayAcquire reports whether this node can take the grant now, and no pledge forbids it (E2, E3).
func (d grantArbiter) mayAcquire() bool {
	if !d.store.ready() || !d.idle(LaneEngine) || d.session.revision == 0 || d.now >= d.session.leaseEnds().Add(-d.session.margin) {
		return false // without a valid lease this node would have to release the grant immediately
	}
	forced := d.election != nil && d.election.Forced
	return !d.lock.blockedByPledge() && (d.c.listed(d.in.Self.Name, d.in.Self.Claim) || forced)
}

// successorReign returns the record of the next term: what it inherits, what it may lose, and which
// former primaries it must fence.
func (d grantArbiter) successorReign(cause string, behind Bytes, resumed bool) Reign {
	s, r := d.in.Self, &d.c.Reign
	next := d.lock.nextReign(cause)
	next.Timeline = r.Timeline
	next.Parent = r.Parent
	next.Start = r.Start
	next.Adopted = r.Adopted
	next.Origin = r.Origin
	next.Received = r.Received
	next.Void = r.Void
	next.Lineage = r.Lineage
	if r.Lineage != "" {
		next.Confirmed = d.c.confirmed()
	}
	next.Last = lastKnown(d.c)
	next.Behind = behind
	next.Quorum = d.quorumNext()
	next.Fenced, next.ToFence = fenceDebt(d.c, s.Name)
	switch {
	case d.election != nil:
		next.Term, next.Loss = d.election.Term, d.election.Loss
		if me := d.c.Member(s.Name); me != nil && s.Monitors {
			_, next.LossReason = d.candidacy.elector().lossOf(me)
		}
		if r.Term == 0 && !d.in.View.Obs.Unserved {
			next.Loss.Kind = LossUnknown // the store has no record of the database's earlier history
		}
	case r.Holder == s.Name && r.Promoted:
		next.Loss = Loss{Kind: LossSafe} // the member continues with its own WAL
	case r.Holder == s.Name:
		next.Loss, next.LossReason = r.Loss, r.LossReason
	}
	runsInQuorumMode := next.Quorum && (d.lock.lapsed() || d.server.writable())
	next.Promoted = resumed && (runsInQuorumMode || d.pledges.Unleased)
	next.Chosen = d.c.contested() && !next.Promoted
	return next
}

// attribute records in a new term who requested it, and why.
func (d grantArbiter) attribute(next *Reign) {
	s, r := d.in.Self, &d.c.Reign
	switch {
	case d.c.RequestRev != 0 && !d.keepsRequest():
		next.Actor, next.Why = d.c.Request.By, d.c.Request.Why
	case d.election != nil && d.candidacy.changesPrimary() && d.c.Approved():
		next.Actor = d.c.Approval.By
	}
	if next.Why == "" && r.Released && r.Problem != "" {
		next.Why = fmt.Sprintf("%s: %s", r.Holder, r.Problem)
	}
	if oneOf(next.Cause, causeFailover, causeReelected) && s.Monitors && next.Why == "" {
		failure := d.c.holderFailure()
		if restarted := r.Holder == s.Name && r.Instance != s.Instance; restarted && r.Failure == FailureNone {
			failure = "its host or manager was restarted"
		}
		if failure != "" {
			next.Why = fmt.Sprintf("%s: %s", r.Holder, failure)
		}
	}
}

// keepsRequest reports whether the pending request moves into the term that this node begins. It does if
// the request asks this primary to step down, and only the manager or its lease has changed meanwhile.
// A failover does not move: it may have been requested because this primary seemed lost, and could now lose its writes.
func (d grantArbiter) keepsRequest() bool {
	r := &d.c.Reign
	planned := d.c.requested(RequestSwitchover) || d.c.requested(RequestFollow)
	stillPrimary := r.Holder == d.in.Self.Name && r.Promoted && !r.Released && d.in.View.Obs.Writable
	return planned && stillPrimary && d.election == nil && d.c.Request.Term == r.Term
}

// acquireTxn returns the transaction that begins a term. It fails if any input of the decision has
// changed: the grant, the reign, the pause, the request, the synchronous rules, this node's session
// or, after an election, another member's status. The last holder's status matters because the
// recorded loss is computed from it.
func (d grantArbiter) acquireTxn(next *Reign) dcs.Txn {
	k := d.keys()
	txn := d.lock.takeTxn(*next, dcs.Cond{Key: k.pause(), Modified: d.c.PauseRev}, dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev})
	if d.c.RequestRev != 0 { // a requested change needs no approval while the request exists
		txn.If = append(txn.If, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev})
	}
	if d.keepsRequest() {
		q := d.c.Request
		q.Term = next.Term
		txn.Then = append(txn.Then, dcs.Op{Key: k.request(), Value: encode(q)})
	}
	if id := d.c.renumbered(next.Term, d.in.View.Obs.Timeline); id != d.c.Identity {
		txn.If = append(txn.If, dcs.Cond{Key: k.identity(), Modified: d.c.IdentityRev})
		txn.Then = append(txn.Then, dcs.Op{Key: k.identity(), Value: encode(id)})
	}
	d.candidacy.logFailover(&txn, next)
	d.candidacy.requireSameVotes(&txn)
	d.recovery.endRecovery(&txn, next)
	return txn
}

// release releases the grant, and records the end of the WAL and the designated successor.
func (d grantArbiter) release() {
	k, r := d.keys(), d.c.Reign
	r.Released = true
	r.End = d.demotion.endLSN
	r.Exact = d.demotion.endExact
	r.To = d.namedSuccessor(d.handover.target)
	r.Failed = d.promotion.failed
	r.Lost = d.demotion.serverLost
	r.Failure = d.demotion.failure
	r.Problem = d.demotion.reason
	if d.state == StateDemoting && r.Promoted {
		r.Shutdown = d.now.Sub(d.since)
	}
	d.wal.recordShortPromotion(&r)
	r.Hush = max(d.writes.hushUntil.Sub(d.now), 0)
	if !r.Promoted && r.Term == d.lock.term {
		d.promotion.noteFence(&r)
	}
	if r.Promoted {
		r.name(nil) // clear the list of successors, now that the last primary has stopped
	}
	if d.handover.becomesStandbyCluster(d.round) && r.Exact {
		d.becomeStandbyCluster(r)
		return
	}
	if d.remote.supersededHere() {
		if q := &d.c.Request; d.c.requested(RequestFollow) && q.Force && q.Source != nil && r.Exact {
			d.becomeStandbyCluster(r) // an operator asked this cluster to follow another
			return
		}
		d.standDown(r)
		return
	}
	txn := d.lock.releaseTxn(r)
	if log := d.c.Failovers; d.vetoedOnly() && len(log) > 0 && log[len(log)-1].Term == r.Term {
		// No member was promoted, so this does not count towards the failover limit.
		txn.If = append(txn.If, dcs.Cond{Key: k.failovers(), Modified: d.c.FailoversRev})
		txn.Then = append(txn.Then, dcs.Op{Key: k.failovers(), Value: encode(log[:len(log)-1])})
	}
	d.store.commit(ActRelease, txn)
}

// namedSuccessor returns the successor to record when the grant is released. A node that shuts down
// during a pause names none, so its member resumes as primary when it returns.
func (d grantArbiter) namedSuccessor(to MemberID) MemberID {
	if d.in.View.Closing && d.c.Paused() && d.c.RequestRev == 0 {
		return ""
	}
	return to
}

// returnGrant releases a grant that reached this node too late to be used.
func (d grantArbiter) returnGrant() {
	if d.lock.recordedAsMine() && d.store.ready() {
		d.release()
	}
}

// recordReign records the promotion and the start of the new timeline, and answers the request that
// caused the promotion. If the rely argument is true, the primary enters quorum mode once the
// record is stored, and no longer depends on its lease.
func (d grantArbiter) recordReign(rely bool) {
	if !d.store.ready() || !d.lock.held() || d.c.Grant.Term != d.lock.term {
		return
	}
	k := d.keys()
	r := d.c.Reign
	o := &d.in.View.Obs
	if !r.Promoted {
		d.promotion.noteFence(&r)
	}
	d.recovery.extendLineage(&r)
	r.Promoted = true
	r.Chosen = false
	r.Origin = o.origin()
	r.Hush = max(d.writes.hushUntil.Sub(d.now), 0)
	d.pledges.putList(&r)
	r.Quorum = d.syncSet.wantsQuorumMode() && (rely || r.Quorum)
	d.lock.requestQuorumMode(rely)
	if r.Timeline != o.Timeline {
		r.Parent = r.Timeline
		r.Timeline = o.Timeline
		r.Start = d.promotion.startLSN
		r.Adopted = false
		d.promotion.recordTimelineStart(&r)
		r.Last = min(r.Last, r.Start) // WAL past the branch point was abandoned, so it must not count as lag
	}
	txn := dcs.Txn{
		If: []dcs.Cond{{Key: k.grant(), Modified: d.lock.revision}, {Key: k.reign(), Modified: d.c.ReignRev}},
		Then: []dcs.Op{
			{Key: k.reign(), Value: encode(r)},
			{Key: k.term(r.Term), Value: encode(d.lock.termEntry(r))},
		},
	}
	if q := &d.c.Request; d.c.RequestRev != 0 && q.Term < r.Term {
		a := Answer{ID: q.ID, Code: AnswerDone, Term: r.Term, Primary: r.Holder}
		if q.To != "" && q.To != r.Holder {
			a.Code, a.Why = AnswerFailed, string(q.To)+" did not become primary"
		} else if q.Kind == RequestSwitchover && r.Cause == causeFailover {
			a.Code, a.Why = AnswerFailed, string(r.Holder)+" took over in a failover, without the last WAL of "+string(r.predecessor())
		} else if q.Kind == RequestFollow {
			a.Code, a.Why = AnswerFailed, string(r.predecessor())+" did not shut down cleanly; "+string(r.Holder)+" stays primary"
		}
		d.c.end(k, &txn, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev}, a)
	}
	d.store.commit(ActReign, txn)
}

// resume reacquires a grant that expired with its lease, and starts a new term. The server is not
// affected.
func (d grantArbiter) resume() {
	if d.session.recordsLoaded {
		d.acquire("resumed", 0)
	}
}

// quorumNext reports whether this node's next term can begin in quorum mode. That requires knowing
// the server's active synchronous set. If the server is a primary, or last ran as one, the set is
// known only if the previous term was also in quorum mode.
func (d grantArbiter) quorumNext() bool {
	r := &d.c.Reign
	if d.lock.quorumMode && d.lock.lapsed() {
		return true
	}
	return d.set.Durability.Quorum && (d.in.View.Obs.Role != RolePrimary || (r.Quorum && r.Holder == d.in.Self.Name))
}

// reignKept reports whether the term record, which keepReign maintains, is complete enough for the
// primary to proceed with its other work.
func (d grantArbiter) reignKept() bool {
	return !d.lock.lapsed() && (d.lock.promotionRev != 0 || (d.lock.quorumMode && !d.syncSet.wantsQuorumMode()))
}

// keepReign keeps the term record consistent with the settings. The quorum flag is stored before
// this node relies on it, and this node stops relying on it before the flag is cleared.
func (d grantArbiter) keepReign() {
	want := d.syncSet.wantsQuorumMode()
	if d.lock.quorumMode && !d.syncSet.protectsAllWrites() {
		d.lock.leaveQuorumMode() // the synchronous set was changed externally
	}
	if d.lock.quorumMode && !want && !d.lock.lapsed() {
		if d.now >= d.session.deadline() || !d.watchdog.firesInTime() {
			return // wait until the lease is valid again and the watchdog is bound to it
		}
		d.lock.leaveQuorumMode()
	}
	rely := want && !d.syncSet.asyncUnanswered && d.syncSet.protectsAllWrites()
	if rely {
		d.syncSet.settleRules()
		rely = d.syncSet.rulesSure()
	}
	leavesQuorumMode := d.c.Reign.Quorum && !want && !d.lock.quorumMode
	entersQuorumMode := rely && !d.lock.quorumMode
	hushEnded := d.c.Reign.Hush != 0 && d.now >= d.writes.hushUntil && rely == d.lock.quorumMode
	changesMode := leavesQuorumMode || entersQuorumMode
	switch {
	case d.lock.lapsed():
		d.resume()
	case d.lock.promotionRev == 0 || changesMode || d.pledges.listChanges() || hushEnded:
		d.recordReign(rely)
	case d.c.Reign.Promoted && d.in.View.Obs.Timeline > d.c.Reign.Timeline:
		// An openGauss server that crashes just after its promotion is promoted again when it restarts.
		// An unrecorded timeline would look like a restored store, and block the next election.
		d.recordReign(rely)
	}
}

// standDown records that the partner was promoted to replace this cluster. The same transaction
// releases the grant, if it is held, so no member is elected afterwards. The record has no
// addresses, so no server attaches to the partner and nothing is rewound, even under a manager of
// an earlier release.
func (d grantArbiter) standDown(r Reign) {
	if !d.store.ready() {
		return
	}
	k := d.keys()
	q := &d.c.Request
	o := &d.in.View.Obs
	r.Released, r.To = true, d.in.Self.Name // this member has all WAL, or is the best candidate
	txn := d.lock.releaseTxn(r, d.session.unchanged(), dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev},
		dcs.Cond{Key: k.following(), Modified: d.c.FollowingRev}, dcs.Cond{Key: k.partner(), Modified: d.c.PartnerRev})
	f := Following{
		Source: Source{Cluster: d.c.Partner.Cluster}, Rival: d.remote.source.Best, End: max(o.LSN, r.End), Timeline: o.Timeline,
		By: string(d.in.Self.Name), Why: "it was promoted to replace this cluster", Wall: d.in.View.Wall,
	}
	d.candidacy.requireSameVotes(&txn)
	if d.c.RequestRev != 0 {
		a := d.newAnswer(q.ID, AnswerRefused, f.Cluster+" was promoted to replace this cluster")
		d.c.end(k, &txn, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev}, a)
	}
	txn.Then = append(txn.Then, dcs.Op{Key: k.following(), Value: encode(f)})
	d.store.commit(ActRelease, txn)
}

// restartCause describes a term in which a new manager process continues with the same primary.
func restartCause(serverRuns bool) string {
	if !serverRuns {
		return "server was down" // as after a power loss
	}
	return "manager restarted"
}
