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

// FireBy is the instant by which a watchdog must have reset the machine. The manager must begin to stop
// its server one margin before the lease expires. It gets three quarters of that margin to
// do so before the watchdog fires.
func (m *Machine) FireBy() Instant { return m.writeRight().fireBy() }

// armed reports whether the device is known to be armed. After an unconfirmed request to disarm,
// its state is unknown.
func (s *watchdogKeeperState) armed() bool { return s.device == GuardArmed && !s.disarmUnanswered }

// MayDisarm reports whether the watchdog should be disarmed after the manager exits. It returns true
// if the manager has used the device or stopped the server since it started. Otherwise, a previous
// manager process may have armed the device to protect a server that this manager has not checked. The
// device must then stay armed, because nothing else would stop that server.
func (m *Machine) MayDisarm() bool {
	usedDevice := m.Guard != GuardUnknown || m.GuardDoubt || m.ArmAt != 0 || m.Flights[LaneGuard].ID != 0
	return usedDevice || m.Stopped
}

// watchdogKeeper arms, feeds and disarms the watchdog.
type watchdogKeeper struct {
	*round
	*watchdogKeeperState

	server  observer
	session session
	syncSet syncKeeper

	lock      *leaderLockState
	promotion *promotionState
	stopper   *stopperState
}

type watchdogKeeperState struct {
	device           GuardState
	timeout          time.Duration
	fedAt            Instant
	feedRetryAt      Instant
	armRetryAt       Instant
	armFailures      int
	lastError        string
	disarmUnanswered bool
	setForExit       bool // the timeout was chosen for an exit that leaves the server running
}

// usualTimeout returns the watchdog's timeout. It is about half of the time that a renewal adds to the
// lease, so the node can keep feeding the watchdog until shortly before it must fire. Devices count
// in whole seconds, so a shorter timeout is rounded up to one second, provided that this still
// leaves time to feed the device after a renewal.
func (wd *watchdogKeeper) usualTimeout() time.Duration {
	whole := wd.session.ttl - wd.session.margin/4
	return max(whole/2, min(time.Second, whole-2*wd.set.StoreLimit))
}

// boundByLease reports whether the device must fire when the lease expires. That is not necessary in
// quorum mode, where the watchdog is armed only if the configuration requires it.
func (wd *watchdogKeeper) boundByLease() bool { return !wd.lock.quorumMode || wd.state != StatePrimary }

// needed reports whether the watchdog must be armed because this node's server may be writable or
// is about to become writable.
func (wd *watchdogKeeper) needed() bool {
	switch wd.state {
	case StatePromoting:
		return true
	case StateStarting:
		return wd.adopting()
	case StatePrimary:
		return !wd.lock.quorumMode || wd.in.Self.NeedsWatchdog
	case StateDemoting:
		return !wd.stopper.stopped
	}
	return false
}

// allowsWrites reports whether the watchdog is either armed or not needed. Only then may the server
// accept writes.
func (wd *watchdogKeeper) allowsWrites() bool {
	switch {
	case !wd.in.Self.HasWatchdog, wd.armed():
		return true
	case wd.in.Self.NeedsWatchdog:
		return false
	}
	return wd.lock.quorumMode || wd.armRetryAt != 0 || wd.pointless() // armRetryAt is set after a failed attempt to arm
}

// pointless reports whether arming the watchdog during or just after a promotion would be
// pointless. That is the case if the term has been in quorum mode since it was first recorded, and
// its synchronous set is recorded too.
func (wd *watchdogKeeper) pointless() bool {
	r := &wd.c.Reign
	off := !wd.in.Self.NeedsWatchdog && wd.device == GuardOff && !wd.disarmUnanswered
	ownQuorumTerm := r.Quorum && !r.Released && r.Term == wd.lock.term && r.Holder == wd.in.Self.Name
	if !off || !ownQuorumTerm {
		return false
	}
	justPromoted := wd.state == StatePrimary && wd.lock.promotionRev == 0 && wd.promotion.done
	return wd.state == StatePromoting || (justPromoted && (!wd.server.fresh() || wd.syncSet.protectsAllWrites()))
}

