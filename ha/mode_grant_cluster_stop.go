// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file implements the stop and the start of a whole cluster in lease and quorum mode; see decide_cluster_stop.go.
//
// While Pause.Stopped is set, the primary shuts down and releases the grant, the standbys stop once
// they have its last WAL, and no election is held. While Pause.Starting is set, only the last holder
// may take the grant, as in any pause. The primary then ends the pause.

// stopsWithCluster reports whether the primary must step down because the cluster stops. A running
// server first gets its promotion recorded, which lets it resume on the same timeline.
func (d grantArbiter) stopsWithCluster() bool {
	notWritable := d.server.fresh() && !d.in.View.Obs.Writable
	return d.c.Pause.Stopped && (d.lock.promotionRev != 0 || notWritable)
}

// keepsStopped reports whether this member does not lead, and its server must stop or stay stopped.
func (d grantArbiter) keepsStopped() bool {
	return d.c.Pause.Stopped && d.stopsAsStandby()
}

func (d grantArbiter) stopsAsStandby() bool {
	return oneOf(d.state, StateStandby, StateElecting, StateRebuilding)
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

// addStopStatus confirms the request to stop the cluster once the server is stopped.
func (d grantArbiter) addStopStatus(st *MemberStatus) {
	d.confirmStop(st, d.keepsStopped() || (d.state == StateStarting && !d.ownFormerGrant()))
}

// resumesAfterStop reports whether this member is about to start its server as the primary again.
// The server must not start as a standby first: its promotion would begin a new timeline and empty
// the unlogged tables.
func (d grantArbiter) resumesAfterStop() bool {
	o := &d.in.View.Obs
	stoppedAsPrimary := !o.Running && o.Role == RolePrimary
	return d.c.Pause.Starting && d.c.Reign.Holder == d.in.Self.Name && stoppedAsPrimary && !d.changeRequested()
}
