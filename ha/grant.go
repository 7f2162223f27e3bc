// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// trigger looks at the conditions in each state in this order: what endangers the
// cluster, what the program wants, what the state waits for.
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
		m.Touched, m.Tries = m.State == StateStarting, 0 // the run before may have told the server to be promoted
		m.Applied, m.AppliedAt = 0, 0
		m.Problem, m.Quorum, m.Loose, m.Failure, m.ArmAt = "", false, false, FailureNone, 0
		m.Fences, m.FenceWhy = 0, ""
		if m.State == StateStarting && m.Adopted != 0 { // nobody is promoted, so nobody is asked
			m.Hooked = HookPromote
		}
		if free := m.Took.Free; free != 0 {
			m.Took.Phases.Decided = d.now.Sub(free)
		}
	case StatePrimary:
		m.Took.Phases.Promoted = d.now.Sub(m.Since)
		if m.Took.Forced { // only now can the one before see it, see seekSuccessor
			m.Hush = max(m.Hush, d.now.Add(m.HushFor))
		}
		m.forgetOrder()
		m.DownSince, m.SilentSince, m.ToldDown, m.SyncLSN = 0, 0, false, 0
		m.SyncDoubt = !m.Promoted // found writable: who knows what an earlier run was about to change
		m.SyncAt, m.LackSince, m.Degraded, m.DegradedK, m.DegradedWall = 0, 0, false, 0, 0
	case StateDemoting:
		d.enterDemoting(why)
	}
}

// forgetOrder forgets a switchover, or another order to the cluster, that was prepared.
func (m *Machine) forgetOrder() {
	m.HandID, m.HandTo, m.HandSince, m.HandReady, m.Hooked = "", "", 0, false, HookNone
}

func (d grantArbiter) duty() {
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

func (d grantArbiter) absorb(*Outcome) {} // the frame remembers all that it needs

// foreign reports whether the data is certainly not this cluster's, so that it
// is not this node's business.
func (d *decider) foreign() bool { return d.otherDatabase() && !d.unusedDatabase() }

// unusedDatabase reports whether the data is a new database that this node has made
// when another one became the cluster's: nobody has ever written to it, so it
// may go; or one that an order has given up.
func (d *decider) unusedDatabase() bool {
	o := &d.in.View.Obs
	unserved := o.Data == DataPresent && o.Unserved && !o.Writable
	return d.otherDatabase() && (unserved || d.givenUp() || d.replacesForeign())
}

// givenUp reports whether the data is the database that this cluster had before it was
// ordered to follow a cluster with another one.
func (d *decider) givenUp() bool {
	id, o := &d.c.Identity, &d.in.View.Obs
	return id.GivenUp != "" && o.SystemID == id.GivenUp && id.SystemID != id.GivenUp && o.Data == DataPresent && !o.Writable
}

// otherDatabase reports whether the data is certainly of another database than the
// cluster's.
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

// mayWrite reports whether the server accepts writes, or would as soon as it
// stirs: one that is silent on a primary's data is frozen, not harmless.
func (d *decider) mayWrite() bool {
	o := &d.in.View.Obs
	return d.fresh() && (o.Writable || o.Running && !o.Answers && o.Role == RolePrimary)
}

// electionOpen reports whether an election may be held and is allowed.
func (d grantArbiter) electionOpen() bool {
	return d.in.View.Cluster != nil && d.m.SessionRev != 0 && d.m.Loaded &&
		d.c.Identity.SystemID != "" && d.m.FreeSince != 0 && !d.pausedOut()
}

// pausedOut reports whether a pause keeps this member out of an election. The
// last holder may take the grant back: that changes nobody's role. An order
// that was given during the pause needs the positions of all.
func (d grantArbiter) pausedOut() bool {
	return d.c.Paused() && !d.ordered() && d.c.Reign.Holder != d.in.Self.Name
}

// ordered reports whether a person wants another primary, or did when the
// grant was given back.
func (d *decider) ordered() bool {
	r := &d.c.Reign
	return d.c.RequestRev != 0 || r.Released && r.To != ""
}

// mayLead reports whether a pause allows this member to take the grant: as the
// one that an order wants, or, without one, as the last holder.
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
	case !d.handsOff() && d.leader() != nil && d.diverged(), d.fresh() && d.reinitDue():
		return TriggerDiverged
	case d.electionOpen():
		return TriggerGrantFree
	}
	return TriggerSteady
}

// diverged reports whether this member's data cannot become a standby of the
// promoted holder by following alone.
func (d grantArbiter) diverged() bool {
	o, r := &d.in.View.Obs, &d.c.Reign
	if !d.fresh() || d.c.Grant.Term != r.Term || !r.Promoted {
		return false
	}
	switch {
	case d.m.NeedsRejoin:
		return true
	case !o.Running && o.Role == RolePrimary:
		return !d.endedBeforeFork() // may hold WAL that nobody else has; rejoining finds out (R4)
	case o.Timeline != 0 && o.Timeline < r.Timeline && o.LSN > max(r.Start, r.Received):
		return true // wrote or received WAL that the new timeline does not have
	case d.c.partners(o.Timeline):
		return true // went on with the other of two clusters
	case d.cascades():
		return d.unfedTooLong()
	case o.Running && o.Answers && d.m.DrySince != 0:
		return d.reached(d.notStreamingSince().Add(d.set.RejoinAfter))
	}
	return false
}

