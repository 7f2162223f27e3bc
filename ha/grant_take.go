// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file writes the records at the start and end of a term: taking and releasing the grant, and
// recording the promotion.

// nextReign returns the record of the term that would begin if this member takes the grant now.
func (d *decider) nextReign(cause string) Reign {
	r, s := &d.c.Reign, d.in.Self
	next := Reign{Term: r.Term + 1, Holder: s.Name, Instance: s.Instance, Former: r.Holder, Cause: cause, Wall: d.in.View.Wall}
	if last := d.c.lastPrimary(); last != r.Holder {
		next.Predecessor = last
	}
	next.FailSafe, next.Barrier = r.FailSafe, r.Barrier // E3: the former primary may still rely on the list
	return next
}

// grantOps returns the writes that give this member the grant and record the term.
func (d *decider) grantOps(next Reign) []dcs.Op {
	k, s := d.keys(), d.in.Self
	return []dcs.Op{
		{Key: k.grant(), Lease: d.m.Lease, Value: encode(Grant{Holder: s.Name, Term: next.Term, Instance: s.Instance, Claim: s.Claim})},
		{Key: k.reign(), Value: encode(next)},
	}
}

// grantConds returns conditions that fail if the grant or the term record has changed.
func (d *decider) grantConds() []dcs.Cond {
	k := d.keys()
	return []dcs.Cond{{Key: k.grant(), Modified: d.c.GrantRev}, {Key: k.reign(), Modified: d.c.ReignRev}}
}

// grantTxn takes the grant for a term. The transaction requires that the grant, the reign and this
// node's session are unchanged, and that the caller's additional conditions hold.
func (d *decider) grantTxn(next Reign, on ...dcs.Cond) dcs.Txn {
	return dcs.Txn{If: append(append(d.grantConds(), on...), d.sessionCond()), Then: d.grantOps(next)}
}

// take submits a transaction built by grantTxn. It is used when this node is about to promote its
// server, or has already done so.
func (d grantArbiter) take(next Reign, txn dcs.Txn, resumed bool) {
	m := &d.m
	m.Taking, m.Behind, m.Resumed = next.Term, next.Behind, resumed
	m.Fences, m.FenceWhy = 0, "" // discard the fencing results of the previous term
	m.HushFor = d.holdOffFor(&next)
	d.noteTaking()
	d.commit(ActAcquire, txn)
}

// acquire takes the grant with the next term. The transaction fails if any input of the decision
// has changed: the grant, the reign, the pause, the request, the synchronous rules, this node's
// session or, after an election, another member's status. The last holder's status matters because
// the recorded loss is computed from it.
func (d grantArbiter) acquire(cause string, behind Bytes) {
	if !d.storeReady() || !d.idle(LaneEngine) || d.m.SessionRev == 0 || d.now >= d.m.leaseEnds().Add(-d.m.LeaseMargin) {
		return // without a valid lease this node would have to release the grant immediately
	}
	if d.pledged() || (!d.c.listed(d.in.Self.Name, d.in.Self.Claim) && (d.election == nil || !d.election.Forced)) {
		return
	}
	if d.c.PartnerRev != 0 {
		switch {
		case d.yieldsToPartner():
			d.standDown(d.c.Reign)
			return
		case d.mustQueryPartner():
			return
		}
	}
	k, s, r := d.keys(), d.in.Self, d.c.Reign
	resumed := r.Holder == s.Name && r.Promoted && d.in.View.Obs.Role == RolePrimary
	next := d.nextReign(cause)
	next.Timeline, next.Parent, next.Start, next.Adopted = r.Timeline, r.Parent, r.Start, r.Adopted
	next.Received, next.Void, next.Lineage = r.Received, r.Void, r.Lineage
	if r.Lineage != "" {
		next.Confirmed = d.c.confirmed()
	}
	next.Last, next.Behind, next.Quorum = lastKnown(d.c), behind, d.quorumNext()
	next.Fenced, next.ToFence = fenceDebt(d.c, s.Name)
	switch {
	case d.election != nil:
		next.Term, next.Loss = d.election.Term, d.election.Loss
		if r.Term == 0 && !d.in.View.Obs.Unserved {
			next.Loss.Kind = LossUnknown // the store has no record of the database's earlier history
		}
	case r.Holder == s.Name && r.Promoted:
		next.Loss = Loss{Kind: LossSafe} // the member continues with its own WAL
	case r.Holder == s.Name:
		next.Loss = r.Loss
	}
	runsInQuorumMode := next.Quorum && (d.lapsed() || d.writable())
	next.Promoted = resumed && (runsInQuorumMode || d.m.Pledge.Unleased)
	switch {
	case d.c.RequestRev != 0:
		next.Actor, next.Why = d.c.Request.By, d.c.Request.Why
	case d.election != nil && d.changesPrimary() && d.c.Approved():
		next.Actor = d.c.Approval.By
	}
	if next.Why == "" && r.Released && r.Problem != "" {
		next.Why = fmt.Sprintf("%s: %s", r.Holder, r.Problem)
	}
	if replaces := cause == causeFailover && r.Holder != s.Name; replaces && s.Monitors && next.Why == "" {
		if failure := d.c.holderFailure(); failure != "" {
			next.Why = fmt.Sprintf("%s: %s", r.Holder, failure)
		}
	}
	next.Hush = d.holdOffFor(&next) // stored so that a restarted manager still waits before it reports the server as taking writes
	txn := d.grantTxn(next, dcs.Cond{Key: k.pause(), Modified: d.c.PauseRev}, dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev})
	if d.c.RequestRev != 0 { // a requested change needs no approval while the request exists
		txn.If = append(txn.If, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev})
	}
	if id := d.c.renumbered(next.Term, d.in.View.Obs.Timeline); id != d.c.Identity {
		txn.If = append(txn.If, dcs.Cond{Key: k.identity(), Modified: d.c.IdentityRev})
		txn.Then = append(txn.Then, dcs.Op{Key: k.identity(), Value: encode(id)})
	}
	d.logFailover(&txn, &next)
	d.onElection(&txn)
	d.endRecovery(&txn, &next)
	d.take(next, txn, resumed)
}

