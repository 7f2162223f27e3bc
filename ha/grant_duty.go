// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// This file implements the work that a node does in each state. Each duty method can be called at
// any time, and starts the next step that is still needed.

// maxHandOverLag is the maximum lag of a switchover target when the old primary is stopped. The remaining
// WAL is sent during the shutdown.
const maxHandOverLag = 1 * MiB

// engineReady reports whether an engine action may start now, based on a current observation.
func (d *decider) engineReady() bool { return d.fresh() && d.reached(d.m.EngineAt) }

func (d *decider) upstream(m *Member) Upstream {
	if m == nil || !m.Known {
		return Upstream{}
	}
	up := Upstream{Member: m.Name, Address: m.Status.Address, TakeOver: d.takesOver()}
	up.Qualified = d.in.Self.CanQualify && m.Status.QualifiedNames
	if d.c.Reign.Quorum {
		up.Patience = d.set.SuspectAfter
	}
	return up
}

// dutyStarting identifies the data, creates a database if the cluster has none, and takes over
// whatever this member's previous manager process held.
func (d grantArbiter) dutyStarting() {
	o := &d.in.View.Obs
	if d.adopting() {
		d.dutyAdopt()
		return
	}
	if !d.m.Loaded || !d.fresh() {
		return
	}
	id := &d.c.Identity
	d.watchPartner()
	writableWithoutGrant := o.Writable && d.c.GrantRev == 0 && id.SystemID != ""
	switch {
	case d.ownFormerGrant(), writableWithoutGrant && !d.pausedOut() && !d.dataNewerThanRecords():
		d.acquire(restartCause(o), 0)
	case d.in.Self.Source != nil && id.SystemID == "":
		d.createStandbyCluster()
	case id.SystemID != "":
	case o.Data == DataPresent && o.SystemID != "":
		if id.By == "" || id.By == d.in.Self.Name {
			d.identify(o.SystemID)
		}
	case o.Data == DataNone && d.in.Self.CanInit && !d.in.Self.Tags.NeverPromote && !d.in.Self.Tags.Cascade: // create a database only if this member can be its primary
		d.createDatabase()
	}
}

// restartCause describes a term in which a new manager process continues with the same primary.
func restartCause(o *Observation) string {
	if !o.Running {
		return "server was down" // as after a power loss
	}
	return "manager restarted"
}

// createDatabase creates a database once this member has claimed the right to do so. It first
// waits, so that a member with existing data can register its database.
func (d *decider) createDatabase() {
	if wait := d.m.Since.Add(d.set.ElectionWait); d.now < wait {
		d.at(wait)
		return
	}
	switch {
	case d.c.IdentityRev == 0:
		d.identify("")
	case d.c.Identity.By == d.in.Self.Name && d.engineReady():
		d.order(Action{Kind: ActInit, Limit: longLimit})
	}
}

// dutyStandby keeps the server running and replicating from the grant holder.
func (d grantArbiter) dutyStandby() {
	o, lead := &d.in.View.Obs, d.leader()
	if d.otherDatabase() {
		d.again() // the data was replaced while a primary exists; the next decision handles it
		return
	}
	if d.considerJob(); d.stoppingForRestart() {
		return
	}
	if d.in.View.Closing || o.Data != DataPresent || d.m.SessionRev == 0 || !d.engineReady() {
		return
	}
	if d.hungStandby() {
		d.stopStandby()
		return
	}
	if o.Running && o.Role == RoleStandby && o.Upstream != "" {
		d.m.EndLSN = 0 // this member is an ordinary standby again
	}
	up := Upstream{}
	switch {
	case d.follows():
		up = d.mainUpstream()
	case !d.mayAttach():
	case d.cascades():
		up = d.parent()
	default:
		up = d.upstream(lead)
	}
	up.TakeOver = d.takesOver()
	// The primary's server is back, but this standby has not reconnected. The standby would reconnect
	// by itself after wal_retrieve_retry_interval, which is five seconds if it also has an archive to
	// poll.
	missed := d.m.Back > 0 && d.in.View.ObsBegan >= d.m.Back && !o.Streaming
	misdirected := o.Upstream != up.Member || o.Address != up.Address || followsOtherwise(o, up)
	detachedByHand := o.Upstream == "" && !d.m.Detached && d.m.Doubt != d.c.Reign.Term
	stoppedAsPrimary := !o.Running && o.Role == RolePrimary
	switch {
	case o.Untaken:
		d.takeOverStandby(up, lead)
	case d.mustNotStartServer() && (!o.Running || detachedByHand):
		return // the server was stopped or detached by an operator, not for an election
	case !o.Running && d.c.TakeOverRev != 0 && d.c.Reign.Term == 0:
		return // this node stopped the server and requested the first term; the result decides its role
	case stoppedAsPrimary && lead != nil && !d.follows() && !d.endedBeforeFork():
		return // any rejoin must wait until the grant holder is promoted
	case !o.Running && o.Clean && d.choosing(), d.resumesAfterStop():
		return
	case !o.Running:
		d.order(Action{Kind: ActStart, Mode: StartStandby, Upstream: up, Limit: d.set.PromoteLimit})
	case o.Answers && up.Address != "" && (misdirected || missed):
		d.order(Action{Kind: ActFollow, Upstream: up, Limit: d.set.StoreLimit * 5})
	case !misdirected:
		d.clearLateSuccess()
	}
}

