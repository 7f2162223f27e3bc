// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// session maintains this node's lease, and binds the member's name to it.
type session struct {
	*round
	*sessionState

	store storeWriter

	lock    *leaderLockState
	stopper *stopperState
	pledges *PledgeMemory
}

type sessionState struct {
	lease           dcs.LeaseID
	ttl             time.Duration // with which the lease was created; later settings do not change it
	margin          time.Duration
	requestedTTL    time.Duration
	requestedMargin time.Duration
	renewedAt       Instant // when the last successful renewal was sent
	renewalDue      Instant
	renewalTriedAt  Instant
	revision        dcs.Revision // 0 if the name is not bound to the lease
	nameTakenSince  Instant
	recordsLoaded   bool // the records were read after the session began
	revoked         bool
}

// renew creates, renews or replaces the lease when that is due.
func (ss *session) renew(replace bool) {
	switch {
	case ss.lease == 0 && ss.state == StateDemoting && !ss.stopper.stopped:
		// The server may still be writable under a grant that was bound to the lost lease.
		// Neither the deadline nor the watchdog may use a new lease until the server is stopped
		// (R1, W1).
	case ss.lease == 0 && ss.in.View.Closing && (ss.state == StateStandby || ss.state == StateStopping):
		// The manager is shutting down and does not need a new lease.
	case ss.lease == 0 && ss.now >= ss.renewalDue, replace:
		ss.requestedTTL, ss.requestedMargin = ss.set.TTL, ss.set.Margin
		if ss.state == StatePrimary && ss.pledges.Unleased {
			// Keep the previous lease's TTL and margin, because the pledges, the deadline and
			// the watchdog depend on them (E1, W1).
			ss.requestedTTL, ss.requestedMargin = ss.ttl, ss.margin
		}
		ss.order(Action{Kind: ActLease, TTL: ss.requestedTTL, Limit: ss.set.StoreLimit})
	case ss.lease == 0:
		ss.wakeAt(ss.renewalDue)
	case ss.in.View.Closing && ss.stopper.stopped && ss.state == StateDemoting, ss.state == StateStopping && (ss.stopper.stopped || ss.in.Self.KeepServer):
		ss.wakeAt(ss.renewalDue) // the lease is about to be revoked, so no renewal is needed
	case ss.now >= ss.renewalDue:
		ss.renewalTriedAt = ss.now
		ss.order(Action{Kind: ActRenew, Lease: ss.lease, Limit: ss.renewLimit()})
	default:
		ss.wakeAt(ss.renewalDue)
	}
}

// heartbeat returns the renewal interval: the configured one, but at most a third of the current
// lease's TTL.
func (ss *session) heartbeat() time.Duration {
	if ss.ttl == 0 {
		return ss.set.Heartbeat
	}
	return min(ss.set.Heartbeat, ss.ttl/3)
}

// renewLimit returns the timeout of a renewal. It ensures that a hung renewal cannot use up the
// rest of the lease, even if the settings changed after the lease was created.
func (ss *session) renewLimit() time.Duration {
	if ss.ttl == 0 {
		return ss.set.StoreLimit
	}
	return min(ss.set.StoreLimit, max((ss.ttl-ss.margin-ss.heartbeat())/2, time.Millisecond))
}

// renewWithin requests a renewal no later than the given time after the previous one.
func (ss *session) renewWithin(limit time.Duration) {
	ss.renewalDue = min(ss.renewalDue, max(ss.renewalTriedAt, ss.renewedAt).Add(limit))
}

func (ss *session) absorb(o *Outcome) {
	switch {
	case o.Kind == ActLease && ss.lease != 0 && (ss.lock.revision != 0 || ss.inProgress(ActAcquire)):
		// This lease was requested for changed settings but arrived too late: the grant may already be
		// bound to the current lease. The new one expires unused.
	case o.Kind == ActLease && o.Result == ResultDone:
		ss.lease, ss.renewedAt = o.Lease, o.Began
		ss.ttl, ss.margin = ss.requestedTTL, ss.requestedMargin
		ss.renewalDue = o.Began.Add(ss.heartbeat())
		ss.revision, ss.recordsLoaded = 0, false
	case o.Kind == ActRenew && o.Result == ResultDone:
		ss.renewedAt = max(ss.renewedAt, o.Began) // R1: count the lease's lifetime from when the renewal was sent
		ss.renewalDue = o.Began.Add(ss.heartbeat())
	case o.Kind == ActRevoke && o.Result == ResultDone:
		ss.lose()
		ss.revoked = true
	default:
		ss.renewalDue = ss.now.Add(ss.set.StoreLimit / 4)
	}
}

// lose forgets an expired lease and everything that was bound to it.
func (ss *session) lose() {
	ss.lease, ss.revision = 0, 0
	ss.recordsLoaded = false
}

// open binds the member's name to the lease. It takes the name from another manager process
// only if that process is known to be dead. The proof is that this process holds the lock on the
// same data directory.
func (ss *session) open() {
	s := ss.in.Self
	cond := dcs.Cond{Key: ss.keys().session(s.Name)}
	if me := ss.c.Member(s.Name); me != nil && me.Alive() {
		if me.Session.Instance != s.Instance && (s.Claim == "" || me.Session.Claim != s.Claim) {
			ss.awaitName(me)
			return
		}
		cond.Modified = me.SessionRev
	}
	ss.clearProblem()
	ops := []dcs.Op{{Key: cond.Key, Value: encode(Session{Instance: s.Instance, Claim: s.Claim}), Lease: ss.lease}}
	if me := ss.c.Member(s.Name); me != nil && me.DuplicateRev != 0 {
		ops = append(ops, dcs.Op{Key: ss.keys().duplicate(s.Name), Delete: true}) // a manager that still waits writes it again
	}
	ss.nameTakenSince = 0
	ss.store.commit(ActOpenSession, dcs.Txn{If: []dcs.Cond{cond}, Then: ops})
}

