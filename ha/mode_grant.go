// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// trigger returns the most urgent condition that holds in the current state. It first checks for
// threats to the cluster's safety, then for requests from the embedding program, and last for the
// event that the state is waiting for.
func (d grantArbiter) trigger() Trigger {
	switch d.state {
	case StateStarting:
		return d.inStarting()
	case StateStandby:
		return d.inStandby()
	case StateElecting:
		return d.inElecting()
	case StatePromoting:
		return d.inPromoting()
	case StatePrimary:
		return d.inPrimary()
	case StateDemoting:
		return d.inDemoting()
	case StateRebuilding:
		return d.inRebuilding()
	case StateFenced:
		return d.inFenced()
	case StateStopping:
		return d.inStopping()
	case StateMainStandby:
		return d.inMain()
	}
	return TriggerSteady
}

func (d grantArbiter) enter(s State, why Trigger) {
	switch s {
	case StateElecting:
		d.detector.joinElection()
	case StatePromoting:
		d.promotion.begin()
		d.cascade.reset()
		d.demotion.forgetFailure()
	case StatePrimary:
		d.lock.notePromoted(d.since)
		if d.lock.history.Forced { // only now can the former primary detect its successor; see seekSuccessor
			d.writes.startHush()
		}
		d.handover.forget()
		d.server.restartTimers()
		d.syncSet.beginTerm(!d.promotion.done)
	case StateDemoting:
		d.enterDemoting(why)
	}
}

func (d grantArbiter) duty() {
	if d.keepsStopped() {
		d.dutyStopped()
		return
	}
	if d.stopsAsStandby() {
		d.stopper.endOverdueShutdown()
	}
	switch d.state {
	case StateStarting:
		d.job.considerReinit()
		d.dutyStarting()
	case StateStandby:
		d.dutyStandby()
	case StateElecting:
		d.dutyElecting()
	case StatePromoting:
		d.promotion.advance()
	case StatePrimary:
		d.dutyPrimary()
	case StateDemoting:
		d.dutyDemoting()
	case StateRebuilding:
		d.dutyRebuilding()
	case StateFenced:
		d.returnGrant()
		d.job.advance()
	case StateStopping:
		d.dutyStopping()
	}
}

func (d grantArbiter) absorb(o *Outcome) { d.detector.noteStarted(o) }

func (d grantArbiter) inStandby() Trigger {
	switch {
	case shadowed(d.in.Self, d.in.View.Cluster), d.adopting():
		return TriggerShadow
	case d.data.foreign():
		return TriggerForeign
	case d.data.replaceable():
		return TriggerDiverged
	case d.lock.recordedAsMine() && d.lock.held():
		return TriggerGrantMine
	case d.server.mayWrite():
		return TriggerWritable
	case d.in.View.Closing:
		return TriggerClosing
	case d.server.lacksData():
		return TriggerDiverged
	case !d.engine.mustNotStartServer() && d.lock.leader() != nil && d.diverged(), d.server.fresh() && d.job.reinitDue():
		return TriggerDiverged
	case d.candidacy.open():
		return TriggerGrantFree
	}
	return TriggerSteady
}

// diverged reports whether this member's data must be rewound or copied before the member can
// follow the newly promoted grant holder.
func (d grantArbiter) diverged() bool {
	o, r := &d.in.View.Obs, &d.c.Reign
	if !d.server.fresh() || d.c.Grant.Term != r.Term || !r.Promoted {
		return false
	}
	switch {
	case d.rejoin.needed:
		return true
	case !o.Running && o.Role == RolePrimary:
		return !d.rejoin.endedBeforeFork() // the member may have WAL that no other has; the rejoin checks for that (R4)
	case r.excludes(o):
		return true
	case d.c.partners(o.Timeline):
		return true // it continued on the partner cluster's timeline
	case d.cascades():
		return d.cascade.notReceivingTooLong()
	case o.Running && o.Answers && d.stream.interruptedSince != 0:
		return d.reached(d.stream.rejoinDue())
	}
	return false
}

func (d grantArbiter) inElecting() Trigger {
	switch {
	case d.server.otherDatabase():
		return TriggerForeign
	case d.lock.held():
		return TriggerGrantMine
	case d.server.mayWrite():
		return TriggerWritable
	case d.in.View.Closing:
		return TriggerClosing
	case d.inProgress(ActAcquire):
	case d.candidacy.over() || d.candidacy.excluded():
		return TriggerGrantElsewhere
	}
	return TriggerSteady
}

func (d grantArbiter) inPromoting() Trigger {
	d.wakeAt(d.promotion.deadline())
	switch {
	case d.lock.overdue():
		return TriggerDeadline
	case !d.lock.held():
		return TriggerGrantLost
	case d.server.otherDatabase():
		return TriggerForeign
	case d.in.View.Closing:
		return TriggerClosing
	case d.promotion.mustGiveUp():
		return TriggerPromotionFailed
	case d.remote.rival() && !d.c.Paused():
		return TriggerSuperseded
	case d.promotion.complete():
		return TriggerPromoted
	}
	return TriggerSteady
}

