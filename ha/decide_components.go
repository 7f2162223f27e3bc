// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file connects the components of a decision, and converts between their memory and [Machine].
//
// A component owns one part of the memory, and only its methods assign that part. Its struct lists
// all that it can reach: the shared [round], its own state, the components that it calls (by value),
// and the state of others that it only reads (by pointer). Calls between components form no cycle.
//
// The components hold one another by value, and point only into one [decisionMemory]. This keeps a whole
// decision on the stack.

// decider has all components of a decision. It and the arbiters, which embed it, have no state of
// their own except the memory of the modes: they choose what happens next, and pass each event to the
// components that it concerns.
type decider struct {
	*round

	server    observer
	store     storeWriter
	session   session
	lock      leaderLock
	detector  failureDetector
	stream    walStream
	engine    engineControl
	hook      hookCaller
	candidacy candidacy
	wal       walPosition
	syncSet   syncKeeper
	watchdog  watchdogKeeper
	promotion promotion
	writes    writeClaim
	publisher publisher
	stopper   stopper
	demotion  demotion
	remote    remoteCluster
	drain     drainer
	handover  handover
	jobStatus jobStatus
	data      dataClassifier
	job       memberJob
	warnings  warner
	rejoin    rejoiner
	startup   startup
	pledges   pledgeKeeper
	cascade   parentChooser
	commits   commitMonitor
	recovery  storeRecovery
	takeOver  takeOverTracker

	groupMemory   *GroupMemory
	storageMemory *StorageMemory
}

// connect builds the components, each after those that it calls.
func connect(m *decisionMemory) (d decider) {
	r := &m.round
	d.round = r
	d.groupMemory = &m.group
	d.storageMemory = &m.storage
	d.server = observer{r, &m.server, &m.session}
	d.store = storeWriter{r, &m.store, &m.watchdog}
	d.session = session{r, &m.session, d.store, &m.lock, &m.stopper, &m.pledges}
	d.lock = leaderLock{r, &m.lock, d.store, d.session, &m.stream, &m.candidacy, &m.promotion, &m.publisher, &m.pledges}
	d.detector = failureDetector{r, &m.detector, d.server, &m.publisher, &m.rejoin, &m.stream}
	d.stream = walStream{r, &m.stream, d.server, d.lock, d.detector, &m.publisher}
	d.engine = engineControl{r, &m.engine, d.server, &m.demotion, &m.job, &m.startup, &m.wal}
	d.hook = hookCaller{r, &m.hook}
	d.candidacy = candidacy{r, &m.candidacy, d.store, d.lock, d.detector, &m.session, &m.engine, &m.hook, &m.publisher}
	d.wal = walPosition{r, &m.wal, d.server, &m.lock, &m.promotion}
	d.syncSet = syncKeeper{r, &m.syncSet, d.store, d.lock}
	d.watchdog = watchdogKeeper{r, &m.watchdog, d.server, d.session, d.syncSet, &m.lock, &m.promotion, &m.stopper}
	d.promotion = promotion{r, &m.promotion, d.server, d.lock, d.engine, d.hook, d.wal, d.syncSet, d.watchdog, &m.rejoin}
	d.writes = writeClaim{r, &m.writes, d.session, d.lock, &m.publisher}
	d.publisher = publisher{r, &m.publisher, d.server, d.store, d.session, d.lock}
	d.stopper = stopper{r, &m.stopper, d.server, d.lock, &m.session, &m.demotion, &m.remote, &m.handover, &m.job}
	d.demotion = demotion{r, &m.demotion, &m.server, &m.watchdog}
	d.remote = remoteCluster{r, &m.remote, d.server, &m.session, &m.lock, &m.stream, &m.candidacy}
	d.drain = drainer{r, &m.drain, d.server, &m.job}
	d.handover = handover{r, &m.handover, d.server, d.store, d.lock, d.hook, d.remote, d.drain}
	d.jobStatus = jobStatus{r, &m.stopper, &m.job}
	d.data = dataClassifier{r, d.server, d.jobStatus}
	d.job = memberJob{r, &m.job, d.server, d.store, d.lock, d.engine, d.publisher, d.stopper, d.jobStatus, d.data, d.drain, &m.candidacy}
	d.warnings = warner{r, &m.warnings, &m.session}
	d.rejoin = rejoiner{r, &m.rejoin, d.server, d.warnings, &m.job}
	d.startup = startup{r, &m.startup, &m.session}
	d.pledges = pledgeKeeper{r, &m.pledges, d.server, d.session, d.lock}
	d.cascade = parentChooser{r, &m.cascade, d.stream}
	d.commits = commitMonitor{r, &m.warnings.Commits, d.lock, d.jobStatus, d.warnings, &m.stream}
	d.recovery = storeRecovery{r, &m.recovery, d.server, d.store, d.session, d.lock, d.engine,
		d.jobStatus, d.warnings, &m.promotion, &m.publisher, &m.remote, &m.rejoin, &m.startup}
	d.takeOver = takeOverTracker{r, &m.takeOver}
	return d
}

