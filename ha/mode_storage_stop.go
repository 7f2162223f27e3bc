// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// This file implements the stop of a whole cluster on shared storage; see decide_cluster_stop.go. The standbys stop
// first, because they need the primary's pages. The primary waits for the reform without them, as in
// mode_storage_switch.go. Every member leaves the member list, so no host has to be fenced before the next start.
// No host is fenced during the stop either.

// stopsWithCluster reports whether this member's running server must stop now, because the cluster stops.
func (d storageArbiter) stopsWithCluster() bool {
	if !d.c.Pause.Stopped {
		return false
	}
	if !d.chosen() || d.isStandbyCluster() {
		return true
	}
	stopping := func(m *Member) bool {
		return m.Name != d.in.Self.Name && m.Alive() && m.canHalt(d.c) && !m.halted(d.c)
	}
	if d.c.has(stopping) {
		return false
	}
	if d.c.listsLostMember() {
		return true // no reform would remove it
	}
	return (d.alone() && d.rules()) || d.reached(d.storageMemory.Stirred.Add(d.set.PromoteLimit))
}

// listsLostMember reports whether the member list has an instance without a manager.
func (c *Cluster) listsLostMember() bool {
	return c.has(func(m *Member) bool { return !m.Alive() && c.DMS.Of(m.Name) != nil })
}

// mayHangInStop reports whether a clean shutdown with the cluster could wait for a server that is gone. Only the
// primary has a checkpoint to write, and it needs the pages of all listed members.
func (a Arbitration) mayHangInStop(c *Cluster, name MemberID) bool {
	if a != ArbitrationStorage {
		return false
	}
	x := c.DMS.Holder(LockReformer)
	return x == nil || x.Name != name || c.listsLostMember()
}

// addStopStatus confirms the request to stop the cluster.
func (d storageArbiter) addStopStatus(st *MemberStatus) {
	left := d.state == StateJoining && d.stopper.stopped && d.place() == nil
	d.confirmStop(st, left || d.state == StateStarting)
}

// resumesAfterStop reports whether this member led the cluster before its stop, and the database lock is free.
func (d storageArbiter) resumesAfterStop() bool {
	return d.c.Pause.Starting && d.c.Reign.Holder == d.in.Self.Name && d.c.DMS.Holder(LockReformer) == nil
}

// lastPrimarysLead returns how long this member leaves the free lock to the last primary, whose servers are starting too.
func (d storageArbiter) lastPrimarysLead() time.Duration {
	last := d.c.Member(d.c.Reign.Holder)
	if !d.c.Pause.Starting || last == nil || d.c.Reign.Failure != FailureNone {
		return 0
	}
	if last.Name == d.in.Self.Name || !last.Alive() || last.Down() {
		return 0
	}
	return d.set.PromoteLimit
}
