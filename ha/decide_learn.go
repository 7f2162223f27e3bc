// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file implements the first step of a decision, which updates the node's in-memory state from
// the outcomes of actions, the records and the observation.

// absorb records the outcome of an action in the node's in-memory state.
func (d *decider) absorb(o *Outcome) {
	if d.flights[o.Kind.Lane()].ID != o.ID {
		return // the action was abandoned; the next observation will show any effect
	}
	d.freeLane(o.Kind.Lane())
	if o.Fault == FaultLeaseGone {
		d.session.lose()
	}
	switch o.Kind.Lane() {
	case LaneRenew:
		d.session.absorb(o)
	case LaneStore:
		d.absorbStore(o)
	case LaneEngine:
		if o.Kind != ActKick || d.state == StateJoining { // ActKick fences another host and does not change this server
			d.server.discardObservation()
		}
		d.absorbEngine(o)
	case LaneGuard:
		d.watchdog.absorb(o)
		armingFailed := o.Kind == ActArm && o.Result != ResultDone
		if armingFailed && d.state == StatePromoting && d.in.Self.NeedsWatchdog {
			d.promotion.fail(cause.Watchdog, d.watchdog.lastError)
		}
	case LaneAsk:
		switch {
		case o.Kind == ActSeek && o.ID == d.writes.successor.Flight:
			d.writes.absorbSuccessor(o)
		case o.Kind == ActSeek:
			d.remote.absorbSeek(o)
		case o.Kind == ActPledge:
			d.pledges.absorb(o)
		default:
			d.stream.absorbPing(o) // first, because it uses the result of the previous ping
			d.detector.absorbPing(o)
		}
	case LaneStop:
		d.server.discardObservation()
		d.stopper.absorb(o, d.jobStatus.stoppingForRestart())
	}
}

func (d *decider) absorbStore(o *Outcome) {
	d.store.absorb(o)
	if o.Result != ResultDone {
		takingOver := o.Kind == ActAcquire && d.state == StateStarting && d.adopting()
		if takingOver && o.Result != ResultUncertain { // the transaction definitely did not commit
			d.lock.abandonAttempt()
			d.takeOver.noteFailure(o)
		}
		d.syncSet.absorbStoreFailure(o)
		return
	}
	if o.Kind == ActAcquire {
		d.beginTerm(o.Revision, d.lock.requestedTerm)
	}
	d.session.absorbStore(o)
	d.lock.absorb(o)
	d.publisher.absorb(o)
	d.absorbModeStore(o)
}

func (d *decider) absorbEngine(o *Outcome) {
	d.engine.absorb(o)
	d.rejoin.absorb(o)
	switch o.Kind {
	case ActPromote:
		d.promotion.absorb(o)
	case ActStart:
		d.job.absorbStart(o)
		if o.Fault == FaultShortPromotion {
			d.wal.noteLostWAL()
		}
		d.lock.requireConfirmation()
	case ActFollow:
		d.stream.noteFollowEnded()
	case ActRejoin:
		d.job.absorbRejoin(o)
		d.rejoin.absorbHold(o)
	case ActSetSync:
		d.syncSet.absorb(o)
	case ActCheckpoint:
		d.handover.markPrepared()
		d.job.absorbCheckpoint(o)
	case ActCheck:
		d.job.absorbCheck(o)
	case ActDrain:
		d.drain.absorb(o)
	case ActHook:
		d.absorbHook(o)
	case ActFence:
		d.promotion.absorbFence(o)
	}
	d.absorbMode(o)
}

func (d *decider) absorbHook(o *Outcome) {
	switch {
	case o.Result == ResultDone && d.state == StatePromoting:
		d.hook.approve(HookPromote)
	case o.Result == ResultDone:
		d.hook.approve(HookSwitchover)
	case d.state == StatePromoting:
		d.promotion.fail(cause.Hook, "hook: "+o.Detail)
		d.hook.noteVeto(o.Detail)
	default:
		d.handover.vetoRequest("hook: " + o.Detail)
	}
}

// beginTerm records that this node holds the grant for a term. It clears the memory of earlier
// terms, and starts the wait for an earlier primary to stop taking writes.
func (d *decider) beginTerm(at dcs.Revision, t Term) {
	d.lock.noteTaken(at, t)
	d.pledges.noteLeased()
	d.writes.beginTerm()
}

// learn updates the parts of the in-memory state that are derived from the current View.
func (d *decider) learn() {
	d.learnSession()
	d.store.learn()
	if d.lock.recordedAsMine() && d.c.GrantRev > d.lock.revision {
		d.beginTerm(d.c.GrantRev, d.c.Grant.Term) // the store's response was lost, but the record shows that this node got the grant
	}
	d.pledges.learn()
	if d.in.View.Cluster != nil {
		d.learnRecords()
	}
	d.learnMode()
	if d.c.recovering() && d.publisher.revision < d.c.RecoveryRev {
		d.publisher.republish()
	}
	d.recovery.learnRecovery()
}

// learnRecords updates the in-memory state that is derived from the store's records.
func (d *decider) learnRecords() {
	d.stream.notePromotion()
	d.detector.learn()
	d.writes.noteVouched()
	d.stream.noteLag()
	d.candidacy.learn()
	if d.hook.veto != "" && d.c.GrantRev != 0 && d.c.Reign.Promoted {
		d.hook.clearVeto() // a primary exists
	}
	d.server.learn()
	if d.server.fresh() {
		d.stream.learn()
		d.startup.noteRunning()
	}
	d.server.noteExit()
	d.stream.notePrimaryBack()
	d.promotion.noteReplay()
	d.wal.learn()
	d.rejoin.learnHold()
	d.warnings.warn(AlarmDuplicateName, d.session.duplicateAlarm())
}

// learnSession updates the session state from the store's records. The records take precedence over
// responses, because a response may have been lost, or another manager may have taken this member's
// name.
func (d *decider) learnSession() {
	if d.in.View.Cluster == nil || d.session.lease == 0 {
		return
	}
	me := d.c.Member(d.in.Self.Name)
	d.publisher.learn(me)
	d.startup.learnPreviousRun(me)
	d.session.learn(me)
}
