// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file implements how the managers stop and start all servers of a cluster. Both requests are
// kinds of pause, so they survive restarts of the managers and of the store, and a manager of an
// older release at least changes no role.
//
// While Pause.Stopped is set, the primary shuts down and releases the grant, the standbys stop once
// they have its last WAL, and no election is held. While Pause.Starting is set, only the last holder
// may take the grant, as in any pause. The primary then ends the pause.

// clusterStopLimit is the timeout of a clean shutdown when the whole cluster stops. No member waits
// to take over, and an immediate shutdown would empty the unlogged tables.
const clusterStopLimit = 10 * time.Minute

// stopID identifies the request to stop the cluster in MemberStatus.Halted.
func (p *Pause) stopID() string { return "stop-" + strconv.FormatInt(p.Wall, 10) }

// halted reports whether the member's manager has confirmed the current request to stop the cluster.
func (m *Member) halted(c *Cluster) bool {
	return m.statusIsCurrent() && m.Status.Halted == c.Pause.stopID()
}

// stopsWithCluster reports whether the primary must step down because the cluster stops. A running
// server first gets its promotion recorded, which lets it resume on the same timeline.
func (d grantArbiter) stopsWithCluster() bool {
	notWritable := d.server.fresh() && !d.in.View.Obs.Writable
	return d.c.Pause.Stopped && (d.lock.promotionRev != 0 || notWritable)
}

// keepsStopped reports whether this member does not lead, and its server must stop or stay stopped.
func (d grantArbiter) keepsStopped() bool {
	return d.c.Pause.Stopped && oneOf(d.state, StateStandby, StateElecting, StateRebuilding)
}

// dutyStopped stops a standby's server after the primary's.
func (d grantArbiter) dutyStopped() {
	if d.state == StateRebuilding {
		d.returnGrant()
	}
	if d.server.fresh() && d.in.View.Obs.Running && !d.awaitsLastWAL() {
		d.stopper.stopStandby()
	}
}

// awaitsLastWAL reports whether the primary's manager has yet to stop its server.
func (d grantArbiter) awaitsLastWAL() bool {
	holder := d.c.Member(d.c.Reign.Holder)
	if holder == nil || holder.Name == d.in.Self.Name || d.c.Reign.Released {
		return false
	}
	return holder.Alive() && !holder.halted(d.c)
}

// addStopStatus confirms the request to stop the cluster once the server is stopped. A fenced
// member runs no server of this cluster.
func (d grantArbiter) addStopStatus(st *MemberStatus) {
	if !d.c.Pause.Stopped {
		return
	}
	idle := d.keepsStopped() || (d.state == StateStarting && !d.ownFormerGrant())
	stopped := idle && d.server.fresh() && !d.in.View.Obs.Running
	if stopped || d.state == StateFenced {
		st.Halted = d.c.Pause.stopID()
	}
}

// resumesAfterStop reports whether this member is about to start its server as the primary again.
// The server must not start as a standby first: its promotion would begin a new timeline and empty
// the unlogged tables.
func (d grantArbiter) resumesAfterStop() bool {
	o := &d.in.View.Obs
	stoppedAsPrimary := !o.Running && o.Role == RolePrimary
	return d.c.Pause.Starting && d.c.Reign.Holder == d.in.Self.Name && stoppedAsPrimary && !d.changeRequested()
}

// finishStart ends the pause of a starting cluster once the standbys are back, so that a standby
// that starts slowly causes no failover. It waits for them at most RejoinAfter.
func (d grantArbiter) finishStart() {
	if !d.c.Pause.Starting {
		return
	}
	if !d.standbysBack() && !d.reached(d.since.Add(d.set.RejoinAfter)) {
		return
	}
	if !d.store.ready() {
		return
	}
	var next *Pause
	if p := &d.c.Pause; p.Kept {
		next = &Pause{Reason: p.Reason, By: p.By, Wall: p.Wall}
	}
	txn := d.keys().SetPause(d.c, next)
	txn.If = append(txn.If, dcs.Cond{Key: d.keys().grant(), Modified: d.lock.revision})
	d.store.commit(ActExpire, txn)
}

// standbysBack reports whether commits are confirmed and every standby that can start is streaming.
func (d grantArbiter) standbysBack() bool {
	for i := range d.c.Members {
		m := &d.c.Members[i]
		expected := m.Name != d.in.Self.Name && m.Alive() && !m.Down() && m.Status.State != StateFenced
		if expected && (!m.Status.Streaming || m.suspects(d.c)) {
			return false
		}
	}
	return enoughStream(&d.in.View.Obs)
}
