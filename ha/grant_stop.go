// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"strings"
	"time"
)

// How a node stops its server: when it gives up a reign, and when it ends.

// enterDemoting says how the server is to be stopped, and for whom.
func (d grantArbiter) enterDemoting(why Trigger) {
	m := &d.m
	m.stopAnew()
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
	if m.Lost || why == TriggerUnfit || why == TriggerHandOver && d.c.Request.Kind == RequestFailover {
		m.StopMode = StopImmediate
	}
	switch {
	case why == TriggerPromotionFailed && m.Veto != "":
		m.TakeAt = d.now.Add(min(d.set.Heartbeat<<min(m.Vetoes, 10), d.set.PromoteCoolDown))
	case why == TriggerPromotionFailed:
		m.TakeAt = d.now.Add(d.set.Heartbeat) // what failed at once would fail at once again
	case why == TriggerDeadline:
		// Renewals may arrive although no answer does. They must end, or
		// nobody else would ever get the grant.
		d.loseSession()
	case why == TriggerClosing && !d.c.Paused(): // a pause moves nobody: this member is primary again when its node is back
		m.HandTo = d.heir()
	}
}

// dutyDemoting stops the server, harder from try to try, and then gives the
// grant back with the end of the WAL.
func (d grantArbiter) dutyDemoting() {
	m, o := &d.m, &d.in.View.Obs
	if d.fresh() && m.Stopped {
		if o.Running {
			m.Stopped = false // somebody started it again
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
	case d.vetoedOnly(): // there is no need to stop it
		if d.keepsGrant() && d.storeReady() && m.SessionRev != 0 {
			d.release()
		}
		return
	case d.untouched() && !d.fresh() && !d.reached(look):
		return // the next look tells whether there is
	}
	if !m.Stopped {
		d.stop(m.HandTo != "")
		return
	}
	if d.keepsGrant() && d.storeReady() && m.SessionRev != 0 && d.fresh() {
		d.release()
	}
}

// vetoedOnly reports whether a hook has said no before anything was done to the
// server: it is a standby still, and has accepted no write in this term. One that has
// not let go of its upstream in time is stopped, for the reason in mustDetach.
func (d grantArbiter) vetoedOnly() bool {
	o := &d.in.View.Obs
	return d.untouched() && d.fresh() && o.Data == DataPresent && !d.mayWrite() && o.Role == RoleStandby && (o.Upstream == "" || !o.Running)
}

func (d grantArbiter) untouched() bool {
	m := &d.m
	return m.State == StateDemoting && m.PromoFail && m.Veto != "" && !m.Touched && !d.in.View.Closing
}

// mustDetach reports whether a member whose promotion was vetoed still has to let go of
// its upstream, before it gives the grant back: others have turned to it already,
// perhaps also the one that it receives WAL from. That it has no upstream now is not
// enough: an order to follow that got no answer, also one of an earlier run, may still arrive.
func (d grantArbiter) mustDetach() bool {
	m, o := &d.m, &d.in.View.Obs
	return m.Veto != "" && !m.Touched && m.Fails < 3 && o.Running && o.Role == RoleStandby && (!d.fresh() || o.Upstream != "" || !m.Detached)
}

// endsAlone reports whether a node that ends has nobody to give its grant to: the
// store was not there until the lease must have run out, and the grant is gone with
// it.
func (d grantArbiter) endsAlone() bool {
	tried := d.reached(d.m.ObsAfter.Add(2 * d.set.StoreLimit))
	return d.leaseOver() && tried
}

// stopLimit bounds a stop: settings that came after the lease do not change
// how soon it ends (R1).
func (d *decider) stopLimit() time.Duration {
	if d.set.Arbitration != ArbitrationGrant {
		return d.set.HangLimit // no lease guards the writes, so a stop takes the time that it takes
	}
	if d.m.LeaseMargin == 0 {
		return d.set.StopLimit
	}
	return min(d.set.StopLimit, d.m.LeaseMargin/2)
}

// stop orders the next, harder stop unless one is under way that may still
// succeed in time. An orderly stop before a hand-over gets more time as long
// as the lease allows it.
func (d *decider) stop(orderly bool) {
	m := &d.m
	f := &m.Flights[LaneStop]
	limit := d.stopLimit()
	if (orderly || d.becomesStandbyCluster() || m.Source.Superseded || d.in.View.Closing && m.Failure == FailureNone) && m.StopMode == StopFast {
		limit = d.set.SwitchoverLimit
	}
	if d.set.Arbitration == ArbitrationStorage && d.c.turning() && m.StopMode == StopFast {
		limit = max(limit, d.set.PromoteLimit) // as it closes its log, the last server can make files of many GB for it
	}
	switch {
	case f.ID == 0 && d.now < m.StopAt:
		d.at(m.StopAt)
		return
	case f.ID == 0:
	case f.Begun < m.Since && f.Limit > limit: // begun for a restart, which had time
	case m.State == StateDemoting && f.Limit > d.stopLimit() && (d.overdue() || !d.holding()):
		m.StopMode = StopImmediate // R1 goes before an orderly end
		limit = d.stopLimit()
	case d.now >= f.Begun.Add(2*f.Limit):
		m.StopMode = min(m.StopMode+1, StopKill) // it did not even return
	default:
		d.at(f.Begun.Add(2 * f.Limit))
		return
	}
	d.order(Action{Kind: ActStop, Stop: m.StopMode, Limit: limit})
	d.at(d.now.Add(2 * limit))
}

// leaseOver reports whether the lease has run out by the store's clock, too,
// whatever became of the last renewal.
func (d *decider) leaseOver() bool {
	m := &d.m
	return d.reached(max(m.LeaseSent, m.RenewSent).Add(m.LeaseTTL + m.LeaseTTL*2*MaxDrift/1000 + StoreSlack))
}

// dutyStopping stops a standby's server unless told to leave it, and then
// ends the session.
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
	case d.idle(LaneRenew) && d.idle(LaneStore) && d.now >= m.RenewAt || d.idle(LaneRenew) && m.Published.State == StateStopping:
		d.order(Action{Kind: ActRevoke, Lease: m.Lease, Limit: d.set.StoreLimit})
	}
}

