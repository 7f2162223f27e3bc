// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/outage"
)

// This file implements the work that a node does in each state. Each duty method can be called at
// any time, and starts the next step that is still needed.

// maxHandOverLag is the maximum lag of a switchover target when the old primary is stopped. The remaining
// WAL is sent during the shutdown.
const maxHandOverLag = 1 * MiB

// dutyStarting identifies the data, creates a database if the cluster has none, and takes over
// whatever this member's previous manager process held.
func (d grantArbiter) dutyStarting() {
	o := &d.in.View.Obs
	if d.adopting() {
		d.dutyAdopt()
		return
	}
	if !d.session.recordsLoaded || !d.server.fresh() {
		return
	}
	id := &d.c.Identity
	d.remote.watchPartner()
	writableWithoutGrant := o.Writable && d.c.GrantRev == 0 && id.SystemID != ""
	switch {
	case d.ownFormerGrant(), writableWithoutGrant && !d.candidacy.pausedOut() && !d.dataNewerThanRecords():
		d.acquire(restartCause(o.Running), 0)
	case d.in.Self.Source != nil && id.SystemID == "":
		d.createStandbyCluster()
	case id.SystemID != "":
	case o.Data == DataPresent && o.SystemID != "":
		if id.By == "" || id.By == d.in.Self.Name {
			d.identify(o.SystemID)
		}
	// Create a database only if this member can be its primary.
	case o.Data == DataNone && d.in.Self.CanInit && !d.in.Self.Tags.NeverPromote && !d.in.Self.Tags.Cascade:
		d.createDatabase()
	}
}

// createDatabase creates a database once this member has claimed the right to do so. It first
// waits, so that a member with existing data can register its database.
func (d *decider) createDatabase() {
	if !d.reached(d.since.Add(d.set.ElectionWait)) {
		return
	}
	switch {
	case d.c.IdentityRev == 0:
		d.identify("")
	case d.c.Identity.By == d.in.Self.Name && d.engine.ready():
		d.order(Action{Kind: ActInit, Limit: longLimit})
	}
}

// dutyStandby keeps the server running and replicating from the grant holder.
func (d grantArbiter) dutyStandby() {
	o, lead := &d.in.View.Obs, d.lock.leader()
	if d.server.otherDatabase() {
		d.reviewState() // a trigger handles data that was replaced while a primary exists
		return
	}
	d.job.advance()
	if d.jobStatus.stoppingForRestart() {
		return
	}
	if d.in.View.Closing || o.Data != DataPresent || d.session.revision == 0 || !d.engine.ready() {
		return
	}
	if d.hungStandby() {
		d.stopper.stopStandby()
		return
	}
	if o.Running && o.Role == RoleStandby && o.Upstream != "" {
		d.demotion.forgetEnd() // this member is an ordinary standby again
	}
	up := Upstream{}
	switch {
	case d.isStandbyCluster():
		up = d.mainUpstream()
	case !d.mayAttach():
	case d.cascades():
		up = d.cascade.parent()
	default:
		up = d.upstreamOf(lead)
	}
	up.TakeOver = d.takesOver()
	// The primary's server is back, but this standby has not reconnected. The standby would reconnect
	// by itself after wal_retrieve_retry_interval, which is five seconds if it also has an archive to
	// poll.
	missed := d.stream.primaryBackAt > 0 && d.in.View.ObsBegan >= d.stream.primaryBackAt && !o.Streaming
	misdirected := o.Upstream != up.Member || o.Address != up.Address || followsOtherwise(o, up)
	detachedByHand := o.Upstream == "" && !d.engine.detached && d.detector.electionTerm != d.c.Reign.Term
	stoppedAsPrimary := !o.Running && o.Role == RolePrimary
	switch {
	case o.Untaken:
		d.takeOverStandby(up, lead)
	case d.engine.mustNotStartServer() && (!o.Running || detachedByHand):
		return // the server was stopped or detached by an operator, not for an election
	case !o.Running && d.c.TakeOverRev != 0 && d.c.Reign.Term == 0:
		return // this node stopped the server and requested the first term; the result decides its role
	case stoppedAsPrimary && lead != nil && !d.isStandbyCluster() && !d.rejoin.endedBeforeFork():
		return // any rejoin must wait until the grant holder is promoted
	case !o.Running && (o.Clean || d.c.sitsOut(d.in.Self.Name, o.RecoveryTime)) && d.awaitsElection(), d.resumesAfterStop():
		return
	case !o.Running:
		d.engine.start(Action{Mode: StartStandby, Upstream: up, Limit: d.set.PromoteLimit})
	case o.Answers && up.Address != "" && (misdirected || missed):
		up.Awaited = d.awaited()
		d.follow(Action{Upstream: up, Limit: d.set.StoreLimit * 5})
	case !misdirected:
		d.clearLateSuccess()
	}
}

