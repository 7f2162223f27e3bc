// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file has the duties of a member on shared storage whose server is not running: it joins the storage, or leaves it.

// dutyJoining stops any running server, registers the member, and starts its server. Each start
// gets its own version of the list entry, so that a delayed list change or fencing result for an
// earlier start does not affect the new start.
//
// No server can start while the master dssserver is dead. So this member first removes any lost
// member that holds a lock, unless a running member can do that.
func (d storageArbiter) dutyJoining() {
	s, o := d.storageMemory, &d.in.View.Obs
	lost := d.blockingMember()
	if d.stopper.stopped && d.inProgress(ActStart) && d.startIsFutile(lost) {
		d.stopper.forgetStop() // abort a start that is hung or taking too long
	}
	if !d.stopper.stopped {
		s.Begun = false
		d.stopper.stop(false) // also stops anything left over from an earlier start
		return
	}
	if !d.server.fresh() {
		return
	}
	if o.Running {
		d.stopper.forgetStop() // the server was fenced, or another program started it
		d.decideAgain()
		return
	}
	d.job.advance()
	if d.session.revision == 0 || !d.session.recordsLoaded {
		return
	}
	if d.c.turning() {
		d.dutyTurning()
		return
	}
	if d.c.Pause.Stopped {
		if d.place() != nil {
			d.deregister()
		}
		return
	}
	x, first := d.place(), d.wouldBeFirst()
	if first {
		d.remote.watchPartner()
	}
	switch {
	case d.isStandbyCluster() && !d.in.Self.CanFollow:
		d.setProblem(cause.CannotFollow, "the cluster follows another one, and this member's engine cannot start its server in standby cluster mode")
	case d.followsByOther():
		d.setProblem(cause.StorageNotTaken, "another tool has made the storage follow another cluster")
		if x != nil && d.givesUp() {
			d.deregister() // a server that has kept running shows that no tool was at work; see madeMainStandby
		}
	case first && !d.remote.isRecent(d.remote.source.LookedAt):
	case first && d.remote.source.Best.Writable:
		d.setProblem(cause.Replaced,
			fmt.Sprintf("%s at %s has replaced this cluster and accepts writes, so no server is started here", d.c.Partner.Cluster, d.remote.source.Best.Address))
	case x != nil && d.givesUp():
		d.deregister()
	case d.engine.mustNotStartServer(), !d.leaseSure(), !d.engine.ready():
	case x == nil, s.Mine == 0, x.Since != s.Mine, x.Fencing:
		d.register(ResourceOffline)
	case lost != nil:
		d.expel(lost)
	case d.now < s.At:
		d.wakeAt(s.At)
	case d.store.ready():
		s.Mine = 0
		s.Begun = false
		s.Answered = false
		s.Starts++
		s.At = d.now.Add(min(d.set.Heartbeat/10<<min(s.Starts, 10), d.set.RejoinAfter))
		d.engine.start(Action{Mode: StartStandby, Following: d.isStandbyCluster(), Limit: d.set.PromoteLimit})
	}
}

// startIsFutile reports whether the start in progress cannot succeed or is no longer wanted. The
// argument is the failed member that is blocking the start, or nil if there is none.
func (d storageArbiter) startIsFutile(lost *ResourceInstance) bool {
	allStop := d.c.turning() || d.c.Pause.Stopped
	return lost != nil || (d.place() != nil && d.givesUp()) || allStop
}

// givesUp reports whether this member, whose server is stopped, should leave the storage's member
// list. It should leave if it holds the database lock, its server has not restarted in time, and
// another member can become primary. A member without the lock does not block other members.
func (d storageArbiter) givesUp() bool {
	s := d.storageMemory
	switch {
	case d.isDeposed():
		return true
	case d.c.holdsRoles():
		return false
	case d.inDowntime():
		return true
	case !d.chosen(), !d.others():
		return false
	}
	down := d.server.downSince
	if down == 0 {
		down = d.since
	}
	return d.reached(down.Add(d.jobStatus.restartLimit())) || s.Barren || d.server.silentSince != 0 || d.in.View.Health.Unfit != ""
}

// dutyDeregistering stops the server, removes this member from the storage's member list, and then
// ends the session.
func (d storageArbiter) dutyDeregistering() {
	if !d.stopper.stopped && !d.server.otherDatabase() {
		d.stopper.stop(true)
		return
	}
	limit := d.since.Add(d.set.SwitchoverLimit)
	if d.place() != nil && d.session.revision != 0 && !d.server.otherDatabase() && d.now < limit {
		d.wakeAt(limit)
		if d.server.fresh() && !d.in.View.Obs.Running {
			d.deregister()
		}
		return
	}
	d.dutyStopping()
}
