// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"
)

// This file decides which member reports that it takes writes (W3,
// docs/internals/routing-proof.md).

// WritesUntil returns the deadline until which a member may advertise that it accepts writes, based
// on what its manager knows now. If the deadline is in the past, the member must not do so. At any
// moment, at most one member has a deadline that has not passed, even in quorum mode while an
// isolated former primary does not know that it was replaced:
//
//   - In lease mode, the holder of the leader lock takes writes until its deadline.
//   - In quorum mode, the holder takes writes for a short time after each confirmation
//     that it is primary, from the store or from enough of its standbys. Its elected
//     successor waits for that long.
//
// After a forced failover there is one exception: a former primary that reaches neither the store
// nor its successor's server continues as long as enough standbys stream from it.
//
// WritesUntil is pure. [LocalStatus].TakesWrites and [Node.PrimaryContext] are based on it.
func WritesUntil(now Instant, self *Self, m *Machine, v *View) Instant {
	if m.State == StateStandby { // the most frequent case needs no settings
		return 0
	}
	c := v.Cluster
	if c == nil {
		c = &noCluster
	}
	set := c.settingsOr(self.Defaults)
	until, found := Instant(0), false
	foundWritable := m.State == StateStarting && !m.Loaded && v.Obs.Writable
	switch {
	case m.State == StateLeading, m.State == StateMinority:
		return never // the consensus group or shared storage already guarantees a single leader
	case foundWritable && self.expectsQuorum(v.Cluster) && !m.othersWrite(now, self, c):
		// The node has just restarted; see standbysDecide. The records show whether it must wait
		// for an earlier primary. The records arrive shortly unless the store is unreachable.
		if c.Reign.Hush != 0 || self.savedHush(c) || (v.Cluster == nil && now < Instant(set.StoreLimit)) {
			return 0
		}
		found = true
	case m.State != StatePrimary, now < m.Hush, m.Successor.succeeded(m.OwnAt), m.othersWrite(now, self, c):
		return 0
	case m.WritesFor != 0:
		until = m.OwnAt.Add(m.WritesFor)
	case m.Quorum && !(m.Published.Writable && m.Publishing.Writable):
		// The primary can rely on its lease only while a successor would wait for that lease to expire;
		// see othersWrite.
		until = m.OwnAt.Add(signLasts(&set))
	case m.Pledge.Unleased, m.Lease != 0 && m.Loaded: // a new lease does not prove that the leader lock is held until the records are read again
		until = m.Deadline()
	}
	switch {
	case found && v.Obs.Hears:
		return lastsUntil(vouchedAt(v), shortSign(&set))
	case found:
		return lastsUntil(vouchedAt(v), signLasts(&set))
	case m.Quorum:
		lasts := signLasts(&set)
		if told := m.Published.SignLasts; told != 0 {
			lasts = min(lasts, told) // the next primary may still be using the older settings
		}
		vouched := lastsUntil(max(m.VouchedAt, vouchedAt(v)), min(cmp.Or(m.WritesFor, lasts), lasts))
		return max(until, min(vouched, m.unsucceededUntil(self, lasts)))
	case !m.Pledge.Unleased && (m.Lease == 0 || !m.Loaded):
		return 0
	}
	return min(until, m.Deadline()) // never later than the lease deadline (R1)
}

// savedHush reports whether the member's saved records show a wait for an earlier primary that the
// store has lost.
func (s *Self) savedHush(c *Cluster) bool {
	return s.Saved != nil && s.Saved.Reign.Term > c.Reign.Term && s.Saved.Reign.Hush != 0
}

// signLasts returns how long a primary in quorum mode reports that it takes writes after the last
// confirmation that it is primary.
func signLasts(set *Settings) time.Duration { return set.SuspectAfter + set.Heartbeat }

// shortSign returns the shorter validity period that is used instead of signLasts when the primary
// publishes MemberStatus.WritesFor. Such a primary confirms its role more than once per heartbeat,
// so its successor does not have to wait as long.
func shortSign(set *Settings) time.Duration {
	return set.SuspectAfter + min(set.Heartbeat, 200*time.Millisecond)
}

// lastsUntil returns when a confirmation expires, or 0 if there was none.
func lastsUntil(sign Instant, lasts time.Duration) Instant {
	if sign == 0 {
		return 0
	}
	return sign.Add(lasts)
}

// writeClaim maintains the inputs of WritesUntil.
type writeClaim struct {
	*round
	*writeClaimState

	session session
	lock    leaderLock

	publisher *publisherState
}

