// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// How a term begins and ends on record: the grant is taken and given back, and the promotion
// is written down.

// nextReign is the term that begins with this member's taking the grant now.
func (d *decider) nextReign(cause string) Reign {
	r, s := &d.c.Reign, d.in.Self
	next := Reign{Term: r.Term + 1, Holder: s.Name, Instance: s.Instance, Former: r.Holder, Cause: cause, Wall: d.in.View.Wall}
	if last := d.c.lastPrimary(); last != r.Holder {
		next.Predecessor = last
	}
	next.FailSafe, next.Barrier = r.FailSafe, r.Barrier // E3: the former primary may go by it still
	return next
}

// grantOps give this member the grant of a term, and put the term on record.
func (d *decider) grantOps(next Reign) []dcs.Op {
	k, s := d.keys(), d.in.Self
	return []dcs.Op{
		{Key: k.grant(), Lease: d.m.Lease, Value: encode(Grant{Holder: s.Name, Term: next.Term, Instance: s.Instance, Claim: s.Claim})},
		{Key: k.reign(), Value: encode(next)},
	}
}

// grantConds let a transaction fail when the grant or the term is another one by now.
func (d *decider) grantConds() []dcs.Cond {
	k := d.keys()
	return []dcs.Cond{{Key: k.grant(), Modified: d.c.GrantRev}, {Key: k.reign(), Modified: d.c.ReignRev}}
}

// grantTxn takes the grant for a term, as long as nothing has changed that this stands
// on: the grant, the term, this node's session, and on.
func (d *decider) grantTxn(next Reign, on ...dcs.Cond) dcs.Txn {
	return dcs.Txn{If: append(append(d.grantConds(), on...), d.sessionCond()), Then: d.grantOps(next)}
}

// take orders such a transaction for a server that is, or will be, promoted by its node.
func (d grantArbiter) take(next Reign, txn dcs.Txn, resumed bool) {
	m := &d.m
	m.Taking, m.Behind, m.Resumed = next.Term, next.Behind, resumed
	m.Fences, m.FenceWhy = 0, "" // of an earlier term
	m.HushFor = d.hushFor(&next)
	d.noteTaking()
	d.commit(ActAcquire, txn)
}

// acquire takes the grant with the next term. The transaction fails when
// anything that the decision stood on has changed: the grant, the reign, the
// pause, the request, the synchronous rules, this node's own session, or, after an election,
// what another member has said of itself: with what the last holder says the record
// tells how much is lost.
func (d grantArbiter) acquire(cause string, behind Bytes) {
	if !d.storeReady() || !d.idle(LaneEngine) || d.m.SessionRev == 0 || d.now >= d.m.leaseEnds().Add(-d.m.LeaseMargin) {
		return // without a lease that holds it would have to give the grant back at once
	}
	if d.pledged() || !d.c.listed(d.in.Self.Name, d.in.Self.Claim) && (d.election == nil || !d.election.Forced) {
		return
	}
	if d.c.PartnerRev != 0 {
		switch {
		case d.yieldsToPartner():
			d.standDown(d.c.Reign)
			return
		case d.looksFirst():
			return
		}
	}
	k, s, r := d.keys(), d.in.Self, d.c.Reign
	resumed := r.Holder == s.Name && r.Promoted && d.in.View.Obs.Role == RolePrimary
	next := d.nextReign(cause)
	next.Timeline, next.Parent, next.Start, next.Adopted = r.Timeline, r.Parent, r.Start, r.Adopted
	next.Received, next.Void = r.Received, r.Void
	next.Last, next.Behind, next.Quorum = lastKnown(d.c), behind, d.quorumNext()
	next.Fenced, next.ToFence = fenceDebt(d.c, s.Name)
	switch {
	case d.election != nil:
		next.Term, next.Loss = d.election.Term, d.election.Loss
		if r.Term == 0 && !d.in.View.Obs.Unserved {
			next.Loss.Kind = LossUnknown // the database has a past that no record covers
		}
	case r.Holder == s.Name && r.Promoted:
		next.Loss = Loss{Kind: LossSafe} // it goes on with what it wrote itself
	case r.Holder == s.Name:
		next.Loss = r.Loss
	}
	next.Promoted = resumed && (next.Quorum && (d.lapsed() || d.writable()) || d.m.Pledge.Unleased)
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
	next.Hush = d.hushFor(&next) // also for a later run of this node, which has no other memory
	txn := d.grantTxn(next, dcs.Cond{Key: k.pause(), Modified: d.c.PauseRev}, dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev})
	if d.c.RequestRev != 0 { // what was asked for needs no approval, as long as it is asked for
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

// onElection lets a transaction fail when a member has said something else since the
// election that it stands on.
func (d grantArbiter) onElection(txn *dcs.Txn) {
	if d.election == nil {
		return
	}
	k, against := d.keys(), needsPromises(d.c)
	for i := range d.c.Members {
		m := &d.c.Members[i]
		if against && m.Status.Final != d.c.Reign.Term+1 && m.Name != d.c.Reign.Holder {
			continue // it promised nothing that this stands on, and may be busy
		}
		if m.Name != d.in.Self.Name {
			txn.If = append(txn.If, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev})
		}
	}
}