// choosing reports whether a member that has just released the grant should delay starting its
// server until the election ends. The WAL position is already known, and there will soon be an
// upstream. Starting the server now would load the machine while writes are blocked.
func (d grantArbiter) choosing() bool {
	r := &d.c.Reign
	told := d.c.Revision >= d.m.GaveRev
	end := d.m.Since.Add(d.elector().reserveFor())
	gave := d.m.GaveRev != 0 || d.inProgress(ActRelease) // the store watch can report the release before the call returns
	if !gave || d.now >= end {
		return false
	}
	releasedByMe := r.Holder == d.in.Self.Name && r.Released
	if told && !(releasedByMe && d.vacant() && d.electionOpen()) {
		return false
	}
	return !d.reached(end)
}

// mustNotStartServer reports whether a pause or a downtime forbids starting a stopped server. A
// server may still be started if this node stopped it to carry out a request during the pause, or if
// the previous manager process stopped it at shutdown.
func (d *decider) mustNotStartServer() bool {
	suspended := (d.c.Paused() && !d.m.Returns && !d.c.Pause.Starting) || d.inDowntime()
	return suspended && d.m.EndLSN == 0 && d.m.Job.Step == JobSeen
}

// dutyPrimary keeps the server running, keeps the synchronous set and its record consistent, and
// prepares requested operations.
func (d grantArbiter) dutyPrimary() {
	m, o := &d.m, &d.in.View.Obs
	d.watchPartner()
	if d.c.RequestRev != 0 && d.c.Request.Kind == RequestFailover {
		d.considerRequest() // even if the server is down, which may be the reason for the request
	}
	if d.considerJob(); d.stoppingForRestart() {
		return
	}
	if !d.fresh() {
		return
	}
	if !o.Running {
		m.SyncLSN = 0
		if d.lapsed() { // the server cannot be started without the grant
			d.resume()
			return
		}
		mayStart := !d.c.Paused() || d.restarting() || d.upgradeNeedsServer() || d.c.Pause.Starting
		if mayStart && d.engineReady() && d.guarded() {
			if d.settleRules(); d.rulesSure() {
				d.restartInPlace()
			}
		}
		return
	}
	if !o.Writable {
		return
	}
	d.seekSuccessor()
	d.degrade()
	if d.keepReign(); !d.reignKept() {
		return
	}
	d.keepWrites()
	d.keepSync()
	d.failBack()
	d.considerRequest()
	d.considerScheduled()
	d.finishStart()
}

// restartInPlace restarts a primary's server with a recorded synchronous set. In quorum mode, a
// server without a synchronous set would acknowledge writes alone, and the standbys could not stop
// it.
func (d grantArbiter) restartInPlace() {
	sync := d.syncActive()
	if sync.K == 0 && d.c.Reign.Quorum {
		sync = wantedSync(d.c, d.in.Self.Name, max(d.set.Durability.K, 1))
		if wide := widened(d.c.Rules, d.in.Self.Name, sync, ""); wide != nil {
			d.commitRules(wide)
			return
		}
	}
	if !d.confirmed() {
		d.confirm()
		return
	}
	d.order(Action{Kind: ActStart, Mode: StartPrimary, Term: d.m.Term, Sync: sync, Limit: d.startLimit()})
}

// startLimit returns the timeout of a restart in place. If RestartLimit is AtOnce, such a restart
// happens only during a pause or on request.
func (d grantArbiter) startLimit() time.Duration {
	if d.set.RestartLimit == AtOnce {
		return DefaultRestartLimit
	}
	return d.set.RestartLimit
}

// dutyRebuilding makes this member a standby of the grant holder, once the holder has been promoted.
func (d grantArbiter) dutyRebuilding() {
	d.returnGrant()
	d.considerJob()
	lead := d.leader()
	promoted := lead != nil && lead.Alive() && d.c.Reign.Promoted && d.c.Reign.Term == d.c.Grant.Term
	if o := &d.in.View.Obs; promoted && d.c.unknownTimeline(o.SystemID, o.Timeline) && lead.Session.Instance != d.c.Grant.Instance {
		promoted = false // the grant comes from a backup; a rewind would discard local WAL to match a mere standby
	}
	if d.follows() {
		promoted = d.mayRejoinFrom(lead)
	}
	if d.inProgress(ActRejoin) {
		if lead != nil && lead.Name != d.m.RejoinFrom && d.idle(LaneStop) && d.now >= d.m.EngineAt {
			d.m.EngineAt = d.now.Add(d.set.Heartbeat)
			d.order(Action{Kind: ActStop, Stop: StopImmediate, Limit: d.set.StopLimit})
		}
		return
	}
	allowed := promoted && !d.mustNotStartServer() && d.m.SessionRev != 0
	if !allowed || !d.engineReady() || !d.mayAttach() {
		return
	}
	if d.rejoinHeld() {
		return
	}
	d.m.RejoinFrom, d.m.Job.Copying, d.m.Hold.Basis = lead.Name, d.reinitDue(), d.holdBasis()
	// An unused database is always replaced by a copy, without a request. Copy applies only to the
	// cluster's own database (5.11, D1).
	whole := d.m.Job.Copying && !d.unusedDatabase()
	d.order(Action{Kind: ActRejoin, Upstream: d.upstream(lead), Term: d.c.Reign.Term, Copy: whole || d.copiesAfterFork(), Protect: d.protectsCommits(), Limit: longLimit})
}