type writeClaimState struct {
	hush       time.Duration // how long an earlier primary may still claim to take writes
	hushUntil  Instant
	vouchedAt  Instant // when the standbys last confirmed this primary
	writableAt Instant
	successor  SuccessorMemory
}

// noteVouched records when the standbys last confirmed this primary, according to the latest
// observation. These confirmations stay valid even if the server fails to answer a later
// observation, because a busy server occasionally responds late, and a failed health check makes a
// load balancer close all sessions.
func (wc *writeClaim) noteVouched() {
	if wc.state != StatePrimary {
		return
	}
	wc.vouchedAt = max(wc.vouchedAt, vouchedAt(&wc.in.View))
	if wc.in.View.ObsKnown && wc.in.View.Obs.Writable {
		wc.writableAt = wc.in.View.ObsBegan
	}
}

// presumedUntil returns the time until which a running primary that did not answer the last query
// is still presumed writable. Its next response is due by that time.
func presumedUntil(m *Machine, v *View, set *Settings) Instant {
	o := &v.Obs
	stateKnown := v.ObsKnown && (!o.Running || o.Answers || o.Recovering)
	if m.State != StatePrimary || stateKnown {
		return 0
	}
	return lastsUntil(m.AnsweredAt, set.Heartbeat+signLasts(set))
}

// vouchedAt returns the last time at which a primary had enough connected standbys to commit,
// according to the latest observation. Another member can be elected only after so many standbys
// have detached that the primary can no longer commit.
//
// For example, K is 2, and at 10 s three standbys have been silent for 0.1, 0.4 and 3 s. Two of them were connected at 9.6 s.
func vouchedAt(v *View) Instant {
	o := &v.Obs
	if !v.ObsKnown || o.Sync.K == 0 {
		return 0
	}
	silent, last := make([]time.Duration, 0, 8), MemberID("")
	for i := range o.Receivers {
		r := &o.Receivers[i]
		switch {
		case !r.Streaming || !o.Sync.Has(r.Member):
		case r.Member == last: // the server also lists the old connection until it times out
			silent[len(silent)-1] = min(silent[len(silent)-1], r.Silent)
		default:
			silent, last = append(silent, r.Silent), r.Member
		}
	}
	if len(silent) < o.Sync.K {
		return 0
	}
	slices.Sort(silent)
	return v.ObsBegan.Add(-silent[o.Sync.K-1])
}

// othersWrite reports whether another running member reports itself as primary and may not know yet
// that it was replaced. This also matters in lease mode, because a primary may have been outvoted a
// few terms ago.
func (m *Machine) othersWrite(now Instant, self *Self, c *Cluster) bool {
	for i := range c.Members {
		x := &c.Members[i]
		s := &x.Status
		if x.Name == self.Name || !x.Alive() || !s.Writable || !oneOf(s.State, StatePrimary, StateDemoting) {
			continue
		}
		bounded := s.WritesFor != 0 && s.Instance == x.Session.Instance && m.State == StatePrimary
		if !bounded || now < m.TookAt.Add(drifted(s.WritesFor)) {
			return true
		}
	}
	return false
}

// drifted returns d plus an allowance for clock drift. Once that much time has passed on this
// node's clock, at least d has passed on every other node's clock.
//
// For example, one clock may be 1% fast and another 1% slow, so 5 s becomes 5.1 s.
func drifted(d time.Duration) time.Duration { return d + d*2*MaxDrift/1000 }

// hushFor returns how long after the start of a term an earlier primary may still report that it
// takes writes.
//
// For example, with the default settings, the old primary has published a WritesFor of 1.2 s, so the wait is 1.224 s. After a
// forced failover it is twice the 2.67 s of signLasts.
func (wc *writeClaim) hushFor(next *Reign) time.Duration {
	r := &wc.c.Reign
	if next.Fenced != FenceLockedOut {
		return r.Hush
	}
	old := wc.c.Member(r.Holder)
	var lasts, short time.Duration
	for i := range wc.c.Members { // includes an earlier primary that does not know that it was outvoted
		if x := &wc.c.Members[i]; x == old || x.Status.Writable {
			lasts = max(lasts, x.Status.SignLasts)
			short = max(short, cmp.Or(x.Status.ShortSign, x.Status.SignLasts))
		}
	}
	forced := wc.election != nil && wc.election.Forced
	statesLimit := old != nil && old.Status.WritesFor != 0 && old.Status.Instance == r.Instance
	if needsPromises(wc.c) && statesLimit && !forced {
		return drifted(max(old.Status.WritesFor, short))
	}
	return 2 * max(signLasts(&wc.set), lasts) // conservative wait, needed for first-release managers and engines that cannot measure a standby's silence
}