// returnTxn gives the grant back, and puts on record how the term has ended.
func (d grantArbiter) returnTxn(r Reign, on ...dcs.Cond) dcs.Txn {
	k, at := d.keys(), d.c.GrantRev
	if d.c.Revision < d.m.GrantRev {
		at = d.m.GrantRev // the records at hand are older than the grant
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

// release gives the grant back, with the end of the WAL and the heir.
func (d grantArbiter) release() {
	k, r := d.keys(), d.c.Reign
	r.Released, r.End, r.Exact = true, d.m.EndLSN, d.m.EndExact
	r.To, r.Failed, r.Lost, r.Failure = d.heirNamed(d.m.HandTo), d.m.PromoFail, d.m.Lost, d.m.Failure
	r.Problem = d.m.FailWhy
	d.recordShortPromotion(&r)
	r.Hush = max(d.m.Hush.Sub(d.now), 0)
	if !r.Promoted && r.Term == d.m.Term {
		d.noteFence(&r)
	}
	if r.Promoted {
		r.name(nil) // nobody goes by it any more: the last primary is stopped
	}
	if d.becomesStandbyCluster() && r.Exact {
		d.becomeStandbyCluster(r)
		return
	}
	if d.supersededHere() {
		if q := &d.c.Request; d.c.RequestRev != 0 && q.Kind == RequestFollow && q.Force && q.Source != nil && r.Exact {
			d.becomeStandbyCluster(r) // as it was ordered to
			return
		}
		d.standDown(r)
		return
	}
	txn := d.returnTxn(r)
	if log := d.c.Failovers; d.vetoedOnly() && len(log) > 0 && log[len(log)-1].Term == r.Term {
		// Nobody was promoted: this is none of the failovers that end automation.
		txn.If = append(txn.If, dcs.Cond{Key: k.failovers(), Modified: d.c.FailoversRev})
		txn.Then = append(txn.Then, dcs.Op{Key: k.failovers(), Value: encode(log[:len(log)-1])})
	}
	d.commit(ActRelease, txn)
}

// heirNamed is for whom the grant is given back. A node that ends in a pause moves
// nobody: its member is primary again when it is back.
func (d grantArbiter) heirNamed(to MemberID) MemberID {
	if d.in.View.Closing && d.c.Paused() && d.c.RequestRev == 0 {
		return ""
	}
	return to
}

// returnGrant gives back a grant that reached this node too late to be used.
func (d grantArbiter) returnGrant() {
	if d.grantMine() && d.storeReady() {
		d.release()
	}
}

// recordReign puts the promotion on record, with where the new timeline
// begins, and ends a request that asked for it.
// rely says that this node will rely on its standbys once it is on record.
func (d grantArbiter) recordReign(rely bool) {
	if !d.storeReady() || !d.holding() || d.c.Grant.Term != d.m.Term {
		return
	}
	k, r, o := d.keys(), d.c.Reign, &d.in.View.Obs
	if !r.Promoted {
		d.noteFence(&r)
	}
	r.Promoted = true
	r.Hush = max(d.m.Hush.Sub(d.now), 0)
	d.putList(&r)
	r.Quorum = d.byQuorum() && (rely || r.Quorum)
	d.m.AskedQuo = rely
	if r.Timeline != o.Timeline {
		r.Parent, r.Timeline, r.Start, r.Adopted = r.Timeline, o.Timeline, d.m.Start, false
		d.recordTimelineStart(&r)
		r.Last = min(r.Last, r.Start) // what was behind that is not in the WAL any more, and nobody lags it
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
			a.Code, a.Why = AnswerFailed, string(r.Holder)+" took over by a failover, without the end of the WAL of "+string(r.predecessor())
		} else if q.Kind == RequestFollow {
			a.Code, a.Why = AnswerFailed, string(r.predecessor())+" did not shut down cleanly; "+string(r.Holder)+" stays primary"
		}
		d.c.end(k, &txn, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev}, a)
	}
	d.commit(ActReign, txn)
}