func (ss *session) unchanged() dcs.Cond {
	return dcs.Cond{Key: ss.keys().session(ss.in.Self.Name), Modified: ss.revision}
}

// learn checks in the stored record me, which may be nil, whether the name is bound to this lease.
func (ss *session) learn(me *Member) {
	bound := me != nil && me.Alive() && me.Lease == ss.lease && me.Session.Instance == ss.in.Self.Instance
	switch {
	case bound && me.SessionRev > ss.revision: // also applies if the session record was rewritten and the response was lost
		ss.revision = me.SessionRev
	case ss.revision != 0 && ss.c.Revision >= ss.revision && !bound:
		ss.revision, ss.recordsLoaded = 0, false
	}
}

// absorbStore records a successful action on the store lane.
func (ss *session) absorbStore(o *Outcome) {
	switch o.Kind {
	case ActLoad:
		ss.recordsLoaded = ss.revision != 0
	case ActOpenSession:
		ss.revision = o.Revision
	}
}

// requireReload makes the node read the records again before it relies on them.
func (ss *session) requireReload() { ss.recordsLoaded = false }

func (ss *session) beginShutdown() { ss.revoked = false }

// abandon ends a session whose lease is gone, and so needs no revocation.
func (ss *session) abandon() {
	ss.revoked = true
	ss.decideAgain()
}

// leaseEnds returns the earliest time at which the lease can expire.
func (ss *session) leaseEnds() Instant { return ss.renewedAt.Add(ss.ttl) }

// expiredInStore reports whether the lease has also expired by the store's clock, assuming that the
// last renewal reached the store.
//
// For example, a renewal with a TTL of 5 s was tried at 10 s. The lease has expired at 15 s, plus 0.1 s for drift, plus StoreSlack.
func (ss *session) expiredInStore() bool {
	return ss.reached(max(ss.renewedAt, ss.renewalTriedAt).Add(ss.ttl + ss.ttl*2*MaxDrift/1000 + StoreSlack))
}

// writeRight is a primary's right to accept writes, under its lease or under pledges.
type writeRight struct {
	leaseEnds Instant // the earliest time at which the lease can expire
	margin    time.Duration
	pledges   *PledgeMemory
}

func (m *Machine) writeRight() writeRight {
	return writeRight{m.LeaseSent.Add(m.LeaseTTL), m.LeaseMargin, &m.Pledge}
}

func (ss *session) writeRight() writeRight {
	return writeRight{ss.leaseEnds(), ss.margin, ss.pledges}
}

func (r writeRight) ends() Instant {
	if r.pledges.Unleased {
		return r.pledges.Ends
	}
	return max(r.leaseEnds, r.pledges.Ends)
}

// deadline is [Machine.Deadline] during a decision.
func (ss *session) deadline() Instant { return ss.writeRight().deadline() }

// deadline is the end of the right to write, less the margin. For example, with a TTL of 5 s and a margin of 1 s, a renewal
// is sent at 10 s. The store keeps the lease until at least 15 s, the manager stops writes at 14 s, and the
// watchdog fires by 14.75 s.
func (r writeRight) deadline() Instant { return r.ends().Add(-r.margin) }

func (r writeRight) fireBy() Instant { return r.ends().Add(-r.margin / 4) }

// A manager whose name is in use cannot publish a status. It records its address instead, and the
// manager that holds the name raises the alarm.

// AlarmDuplicateName means that two running managers have the same member name.
const AlarmDuplicateName AlarmCode = "duplicate-name"

func (k Keys) duplicate(name MemberID) string { return k.State() + "duplicates/" + string(name) }

// awaitName handles a session under this member's name that another manager process opened. That
// process may be dead, as in a restored store, so it counts as running only once its session has
// outlasted its lease.
func (ss *session) awaitName(holder *Member) {
	s := ss.in.Self
	if ss.nameTakenSince == 0 {
		ss.nameTakenSince = ss.now
	}
	if !ss.reached(ss.nameTakenSince.Add(2 * ss.set.TTL)) {
		return
	}
	ss.setProblem(cause.DuplicateName, "another manager is running under this member's name")
	if holder.DuplicateRev == 0 && ss.state == StateStarting && !shadowed(s, ss.c) {
		key := ss.keys().duplicate(s.Name)
		ss.store.commit(ActIdentify, dcs.Txn{If: []dcs.Cond{{Key: key}}, Then: []dcs.Op{{Key: key, Value: encode(s.Address), Lease: ss.lease}}})
	}
}

// duplicateAlarm returns the alarm about a second manager with this member's name, or "".
func (ss *session) duplicateAlarm() string {
	s := ss.in.Self
	me := ss.c.Member(s.Name)
	if me == nil || me.DuplicateRev == 0 || ss.revision == 0 {
		return ""
	}
	return fmt.Sprintf("a second manager uses this name: the member is at %s, and the other at %s. "+
		"The other takes the member's place when it goes down", s.Address, me.Duplicate)
}