// writesFor returns the value to publish as MemberStatus.WritesFor.
func (wc *writeClaim) writesFor() time.Duration {
	o := &wc.in.View.Obs
	switch {
	case wc.state == StateDemoting, wc.state == StatePrimary && !o.Answers:
		return wc.publisher.writesFor
	case wc.state == StatePrimary && wc.lock.quorumMode && o.Hears && wc.now >= wc.hushUntil:
		return shortSign(&wc.set)
	}
	return 0
}

// publishedSignLifetime returns the maximum validity period of a confirmation that this member is
// primary. It considers both the current settings and those that the manager would use after a
// restart, before it has reached the store.
func (wc *writeClaim) publishedSignLifetime() time.Duration {
	if !wc.set.Durability.Quorum && !wc.lock.quorumMode {
		return 0
	}
	lasts := signLasts(&wc.set)
	if first := wc.in.Self.Defaults.WithDefaults(); first.Durability.Quorum {
		lasts = max(lasts, signLasts(&first))
	}
	return lasts
}

// publishedShortSign is like publishedSignLifetime, but uses the shorter period that shortSign
// returns.
func (wc *writeClaim) publishedShortSign() time.Duration {
	if wc.writesFor() == 0 {
		return 0
	}
	lasts := shortSign(&wc.set)
	if first := wc.in.Self.Defaults.WithDefaults(); first.Durability.Quorum {
		lasts = max(lasts, shortSign(&first))
	}
	return lasts
}

// verifyDue returns when this node must next verify in the store that it holds the leader lock. This
// is early enough to fall back on replies from the standbys if the store does not respond.
func (wc *writeClaim) verifyDue() Instant { return wc.lock.verifiedAt.Add(wc.set.SuspectAfter / 3) }

// replyInterval returns how often a primary checks for replies from its standbys while it relies on
// those replies to confirm its role.
func (wc *writeClaim) replyInterval() time.Duration { return wc.set.SuspectAfter / 10 }

// needsReplies reports whether replies from the standbys are this member's only evidence that it is
// still primary.
func (wc *writeClaim) needsReplies() bool {
	if o := &wc.in.View.Obs; wc.state == StateStarting {
		return o.Writable && o.Hears && wc.set.Durability.Quorum
	}
	return wc.state == StatePrimary && wc.publisher.writesFor != 0 && wc.reached(wc.verifyDue().Add(wc.replyInterval()))
}

// maintain rereads the leader lock from the store if this node has not recently verified that it
// holds the lock.
func (wc *writeClaim) maintain() {
	wc.wakeAt(wc.hushUntil)
	switch due := wc.verifyDue(); {
	case (!wc.lock.quorumMode || (!wc.in.View.Obs.Hears && wc.publisher.writesFor == 0)) && !wc.successor.succeeded(wc.lock.verifiedAt):
	case wc.now < due:
		wc.wakeAt(due)
	default:
		wc.lock.confirm()
	}
}

// ErrNotPrimary is the cancellation cause of a context that ended because the member is not
// primary.
var ErrNotPrimary = errors.New("ha: not the primary")

// PrimaryContext returns a context that is cancelled when parent is done or when this member stops
// being primary. In the second case, the cause is [ErrNotPrimary]. The context is already cancelled
// if the member is not primary. At any time, these contexts are active on at most one member; see
// [WritesUntil]. Call the returned function when the work is done.
func (n *Node) PrimaryContext(parent context.Context) (context.Context, context.CancelFunc) {
	return n.tenure.Context(parent, ErrNotPrimary)
}

// beginTerm forgets the confirmations of earlier terms, and starts the hush: the wait in [Reign].Hush.
func (wc *writeClaim) beginTerm() {
	wc.vouchedAt, wc.writableAt = 0, 0
	wc.startHush()
}

// startHush starts the wait for an earlier primary to stop taking writes.
func (wc *writeClaim) startHush() { wc.hushUntil = max(wc.hushUntil, wc.now.Add(wc.hush)) }

// planHush sets the length of that wait for the term that this node is about to begin.
func (wc *writeClaim) planHush(next *Reign) { wc.hush = wc.hushFor(next) }
