// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file tracks whether a node has stopped its server. Decisions change Machine.Stopped only here.

// noteStopped records that the engine has stopped the server.
func (m *Machine) noteStopped() { m.Stopped = true }

// forgetStop records that the server may be running again, so an earlier stop no longer counts.
func (m *Machine) forgetStop() { m.Stopped = false }

// resetStop resets the shutdown state, so that the next stop starts without delay and uses the
// least forceful mode.
func (m *Machine) resetStop() {
	m.forgetStop()
	m.StopMode, m.StopAt = StopFast, 0
}

// absorbStop records the outcome of a stop. After a failure, the next attempt is more forceful.
func (d *decider) absorbStop(o *Outcome) {
	d.discardObservation()
	if o.Result == ResultDone {
		d.m.noteStopped()
		return
	}
	if d.m.StopMode == StopKill || d.stoppingForRestart() { // there is no more forceful mode, or a requested restart must stop cleanly
		d.m.StopAt = d.now.Add(d.set.Heartbeat / 10)
	}
	d.m.StopMode = min(d.m.StopMode+1, StopKill)
	d.reportFailure(o)
}
