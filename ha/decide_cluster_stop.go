// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file has what all modes share to stop and start the servers of a whole cluster. Both requests are
// kinds of pause, so they survive restarts of the managers and of the store, and a manager of an
// older release at least changes no role. Each mode decides in which order its servers stop.

// clusterStopLimit is the timeout of a clean shutdown when the whole cluster stops. No member waits
// to take over, and an immediate shutdown would empty the unlogged tables.
const clusterStopLimit = 10 * time.Minute

// causeStarted is the cause of the first term after a stop.
const causeStarted = "cluster started"

// stopID identifies the request to stop the cluster in MemberStatus.Halted.
func (p *Pause) stopID() string { return "stop-" + strconv.FormatInt(p.Wall, 10) }

// halted reports whether the member's manager has confirmed the current request to stop the cluster.
func (m *Member) halted(c *Cluster) bool {
	return m.statusIsCurrent() && m.Status.Halted == c.Pause.stopID()
}

// holdsRoles reports whether a pause forbids a change of roles that cannot lose data. The pause of a start allows
// it, unless an operator had paused the cluster before the stop.
func (c *Cluster) holdsRoles() bool { return c.Paused() && (!c.Pause.Starting || c.Pause.Kept) }

// awaitsLastWAL reports whether the primary's manager has yet to stop its server.
func (d *decider) awaitsLastWAL() bool {
	holder := d.c.Member(d.c.Reign.Holder)
	if holder == nil || holder.Name == d.in.Self.Name || d.c.Reign.Released {
		return false
	}
	return holder.Alive() && !holder.halted(d.c)
}

// confirmStop confirms the request to stop the cluster if the mode keeps the server stopped, and an observation
// shows that it is. A fenced member runs no server of this cluster.
func (d *decider) confirmStop(st *MemberStatus, keptStopped bool) {
	stopped := keptStopped && d.server.fresh() && !d.in.View.Obs.Running
	if d.c.Pause.Stopped && (stopped || d.state == StateFenced) {
		st.Halted = d.c.Pause.stopID()
	}
}

// finishStart ends the pause of a starting cluster once the standbys are back, so that a standby
// that starts slowly causes no failover. It waits for them at most RejoinAfter. The leader lock must have the given revision.
func (d *decider) finishStart(grant dcs.Revision) {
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
	txn.If = append(txn.If, dcs.Cond{Key: d.keys().grant(), Modified: grant})
	d.store.commit(ActExpire, txn)
}

// standbysBack reports whether commits are confirmed and every standby that can start is streaming.
func (d *decider) standbysBack() bool {
	for i := range d.c.Members {
		m := &d.c.Members[i]
		staysStopped := m.Status.State == StateFenced || (m.Status.State == StateHeld && m.Status.Halted == "")
		expected := m.Name != d.c.Grant.Holder && m.Alive() && !m.Down() && !staysStopped
		if expected && (!m.Status.Streaming || m.suspects(d.c)) {
			return false
		}
	}
	return enoughStream(&d.in.View.Obs)
}
