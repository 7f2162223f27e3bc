// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/internal/message/cause"

// promotion makes the server writable after this member has taken the grant.
type promotion struct {
	*round
	*promotionState

	server   observer
	lock     leaderLock
	engine   engineControl
	hook     hookCaller
	wal      walPosition
	syncSet  syncKeeper
	watchdog watchdogKeeper

	rejoin *rejoinerState
}

type promotionState struct {
	done             bool
	failed           bool
	attempts         int
	startLSN         LSN // end of the WAL before the promotion
	replayLSN        LSN
	replayAdvancedAt Instant
	retryAt          Instant // earliest time to take the grant again after a failure
	fenced           int     // how many members of Reign.ToFence are fenced
	fenceError       string
}

// begin resets everything that belonged to the previous promotion.
func (pr *promotion) begin() {
	pr.done = false
	pr.failed = false
	pr.attempts = 0
	pr.startLSN = pr.in.View.Obs.LSN
	pr.replayLSN = 0
	pr.replayAdvancedAt = 0
	pr.forgetFencing()
	pr.lock.beginPromotion()
	pr.engine.beginPromotion()
	pr.syncSet.beginPromotion()
	pr.watchdog.armWithoutDelay()
	pr.clearProblem()
	pr.hook.forgetApproval()
	if pr.state == StateStarting && pr.syncSet.adoptedAt != 0 { // an adopted primary is not promoted, so skip the hook
		pr.hook.approve(HookPromote)
	}
}

// advance calls the hook, fences, records the synchronous set, confirms the grant (R3), waits
// for the watchdog if one is needed, and promotes.
func (pr *promotion) advance() {
	o := &pr.in.View.Obs
	if (pr.failed && pr.mustDetach()) || pr.blockedByCycle() {
		if pr.engine.ready() {
			pr.order(Action{Kind: ActDetach, Limit: pr.set.StoreLimit * 5})
		}
		return
	}
	if pr.lock.blockedByPledge() {
		return // E2: even with the grant, wait until this member's pledge has expired
	}
	if pr.in.Self.HasHook && pr.hook.approved != HookPromote {
		if pr.idle(LaneEngine) && !pr.failed {
			pr.order(Action{Kind: ActHook, Hook: HookPromote, Term: pr.lock.term, Limit: pr.set.SwitchoverLimit})
		}
		return
	}
	if is := pr.fencing(); is != fencingDone {
		pr.fence(is)
		return
	}
	if !pr.engine.ready() || pr.done || pr.failed || o.Writable {
		return
	}
	sync, loose := pr.firstSyncSet()
	if wide := widened(pr.c.Rules, pr.in.Self.Name, sync, loose); wide != nil {
		if len(pr.c.Rules) == 0 && loose == "" && !o.Unserved { // the first primary of an existing database may have the only copy of earlier writes
			wide[0].Timeline, wide[0].LSN = o.Timeline, max(pr.startLSN, o.LSN) // includes WAL that it has yet to replay
		}
		pr.syncSet.commitRules(wide)
		return
	}
	if !pr.lock.confirmed() {
		pr.lock.confirm()
		return
	}
	if !pr.watchdog.allowsWrites() {
		return
	}
	pr.makeWritable(sync)
}

// makeWritable starts or promotes the server. All safety checks have passed; see advance.
func (pr *promotion) makeWritable(sync SyncSet) {
	o := &pr.in.View.Obs
	switch {
	case !o.Running && (pr.keepsTimeline() || pr.timelineCreated()) && o.Role == RolePrimary:
		pr.engine.start(Action{Mode: StartPrimary, Term: pr.lock.term, Sync: sync, Limit: pr.set.PromoteLimit})
	case !o.Running && pr.attempts >= promotionTries, o.Answers && pr.timelineCreated():
		pr.fail(cause.PromotionCrashes, "its server exited during every promotion attempt")
	case !o.Running:
		pr.engine.start(Action{Mode: StartStandby, Limit: pr.set.PromoteLimit})
	case o.Answers && o.Recovering && *pr.wal.Reached != (Reached{}) && pr.engine.serverTouched:
		pr.server.observeBy(pr.now.Add(pr.set.Heartbeat / 10)) // the server restarted, and must read its own WAL before its position is known
		pr.wakeAt(pr.server.dueAt)
	case o.Answers && pr.wal.lacksWhatItHad():
		pr.fail(cause.LostWAL, lostWALText(pr.wal.short()))
	case o.Answers:
		pr.startLSN = max(pr.startLSN, o.LSN)
		pr.attempts++
		pr.engine.promote(Action{Term: pr.lock.term, Timeline: pr.timeline(), LSN: pr.startLSN, Sync: sync, Limit: longLimit})
	}
}

