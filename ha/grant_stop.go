// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"strings"
	"time"
)

// This file implements how a node stops its server when it gives up the primary role or shuts down.

// enterDemoting chooses the stop mode and the successor.
func (d grantArbiter) enterDemoting(why Trigger) {
	m := &d.m
	m.resetStop()
	m.GaveBack, m.EndLSN, m.EndExact, m.Failure = false, 0, false, d.failureOf(why)
	m.Lost, m.Source.Superseded = why == TriggerServerLost, why == TriggerSuperseded
	if m.FailWhy = ""; m.Lost && m.DownSince != 0 {
		m.FailWhy = m.Problem
	}
	if why == TriggerUnfit && d.in.Self.Monitors {
		if m.FailWhy = d.in.View.Health.Lost; d.unguarded() {
			m.FailWhy = strings.TrimSuffix("the required watchdog is not armed: "+m.GuardWhy, ": ")
		}
	}
	if m.Lost || why == TriggerUnfit || (why == TriggerHandOver && d.c.Request.Kind == RequestFailover) {
		m.StopMode = StopImmediate
	}
	switch {
	case why == TriggerPromotionFailed && m.Veto != "":
		m.TakeAt = d.now.Add(min(d.set.Heartbeat<<min(m.Vetoes, 10), d.set.PromoteCoolDown))
	case why == TriggerPromotionFailed:
		m.TakeAt = d.now.Add(d.set.Heartbeat) // an immediate retry would fail the same way
	case why == TriggerHeld:
		m.handTo("")
	case why == TriggerDeadline:
		// Lease renewals may be reaching the store although no response arrives. Stop renewing;
		// otherwise the lease would never expire and no other member could take the grant.
		d.loseSession()
	// Choose a successor only if the cluster is not paused. During a pause, this member resumes as
	// primary when its manager restarts.
	case why == TriggerClosing && !d.c.Paused():
		m.handTo(d.shutdownTarget())
	}
}

// dutyDemoting stops the server, escalating with each attempt, and then releases the grant and
// records the final WAL position.
func (d grantArbiter) dutyDemoting() {
	m, o := &d.m, &d.in.View.Obs
	if d.fresh() && m.Stopped {
		if o.Running {
			m.forgetStop() // it was restarted externally
		} else if m.EndLSN == 0 {
			m.EndLSN, m.EndExact = o.LSN, o.Clean
		}
	}
	switch look := m.Since.Add(2 * d.set.StoreLimit); {
	case m.Stopped && d.in.View.Closing && d.endsAlone():
		m.GaveBack, m.GaveRev = true, max(m.GaveRev, d.c.GrantRev, m.GrantRev)
		d.loseSession()
		d.again()
		return
	case m.Stopped:
	case d.vetoedOnly(): // the server is still a standby and can keep running
		if d.keepsGrant() && d.storeReady() && m.SessionRev != 0 {
			d.release()
		}
		return
	case d.untouched() && !d.fresh() && !d.reached(look):
		return // the next observation shows whether a stop is needed
	}
	if !m.Stopped {
		d.stop(m.HandTo != "")
		return
	}
	if d.keepsGrant() && d.storeReady() && m.SessionRev != 0 && d.fresh() {
		d.release()
	}
}

// vetoedOnly reports whether a hook vetoed the promotion before the server was touched, so it is
// still a standby and has accepted no write in this term. A server that has not detached from its
// upstream in time is stopped; see mustDetach.
func (d grantArbiter) vetoedOnly() bool {
	o := &d.in.View.Obs
	idleStandby := o.Data == DataPresent && o.Role == RoleStandby && (o.Upstream == "" || !o.Running)
	return d.untouched() && d.fresh() && !d.mayWrite() && idleStandby
}

func (d grantArbiter) untouched() bool {
	m := &d.m
	vetoed := m.PromoFail && m.Veto != ""
	return m.State == StateDemoting && vetoed && !m.Touched && !d.in.View.Closing
}

// mustDetach reports whether a member whose promotion was vetoed must still detach from its
// upstream before it releases the grant. Other members already follow this member, and one of them
// may be this member's upstream. The member must detach even if it has no upstream now, because a
// pending ActFollow, possibly from before a manager restart, may still take effect.
func (d grantArbiter) mustDetach() bool {
	m, o := &d.m, &d.in.View.Obs
	vetoed := m.Veto != "" && !m.Touched && m.Fails < 3
	mayBeAttached := !d.fresh() || o.Upstream != "" || !m.Detached
	return vetoed && o.Running && o.Role == RoleStandby && mayBeAttached
}

// endsAlone reports whether a node that is shutting down has no grant left to release. That is the
// case if the store has been unreachable for so long that the lease and the grant must have
// expired.
func (d grantArbiter) endsAlone() bool {
	tried := d.reached(d.m.ObsAfter.Add(2 * d.set.StoreLimit))
	return d.leaseOver() && tried
}

// stopLimit returns the timeout of a stop. Settings that changed after the lease was created cannot
// extend the timeout beyond what that lease allows (R1).
func (d *decider) stopLimit() time.Duration {
	if d.set.Arbitration != ArbitrationGrant {
		return d.set.HangLimit // no lease protects the writes, so the stop has no lease deadline
	}
	if d.m.LeaseMargin == 0 {
		return d.set.StopLimit
	}
	return min(d.set.StopLimit, d.m.LeaseMargin/2)
}

