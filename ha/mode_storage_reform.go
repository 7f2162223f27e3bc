// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// This file determines how long a server on shared storage may be unresponsive. A started
// server accepts no connections until its first reform has finished. That reform waits for the
// other servers and may have much to recover; stopping one server meanwhile makes the reform fail,
// and all waiting servers then exit. Later reforms also block connections for a while. A server is
// therefore treated as hung only if it has responded at least once. If a reform explains its
// silence, the promotion timeout applies.

// learn tracks the events that the database server may be waiting for.
func (d storageArbiter) learn() {
	s := d.storageMemory
	if d.in.View.Cluster == nil {
		return
	}
	if rev := max(d.c.DMSRev, d.c.ReignRev); rev != s.Rev || !d.leaseSure() { // while the store is unreachable, no agent can report the lock's owner
		s.Rev, s.Stirred = rev, d.now
	}
	for i := range d.c.DMS.Instances {
		if x := &d.c.DMS.Instances[i]; x.Member && d.gone(x) {
			s.Stirred = d.now
		}
	}
	if x := d.c.DMS.Holder(LockReformer); x != nil && x.Name != d.in.Self.Name && !d.writableAt(x.Name) {
		s.Stirred = d.now // a reform is running, or will start as soon as the lock holder responds
	}
	s.Answered = s.Answered || (d.server.fresh() && d.in.View.Obs.Answers)
	if d.now.Sub(d.in.View.ObsBegan) > 3*(d.set.Heartbeat+d.set.StoreLimit) {
		d.server.forgetSilence() // this manager was frozen itself, so its measurement is invalid
	}
}

// writableAt reports whether a member has reported that it accepts writes, or is the main standby
// of a standby cluster.
func (d storageArbiter) writableAt(name MemberID) bool {
	m := d.c.Member(name)
	return m != nil && (m.Status.Writable || (d.isStandbyCluster() && m.Status.Role == RoleMainStandby))
}

// reformLimit returns the timeout of a reform. The timeout doubles after each failed start.
// Otherwise, if recovery needed more time than the timeout allows, no member could ever become primary.
func (d storageArbiter) reformLimit() time.Duration {
	return d.set.PromoteLimit << min(max(d.storageMemory.Starts-1, 0), 4)
}

// silentTooLong reports whether the server has been unresponsive for too long. A server may reject
// connections throughout a reform, so the reform timeout applies during that time. A server that
// has never responded is stopped only if there is a primary that it could have joined.
func (d storageArbiter) silentTooLong() bool {
	s := d.storageMemory
	since := d.server.silentSince
	limit := d.set.HangLimit
	if since == 0 {
		return false
	}
	if !s.Answered {
		if x := d.c.DMS.Holder(LockReformer); x == nil || x.Name == d.in.Self.Name || d.gone(x) || !d.writableAt(x.Name) {
			return false
		}
	}
	if !s.Answered || s.Chosen != 0 || since < s.Stirred.Add(d.reformLimit()) { // if Chosen is set, the reform that promotes this member is pending
		end := d.reformed(since)
		since = max(since, s.Stirred)
		limit = end.Sub(since)
	}
	return d.lasts(since, limit)
}

// reformed returns the time by which reforms must finish, for a server that has been waiting since
// the given time. The server may have to wait for two reforms: if one is in progress when the lists
// change, the next starts only after it has finished.
func (d storageArbiter) reformed(since Instant) Instant {
	end := max(since, d.storageMemory.Stirred).Add(d.reformLimit())
	if d.storageMemory.Answered {
		end = end.Add(d.reformLimit())
	}
	return end
}

// reformOverdue reports whether this member holds the lock but has not become primary within the
// reform timeout, while another member could try. A main standby that receives WAL right after a
// copy can stay unresponsive until it is restarted.
func (d storageArbiter) reformOverdue() bool {
	s := d.storageMemory
	return s.Chosen != 0 && (d.others() || d.isStandbyCluster()) && d.reached(d.reformed(s.Chosen))
}