// decisionMemory is a [Machine] during a decision, divided by owner. Machine itself cannot be divided,
// because its fields and its JSON form are part of the API.
type decisionMemory struct {
	round     round
	server    observerState
	store     storeWriterState
	session   sessionState
	lock      leaderLockState
	detector  failureDetectorState
	stream    walStreamState
	engine    engineControlState
	hook      hookCallerState
	candidacy candidacyState
	wal       Reached
	syncSet   syncKeeperState
	watchdog  watchdogKeeperState
	promotion promotionState
	writes    writeClaimState
	publisher publisherState
	stopper   stopperState
	demotion  demotionState
	remote    remoteClusterState
	drain     DrainMemory
	handover  handoverState
	job       Job
	warnings  WarningMemory
	rejoin    rejoinerState
	startup   startupState
	pledges   PledgeMemory
	cascade   CascadeMemory
	recovery  storeRecoveryState
	takeOver  takeOverTrackerState
	group     GroupMemory
	storage   StorageMemory
}

// load prepares the memory for a decision.
func (s *decisionMemory) load(in *Input) {
	r := &s.round
	r.in = in
	r.now = in.Now
	r.c = in.View.Cluster
	r.wake = never
	if r.c == nil {
		r.c = &noCluster
	}
	r.set = r.c.settingsOr(in.Self.Defaults)
	s.transfer(&in.Machine, fromMachine)
	if r.problem != "" && r.problemCode == "" {
		r.problemCode = formerProblemCode(&in.Machine)
	}
}

type direction bool

const (
	fromMachine direction = false
	toMachine   direction = true
)

func move[T any](dir direction, own, stored *T) {
	if dir == toMachine {
		own, stored = stored, own
	}
	*own = *stored
}