// awaited reports whether commits have to wait until this standby streams.
func (d grantArbiter) awaited() bool {
	r := &d.c.Reign
	confirms := func(m *Member) bool { return m.Name != r.Holder && !m.Status.Tags.NeverSync && !m.Status.Tags.Cascade }
	if !confirms(d.myself()) || d.isStandbyCluster() {
		return false
	}
	ready := d.c.namesOf(func(m *Member) bool {
		s := &m.Status
		caughtUp := s.Role == RoleStandby && s.Running && (s.Applied >= s.LSN || s.Streaming)
		return m.Name != d.in.Self.Name && m.Alive() && confirms(m) && caughtUp
	})
	return len(ready) < d.set.Durability.K
}

// awaitsElection reports whether a member that has just released the grant should delay starting its
// server until the election ends. The WAL position is already known, and there will soon be an
// upstream. Starting the server now would load the machine while writes are blocked.
func (d grantArbiter) awaitsElection() bool {
	r := &d.c.Reign
	told := d.c.Revision >= d.lock.releasedRev
	end := d.since.Add(d.candidacy.elector().reserveFor())
	gave := d.lock.releasedRev != 0 || d.inProgress(ActRelease) // the store watch can report the release before the call returns
	if !gave || d.now >= end {
		return false
	}
	releasedByMe := r.Holder == d.in.Self.Name && r.Released
	if told && !(releasedByMe && d.candidacy.vacant() && d.candidacy.open()) {
		return false
	}
	return !d.reached(end)
}

// dutyPrimary keeps the server running, keeps the synchronous set and its record consistent, and
// prepares requested operations.
func (d grantArbiter) dutyPrimary() {
	o := &d.in.View.Obs
	d.remote.watchPartner()
	if d.c.RequestRev != 0 && d.c.Request.Kind == RequestFailover {
		d.considerRequest() // even if the server is down, which may be the reason for the request
	}
	d.job.advance()
	if d.jobStatus.stoppingForRestart() {
		return
	}
	if !d.server.fresh() {
		return
	}
	if !o.Running {
		d.syncSet.forgetChange()
		if d.lock.lapsed() { // the server cannot be started without the grant
			d.resume()
			return
		}
		mayStart := !d.c.Paused() || d.jobStatus.restarting() || d.upgradeNeedsServer() || d.c.Pause.Starting
		if mayStart && d.engine.ready() && d.watchdog.allowsWrites() {
			d.syncSet.settleRules()
			if d.syncSet.rulesSure() {
				d.restartInPlace()
			}
		}
		return
	}
	if !o.Writable {
		return
	}
	d.writes.seekSuccessor()
	d.syncSet.degrade()
	d.keepReign()
	if !d.reignKept() {
		return
	}
	d.writes.maintain()
	d.syncSet.maintain(d.commits.lacksConfirmations())
	d.handover.failBack()
	d.considerRequest()
	d.handover.considerScheduled()
	d.finishStart(d.lock.revision)
}

// failsOverAtOnce reports whether this primary's server has crashed, and a failover ends the outage sooner
// than a restart. A failover beyond the limit would be delayed or refused.
func (d grantArbiter) failsOverAtOnce() bool {
	o := &d.in.View.Obs
	if !d.server.fresh() || o.Running || !outage.Slow(o.RecoveryTime) || d.jobStatus.restarting() {
		return false
	}
	recordsCurrent := d.in.View.StoreProblem == "" && !d.lock.lapsed() && d.syncSet.rulesSure()
	return !d.failoverLimit().reached && recordsCurrent && d.c.outlook(o.RecoveryTime).FailsOverAtOnce()
}

// restartInPlace restarts a primary's server with a recorded synchronous set. In quorum mode, a
// server without a synchronous set would acknowledge writes alone, and the standbys could not stop
// it.
func (d grantArbiter) restartInPlace() {
	sync := d.syncSet.lastRecorded()
	if sync.K == 0 && d.c.Reign.Quorum {
		sync = wantedSync(d.c, d.in.Self.Name, max(d.set.Durability.K, 1))
		if wide := widened(d.c.Rules, d.in.Self.Name, sync, ""); wide != nil {
			d.syncSet.commitRules(wide)
			return
		}
	}
	if !d.lock.confirmed() {
		d.lock.confirm()
		return
	}
	d.engine.start(Action{Mode: StartPrimary, Term: d.lock.term, Sync: sync, Limit: d.startLimit()})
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
	d.job.advance()
	lead := d.lock.leader()
	promoted := lead != nil && lead.Alive() && d.c.Reign.Promoted && d.c.Reign.Term == d.c.Grant.Term
	if o := &d.in.View.Obs; promoted && d.c.unknownTimeline(o.SystemID, o.Timeline) && lead.Session.Instance != d.c.Grant.Instance {
		promoted = false // the grant comes from a backup; a rewind would discard local WAL to match a mere standby
	}
	if d.isStandbyCluster() {
		promoted = d.data.mayRejoinFrom(lead)
	}
	if d.inProgress(ActRejoin) {
		if lead != nil && lead.Name != d.rejoin.source && d.idle(LaneStop) && d.now >= d.engine.retryAt {
			d.engine.delay(d.set.Heartbeat)
			d.order(Action{Kind: ActStop, Stop: StopImmediate, Limit: d.set.StopLimit})
		}
		return
	}
	allowed := promoted && !d.engine.mustNotStartServer() && d.session.revision != 0
	if !allowed || !d.engine.ready() || !d.mayAttach() {
		return
	}
	if d.rejoin.held(d.job.reinitDue()) {
		return
	}
	d.rejoin.setSource(lead.Name)
	d.rejoin.noteBasis()
	d.job.beginRejoin()
	// An unused database is always replaced by a copy, without a request. Copy applies only to the
	// cluster's own database.
	fullCopy := d.job.Copying && !d.data.replaceable()
	d.orderRejoin(Action{
		Upstream: d.upstreamOf(lead),
		Term:     d.c.Reign.Term,
		Copy:     fullCopy || d.recovery.copiesAfterFork(),
		Protect:  d.rejoin.protectsCommits(),
		Limit:    longLimit,
	})
}