// notStreamingSince is since when a standby could have streamed and has not: one that still
// reads its own WAL cannot, however long that takes, and a restart would make it
// begin again. Nor can one that is turned away, and a rejoin would be, too.
func (d grantArbiter) notStreamingSince() Instant {
	return max(d.m.DrySince, d.m.ReadAt, d.refusedAt())
}

// endedBeforeFork reports whether a former primary was stopped in order before the newest
// timeline began, which goes on from its own: it has nothing that the holder lacks.
func (d grantArbiter) endedBeforeFork() bool {
	o, r := &d.in.View.Obs, &d.c.Reign
	return o.Clean && !d.m.NeedsRejoin && r.Promoted && o.Timeline == r.Parent && o.Timeline < r.Timeline && o.LSN <= r.Start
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
	case d.flying(ActAcquire):
	case needsPromises(d.c) && (d.m.FreeSince == 0 || d.electionFailed()), !needsPromises(d.c) && d.c.GrantRev != 0, d.pausedOut(), d.staysOut():
		return TriggerGrantElsewhere
	}
	return TriggerSteady
}

// overdue reports whether the lease may have run out (R1): the session is
// gone, or its deadline has passed. It ends nothing while this node relies on
// its standbys.
func (d *decider) overdue() bool {
	return !d.reliesOnStandbys() && (d.reached(d.m.Deadline()) || d.m.Lease == 0 && !d.m.Pledge.Unleased)
}

func (d grantArbiter) inPromoting() Trigger {
	limit := max(d.m.Since, d.m.AppliedAt).Add(d.set.PromoteLimit) // after it began, or last advanced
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
	case d.m.PromoFail && !d.mustDetach(), d.now >= limit, d.m.NeedsRejoin, d.vetoed() && !d.m.Resumed && !d.m.Promoted && !d.flying(ActPromote):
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
	case d.unfit():
		return TriggerUnfit
	case d.rival() && !d.c.Paused():
		return TriggerSuperseded
	case d.readyToHand():
		return TriggerHandOver
	}
	return TriggerSteady
}

// serverLost reports whether the primary's server has to be given up.
func (d grantArbiter) serverLost() bool {
	o := &d.in.View.Obs
	if d.c.Paused() {
		return false
	}
	if d.fresh() && o.Running && o.Answers && !o.Writable && d.m.Promoted && o.Role == RoleStandby {
		return true // somebody else made a standby of it
	}
	if d.m.NeedsRejoin {
		return true
	}
	if d.ending() {
		return false // it has as long as the operator gives it
	}
	if d.lasts(d.m.SilentSince, d.set.HangLimit) {
		return true
	}
	// Without somebody to take over, a server that was stopped half-way would only begin
	// anew to read its WAL.
	return d.lasts(d.m.DownSince, d.restartLimit()) && !(d.recovering() && !d.hasSuccessor())
}

// lasts reports whether something that was seen at the server has lasted for so long. A
// node that was frozen finds that time has passed; only another look tells whether
// anything is still wrong.
func (d *decider) lasts(since Instant, limit time.Duration) bool {
	return since != 0 && d.reached(since.Add(limit)) && d.in.View.ObsBegan >= since.Add(limit/2)
}

// restartLimit is how long the server may be down. One that was stopped to be
// restarted was not given up.
func (d *decider) restartLimit() time.Duration {
	if d.restarting() {
		return max(d.set.RestartLimit, DefaultRestartLimit)
	}
	return max(d.set.RestartLimit, 0) // AtOnce is none at all
}

// readyToHand reports whether everything that can be done before the stop of
// a switchover is done.
func (d grantArbiter) readyToHand() bool {
	if d.m.HandID == "" || d.m.HandID != d.c.Request.ID || d.m.HandSince < 0 || d.c.RequestRev == 0 {
		return false
	}
	if d.c.Request.Kind == RequestFailover {
		return true
	}
	return d.m.HandReady && (d.m.HandTo != "" || d.c.Request.Kind == RequestFollow) && d.m.ReignRev != 0 && (!d.in.Self.HasHook || d.m.Hooked == HookSwitchover)
}

func (d grantArbiter) inDemoting() Trigger {
	if (d.m.Stopped || d.vetoedOnly()) && (d.m.GaveBack || !d.keepsGrant()) {
		return TriggerReleased
	}
	return TriggerSteady
}

// keepsGrant reports whether the grant may still be this node's, so that it
// has to be given back.
func (d grantArbiter) keepsGrant() bool {
	if d.flying(ActAcquire) {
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
	case d.fresh() && o.Data == DataPresent && !d.unusedDatabase() && d.electionOpen() && !d.grantMine():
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