// stop starts another attempt to stop the server, more forceful than the last, unless the current
// attempt may still succeed in time. A clean stop before a handover gets more time while the lease
// allows it.
func (d *decider) stop(orderly bool) {
	m := &d.m
	f := &m.Flights[LaneStop]
	limit := d.stopLimit()
	shuttingDown := d.in.View.Closing && m.Failure == FailureNone
	planned := orderly || d.becomesStandbyCluster() || m.Source.Superseded || shuttingDown
	if planned && m.StopMode == StopFast {
		limit = d.set.SwitchoverLimit
	}
	if d.c.Pause.Stopped && m.StopMode == StopFast && m.Failure == FailureNone {
		limit = clusterStopLimit
	}
	if d.set.Arbitration == ArbitrationStorage && d.c.turning() && m.StopMode == StopFast {
		limit = max(limit, d.set.PromoteLimit) // the last server may create many GB of WAL files as it shuts down
	}
	switch {
	case f.ID == 0 && d.now < m.StopAt:
		d.at(m.StopAt)
		return
	case f.ID == 0:
	case f.Begun < m.Since && f.Limit > limit: // the running stop belongs to a restart, and has a longer timeout
	case m.State == StateDemoting && f.Limit > d.stopLimit() && (d.overdue() || !d.holding()):
		m.StopMode = StopImmediate // stopping before the lease expires (R1) matters more than a clean shutdown
		limit = d.stopLimit()
	case d.now >= f.Begun.Add(2*f.Limit):
		m.StopMode = min(m.StopMode+1, StopKill) // the previous stop never returned
	default:
		d.at(f.Begun.Add(2 * f.Limit))
		return
	}
	d.order(Action{Kind: ActStop, Stop: m.StopMode, Limit: limit})
	d.at(d.now.Add(2 * limit))
}

// leaseOver reports whether the lease has also expired by the store's clock, assuming that the last
// renewal reached the store.
func (d *decider) leaseOver() bool {
	m := &d.m
	return d.reached(max(m.LeaseSent, m.RenewSent).Add(m.LeaseTTL + m.LeaseTTL*2*MaxDrift/1000 + StoreSlack))
}

// dutyStopping stops a standby's server unless it is to be left running, and then ends the session.
func (d *decider) dutyStopping() {
	m := &d.m
	if !m.Stopped && !d.in.Self.KeepServer && !d.foreign() {
		d.stop(true)
		return
	}
	switch {
	case m.Revoked:
	case m.Lease == 0, d.leaseOver():
		m.Revoked = true
		d.again()
	case !d.idle(LaneRenew):
	case (d.idle(LaneStore) && d.now >= m.RenewAt) || m.Published.State == StateStopping:
		d.order(Action{Kind: ActRevoke, Lease: m.Lease, Limit: d.set.StoreLimit})
	}
}

// A primary's server that exits by itself is restarted in place. Its manager publishes how long the
// standbys should wait for the restart. They wait that long instead of electing a new primary, and
// reconnect as soon as the server is back.
//
// The duration of crash recovery is unknown, so the server gets as long as a failover would take.
// Waiting that long and then failing over at most doubles the outage, and most servers are back
// sooner.

// noteReturn tracks a restart of the primary's server, both on the primary and on the standbys.
func (d *decider) noteReturn() {
	m, o := &d.m, &d.in.View.Obs
	switch {
	case m.State != StatePrimary:
		m.FellAt = 0
	case !d.fresh():
	case !o.Running && m.FellAt == 0:
		m.FellAt = d.in.View.ObsBegan
	case o.Writable && enoughStream(o):
		m.FellAt = 0
	}
	d.notePrimaryBack()
}

// enoughStream reports whether enough standbys are streaming to confirm writes.
func enoughStream(o *Observation) bool {
	n := 0
	for i := range o.Receivers {
		if r := &o.Receivers[i]; r.Streaming && o.Sync.Has(r.Member) {
			n++
		}
	}
	return n >= o.Sync.K
}

// worthWaiting returns how long beyond SuspectAfter the standbys should wait for this primary's
// server. The result estimates the duration of a failover: one election, plus the time that this
// primary's own promotion took. It is at least the time needed to detect a silent primary, or 0 if
// there is no restart to wait for.
func (d *decider) worthWaiting() time.Duration {
	if d.m.FellAt == 0 || d.set.Arbitration != ArbitrationGrant {
		return 0
	}
	change := d.set.ElectionWait + d.m.Took.Phases.Promoted.Round(time.Millisecond)
	return min(max(change, d.set.SuspectAfter), d.restartLimit())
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

// longLimit is the timeout of steps whose duration depends on the data: creating a database,
// copying one, and applying received WAL. Engines abort hung steps, and a promotion is monitored by
// its replay position, so a step that makes progress is never interrupted.
const longLimit = 30 * 24 * time.Hour

// noteApplied records when the replay position last advanced during a promotion.
func (d *decider) noteApplied() {
	o := &d.in.View.Obs
	if d.m.State != StatePromoting || !d.in.View.ObsKnown || o.Applied <= d.m.Applied {
		return
	}
	if d.m.Applied != 0 {
		d.m.AppliedAt = d.in.View.ObsBegan
	}
	d.m.Applied = o.Applied
}

// switchoverGrace returns how much longer the holder may be silent while it stops its server for a
// switchover. WAL streaming ends some time before the server process exits, and the holder cannot
// release the grant until the process has exited.
func (d *decider) switchoverGrace(old *Member) time.Duration {
	requested := d.c.RequestRev != 0 && d.c.Request.Kind == RequestSwitchover
	stopping := old != nil && old.Alive() && old.Status.State == StateDemoting
	if !requested || !stopping {
		return 0
	}
	return 3 * d.set.SuspectAfter
}