func (d grantArbiter) inPrimary() Trigger {
	switch {
	case d.lock.overdue():
		return TriggerDeadline
	case !d.lock.held():
		return TriggerGrantLost
	case d.server.otherDatabase():
		return TriggerForeign
	case d.in.View.Closing:
		return TriggerClosing
	case d.serverLost():
		return TriggerServerLost
	case d.stopsWithCluster():
		return TriggerHeld
	case d.unfit():
		return TriggerUnfit
	case d.remote.rival() && !d.c.Paused():
		return TriggerSuperseded
	case d.handover.ready():
		return TriggerHandOver
	}
	return TriggerSteady
}

// serverLost reports whether the primary's server must be considered lost.
func (d grantArbiter) serverLost() bool {
	o := &d.in.View.Obs
	if d.c.Paused() {
		return false
	}
	if d.server.responds() && !o.Writable && d.promotion.done && o.Role == RoleStandby {
		return true // the server was turned into a standby externally
	}
	if d.server.fresh() && d.predatesPromotion() {
		return true
	}
	if d.rejoin.needed || d.failsOverAtOnce() {
		return true
	}
	if d.jobStatus.stoppingForRestart() {
		return false // the request's own timeout applies
	}
	if d.lasts(d.server.silentSince, d.set.HangLimit) {
		return true
	}
	// Without a successor, interrupting crash recovery would only make it start over.
	return d.lasts(d.server.downSince, d.jobStatus.restartLimit()) && !(d.server.recovering() && !d.hasSuccessor())
}

func (d grantArbiter) inDemoting() Trigger {
	if (d.stopper.stopped || d.vetoedOnly()) && (d.lock.released || !d.lock.mayBeHeld()) {
		return TriggerReleased
	}
	return TriggerSteady
}

func (d grantArbiter) inRebuilding() Trigger {
	o := &d.in.View.Obs
	switch {
	case d.data.foreign():
		return TriggerForeign
	case d.server.mayWrite():
		return TriggerWritable
	case d.in.View.Closing:
		return TriggerClosing
	case d.rejoin.done:
		return TriggerRejoined
	case !d.server.fresh() || o.Data != DataPresent || d.data.replaceable(): // without usable data, the member cannot be elected
	case d.candidacy.open() && !d.lock.recordedAsMine():
		return TriggerGrantFree
	}
	return TriggerSteady
}

func (d *decider) inFenced() Trigger {
	o := &d.in.View.Obs
	switch {
	case d.in.View.Closing:
		return TriggerClosing
	case d.server.fresh() && !d.data.foreign() && o.Data != DataUnknown && d.in.View.Cluster != nil:
		return TriggerReady
	}
	return TriggerSteady
}

func (d grantArbiter) inStopping() Trigger {
	keep := d.in.Self.KeepServer
	switch {
	case d.server.mayWrite() && !d.data.foreign():
		return TriggerWritable
	case d.session.revoked && (d.stopper.stopped || keep || d.data.foreign()):
		return TriggerClosed
	}
	return TriggerSteady
}

// Two rules govern how probes (View.Health) and the server's own report (Observation.Unfit) affect
// the choice of primary.
//
// P1: a member does not take the grant if its promotion is vetoed by its own probe, its server, or
// another member's probe. A forced failover overrides this, and its plan states the risk.
//
// P2: a primary releases the grant because of a probe only while another member could take over. A
// fault common to all members, or a faulty probe, therefore does not stop writes. The member does
// not take the grant back until the probe has recovered.

// unfit reports whether the primary has lost a prerequisite for staying primary.
func (d grantArbiter) unfit() bool {
	return d.watchdog.missing() || (d.in.View.Health.Lost != "" && !d.c.Paused() && d.hasSuccessor())
}

// hasSuccessor reports whether another member could take over immediately. That member must be
// eligible and have the WAL. Because this server may not come back, the other members must also be
// able to prove without it that no acknowledged write is lost.
func (d grantArbiter) hasSuccessor() bool {
	view := &d.in.View.Obs
	if d.in.View.Health.Objects != "" || !rulesHold(d.c.Rules, d.c.Members, func(m *Member) bool { return m.Name != d.in.Self.Name && d.couldFixPosition(m) }) {
		return false
	}
	if !view.Answers {
		told := observedByStatus(d.c)
		view = &told
	}
	for i := range d.c.Members {
		m := &d.c.Members[i]
		otherStandby := m.Name != d.in.Self.Name && m.Status.State == StateStandby
		if otherStandby && d.couldFixPosition(m) && m.couldLead(d.c) && keepsUpWith(view, m.Name, d.set.MaxLag) == ReasonEligible {
			return true
		}
	}
	return false
}

// couldFixPosition reports whether a member could report a final position for an election now.
func (d grantArbiter) couldFixPosition(m *Member) bool {
	return m.Alive() && m.Known && m.Status.Data == DataPresent && m.Status.Running
}