// keepsTimeline reports whether a stopped primary resumes without a promotion. After a crash of its
// host, it may have lost WAL that no status shows yet. It then begins a new timeline, so that a standby
// with that WAL finds the fork instead of applying different WAL at the same positions.
func (pr *promotion) keepsTimeline() bool {
	mayHaveLostWAL := !pr.in.View.Obs.Clean && len(pr.c.Members) > 1 && pr.c.numbered()
	return pr.lock.resumed && !mayHaveLostWAL
}

// firstSyncSet returns the synchronous set with which the server becomes writable, and the member
// whose WAL that set may lack, if any.
func (pr *promotion) firstSyncSet() (SyncSet, MemberID) {
	k, loose := pr.set.Durability.K, MemberID("")
	if pr.c.Reign.Quorum {
		// Require a synchronous standby even if the settings have changed. Otherwise this server
		// could keep committing after the standbys have elected another primary.
		k = max(k, 1)
	}
	if len(pr.c.Rules) == 0 {
		loose = pr.formerWriter() // the former primary acknowledged writes without waiting for a standby
	}
	return wantedSync(pr.c, pr.in.Self.Name, k), loose
}

// absorb records the outcome of ActPromote. A short promotion has failed even if its outcome is
// otherwise uncertain.
func (pr *promotion) absorb(o *Outcome) {
	pr.done = pr.done || o.Result == ResultDone
	pr.failed = pr.failed || oneOf(o.Result, ResultFailed, ResultRefused) || o.Fault == FaultShortPromotion
	pr.wal.noteShortPromotion(o)
}

// complete reports whether the server is writable, and may be.
func (pr *promotion) complete() bool {
	return (pr.done || pr.server.writable()) && pr.watchdog.allowsWrites() && pr.fencing() == fencingDone
}

// mustGiveUp reports whether the promotion cannot succeed, so that the grant must be released.
func (pr *promotion) mustGiveUp() bool {
	failed := pr.failed && !pr.mustDetach()
	timedOut := pr.now >= pr.deadline() || pr.cannotResume()
	tooLateToVeto := pr.lock.resumed || pr.done || pr.inProgress(ActPromote)
	vetoed := pr.vetoedLocally() && !tooLateToVeto
	impossible := pr.rejoin.needed || pr.recordedAsRunning()
	return failed || timedOut || impossible || vetoed
}

// recordedAsRunning reports whether the term was recorded for a running primary that is now a standby.
// Such a term allows no new timeline: until it was recorded, it would look like a promotion by hand.
func (pr *promotion) recordedAsRunning() bool {
	r, o := &pr.c.Reign, &pr.in.View.Obs
	continues := pr.lock.resumed && r.Promoted && r.Term == pr.lock.term
	return continues && !pr.done && o.Answers && o.Role == RoleStandby
}

// cannotResume reports whether a resuming primary's server has failed to start for as long as a
// restart in place may take.
func (pr *promotion) cannotResume() bool {
	failing := pr.engine.failures > 1 && pr.server.fresh() && !pr.in.View.Obs.Running
	return pr.lock.resumed && failing && !pr.c.Paused() && pr.now >= pr.since.Add(pr.set.RestartLimit)
}

// deadline returns when the promotion times out. The timeout restarts whenever WAL replay makes
// progress.
func (pr *promotion) deadline() Instant {
	return max(pr.since, pr.replayAdvancedAt).Add(pr.set.PromoteLimit)
}

// noteReplay records when the replay position last advanced during a promotion.
func (pr *promotion) noteReplay() {
	o := &pr.in.View.Obs
	if pr.state != StatePromoting || !pr.in.View.ObsKnown || o.Applied <= pr.replayLSN {
		return
	}
	if pr.replayLSN != 0 {
		pr.replayAdvancedAt = pr.in.View.ObsBegan
	}
	pr.replayLSN = o.Applied
}

