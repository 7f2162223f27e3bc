// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file handles standbys that only a restart can fix. The code here stops the server, and the
// current state's duty starts it again. Unlike a rejoin, a restart needs no primary.

// hungStandby reports whether the standby has admitted no new session for HangLimit.
func (d *decider) hungStandby() bool {
	return d.in.View.Obs.Closed && d.mayStopStandby() && d.lasts(d.m.SilentSince, d.set.HangLimit)
}

// stalledStandby reports whether the standby has stopped applying WAL and needs a restart to
// continue.
func (d *decider) stalledStandby() bool {
	return d.in.View.Obs.NeedsRestart && d.mayStopStandby()
}

func (d *decider) mayStopStandby() bool {
	o := &d.in.View.Obs
	return d.fresh() && o.Running && o.Role == RoleStandby && !d.mustNotStartServer()
}

// stopStandby requests that the server be stopped. A server that is too hung to accept connections
// responds only to the most forceful signal.
func (d *decider) stopStandby() {
	if d.m.Stopped {
		d.m.resetStop()
	}
	if d.in.View.Obs.Closed {
		d.m.StopMode = StopKill
	}
	d.stop(false)
}
