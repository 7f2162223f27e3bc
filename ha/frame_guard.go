// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// This file enforces the two watchdog rules.
//
// W1: when safety depends on the primary's lease, an armed watchdog fires before that lease can
// expire. Only renewing the lease or stopping the server prevents this.
//
// W2: if a watchdog is required, the server is writable only while the watchdog is armed.

// FireBy is the instant by which a watchdog must have reset the machine. The node must begin to stop
// its server one margin before the lease expires (rule R1). It gets three quarters of that margin to
// do so before the watchdog fires.
func (m *Machine) FireBy() Instant { return m.rightEnds().Add(-m.LeaseMargin / 4) }

// armed reports whether the device is known to be armed. After an unconfirmed request to disarm,
// its state is unknown.
func (m *Machine) armed() bool { return m.Guard == GuardArmed && !m.GuardDoubt }

// MayDisarm reports whether the watchdog should be disarmed after the node exits. It returns true
// if the node has used the device or stopped the server since it started. Otherwise, a previous
// manager process may have armed the device to protect a server that this node has not checked. The
// device must then stay armed, because nothing else would stop that server (W1).
func (m *Machine) MayDisarm() bool {
	usedDevice := m.Guard != GuardUnknown || m.GuardDoubt || m.ArmAt != 0 || m.Flights[LaneGuard].ID != 0
	return usedDevice || m.Stopped
}

// guardSpan returns the watchdog's timeout. It is about half of the time that a renewal adds to the
// lease, so the node can keep feeding the watchdog until shortly before it must fire. Devices count
// in whole seconds, so a shorter timeout is rounded up to one second, provided that this still
// leaves time to feed the device after a renewal.
func (d *decider) guardSpan() time.Duration {
	whole := d.m.LeaseTTL - d.m.LeaseMargin/4
	return max(whole/2, min(time.Second, whole-2*d.set.StoreLimit))
}

// boundByLease reports whether the device must fire when the lease expires. That is not necessary in
// quorum mode, where the watchdog is armed only if the configuration requires it.
func (d *decider) boundByLease() bool { return !d.m.Quorum || d.m.State != StatePrimary }

// watched reports whether the watchdog must be armed because this node's server may be writable or
// is about to become writable.
func (d *decider) watched() bool {
	switch d.m.State {
	case StatePromoting:
		return true
	case StateStarting:
		return d.adopting()
	case StatePrimary:
		return !d.m.Quorum || d.in.Self.NeedsWatchdog
	case StateDemoting:
		return !d.m.Stopped
	}
	return false
}

// guarded reports whether the watchdog is either armed or not needed. Only then may the server
// accept writes.
func (d grantArbiter) guarded() bool {
	switch {
	case !d.in.Self.HasWatchdog, d.m.armed():
		return true
	case d.in.Self.NeedsWatchdog:
		return false
	}
	return d.m.Quorum || d.m.ArmAt != 0 || d.needsNoWatchdog() // ArmAt is set after a failed attempt to arm
}

// needsNoWatchdog reports whether arming the watchdog during or just after a promotion would be
// pointless. That is the case if the term has been in quorum mode since it was first recorded, and
// its synchronous set is recorded too.
func (d *decider) needsNoWatchdog() bool {
	r, m := &d.c.Reign, &d.m
	off := !d.in.Self.NeedsWatchdog && m.Guard == GuardOff && !m.GuardDoubt
	ownQuorumTerm := r.Quorum && !r.Released && r.Term == m.Term && r.Holder == d.in.Self.Name
	if !off || !ownQuorumTerm {
		return false
	}
	justPromoted := m.State == StatePrimary && m.ReignRev == 0 && m.Promoted
	return m.State == StatePromoting || (justPromoted && (!d.fresh() || d.recorded()))
}

// termNotSeen reports whether the cached records predate this node's term, in which case they do
// not show yet whether the term uses quorum mode.
func (d *decider) termNotSeen() bool { return d.m.State == StatePromoting && d.c.Reign.Term < d.m.Term }

// unguarded reports whether the watchdog is required but is not armed.
func (d *decider) unguarded() bool {
	return d.in.Self.NeedsWatchdog && !d.m.armed()
}

// firesInTime reports whether an armed device, if not fed again, fires before the lease can expire.
func (d *decider) firesInTime() bool {
	return d.m.Guard != GuardArmed || d.m.FedAt.Add(d.m.GuardSpan*4/3) <= d.m.FireBy()
}