// fail abandons the promotion in progress, and reports why.
func (pr *promotion) fail(code, why string) {
	pr.failed = true
	pr.setProblem(code, why)
}

// delayRetry keeps this member from taking the grant again at once, because an immediate retry
// would fail the same way.
func (pr *promotion) delayRetry() {
	delay := pr.set.Heartbeat
	if pr.hook.veto != "" {
		delay = min(pr.set.Heartbeat<<min(pr.hook.vetoes, 10), pr.set.PromoteCoolDown)
	}
	pr.retryAt = pr.now.Add(delay)
}

func (pr *promotion) forgetFencing() { pr.fenced, pr.fenceError = 0, "" }

// vetoedLocally reports whether this member's own probe or server forbids its promotion now. The status
// that the other members see may be older.
func (pr *promotion) vetoedLocally() bool {
	now := Member{
		Known:      true,
		SessionRev: 1,
		Status:     MemberStatus{Data: DataPresent, Health: pr.in.View.Health, Unfit: pr.in.View.Obs.Unfit, Untaken: pr.in.View.Obs.Untaken},
	}
	return fitness{force: pr.c.forcedOn(pr.in.Self.Name)}.judge(&noCluster, &now) != ReasonEligible
}

// mustDetach reports whether a member whose promotion was vetoed must still detach from its
// upstream before it releases the grant. Other members already follow this member, and one of them
// may be this member's upstream. The member must detach even if it has no upstream now, because a
// pending ActFollow, possibly from before a manager restart, may still take effect.
func (pr *promotion) mustDetach() bool {
	o := &pr.in.View.Obs
	vetoed := pr.hook.veto != "" && !pr.engine.serverTouched && pr.engine.failures < 3
	mayBeAttached := !pr.server.fresh() || o.Upstream != "" || !pr.engine.detached
	return vetoed && o.Running && o.Role == RoleStandby && mayBeAttached
}

// blockedByCycle reports whether this member and its upstream follow each other while this member's
// promotion is delayed. The promotion may be waiting for the watchdog, or for a pledge to expire.
// If the promotion never happened, the cycle would remain (C2).
func (pr *promotion) blockedByCycle() bool {
	return (!pr.watchdog.allowsWrites() || pr.lock.blockedByPledge()) && pr.server.fresh() && pr.engine.feedsItself()
}

// timelineCreated reports whether a promotion has already created this term's timeline. The server
// must not be promoted twice: the second timeline would have a number reserved for a later term, or
// appear newer than the partner cluster's.
func (pr *promotion) timelineCreated() bool {
	return pr.attempts > 0 && pr.timeline() != 0 && pr.in.View.Obs.Timeline >= pr.timeline()
}

// promotionTries limits how many times a server may exit during its promotion. A retry is
// worthwhile because the engine may fix the cause when it restarts the server. If the server exits
// again, another member should become primary.
const promotionTries = 2

// formerWriter returns the member that may have acknowledged writes before this node's term without
// waiting for a standby. That is normally the previous holder. If it is uncertain whether that
// holder was ever promoted, an earlier holder may have been the last writer, and the election's
// verdict is unknown.
func (pr *promotion) formerWriter() MemberID {
	r := &pr.c.Reign
	holder, known := r.Former, r.Loss.Kind != LossUnknown
	if r.Term < pr.lock.term { // the cached records do not show this node's term yet
		holder, known = r.Holder, r.Promoted
	}
	if holder != "" && !known {
		return unknownPrimary
	}
	return holder
}

// timeline returns the timeline that a promotion in this node's term creates, or 0 to let the
// engine choose. Left to itself, a server picks the next timeline number that it has not seen. Two
// servers promoted in isolation would then pick the same number, and their WAL would be
// indistinguishable. Each term is assigned once (R2), so this number is unique.
func (pr *promotion) timeline() uint32 { return pr.c.timelineOf(pr.lock.term) }

// timelineOf returns the timeline that a term's promotion creates, or 0 if servers choose their
// own.
func (c *Cluster) timelineOf(term Term) uint32 {
	if c.Identity.Timeline == 0 {
		return 0
	}
	return c.Identity.Timeline + uint32(term)
}
