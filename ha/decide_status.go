// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"time"

	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file builds the status that a node publishes for its member. The decider fills in the fields
// that all arbitration modes share, and each mode's arbiter adds the rest.

// status builds the status that this node publishes for its member.
func (d *decider) status() MemberStatus {
	s := d.in.Self
	st := MemberStatus{
		Instance:    s.Instance,
		Address:     s.Address,
		Tags:        s.Tags,
		State:       d.state,
		Problem:     d.problem,
		ProblemCode: d.problemCode,
		Guarded:     d.watchdog.armed(),
		HasGuard:    s.HasWatchdog,
		Health:      d.in.View.Health,
		Peer:        s.Peer,
		WritesFor:   d.writes.writesFor(),
		SignLasts:   d.writes.publishedSignLifetime(),
		ShortSign:   d.writes.publishedShortSign(),
		Warnings:    d.warnings.Active,
	}
	st.QualifiedNames, st.CustomPolicy = s.CanQualify, s.CustomPolicy
	st.ManagerVersion, st.EmbeddedStore = s.Version, s.EmbeddedStore
	st.CanHalt, st.CanHaltAnyMode = s.CanHalt, s.CanHaltAnyMode
	st.DataCheck, st.Work = d.in.View.Obs.DataCheck, d.in.View.Work
	if d.retriesRejoin() {
		st.Problem += earlierAttempt
	}
	st.StoreVoters = StoreVoters{Fences: d.in.View.StoreVoters.Fences, FenceTimeout: d.in.View.StoreVoters.FenceTimeout}
	if oneOf(d.state, StatePrimary, StateLeading, StateMainStandby) { // a change of a standby's status would restart an election
		st.StoreVoters = d.in.View.StoreVoters
	}
	st.Reached = d.wal.unshownReached()
	st.Saves, st.Forked = s.CanSave, d.c.onFork(d.savedRecords())
	showsItsEnd := d.in.View.ObsKnown && d.in.View.Obs.knowsEndOfWAL() && d.wal.shortAsPrimary() == 0
	if r := &d.c.Reign; r.Holder == s.Name && r.Promoted && d.c.elects() && !showsItsEnd {
		st.LastLed = lastKnown(d.c)
	}
	if !d.in.View.ObsKnown {
		d.addModeStatus(&st)
		return st
	}
	d.addServerStatus(&st)
	d.addModeStatus(&st)
	st.addProblem(cause.Watchdog, d.watchdog.lastError)
	return st
}

// addServerStatus adds what the latest observation shows.
func (d *decider) addServerStatus(st *MemberStatus) {
	o, s := &d.in.View.Obs, d.in.Self
	if o.Storage != nil {
		st.Storage = *o.Storage
	}
	st.Role = o.Role
	st.Data = o.Data
	st.Running = o.Running
	st.Writable = o.Writable
	st.Streaming = o.Streaming
	st.Upstream = o.Upstream
	st.SystemID = o.SystemID
	st.PendingRestart = o.PendingRestart
	st.Reinit = d.jobStatus.discardsData()
	st.Restarting = d.jobStatus.restarting()
	st.Capacity, st.Configured = o.Capacity, o.Configured
	st.LogicalSlots = o.LogicalSlots
	st.Admits = o.Admits
	st.ForeignTimeline = o.ForeignTimeline
	st.Timeline = o.Timeline
	st.LSN = o.LSN
	st.Applied = o.Applied
	st.Unfit = o.Unfit
	st.Origin = o.origin()
	st.Untaken = o.Untaken
	st.RecoveryTime = o.RecoveryTime
	if d.c.numbered() && d.recovery.hasSaved() && d.c.unknownTimeline(o.SystemID, o.Timeline) {
		st.Forked = true
	}
	st.Backups = o.Backups
	st.ServerProduct, st.ServerVersion = o.ServerProduct, o.ServerVersion
	st.Backlog = o.Backlog
	st.Usage = o.Usage
	st.Copy = o.Copy
	d.wal.voteAsElected(st)
	st.Short = d.wal.short()
	if o.ConfirmedByOther != 0 {
		st.Problem, st.ProblemCode = o.Problem, o.ProblemCode // it is also the cause of a blocked election
	} else if st.Short != 0 && confirming(d.c.Rules) && !st.ShortVotes {
		st.addProblem(cause.LostWAL, lostWALText(st.Short))
	}
	if st.ProblemCode == cause.UpstreamFailed && oneOf(o.ProblemCode, cause.ControlFile, cause.OtherRelease) {
		st.ProblemCode = o.ProblemCode // the reason why the action keeps failing
	}
	st.addProblem(o.problemCode(), serverProblem(&d.flights[LaneEngine], o))
	st.addProblem(cause.ServerNotTaken, s.problem(o))
	if st.Unfit != "" && o.ProblemCode != cause.ReplayDelayed {
		code := cause.ServerUnfit
		if o.Problem == "" && st.Unfit == o.Unfit {
			code = cmp.Or(o.ProblemCode, code)
		}
		st.addProblem(code, cannotLead+st.Unfit)
	}
	if withdrawn := o.DataCheck.Unfit == "" || o.DataCheck.IndexesOnly; withdrawn && o.Unfit != "" && st.Unfit == o.Unfit {
		st.UnfitFor = o.UnfitFor
	}
	st.Unfit = cmp.Or(st.Unfit, o.DataCheck.Unfit) // not a Problem, because the check has its own alarms
	if d.state == StateStandby && !s.Tags.Cascade {
		st.Lags = d.stream.lags()
	}
	if s.Tags.Cascade {
		m := d.cascade.CascadeMemory
		st.Parent = m.Parent
		st.ParentWhy = m.Why
		st.ParentSince = m.Wall
		st.addProblem(cause.OnlyCascade, onlyCascadeLeft(d.c, s.Name, &s.Tags))
	}
}