// follow makes the running server replicate from another upstream.
func (d *decider) follow(a Action) {
	d.stream.noteFollowBegun()
	d.engine.attach(ActFollow, a)
}

// orderRejoin rewinds or replaces the data.
func (d *decider) orderRejoin(a Action) {
	if o := &d.in.View.Obs; d.server.hasGivenUpData() || (a.Copy && o.Data == DataPresent && o.SystemID == "") { // only the engine can identify such data
		a.GivenUp = d.c.Identity.GivenUp
	}
	a.SetAside = d.server.otherDatabase() && d.jobStatus.replacesForeign()
	d.engine.attach(ActRejoin, a)
}

// Only a restart can fix a hung or stalled standby. stopper.stopStandby stops the server, and the
// current state's duty starts it again. Unlike a rejoin, a restart needs no primary.

// hungStandby reports whether the standby has admitted no new session for HangLimit.
func (d *decider) hungStandby() bool {
	return d.in.View.Obs.Closed && d.mayStopStandby() && d.lasts(d.server.silentSince, d.set.HangLimit)
}

// stalledStandby reports whether the standby has stopped applying WAL and needs a restart to
// continue.
func (d *decider) stalledStandby() bool {
	return d.in.View.Obs.NeedsRestart && d.mayStopStandby()
}

func (d *decider) mayStopStandby() bool {
	o := &d.in.View.Obs
	return d.server.fresh() && o.Running && o.Role == RoleStandby && !d.engine.mustNotStartServer()
}

// identify records systemID as the cluster's database. If systemID is empty, it claims the right to
// create that database instead.
func (d *decider) identify(systemID string) {
	if !d.store.ready() {
		return
	}
	op := dcs.Op{Key: d.keys().identity(), Value: encode(Identity{SystemID: systemID, By: d.in.Self.Name})}
	if systemID == "" {
		op.Lease = d.session.lease
	} else {
		op.Value = encode(d.recovery.ownIdentity())
	}
	txn := dcs.Txn{
		If:   []dcs.Cond{{Key: op.Key, Modified: d.c.IdentityRev}, d.session.unchanged()},
		Then: []dcs.Op{op},
	}
	if systemID != "" && d.c.SettingsRev == 0 {
		// The founding member's configuration becomes the cluster's settings.
		set := d.keys().settings()
		txn.If = append(txn.If, dcs.Cond{Key: set})
		txn.Then = append(txn.Then, dcs.Op{Key: set, Value: encode(d.in.Self.Defaults)})
	}
	d.addFoundingRecords(&txn, systemID)
	d.recovery.awaitPrimaryData(&txn, systemID)
	d.store.commit(ActIdentify, txn)
}

// mayAttach reports whether this member may receive WAL from the holder. Receiving is forbidden
// while the member's stored status may contain a promise to stay detached. It is also forbidden
// while the cached records predate the withdrawal of that promise.
//
// This also applies outside quorum mode, because the cluster may return to that mode while other
// members still count the promise.
func (d *decider) mayAttach() bool {
	return d.publisher.revision != 0 && d.c.Revision >= d.publisher.revision && d.publisher.promisedTerm <= d.c.Reign.Term && d.recovery.keepsUpstream()
}

// considerRequest either prepares the primary to carry out the pending request, or refuses the
// request.
func (d grantArbiter) considerRequest() {
	q := &d.c.Request
	if d.c.RequestRev == 0 {
		d.handover.forget()
		return
	}
	if q.Term < d.lock.term {
		if d.lock.promotionRev == 0 {
			return // the request may have started this term; if so, it is answered when the term is recorded
		}
		d.store.answer(AnswerRefused, "the request was submitted in an earlier term")
		return
	}
	progress := d.handover.track()
	if d.handover.vetoed() {
		progress.refuseVetoed()
		return
	}
	if q.Kind > RequestFailover {
		d.prepareFollow(q, progress)
		return
	}
	target, reason := switchTarget(d.c, &d.in.View.Obs, *q, d.in.Policy)
	switch {
	case reason == ReasonEligible:
		d.handover.setTarget(target)
		d.handover.prepare(q)
	case reason.waits():
		progress.refuseIfExpired(refusal(target, reason))
	default:
		d.store.answer(AnswerRefused, refusal(target, reason))
	}
}