// transfer copies every field. It also serves as the list of which component owns which field of
// Machine, and under which name.
func (s *decisionMemory) transfer(m *Machine, dir direction) {
	move(dir, &s.round.state, &m.State)
	move(dir, &s.round.since, &m.Since)
	move(dir, &s.round.lastAction, &m.Seq)
	move(dir, &s.round.flights, &m.Flights)
	move(dir, &s.round.problem, &m.Problem)
	move(dir, &s.round.problemCode, &m.ProblemCode)
	move(dir, &s.server.validFrom, &m.ObsAfter)
	move(dir, &s.server.dueAt, &m.ObserveAt)
	move(dir, &s.server.downSince, &m.DownSince)
	move(dir, &s.server.silentSince, &m.SilentSince)
	move(dir, &s.server.exitedAt, &m.FellAt)
	move(dir, &s.store.needsReload, &m.NeedLoad)
	move(dir, &s.store.awaitedRev, &m.Wrote)
	move(dir, &s.store.retryAt, &m.StoreAt)
	move(dir, &s.store.conflictsUntil, &m.Conflicts)
	move(dir, &s.session.lease, &m.Lease)
	move(dir, &s.session.ttl, &m.LeaseTTL)
	move(dir, &s.session.margin, &m.LeaseMargin)
	move(dir, &s.session.requestedTTL, &m.AskedTTL)
	move(dir, &s.session.requestedMargin, &m.AskedMargin)
	move(dir, &s.session.renewedAt, &m.LeaseSent)
	move(dir, &s.session.renewalDue, &m.RenewAt)
	move(dir, &s.session.renewalTriedAt, &m.RenewSent)
	move(dir, &s.session.revision, &m.SessionRev)
	move(dir, &s.session.nameTakenSince, &m.NameTaken)
	move(dir, &s.session.recordsLoaded, &m.Loaded)
	move(dir, &s.session.revoked, &m.Revoked)
	move(dir, &s.lock.revision, &m.GrantRev)
	move(dir, &s.lock.term, &m.Term)
	move(dir, &s.lock.requestedTerm, &m.Taking)
	move(dir, &s.lock.reread, &m.Confirmed)
	move(dir, &s.lock.rereadAt, &m.ConfirmAt)
	move(dir, &s.lock.takenAt, &m.TookAt)
	move(dir, &s.lock.verifiedAt, &m.OwnAt)
	move(dir, &s.lock.promotionRev, &m.ReignRev)
	move(dir, &s.lock.quorumMode, &m.Quorum)
	move(dir, &s.lock.requestedQuorumMode, &m.AskedQuo)
	move(dir, &s.lock.released, &m.GaveBack)
	move(dir, &s.lock.releasedRev, &m.GaveRev)
	move(dir, &s.lock.resumed, &m.Resumed)
	move(dir, &s.lock.behind, &m.Behind)
	move(dir, &s.lock.history, &m.Took)
	move(dir, &s.detector.heardAt, &m.Heard)
	move(dir, &s.detector.streamWatched, &m.Watched)
	move(dir, &s.detector.pingedTerm, &m.Asked)
	move(dir, &s.detector.nextPingAt, &m.AskAt)
	move(dir, &s.detector.answeredAt, &m.Seen)
	move(dir, &s.detector.answeredTerm, &m.SeenTerm)
	move(dir, &s.detector.portClosedAt, &m.PortClosed)
	move(dir, &s.detector.rejectedEverywhere, &m.Shared)
	move(dir, &s.detector.loginAccepted, &m.Admitted)
	move(dir, &s.detector.electionTerm, &m.Doubt)
	move(dir, &s.stream.interruptedSince, &m.DrySince)
	move(dir, &s.stream.busyAt, &m.ReadAt)
	move(dir, &s.stream.lastLSN, &m.DryLSN)
	move(dir, &s.stream.lastLSNSince, &m.StillSince)
	move(dir, &s.stream.upstreamAliveAt, &m.Sign)
	move(dir, &s.stream.primaryBackAt, &m.Back)
	move(dir, &s.stream.promotingTerm, &m.Awaited)
	move(dir, &s.stream.primaryStatusRev, &m.ToldRev)
	move(dir, &s.stream.primaryStatusAt, &m.ToldAt)
	move(dir, &s.stream.caughtUpAt, &m.EvenAt)
	move(dir, &s.engine.failures, &m.Fails)
	move(dir, &s.engine.retryAt, &m.EngineAt)
	move(dir, &s.engine.detached, &m.Detached)
	move(dir, &s.engine.startingDetached, &m.Bare)
	move(dir, &s.engine.serverTouched, &m.Touched)
	move(dir, &s.hook.approved, &m.Hooked)
	move(dir, &s.hook.veto, &m.Veto)
	move(dir, &s.hook.vetoes, &m.Vetoes)
	move(dir, &s.candidacy.openSince, &m.FreeSince)
	move(dir, &s.candidacy.term, &m.FreeTerm)
	move(dir, &s.candidacy.operatorRev, &m.FreeMark)
	move(dir, &s.candidacy.able, &m.Able)
	move(dir, &s.candidacy.ableSince, &m.AbleSince)
	move(dir, &s.wal, &m.Reached)
	move(dir, &s.syncSet.changeLSN, &m.SyncLSN)
	move(dir, &s.syncSet.requestedAsync, &m.AskedAsync)
	move(dir, &s.syncSet.asyncUnanswered, &m.Loose)
	move(dir, &s.syncSet.setUncertain, &m.SyncDoubt)
	move(dir, &s.syncSet.replacedRulesRev, &m.RulesAsked)
	move(dir, &s.syncSet.rulesUnanswered, &m.RulesDoubt)
	move(dir, &s.syncSet.adoptedAt, &m.Adopted)
	move(dir, &s.syncSet.lackingSince, &m.LackSince)
	move(dir, &s.syncSet.degraded, &m.Degraded)
	move(dir, &s.syncSet.degradedK, &m.DegradedK)
	move(dir, &s.syncSet.degradedWall, &m.DegradedWall)
	move(dir, &s.watchdog.device, &m.Guard)
	move(dir, &s.watchdog.timeout, &m.GuardSpan)
	move(dir, &s.watchdog.fedAt, &m.FedAt)
	move(dir, &s.watchdog.feedRetryAt, &m.FeedAt)
	move(dir, &s.watchdog.armRetryAt, &m.ArmAt)
	move(dir, &s.watchdog.armFailures, &m.ArmTries)
	move(dir, &s.watchdog.lastError, &m.GuardWhy)
	move(dir, &s.watchdog.disarmUnanswered, &m.GuardDoubt)
	move(dir, &s.watchdog.setForExit, &m.Parting)
	move(dir, &s.promotion.done, &m.Promoted)
	move(dir, &s.promotion.failed, &m.PromoFail)
	move(dir, &s.promotion.attempts, &m.Tries)
	move(dir, &s.promotion.startLSN, &m.Start)
	move(dir, &s.promotion.replayLSN, &m.Applied)
	move(dir, &s.promotion.replayAdvancedAt, &m.AppliedAt)
	move(dir, &s.promotion.retryAt, &m.TakeAt)
	move(dir, &s.promotion.fenced, &m.Fences)
	move(dir, &s.promotion.fenceError, &m.FenceWhy)
	move(dir, &s.writes.hush, &m.HushFor)
	move(dir, &s.writes.hushUntil, &m.Hush)
	move(dir, &s.writes.vouchedAt, &m.VouchedAt)
	move(dir, &s.writes.writableAt, &m.AnsweredAt)
	move(dir, &s.writes.successor, &m.Successor)
	move(dir, &s.publisher.published, &m.Published)
	move(dir, &s.publisher.sent, &m.Publishing)
	move(dir, &s.publisher.publishedAt, &m.PublishedAt)
	move(dir, &s.publisher.revision, &m.PublishedRev)
	move(dir, &s.publisher.promisedTerm, &m.Promised)
	move(dir, &s.publisher.writesFor, &m.WritesFor)
	move(dir, &s.publisher.verifiesGrant, &m.AskedOwn)
	move(dir, &s.stopper.mode, &m.StopMode)
	move(dir, &s.stopper.retryAt, &m.StopAt)
	move(dir, &s.stopper.stopped, &m.Stopped)
	move(dir, &s.demotion.failure, &m.Failure)
	move(dir, &s.demotion.reason, &m.FailWhy)
	move(dir, &s.demotion.endLSN, &m.EndLSN)
	move(dir, &s.demotion.endExact, &m.EndExact)
	move(dir, &s.demotion.serverLost, &m.Lost)
	move(dir, &s.remote.source, &m.Source)
	move(dir, &s.remote.links, &m.Links)
	move(dir, &s.drain, &m.Drain)
	move(dir, &s.handover.target, &m.HandTo)
	move(dir, &s.handover.requestID, &m.HandID)
	move(dir, &s.handover.seenAt, &m.HandSince)
	move(dir, &s.handover.prepared, &m.HandReady)
	move(dir, &s.handover.preferredFitSince, &m.FitSince)
	move(dir, &s.handover.preferred, &m.FitMember)
	move(dir, &s.job, &m.Job)
	move(dir, &s.warnings, &m.Warnings)
	move(dir, &s.rejoin.needed, &m.NeedsRejoin)
	move(dir, &s.rejoin.done, &m.Rejoined)
	move(dir, &s.rejoin.source, &m.RejoinFrom)
	move(dir, &s.rejoin.hold, &m.Hold)
	move(dir, &s.startup.writableSince, &m.FirstSeen)
	move(dir, &s.startup.unobservedSince, &m.BlindSince)
	move(dir, &s.startup.wasStandby, &m.WasStandby)
	move(dir, &s.startup.stoppedWithManager, &m.Returns)
	move(dir, &s.pledges, &m.Pledge)
	move(dir, &s.cascade, &m.Cascade)
	move(dir, &s.recovery.lastSave, &m.Saved)
	move(dir, &s.takeOver.journal, &m.Shadow)
	move(dir, &s.takeOver.noteError, &m.NoteWhy)
	move(dir, &s.group, &m.Group)
	move(dir, &s.storage, &m.Storage)
}
