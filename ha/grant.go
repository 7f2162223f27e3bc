// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// trigger returns the most urgent condition that holds in the current state. It first checks for
// threats to the cluster's safety, then for requests from the embedding program, and last for the
// event that the state is waiting for.
func (d grantArbiter) trigger() Trigger {
	switch d.m.State {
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
	m := &d.m
	switch s {
	case StateElecting:
		m.Doubt = d.c.Reign.Term
	case StatePromoting:
		m.Confirmed, m.Hooked, m.Promoted, m.PromoFail, m.ReignRev = false, HookNone, false, false, 0
		m.Start, m.Cascade = d.in.View.Obs.LSN, CascadeMemory{}
		m.Touched, m.Tries = m.State == StateStarting, 0 // the previous manager process may have started a promotion
		m.Applied, m.AppliedAt = 0, 0
		m.Quorum, m.Loose, m.Failure, m.ArmAt = false, false, FailureNone, 0
		d.clearProblem()
		m.Fences, m.FenceWhy = 0, ""
		if m.State == StateStarting && m.Adopted != 0 { // an adopted primary is not promoted, so skip the hook
			m.Hooked = HookPromote
		}
		if free := m.Took.Free; free != 0 {
			m.Took.Phases.Decided = d.now.Sub(free)
		}
	case StatePrimary:
		m.Took.Phases.Promoted = d.now.Sub(m.Since)
		if m.Took.Forced { // only now can the former primary detect its successor; see seekSuccessor
			m.Hush = max(m.Hush, d.now.Add(m.HushFor))
		}
		m.forgetRequest()
		m.DownSince, m.SilentSince, m.ToldDown, m.SyncLSN = 0, 0, false, 0
		m.SyncDoubt = !m.Promoted // an earlier manager may have been changing an adopted primary's synchronous set
		m.SyncAt, m.LackSince, m.Degraded, m.DegradedK, m.DegradedWall = 0, 0, false, 0, 0
	case StateDemoting:
		d.enterDemoting(why)
	}
}

func (d grantArbiter) duty() {
	if d.keepsStopped() {
		d.dutyStopped()
		return
	}
	switch d.m.State {
	case StateStarting:
		d.considerReinit()
		d.dutyStarting()
	case StateStandby:
		d.dutyStandby()
	case StateElecting:
		d.dutyElecting()
	case StatePromoting:
		d.dutyPromoting()
	case StatePrimary:
		d.dutyPrimary()
	case StateDemoting:
		d.dutyDemoting()
	case StateRebuilding:
		d.dutyRebuilding()
	case StateFenced:
		d.returnGrant()
		d.considerJob()
	case StateStopping:
		d.dutyStopping()
	}
}

func (d grantArbiter) absorb(*Outcome) {} // the shared decider code already handles all relevant outcomes

// foreign reports whether the data certainly does not belong to this cluster, so this node must not
// touch it.
func (d *decider) foreign() bool { return d.otherDatabase() && !d.unusedDatabase() }

// unusedDatabase reports whether the data is a different database that may be replaced. Either this
// node created the database and it was never written to, or an operator's request allows it to be
// discarded.
func (d *decider) unusedDatabase() bool {
	o := &d.in.View.Obs
	unserved := o.Data == DataPresent && o.Unserved && !o.Writable
	return d.otherDatabase() && (unserved || d.givenUp() || d.replacesForeign())
}

// givenUp reports whether the data is this cluster's former database. A cluster gives up its
// database when an operator tells it to follow a cluster that has a different database.
func (d *decider) givenUp() bool {
	id, o := &d.c.Identity, &d.in.View.Obs
	replaced := id.GivenUp != "" && id.SystemID != id.GivenUp
	return replaced && o.SystemID == id.GivenUp && o.Data == DataPresent && !o.Writable
}

// otherDatabase reports whether the data is certainly not the cluster's database.
func (d *decider) otherDatabase() bool {
	o := &d.in.View.Obs
	if !d.fresh() {
		return false
	}
	if o.Data == DataForeign {
		return true
	}
	id := d.c.Identity.SystemID
	return id != "" && o.SystemID != "" && o.SystemID != id
}

// writable reports whether the server accepts writes now.
func (d grantArbiter) writable() bool { return d.fresh() && d.in.View.Obs.Writable }

// mayWrite reports whether the server accepts writes, or would as soon as it resumes. An
// unresponsive server with a primary's data directory might merely be frozen.
func (d *decider) mayWrite() bool {
	o := &d.in.View.Obs
	frozenPrimary := o.Running && !o.Answers && o.Role == RolePrimary
	return d.fresh() && (o.Writable || frozenPrimary)
}

// electionOpen reports whether an election is possible and allowed.
func (d grantArbiter) electionOpen() bool {
	hasRecords := d.in.View.Cluster != nil && d.m.SessionRev != 0 && d.m.Loaded
	return hasRecords && d.c.Identity.SystemID != "" && d.m.FreeSince != 0 && !d.pausedOut()
}

// pausedOut reports whether a pause keeps this member out of an election. The last holder may take
// the grant back, because that changes no role. A request submitted during the pause needs the
// positions of all members. A stopped cluster holds no election.
func (d grantArbiter) pausedOut() bool {
	return d.c.Pause.Stopped || (d.c.Paused() && !d.ordered() && d.c.Reign.Holder != d.in.Self.Name)
}

// ordered reports whether an operator's request to change the primary is pending, or was pending
// when the grant was released.
func (d *decider) ordered() bool {
	r := &d.c.Reign
	return d.c.RequestRev != 0 || (r.Released && r.To != "")
}

// mayLead reports whether this member may take the grant during a pause. If there is a request, the
// member must be its target. Otherwise the member must be the last holder.
func (d grantArbiter) mayLead() bool {
	me, r, q := d.in.Self.Name, &d.c.Reign, &d.c.Request
	switch {
	case !d.c.Paused():
		return true
	case d.c.RequestRev != 0 && (q.To == "" || q.To == me):
		return true
	case d.ordered():
		return r.Released && r.To == me
	}
	return r.Holder == me
}

func (d grantArbiter) inStandby() Trigger {
	o := &d.in.View.Obs
	switch {
	case shadowed(d.in.Self, d.in.View.Cluster), d.adopting():
		return TriggerShadow
	case d.foreign():
		return TriggerForeign
	case d.unusedDatabase():
		return TriggerDiverged
	case d.grantMine() && d.holding():
		return TriggerGrantMine
	case d.mayWrite():
		return TriggerWritable
	case d.in.View.Closing:
		return TriggerClosing
	case d.fresh() && (o.Data == DataNone || o.Data == DataBroken):
		return TriggerDiverged
	case !d.mustNotStartServer() && d.leader() != nil && d.diverged(), d.fresh() && d.reinitDue():
		return TriggerDiverged
	case d.electionOpen():
		return TriggerGrantFree
	}
	return TriggerSteady
}

// diverged reports whether this member's data must be rewound or copied before the member can
// follow the newly promoted grant holder.
func (d grantArbiter) diverged() bool {
	o, r := &d.in.View.Obs, &d.c.Reign
	if !d.fresh() || d.c.Grant.Term != r.Term || !r.Promoted {
		return false
	}
	switch {
	case d.m.NeedsRejoin:
		return true
	case !o.Running && o.Role == RolePrimary:
		return !d.endedBeforeFork() // the member may have WAL that no other has; the rejoin checks for that (R4)
	case o.Timeline != 0 && o.Timeline < r.Timeline && o.LSN > max(r.Start, r.Received):
		return true // the member has WAL that is not part of the new timeline
	case d.c.partners(o.Timeline):
		return true // it continued on the partner cluster's timeline
	case d.cascades():
		return d.notReceivingTooLong()
	case o.Running && o.Answers && d.m.DrySince != 0:
		return d.reached(d.rejoinDue())
	}
	return false
}

// notStreamingSince returns the start of the period in which a standby could have streamed but did
// not. Time spent replaying its own WAL does not count, because a restart would only repeat the
// replay. Neither does time in which the primary rejected it, because a rejoin would be rejected
// too.
func (d grantArbiter) notStreamingSince() Instant {
	return max(d.m.DrySince, d.m.ReadAt, d.refusedAt())
}

// endedBeforeFork reports whether a former primary shut down cleanly before the latest timeline
// branched off from that member's timeline. If so, the grant holder has all of the member's WAL.
func (d grantArbiter) endedBeforeFork() bool {
	o, r := &d.in.View.Obs, &d.c.Reign
	beforeFork := o.Timeline == r.Parent && o.Timeline < r.Timeline && o.LSN <= r.Start
	return o.Clean && !d.m.NeedsRejoin && r.Promoted && beforeFork
}

func (d grantArbiter) inElecting() Trigger {
	switch {
	case d.otherDatabase():
		return TriggerForeign
	case d.grantMine() && d.holding(), d.m.GrantRev != 0 && d.holding():
		return TriggerGrantMine
	case d.mayWrite():
		return TriggerWritable
	case d.in.View.Closing:
		return TriggerClosing
	case d.inProgress(ActAcquire):
	case needsPromises(d.c) && (d.m.FreeSince == 0 || d.electionFailed()), !needsPromises(d.c) && d.c.GrantRev != 0, d.pausedOut(), d.staysOut():
		return TriggerGrantElsewhere
	}
	return TriggerSteady
}

// overdue reports whether the lease may have expired (R1): the session is gone or its deadline has
// passed. It returns false in quorum mode, while the primary depends on its standbys instead of its
// lease.
func (d *decider) overdue() bool {
	return !d.reliesOnStandbys() && (d.reached(d.m.Deadline()) || (d.m.Lease == 0 && !d.m.Pledge.Unleased))
}

func (d grantArbiter) inPromoting() Trigger {
	limit := max(d.m.Since, d.m.AppliedAt).Add(d.set.PromoteLimit) // the timeout restarts whenever WAL replay makes progress
	d.at(limit)
	switch {
	case d.overdue():
		return TriggerDeadline
	case !d.holding():
		return TriggerGrantLost
	case d.otherDatabase():
		return TriggerForeign
	case d.in.View.Closing:
		return TriggerClosing
	case d.m.PromoFail && !d.mustDetach(), d.now >= limit, d.m.NeedsRejoin, d.vetoed() && !d.m.Resumed && !d.m.Promoted && !d.inProgress(ActPromote):
		return TriggerPromotionFailed
	case d.rival() && !d.c.Paused():
		return TriggerSuperseded
	case (d.m.Promoted || d.writable()) && d.guarded() && d.fencing() == fencingDone:
		return TriggerPromoted
	}
	return TriggerSteady
}

func (d grantArbiter) inPrimary() Trigger {
	switch {
	case d.overdue():
		return TriggerDeadline
	case !d.holding():
		return TriggerGrantLost
	case d.otherDatabase():
		return TriggerForeign
	case d.in.View.Closing:
		return TriggerClosing
	case d.serverLost():
		return TriggerServerLost
	case d.stopsWithCluster():
		return TriggerHeld
	case d.unfit():
		return TriggerUnfit
	case d.rival() && !d.c.Paused():
		return TriggerSuperseded
	case d.readyToHandOver():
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
	if d.serverResponds() && !o.Writable && d.m.Promoted && o.Role == RoleStandby {
		return true // the server was turned into a standby externally
	}
	if d.m.NeedsRejoin {
		return true
	}
	if d.stoppingForRestart() {
		return false // the request's own timeout applies
	}
	if d.lasts(d.m.SilentSince, d.set.HangLimit) {
		return true
	}
	// Without a successor, interrupting crash recovery would only make it start over.
	return d.lasts(d.m.DownSince, d.restartLimit()) && !(d.recovering() && !d.hasSuccessor())
}

// lasts reports whether a condition has held for the given duration. A later observation must
// confirm this. Elapsed time alone is not enough, because the manager itself may have been frozen.
func (d *decider) lasts(since Instant, limit time.Duration) bool {
	return since != 0 && d.reached(since.Add(limit)) && d.in.View.ObsBegan >= since.Add(limit/2)
}

// restartLimit returns how long the server may be down. For a requested restart, the limit is never
// shorter than its default value.
func (d *decider) restartLimit() time.Duration {
	if d.restarting() {
		return max(d.set.RestartLimit, DefaultRestartLimit)
	}
	return max(d.set.RestartLimit, 0) // AtOnce means no wait
}

// readyToHandOver reports whether a switchover is fully prepared, so that the primary can be stopped.
func (d grantArbiter) readyToHandOver() bool {
	if d.m.HandID == "" || d.m.HandID != d.c.Request.ID || d.m.requestIsVetoed() || d.c.RequestRev == 0 {
		return false
	}
	if d.c.Request.Kind == RequestFailover {
		return true
	}
	hasTarget := d.m.HandTo != "" || d.c.Request.Kind == RequestFollow
	hookAgrees := !d.in.Self.HasHook || d.m.Hooked == HookSwitchover
	return d.m.HandReady && hasTarget && d.m.ReignRev != 0 && hookAgrees
}

func (d grantArbiter) inDemoting() Trigger {
	if (d.m.Stopped || d.vetoedOnly()) && (d.m.GaveBack || !d.keepsGrant()) {
		return TriggerReleased
	}
	return TriggerSteady
}

// keepsGrant reports whether this node may still hold the grant, and so must release it.
func (d grantArbiter) keepsGrant() bool {
	if d.inProgress(ActAcquire) {
		return true
	}
	return d.holding() || d.grantMine()
}

func (d grantArbiter) inRebuilding() Trigger {
	o := &d.in.View.Obs
	switch {
	case d.foreign():
		return TriggerForeign
	case d.mayWrite():
		return TriggerWritable
	case d.in.View.Closing:
		return TriggerClosing
	case d.m.Rejoined:
		return TriggerRejoined
	case !d.fresh() || o.Data != DataPresent || d.unusedDatabase(): // without usable data, the member cannot be elected
	case d.electionOpen() && !d.grantMine():
		return TriggerGrantFree
	}
	return TriggerSteady
}

func (d *decider) inFenced() Trigger {
	o := &d.in.View.Obs
	switch {
	case d.in.View.Closing:
		return TriggerClosing
	case d.fresh() && !d.foreign() && o.Data != DataUnknown && d.in.View.Cluster != nil:
		return TriggerReady
	}
	return TriggerSteady
}

func (d grantArbiter) inStopping() Trigger {
	keep := d.in.Self.KeepServer
	switch {
	case d.mayWrite() && !d.foreign():
		return TriggerWritable
	case d.m.Revoked && (d.m.Stopped || keep || d.foreign()):
		return TriggerClosed
	}
	return TriggerSteady
}
