// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// This file implements how a node stops its server when it gives up the primary role or shuts down.

// enterDemoting chooses the stop mode and the successor.
func (d grantArbiter) enterDemoting(why Trigger) {
	d.stopper.reset()
	d.lock.beginRelease()
	d.remote.noteSuperseded(why == TriggerSuperseded)
	d.demotion.begin(why, d.watchdog.missing())
	if d.demotion.serverLost || why == TriggerUnfit || (why == TriggerHandOver && d.c.Request.Kind == RequestFailover) {
		d.stopper.skipCheckpoint()
	}
	switch {
	case why == TriggerPromotionFailed:
		d.promotion.delayRetry()
	case why == TriggerHeld:
		d.handover.setTarget("")
	case why == TriggerDeadline:
		// Lease renewals may be reaching the store although no response arrives. Stop renewing;
		// otherwise the lease would never expire and no other member could take the grant.
		d.session.lose()
	// Choose a successor only if the cluster is not paused. During a pause, this member resumes as
	// primary when its manager restarts.
	case why == TriggerClosing && !d.c.Paused():
		d.handover.setTarget(d.handover.shutdownTarget())
	}
}

// dutyDemoting stops the server, escalating with each attempt, and then releases the grant and
// records the final WAL position.
func (d grantArbiter) dutyDemoting() {
	o := &d.in.View.Obs
	if d.server.fresh() && d.stopper.stopped {
		if o.Running {
			d.stopper.forgetStop() // it was restarted externally
		} else {
			d.demotion.noteEnd(o)
		}
	}
	switch observeBy := d.since.Add(2 * d.set.StoreLimit); {
	case d.stopper.stopped && d.in.View.Closing && d.endsAlone():
		d.lock.noteExpired()
		d.session.lose()
		d.decideAgain()
		return
	case d.stopper.stopped:
	case d.vetoedOnly(): // the server is still a standby and can keep running
		if d.lock.mayBeHeld() && d.store.ready() && d.session.revision != 0 {
			d.release()
		}
		return
	case d.vetoedBeforeStart() && !d.server.fresh() && !d.reached(observeBy):
		return // the next observation shows whether a stop is needed
	}
	if !d.stopper.stopped {
		d.stopper.stop(d.handover.target != "")
		return
	}
	if d.lock.mayBeHeld() && d.store.ready() && d.session.revision != 0 && d.server.fresh() {
		d.release()
	}
}

// vetoedOnly reports whether a hook vetoed the promotion before the server was touched, so it is
// still a standby and has accepted no write in this term. A server that has not detached from its
// upstream in time is stopped; see mustDetach.
func (d grantArbiter) vetoedOnly() bool {
	o := &d.in.View.Obs
	idleStandby := o.Data == DataPresent && o.Role == RoleStandby && (o.Upstream == "" || !o.Running)
	return d.vetoedBeforeStart() && d.server.fresh() && !d.server.mayWrite() && idleStandby
}

func (d grantArbiter) vetoedBeforeStart() bool {
	vetoed := d.promotion.failed && d.hook.veto != ""
	return d.state == StateDemoting && vetoed && !d.engine.serverTouched && !d.in.View.Closing
}

// endsAlone reports whether a node that is shutting down has no grant left to release. That is the
// case if the store has been unreachable for so long that the lease and the grant must have
// expired.
func (d grantArbiter) endsAlone() bool {
	tried := d.reached(d.server.validFrom.Add(2 * d.set.StoreLimit))
	return d.session.expiredInStore() && tried
}

// dutyStopping stops a standby's server unless it is to be left running, and then ends the session.
func (d *decider) dutyStopping() {
	if !d.stopper.stopped && !d.in.Self.KeepServer && !d.data.foreign() {
		d.stopper.stop(true)
		return
	}
	switch {
	case d.session.revoked:
	case d.session.lease == 0, d.session.expiredInStore():
		d.session.abandon()
	case !d.idle(LaneRenew):
	case (d.idle(LaneStore) && d.now >= d.session.renewalDue) || d.publisher.published.State == StateStopping:
		d.order(Action{Kind: ActRevoke, Lease: d.session.lease, Limit: d.set.StoreLimit})
	}
}

// A primary's server that exits by itself is restarted in place. Its manager publishes how long the
// standbys should wait for the restart. They wait that long instead of electing a new primary, and
// reconnect as soon as the server is back.
//
// Unless it is replaced at once (see failsOverAtOnce), the server gets as long as a failover would take.
// Waiting that long and then failing over at most doubles the outage, and most servers are back
// sooner.

// worthWaiting returns how long beyond SuspectAfter the standbys should wait for this primary's
// server. The result estimates the duration of a failover: one election, plus the time that this
// primary's own promotion took. It is at least the time needed to detect a silent primary and to
// replay the standbys' backlogs, or 0 if there is no restart to wait for.
func (d *decider) worthWaiting() time.Duration {
	if d.server.exitedAt == 0 || d.set.Arbitration.databaseElects() {
		return 0
	}
	change := d.set.ElectionWait + d.lock.history.Phases.Promoted.Round(time.Millisecond)
	replay, _ := d.c.outlook(0).Replay()
	return min(max(change, d.set.SuspectAfter, replay), d.jobStatus.restartLimit())
}

// patience returns how long a quorum-mode primary may be silent before a standby suspects it. The
// result exceeds SuspectAfter only if the primary's manager is running, still has the primary role,
// and reports that it is restarting the server.
func patience(old *Member, r *Reign, set *Settings) time.Duration {
	if old == nil || !old.Alive() || old.Status.Instance != r.Instance || old.Status.State != StatePrimary {
		return set.SuspectAfter
	}
	limit := max(set.RestartLimit, 0) // AtOnce means no wait
	switch s := &old.Status; {
	case s.Restarting:
		return set.SuspectAfter + max(limit, DefaultRestartLimit)
	case s.WaitFor > 0 && s.Writable: // the server has restarted, and its standbys are about to connect
		return set.SuspectAfter + min(s.WaitFor, limit) + set.SuspectAfter/2
	case s.WaitFor > 0:
		return set.SuspectAfter + min(s.WaitFor, limit)
	case !s.Running: // a manager of an older release does not publish WaitFor
		return set.SuspectAfter + limit
	}
	return set.SuspectAfter
}