// termNotSeen reports whether the cached records predate this node's term, in which case they do
// not show yet whether the term uses quorum mode.
func (wd *watchdogKeeper) termNotSeen() bool {
	return wd.state == StatePromoting && wd.c.Reign.Term < wd.lock.term
}

// missing reports whether the watchdog is required but is not armed.
func (wd *watchdogKeeper) missing() bool {
	return wd.in.Self.NeedsWatchdog && !wd.armed()
}

// firesInTime reports whether an armed device, if not fed again, fires before the lease can expire.
func (wd *watchdogKeeper) firesInTime() bool {
	return wd.device != GuardArmed || wd.fedAt.Add(wd.timeout*4/3) <= wd.session.writeRight().fireBy()
}

// maintain arms, feeds or disarms the watchdog as needed.
func (wd *watchdogKeeper) maintain() {
	if wd.state == StateStopped || !wd.idle(LaneGuard) {
		return
	}
	switch armed := wd.device == GuardArmed; {
	case wd.needed() && wd.disarmUnanswered && wd.armable():
		wd.arm()
	case armed && wd.state == StatePrimary && wd.setForExit != wd.in.View.Leaving && wd.armable():
		wd.arm()
	case wd.needed() && armed:
		wd.feed(wd.boundByLease())
	case wd.needed():
		if !wd.pointless() && !wd.termNotSeen() && wd.armable() {
			wd.arm()
		}
	case armed, wd.device == GuardUnknown && (wd.knownReadOnly() || wd.state == StatePrimary):
		if wd.now >= wd.feedRetryAt {
			wd.disarmUnanswered = true
			wd.order(Action{Kind: ActDisarm, Limit: wd.set.StoreLimit})
			return
		}
		wd.wakeAt(wd.feedRetryAt)
		if armed {
			wd.feed(false) // disarming failed, but the server needs no watchdog, so keep feeding the device
		}
	}
}

// knownReadOnly reports whether the server is known not to be writable.
func (wd *watchdogKeeper) knownReadOnly() bool {
	switch wd.state {
	case StateStandby, StateElecting, StateRebuilding, StateFenced, StateMainStandby:
		return wd.server.fresh() && !wd.server.mayWrite()
	case StateDemoting, StateStopping:
		return wd.stopper.stopped
	}
	return false
}

// armable reports whether the watchdog may be armed now. The last lease renewal must be recent
// enough that the watchdog, if never fed, would fire before the lease expires.
func (wd *watchdogKeeper) armable() bool {
	if wd.state == StateDemoting || wd.promotion.failed || wd.session.ttl == 0 {
		return false
	}
	_, spare := wd.armTimeout()
	if wd.in.View.Leaving { // a device that is armed too late gets disarmed
		spare -= wd.exitReserve() / 4
	}
	return wd.reached(wd.armRetryAt) && spare > 0
}

// armTimeout returns the timeout to set on the device, and the time left for setting it.
func (wd *watchdogKeeper) armTimeout() (span, spare time.Duration) {
	span = wd.usualTimeout()
	if wd.in.View.Leaving {
		span = wd.exitTimeout()
	}
	return span, wd.session.writeRight().fireBy().Add(-span).Sub(wd.now)
}

// arm starts an action that arms the device.
func (wd *watchdogKeeper) arm() {
	span, spare := wd.armTimeout()
	wd.setForExit = wd.in.View.Leaving
	wd.order(Action{Kind: ActArm, TTL: span, Limit: min(spare, wd.set.StoreLimit)})
}

// feed resets the watchdog's timer three times per timeout period. It does so once more at the last
// moment that the lease allows, which gives the node its full margin to stop the server before the
// watchdog fires.
func (wd *watchdogKeeper) feed(byLease bool) {
	due := max(wd.fedAt.Add(wd.timeout/3), wd.feedRetryAt)
	limit := wd.timeout / 3
	if byLease {
		latest := wd.session.writeRight().fireBy().Add(-wd.timeout)
		last := latest.Add(-wd.session.margin / 10)
		if wd.fedAt >= last || wd.now >= latest {
			return // the next feed must wait for a lease renewal
		}
		due = min(due, max(last, wd.feedRetryAt))
		limit = min(limit, latest.Sub(wd.now))
	}
	if wd.now < due {
		wd.wakeAt(due)
		return
	}
	wd.order(Action{Kind: ActFeed, Limit: limit})
}