// onElection makes a transaction fail if a member's status has changed since the election.
func (d grantArbiter) onElection(txn *dcs.Txn) {
	if d.election == nil {
		return
	}
	k, against := d.keys(), needsPromises(d.c)
	for i := range d.c.Members {
		m := &d.c.Members[i]
		if against && m.Status.Final != d.c.Reign.Term+1 && m.Name != d.c.Reign.Holder {
			continue // the election does not rely on this member's promise, and its status may change often
		}
		if m.Name != d.in.Self.Name {
			txn.If = append(txn.If, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev})
		}
	}
}

// returnTxn releases the grant and records how the term ended.
func (d grantArbiter) returnTxn(r Reign, on ...dcs.Cond) dcs.Txn {
	k, at := d.keys(), d.c.GrantRev
	if d.c.Revision < d.m.GrantRev {
		at = d.m.GrantRev // the cached records predate the grant
	}
	txn := dcs.Txn{
		If:   append(on, dcs.Cond{Key: k.grant(), Modified: at}, dcs.Cond{Key: k.reign(), Modified: d.c.ReignRev}),
		Then: []dcs.Op{{Key: k.reign(), Value: encode(r)}},
	}
	if at != 0 {
		txn.Then = append(txn.Then, dcs.Op{Key: k.grant(), Delete: true})
	}
	return txn
}

// release releases the grant, and records the end of the WAL and the designated successor.
func (d grantArbiter) release() {
	k, r := d.keys(), d.c.Reign
	r.Released, r.End, r.Exact = true, d.m.EndLSN, d.m.EndExact
	r.To, r.Failed, r.Lost, r.Failure = d.namedSuccessor(d.m.HandTo), d.m.PromoFail, d.m.Lost, d.m.Failure
	r.Problem = d.m.FailWhy
	if d.m.State == StateDemoting && r.Promoted {
		r.Shutdown = d.now.Sub(d.m.Since)
	}
	d.recordShortPromotion(&r)
	r.Hush = max(d.m.Hush.Sub(d.now), 0)
	if !r.Promoted && r.Term == d.m.Term {
		d.noteFence(&r)
	}
	if r.Promoted {
		r.name(nil) // clear the list of successors, now that the last primary has stopped
	}
	if d.becomesStandbyCluster() && r.Exact {
		d.becomeStandbyCluster(r)
		return
	}
	if d.supersededHere() {
		if q := &d.c.Request; d.c.requested(RequestFollow) && q.Force && q.Source != nil && r.Exact {
			d.becomeStandbyCluster(r) // an operator asked this cluster to follow another
			return
		}
		d.standDown(r)
		return
	}
	txn := d.returnTxn(r)
	if log := d.c.Failovers; d.vetoedOnly() && len(log) > 0 && log[len(log)-1].Term == r.Term {
		// No member was promoted, so this does not count towards the failover limit.
		txn.If = append(txn.If, dcs.Cond{Key: k.failovers(), Modified: d.c.FailoversRev})
		txn.Then = append(txn.Then, dcs.Op{Key: k.failovers(), Value: encode(log[:len(log)-1])})
	}
	d.commit(ActRelease, txn)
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
	if d.grantMine() && d.storeReady() {
		d.release()
	}
}

// recordReign records the promotion and the start of the new timeline, and answers the request that
// caused the promotion. If the rely argument is true, the primary enters quorum mode once the
// record is stored, and no longer depends on its lease.
func (d grantArbiter) recordReign(rely bool) {
	if !d.storeReady() || !d.holding() || d.c.Grant.Term != d.m.Term {
		return
	}
	k, r, o := d.keys(), d.c.Reign, &d.in.View.Obs
	if !r.Promoted {
		d.noteFence(&r)
	}
	d.extendLineage(&r)
	r.Promoted = true
	r.Hush = max(d.m.Hush.Sub(d.now), 0)
	d.putList(&r)
	r.Quorum = d.byQuorum() && (rely || r.Quorum)
	d.m.AskedQuo = rely
	if r.Timeline != o.Timeline {
		r.Parent, r.Timeline, r.Start, r.Adopted = r.Timeline, o.Timeline, d.m.Start, false
		d.recordTimelineStart(&r)
		r.Last = min(r.Last, r.Start) // WAL past the branch point was abandoned, so it must not count as lag
	}
	txn := dcs.Txn{
		If: []dcs.Cond{{Key: k.grant(), Modified: d.m.GrantRev}, {Key: k.reign(), Modified: d.c.ReignRev}},
		Then: []dcs.Op{
			{Key: k.reign(), Value: encode(r)},
			{Key: k.term(r.Term), Value: encode(d.termEntry(r))},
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
	d.commit(ActReign, txn)
}