// A primary's server that ends by itself is started again in place. Its node says so,
// and for how long that is worth waiting for; the standbys, which would soon outvote a
// silent primary, give it that time, and connect as soon as it is back.
//
// Nobody knows how long a server will read its WAL. So it gets as long as a change of
// primary would take: who waits that long and changes then has lost as much again at
// most, and most servers are back before.

// noteReturn follows the server of the primary, on its own node and on the others.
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
	switch lead := d.leader(); {
	case m.State != StateStandby || lead == nil || !d.c.Reign.Promoted || o.Upstream != lead.Name:
		m.Back = 0
	case !lead.Status.Running:
		m.Back = leadDown
	case m.Back == leadDown && lead.Status.Writable:
		m.Back, m.ObserveAt = d.now, d.now // whether this member streams again is known after the next look
	case m.Back > 0 && d.fresh() && d.in.View.ObsBegan >= m.Back && o.Streaming:
		m.Back = 0
	}
}

// leadDown is Machine.Back while the server of the primary is down.
const leadDown Instant = -1

// enoughStream reports whether as many standbys stream as have to confirm.
func enoughStream(o *Observation) bool {
	n := 0
	for i := range o.Receivers {
		if r := &o.Receivers[i]; r.Streaming && o.Sync.Has(r.Member) {
			n++
		}
	}
	return n >= o.Sync.K
}

// worthWaiting is for how long beyond SuspectAfter the standbys do well to wait for
// this primary's server: as long as an election and a promotion like its own take, and
// for the time in which they could have noticed that another one is silent. 0 when there
// is nothing to wait for.
func (d *decider) worthWaiting() time.Duration {
	if d.m.FellAt == 0 || d.set.Arbitration != ArbitrationGrant {
		return 0
	}
	change := d.set.ElectionWait + d.m.Took.Phases.Promoted.Round(time.Millisecond)
	return min(max(change, d.set.SuspectAfter), d.restartLimit())
}

// patience is how long a standby hears nothing from the holder of a quorum reign
// before it doubts it. More than SuspectAfter it gives only to a server whose node
// lives, is primary, and says that it brings the server back.
func patience(old *Member, r *Reign, set *Settings) time.Duration {
	if old == nil || !old.Alive() || old.Status.Instance != r.Instance || old.Status.State != StatePrimary {
		return set.SuspectAfter
	}
	limit := max(set.RestartLimit, 0) // AtOnce is none at all
	switch s := &old.Status; {
	case s.Restarting:
		return set.SuspectAfter + max(limit, DefaultRestartLimit)
	case s.WaitFor > 0 && s.Writable: // it is back, and its standbys are about to connect
		return set.SuspectAfter + min(s.WaitFor, limit) + set.SuspectAfter/2
	case s.WaitFor > 0:
		return set.SuspectAfter + min(s.WaitFor, limit)
	case !s.Running: // a node of an older release does not say for how long
		return set.SuspectAfter + limit
	}
	return set.SuspectAfter
}

// longLimit bounds steps whose length depends on the data: making a database,
// copying one, applying the WAL that was received. Engines end what hangs, and a
// promotion is watched by how far the WAL is applied, so that no step ends that
// advances.
const longLimit = 30 * 24 * time.Hour

// noteApplied remembers when the WAL of a member that is being promoted was last
// seen to be applied further.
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
