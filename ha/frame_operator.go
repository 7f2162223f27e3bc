// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file implements the operator controls: expiring pauses and downtimes, scheduled switchovers,
// the limit on automatic failovers, and approvals. They use the wall clock. A wrong clock only
// makes them happen early or late.

// passed reports whether the wall clock has reached wall + late. If not, it schedules a decision
// for that time.
func (d *decider) passed(wall int64, late time.Duration) bool {
	left := time.Duration(wall-d.in.View.Wall) + late
	return left <= 0 || (left <= MaxLimit && d.reached(d.now.Add(left)))
}

// expire ends a pause or a downtime whose time has passed. Any member may do so; they take turns,
// the primary first, so that they do not all write at once.
func (d *decider) expire() {
	if duties[d.m.State]&caretaking == 0 || d.m.SessionRev == 0 || !d.m.Loaded {
		return
	}
	if p := &d.c.Pause; d.c.PauseRev != 0 && p.Until != 0 && d.passed(p.Until, d.expireTurn()) {
		d.end(dcs.Cond{Key: d.keys().pause(), Modified: d.c.PauseRev})
		return
	}
	for i := range d.c.Members {
		m := &d.c.Members[i]
		if m.DowntimeRev != 0 && m.Downtime.Until != 0 && d.passed(m.Downtime.Until, d.expireTurn()) {
			d.end(dcs.Cond{Key: d.keys().downtime(m.Name), Modified: m.DowntimeRev})
			return
		}
	}
}

// end deletes a record if it is unchanged.
func (d *decider) end(record dcs.Cond) {
	if d.storeReady() {
		d.commit(ActExpire, dcs.Txn{If: []dcs.Cond{record}, Then: []dcs.Op{{Key: record.Key, Delete: true}}})
	}
}

// expireTurn returns how long this member waits before it deletes an expired pause or downtime. The
// delays are staggered so that members do not all try at once.
func (d *decider) expireTurn() time.Duration {
	if d.m.State == StatePrimary {
		return 0
	}
	turn := d.set.StoreLimit
	for i := range d.c.Members {
		if d.c.Members[i].Name == d.in.Self.Name {
			break
		}
		turn += d.set.StoreLimit
	}
	return turn
}

// inDowntime reports whether this member is under maintenance.
func (d *decider) inDowntime() bool {
	me := d.c.Member(d.in.Self.Name)
	return me != nil && me.Down()
}

// failureOf returns the failure to record when the given trigger ends the grant holder's term.
func (d *decider) failureOf(why Trigger) Failure {
	switch {
	case why == TriggerPromotionFailed:
		return FailurePromotion
	case why == TriggerDeadline:
		return FailureLease
	case why == TriggerServerLost && d.m.SilentSince != 0:
		return FailureHang
	case why == TriggerServerLost:
		return FailureCrash
	}
	return FailureNone
}

// failure returns the failure that ended the latest term according to the records, or FailureNone
// after a planned release.
func (d *decider) failure() Failure {
	r := &d.c.Reign
	switch old := d.c.Member(r.Holder); {
	case r.Term == 0:
		return FailureNone
	case r.Released && r.Failed:
		return FailurePromotion
	case r.Released:
		return r.Failure
	case needsPromises(d.c) && old != nil && old.Alive():
		return FailureHang // the primary's manager is running, but the standbys receive nothing
	}
	return FailureNode
}

// changesPrimary reports whether taking the grant would replace a failed primary without an
// operator's request. The last holder may take the grant back, because that changes no role.
func (d *decider) changesPrimary() bool {
	return d.c.Reign.Holder != d.in.Self.Name && !d.ordered() && d.failure() != FailureNone
}

// automatic reports whether taking the grant would be an automatic failover.
func (d *decider) automatic() bool { return d.changesPrimary() && !d.c.Approved() }

// mayFailOver reports whether this member, the best candidate, may take the grant now. An automatic
// failover may need approval. If the failover would exceed the failover limit, the member pauses
// the cluster instead.
func (d *decider) mayFailOver() bool {
	if !d.automatic() {
		return true
	}
	n, _ := recentFailovers(d.c.Failovers, d.in.View.Wall, d.set.FailoverWindow)
	return !d.set.Approve && (d.set.FailoverLimit < 0 || n < d.set.FailoverLimit || d.c.Paused())
}

// holdBack handles a failover that may not proceed. It reports that approval is needed or, if the
// failover limit has been reached, pauses the cluster.
func (d *decider) holdBack() {
	if !d.set.Approve {
		_, oldest := recentFailovers(d.c.Failovers, d.in.View.Wall, d.set.FailoverWindow)
		d.pauseItself(oldest)
		return
	}
	d.election.Hold = HoldApproval
	if d.m.Fails == 0 {
		d.setProblem(HoldApproval.problem())
	}
}