// guard arms, feeds or disarms the watchdog as needed.
func (d *decider) guard() {
	if d.m.State == StateStopped || !d.idle(LaneGuard) {
		return
	}
	switch armed := d.m.Guard == GuardArmed; {
	case d.watched() && d.m.GuardDoubt && d.armable():
		d.arm()
	case armed && d.m.State == StatePrimary && d.m.Parting != d.in.View.Leaving && d.armable():
		d.arm()
	case d.watched() && armed:
		d.feed(d.boundByLease())
	case d.watched():
		if !d.needsNoWatchdog() && !d.termNotSeen() && d.armable() {
			d.arm()
		}
	case armed, d.m.Guard == GuardUnknown && (d.knownReadOnly() || d.m.State == StatePrimary):
		if d.now >= d.m.FeedAt {
			d.m.GuardDoubt = true
			d.order(Action{Kind: ActDisarm, Limit: d.set.StoreLimit})
			return
		}
		d.at(d.m.FeedAt)
		if armed {
			d.feed(false) // disarming failed, but the server needs no watchdog, so keep feeding the device
		}
	}
}

// knownReadOnly reports whether the server is known not to be writable.
func (d *decider) knownReadOnly() bool {
	switch d.m.State {
	case StateStandby, StateElecting, StateRebuilding, StateFenced, StateMainStandby:
		return d.fresh() && !d.mayWrite()
	case StateDemoting, StateStopping:
		return d.m.Stopped
	}
	return false
}

// armable reports whether the watchdog may be armed now. The last lease renewal must be recent
// enough that the watchdog, if never fed, would fire before the lease expires.
func (d *decider) armable() bool {
	if d.m.State == StateDemoting || d.m.PromoFail || d.m.LeaseTTL == 0 {
		return false
	}
	_, spare := d.armSpan()
	if d.in.View.Leaving { // a device that is armed too late gets disarmed
		spare -= d.partingTime() / 4
	}
	return d.reached(d.m.ArmAt) && spare > 0
}

// armSpan returns the timeout to set on the device, and the time left for setting it.
func (d *decider) armSpan() (span, spare time.Duration) {
	if span = d.guardSpan(); d.in.View.Leaving {
		span = d.partingSpan()
	}
	return span, d.m.FireBy().Add(-span).Sub(d.now)
}

// arm starts an action that arms the device.
func (d *decider) arm() {
	span, spare := d.armSpan()
	d.m.Parting = d.in.View.Leaving
	d.order(Action{Kind: ActArm, TTL: span, Limit: min(spare, d.set.StoreLimit)})
}

// feed resets the watchdog's timer three times per timeout period. It does so once more at the last
// moment that the lease allows, which gives the node its full margin to stop the server before the
// watchdog fires.
func (d *decider) feed(byLease bool) {
	m := &d.m
	due := max(m.FedAt.Add(m.GuardSpan/3), m.FeedAt)
	limit := m.GuardSpan / 3
	if byLease {
		latest := m.FireBy().Add(-m.GuardSpan)
		last := latest.Add(-m.LeaseMargin / 10)
		if m.FedAt >= last || d.now >= latest {
			return // the next feed must wait for a lease renewal
		}
		due = min(due, max(last, m.FeedAt))
		limit = min(limit, latest.Sub(d.now))
	}
	if d.now < due {
		d.at(due)
		return
	}
	d.order(Action{Kind: ActFeed, Limit: limit})
}

// absorbGuard records the outcome of a watchdog action.
func (d *decider) absorbGuard(o *Outcome) {
	m := &d.m
	done := o.Result == ResultDone
	switch o.Kind {
	case ActArm:
		if done {
			m.Guard, m.GuardSpan, m.FedAt, m.FeedAt, m.ArmAt = GuardArmed, o.Span, o.Began, 0, 0
			m.GuardWhy, m.GuardDoubt, m.ArmTries = "", false, 0
			return
		}
		// The device may be armed, and would reset a healthy machine if it is not fed. Retry soon,
		// or disarm it once that is safe. Back off if the device stays unavailable.
		m.ArmAt = d.now.Add(min(d.guardSpan()/20<<min(m.ArmTries, 10), 4*d.set.Heartbeat))
		m.ArmTries++
		m.Guard = GuardUnknown
		m.GuardWhy = "watchdog: " + o.Detail
		if m.State == StatePromoting && d.in.Self.NeedsWatchdog {
			d.failPromotion(m.GuardWhy)
		}
	case ActFeed:
		switch {
		case done:
			m.FedAt, m.FeedAt = max(m.FedAt, o.Began), 0
		case d.now >= m.FedAt.Add(m.GuardSpan+d.set.StoreLimit) && m.FeedAt != 0:
			// The device should have fired by now, so it is not working.
			m.Guard, m.GuardWhy = GuardUnknown, "watchdog: "+o.Detail
			m.ArmAt, m.FeedAt = d.now, 0
		default:
			m.FeedAt = d.now.Add(m.GuardSpan / 20)
		}
	case ActDisarm:
		if done {
			m.Guard, m.GuardDoubt, m.FeedAt = GuardOff, false, 0
			if m.State == StatePrimary { // this primary needs no watchdog, so arming errors are irrelevant
				m.GuardWhy, m.ArmTries = "", 0
			}
			return
		}
		m.FeedAt = d.now.Add(d.set.Heartbeat)
	}
}