// myself returns this member's record, updated with the node's current knowledge.
func (d *decider) myself() *Member {
	m, o := Member{Name: d.in.Self.Name}, &d.in.View.Obs
	if me := d.c.Member(d.in.Self.Name); me != nil {
		m = *me
	}
	s := &m.Status
	s.Tags = d.in.Self.Tags
	s.State = d.state
	s.Health = d.in.View.Health
	s.Unfit = cmp.Or(o.Unfit, o.DataCheck.Unfit)
	s.Data = o.Data
	s.Running = o.Running
	s.LSN = o.LSN
	s.Timeline = o.Timeline
	s.Untaken = o.Untaken
	return &m
}

// observationInterval returns the observation interval: one heartbeat, or less while a change must be
// detected sooner.
func (d *decider) observationInterval() time.Duration {
	const soon, usual = 20 * time.Millisecond, 200 * time.Millisecond
	r, every := &d.c.Reign, d.commits.observeInterval(d.set.Heartbeat)
	if w, ok := d.detector.pollInterval(); ok {
		every = min(every, w)
	}
	if g := d.set.Durability.Degrade; g != 0 && d.state == StatePrimary {
		every = min(every, max(g/10, usual)) // poll often enough to notice promptly when too few standbys keep up
	}
	if d.writes.needsReplies() {
		every = min(every, d.writes.replyInterval())
	}
	// Observe a switchover target more often, because writes are blocked until it has received the
	// remaining WAL.
	isTarget := d.state == StateElecting && d.candidacy.openSince != 0 && r.Released && r.To == d.in.Self.Name
	awaitsWAL := isTarget && d.in.View.Obs.LSN < r.End && d.now < d.candidacy.openSince.Add(d.set.ElectionWait)
	switch {
	case awaitsWAL, d.state == StatePrimary && d.syncSet.adoptedAt != 0:
		return min(every, soon)
	case !d.inTransition():
		return every
	}
	// The processes of a killed server usually disappear within milliseconds, and only then can the
	// server be started again. Poll quickly at first, then back off.
	since := max(d.server.downSince, d.server.silentSince)
	serves := d.set.Arbitration.managersElect() && (d.state == StatePrimary || d.state == StateStandby)
	if since == 0 || !serves || !d.idle(LaneEngine) { // an engine action is followed by an observation anyway
		return min(every, usual)
	}
	return min(every, max(d.now.Sub(since)/4, soon), usual)
}

// inTransition reports whether the server is changing state and should be observed more often.
func (d *decider) inTransition() bool {
	o := &d.in.View.Obs
	switch d.state {
	case StateStarting:
		return d.startup.unobservedSince != 0
	case StateElecting, StatePromoting:
		return true
	case StateStandby:
		return (d.lock.leader() != nil && !o.Streaming) || d.owesIndex()
	case StateMinority, StateHeld, StateJoining:
		return !d.c.Pause.Stopped || !d.stopper.stopped
	case StateMainStandby:
		return (!o.Streaming && d.remote.attachTo().Address != "") || d.handover.requestID != ""
	case StatePrimary:
		changesSync := d.syncSet.changeLSN != 0 || len(d.c.Rules) > 1
		return !o.responds() || d.handover.requestID != "" || changesSync
	}
	return false
}

// syncRecords opens the session, reloads the records when needed, and publishes the status.
func (d *decider) syncRecords() {
	if !d.idle(LaneStore) || d.session.lease == 0 {
		return
	}
	if !d.reached(d.store.retryAt) {
		return
	}
	switch {
	case d.store.stale() || (d.session.revision != 0 && !d.session.recordsLoaded):
		d.order(Action{Kind: ActLoad, Limit: d.set.StoreLimit})
	case d.session.revision == 0:
		d.session.open()
	case d.recovery.mustRefill(): // publishing would hide that the records are old
	default:
		d.publisher.publish(d.status(), d.owesIndex())
		d.publishMode()
	}
}

// checkAlarms updates the warnings that this member publishes.
func (d *decider) checkAlarms() {
	if d.in.Self.Monitors {
		d.commits.check()
		d.expireProblem()
		d.warnings.checkForgotten()
		d.warnings.checkOtherManager()
	}
	d.warnings.merge()
}