// absorb records the outcome of a watchdog action.
func (wd *watchdogKeeper) absorb(o *Outcome) {
	done := o.Result == ResultDone
	switch o.Kind {
	case ActArm:
		if done {
			wd.device = GuardArmed
			wd.timeout = o.Span
			wd.fedAt = o.Began
			wd.feedRetryAt = 0
			wd.armRetryAt = 0
			wd.lastError = ""
			wd.disarmUnanswered = false
			wd.armFailures = 0
			return
		}
		// The device may be armed, and would reset a healthy machine if it is not fed. Retry soon,
		// or disarm it once that is safe. Back off if the device stays unavailable.
		wd.armRetryAt = wd.now.Add(min(wd.usualTimeout()/20<<min(wd.armFailures, 10), 4*wd.set.Heartbeat))
		wd.armFailures++
		wd.device = GuardUnknown
		wd.lastError = "watchdog: " + o.Detail
	case ActFeed:
		switch {
		case done:
			wd.fedAt, wd.feedRetryAt = max(wd.fedAt, o.Began), 0
		case wd.now >= wd.fedAt.Add(wd.timeout+wd.set.StoreLimit) && wd.feedRetryAt != 0:
			// The device should have fired by now, so it is not working.
			wd.device, wd.lastError = GuardUnknown, "watchdog: "+o.Detail
			wd.armRetryAt, wd.feedRetryAt = wd.now, 0
		default:
			wd.feedRetryAt = wd.now.Add(wd.timeout / 20)
		}
	case ActDisarm:
		if done {
			wd.device = GuardOff
			wd.disarmUnanswered = false
			wd.feedRetryAt = 0
			if wd.state == StatePrimary { // this primary needs no watchdog, so arming errors are irrelevant
				wd.armFailures = 0
			}
			// No later attempt would clear a standby's error. It matters only if it prevents a promotion.
			if wd.state == StatePrimary || !wd.in.Self.NeedsWatchdog {
				wd.lastError = ""
			}
			return
		}
		wd.feedRetryAt = wd.now.Add(wd.set.Heartbeat)
	}
}

func (wd *watchdogKeeper) armWithoutDelay() { wd.armRetryAt = 0 }

// exitTimeout returns the watchdog timeout for leaving a primary running: nearly the whole lease,
// so that the next run can start in time.
func (wd *watchdogKeeper) exitTimeout() time.Duration {
	return wd.session.ttl - wd.session.margin/4 - wd.exitReserve()
}

// exitReserve returns the time that exitTimeout reserves for setting the watchdog. The device must
// be set within this time after a renewal is sent.
func (wd *watchdogKeeper) exitReserve() time.Duration {
	return min(wd.set.StoreLimit, (wd.session.ttl-wd.session.margin/4)/8)
}

// partingTries is the number of attempts to arm the device before Leave is refused. After a refusal
// the caller usually closes the node, which causes a change of primary.
const partingTries = 3

// prepareExit prepares to arm the watchdog before the node exits. It requests an early renewal, and
// clears the backoff from earlier failures.
func (wd *watchdogKeeper) prepareExit() {
	switch {
	case wd.state != StatePrimary || !wd.needed() || !wd.idle(LaneGuard):
	case !wd.in.View.Leaving:
		wd.setForExit = wd.setForExit && wd.device == GuardArmed
	case !wd.setForExit || !wd.armed():
		if !wd.setForExit {
			wd.armFailures = 0
		}
		if wd.armFailures < partingTries {
			wd.armRetryAt = min(wd.armRetryAt, wd.now)
			wd.session.renewWithin(wd.exitReserve() / 2)
		}
	}
}
