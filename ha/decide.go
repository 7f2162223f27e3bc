// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Decide computes a manager's next state and actions from its memory, its view and the outcomes of its
// actions. It is a pure function: the same input gives the same decision on any machine, in a
// simulator, or from a stored record.
//
// Decide works in four steps. First, absorb and learn update the memory (decide_learn.go). Second,
// trigger picks the most urgent condition that holds. Third, [Transition] gives the
// next state. Finally, duty picks the next action for that state. The arbiter implements trigger
// and duty (mode_arbiter.go), and components own the memory (decide_components.go).
//
// A program with its own loop instead of a [Node] calls Decide after every outcome, snapshot and
// observation, and at Decision.Wake. It executes the actions, and keeps Decision.Machine for the
// next call.
func Decide(in *Input) (out Decision) {
	var mem decisionMemory
	mem.load(in)
	d := connect(&mem)
	if in.Poked {
		d.server.discardObservation()
	}
	for i := range in.Outcomes {
		d.absorb(&in.Outcomes[i])
	}
	d.learn()

	from := d.state
	row := Transition(from, d.recovery.afterRecovery(d.trigger()))
	if row.Kind == RowAllowed {
		d.enter(row.To, row.Trigger)
	}
	if d.recovery.waitsForStore() {
		d.recovery.recoverStore()
	} else {
		d.duty()
	}
	if in.Self.HasWatchdog {
		d.watchdog.prepareExit()
	}
	d.drain.settle()
	d.checkAlarms()
	d.keepSession()
	if d.state != StateStopped && d.idle(LaneObserve) {
		d.server.schedule(d.observationInterval())
	}
	if d.set.AskPrimary || d.in.Self.CanAskRefusal {
		d.detector.ping()
	}
	if d.c.Reign.FailSafe != nil {
		d.pledges.request()
	}
	if in.Self.HasWatchdog {
		d.watchdog.maintain()
	}
	if in.View.Leaving {
		out.Leaving = d.leaving()
	}
	if in.Pledge != nil {
		out.Pledge = d.pledges.answer(in.Pledge)
	}
	if in.Self.CanSave {
		d.recovery.noteSave()
	}
	mem.transfer(&out.Machine, toMachine)
	out.From = from
	out.Trigger = row.Trigger
	out.To = d.state
	out.Why = row.Why
	out.Actions = d.actions
	out.Wake = d.wake
	out.Election = d.election
	out.Parent = d.parentChoice
	out.Would = d.would
	out.Save = d.recovery.lastSave != in.Machine.Saved
	return out
}

var noCluster Cluster // read-only: what is known before the first snapshot
var noMember Member   // read-only: the record of a new member

// enter changes the state and clears the memory that belonged to the old one.
func (d *decider) enter(s State, why Trigger) {
	d.engine.resetBackoff()
	d.takeOver.enter(s)
	d.pledges.enter(s)
	switch s {
	case StateStarting:
		d.startup.reset()
		d.session.requireReload()
		d.lock.abandonAttempt()
		d.syncSet.setAdopted(0)
		d.server.observeNow()
	case StateShadow:
		d.lock.abandonAttempt() // any pending acquisition depended on a request that is now void
	case StateStandby:
		d.lock.becomeStandby()
		d.detector.recallElection()
		d.rejoin.clearNeed()
		d.cascade.restartTimer()
		d.detector.restartTimer()
		d.stream.restartTimers()
	case StateRebuilding:
		d.rejoin.begin()
	case StatePromoting:
		if d.rejoin.hold.Held { // the data was unfit only for the former primary
			d.rejoin.clearNeed()
		}
	case StateStopping:
		d.session.beginShutdown()
		d.stopper.reset()
	}
	d.enterMode(s, why)
	d.setState(s)
}

// keepSession maintains the lease and the session record in every state except the final one.
func (d *decider) keepSession() {
	sessionEnded := d.state == StateStopped || (d.state == StateStopping && d.session.revoked)
	if sessionEnded || (d.state == StateShadow && d.in.View.Closing) {
		return
	}
	if d.idle(LaneRenew) {
		d.session.renew(d.leaseOutdated())
	}
	d.expire()
	d.syncRecords()
}

// leaseOutdated reports whether the lease should be replaced now because the TTL setting has
// changed. The member that holds the grant keeps its lease, because the grant is bound to it.
func (d *decider) leaseOutdated() bool {
	if d.state != StateStandby || d.session.lease == 0 || d.session.ttl == d.set.TTL {
		return false
	}
	return d.lock.revision == 0 && !d.lock.recordedAsMine() && d.idle(LaneStore) && d.session.revision != 0
}

// expire ends a pause or a downtime whose time has passed. Any member may do so; they take turns,
// the primary first, so that they do not all write at once. A wrong wall clock only makes this
// happen early or late.
func (d *decider) expire() {
	if duties[d.state]&caretaking == 0 || d.session.revision == 0 || !d.session.recordsLoaded {
		return
	}
	if p := &d.c.Pause; d.c.PauseRev != 0 && p.Until != 0 && d.passed(p.Until, d.expireTurn()) {
		d.store.deleteExpired(dcs.Cond{Key: d.keys().pause(), Modified: d.c.PauseRev})
		return
	}
	for i := range d.c.Members {
		m := &d.c.Members[i]
		if m.DowntimeRev != 0 && m.Downtime.Until != 0 && d.passed(m.Downtime.Until, d.expireTurn()) {
			d.store.deleteExpired(dcs.Cond{Key: d.keys().downtime(m.Name), Modified: m.DowntimeRev})
			return
		}
	}
}

// expireTurn returns how long this member waits before it deletes an expired pause or downtime. The
// delays are staggered so that members do not all try at once.
func (d *decider) expireTurn() time.Duration {
	if d.state == StatePrimary {
		return 0
	}
	turn := d.set.StoreLimit
	for i := range d.c.Members {
		if d.c.Members[i].Name == d.in.Self.Name {
			break
		}
		turn += d.set.StoreLimit
	}
	return turn
}