// pauseItself pauses the cluster until the oldest failover no longer counts toward the failover
// limit. The transaction fails if any record that it depends on has changed.
func (d *decider) pauseItself(oldest int64) {
	if !d.storeReady() {
		return
	}
	k := d.keys()
	d.commit(ActPause, dcs.Txn{
		If: []dcs.Cond{
			{Key: k.pause(), Modified: d.c.PauseRev}, {Key: k.reign(), Modified: d.c.ReignRev},
			{Key: k.failovers(), Modified: d.c.FailoversRev}, {Key: k.request(), Modified: d.c.RequestRev},
		},
		Then: []dcs.Op{{Key: k.pause(), Value: encode(Pause{
			Reason: flapReason(d.c.Failovers, d.in.View.Wall, d.set.FailoverWindow), By: string(d.in.Self.Name), Wall: d.in.View.Wall,
			Until: oldest + int64(d.set.FailoverWindow), Automatic: true,
		})}},
	})
}

// logFailover adds a failover log entry to the transaction that takes the grant. It also makes the
// transaction conditional on the records that allowed the failover: the limit, the approval, and
// this member's downtime.
func (d *decider) logFailover(txn *dcs.Txn, next *Reign) {
	if d.election == nil {
		return
	}
	k, failure := d.keys(), d.failure()
	if me := d.c.Member(d.in.Self.Name); me != nil {
		txn.If = append(txn.If, dcs.Cond{Key: k.downtime(me.Name), Modified: me.DowntimeRev})
	}
	if d.automatic() {
		txn.If = append(txn.If, dcs.Cond{Key: k.settings(), Modified: d.c.SettingsRev}, dcs.Cond{Key: k.request()})
	}
	if failure == FailureNone {
		return
	}
	log := remember(d.c.Failovers, Failover{
		Term: next.Term, From: d.c.Reign.Holder, To: next.Holder, Failure: failure, Automatic: d.automatic(), Wall: next.Wall,
	})
	txn.If = append(txn.If, dcs.Cond{Key: k.failovers(), Modified: d.c.FailoversRev})
	txn.Then = append(txn.Then, dcs.Op{Key: k.failovers(), Value: encode(log)})
}

// considerScheduled turns a scheduled switchover into a request when it is due. It is then
// validated like any other request. A switchover that names a target stays scheduled if the primary
// changes. A switchover without a target was meant to replace a specific primary, so it is
// cancelled once another member has taken over.
func (d *decider) considerScheduled() {
	q, me := &d.c.Scheduled, d.in.Self.Name
	if d.c.ScheduledRev == 0 || d.m.ReignRev == 0 {
		return
	}
	if q.To == "" && q.From != me {
		d.endScheduled(AnswerRefused, "void: "+string(q.From)+" is no longer the primary")
		return
	}
	if !d.passed(q.NotBefore, 0) {
		return
	}
	switch {
	case d.passed(q.NotBefore, ScheduleGrace):
		d.endScheduled(AnswerRefused, "expired: it could not be executed within "+ScheduleGrace.String()+" of its scheduled time")
	case d.c.Paused():
		d.endScheduled(AnswerRefused, "paused by "+d.c.Pause.By+": "+d.c.Pause.Reason)
	case q.To == me:
		d.endScheduled(AnswerDone, string(me)+" is already the primary")
	case d.c.RequestRev == 0:
		d.makeDue()
	}
}

func (d *decider) makeDue() {
	if !d.storeReady() || !d.holding() {
		return
	}
	k, q := d.keys(), d.c.Scheduled
	q.Term = d.m.Term
	d.commit(ActDue, dcs.Txn{
		If: []dcs.Cond{
			{Key: k.grant(), Modified: d.m.GrantRev}, {Key: k.scheduled(), Modified: d.c.ScheduledRev},
			{Key: k.request(), Modified: d.c.RequestRev}, {Key: k.pause(), Modified: d.c.PauseRev},
		},
		Then: []dcs.Op{{Key: k.scheduled(), Delete: true}, {Key: k.request(), Value: encode(q)}},
	})
}

// endScheduled records the result of a scheduled switchover that will not be executed.
func (d *decider) endScheduled(code AnswerCode, why string) {
	d.finishRequest(dcs.Cond{Key: d.keys().scheduled(), Modified: d.c.ScheduledRev}, d.verdict(d.c.Scheduled.ID, code, why))
}
