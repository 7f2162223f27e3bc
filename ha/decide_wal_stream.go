// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// walStream tracks whether a standby receives WAL, and how far it lags.
type walStream struct {
	*round
	*walStreamState

	server   observer
	lock     leaderLock
	detector failureDetector

	publisher *publisherState
}

type walStreamState struct {
	interruptedSince Instant
	busyAt           Instant // latest observation in which no WAL could arrive yet
	lastLSN          LSN
	lastLSNSince     Instant
	upstreamAliveAt  Instant
	primaryBackAt    Instant // leadDown while the primary's server is down
	promotingTerm    Term    // the term whose promotion this member saw in progress
	primaryStatusRev dcs.Revision
	primaryStatusAt  Instant
	caughtUpAt       Instant
}

// restartTimers resets the timers so that a new standby has the full timeout to connect.
// A failed election does not restart the time without WAL. Otherwise a standby that starts one
// election after another would never rejoin.
func (ws *walStream) restartTimers() {
	if ws.state != StateElecting || !ws.electionLeftPrimary() {
		ws.interruptedSince = ws.now
	}
}

// electionLeftPrimary reports whether this member has received no WAL since it took part in an
// election against a primary that still serves.
func (ws *walStream) electionLeftPrimary() bool {
	return ws.interruptedSince != 0 && ws.detector.electionTerm == ws.c.Reign.Term && needsPromises(ws.c) && ws.holderServes()
}

// rejoinDue returns when a standby that receives no WAL rejoins. After an election it has until
// its next suspicion to reconnect.
func (ws *walStream) rejoinDue() Instant {
	due := ws.notStreamingSince().Add(ws.set.RejoinAfter)
	if ws.electionLeftPrimary() {
		return max(due, ws.since.Add(ws.set.SuspectAfter))
	}
	return due
}

// noteFollowBegun clears the pending reconnect request (primaryBackAt) once the server has been told
// to reconnect.
func (ws *walStream) noteFollowBegun() { ws.primaryBackAt = 0 }

// noteFollowEnded restarts the timeout for receiving WAL after the server has switched to a new
// upstream.
func (ws *walStream) noteFollowEnded() {
	if !ws.electionLeftPrimary() {
		ws.interruptedSince = ws.now
	}
}

// absorbPing keeps excluding the time in which logins were rejected, once a login succeeds.
func (ws *walStream) absorbPing(o *Outcome) {
	admitted := o.Result == ResultDone && o.Admitted
	if admitted && ws.interruptedSince != 0 && ws.detector.answeredTerm == ws.detector.pingedTerm {
		ws.interruptedSince = max(ws.interruptedSince, ws.detector.refusedAt())
	}
}

// learn tracks whether WAL arrives. It requires a fresh observation.
func (ws *walStream) learn() {
	o := &ws.in.View.Obs
	switch {
	case ws.state != StateStandby:
		ws.lastLSN, ws.lastLSNSince = 0, 0
	case o.LSN != ws.lastLSN || ws.lastLSNSince == 0:
		ws.lastLSN, ws.lastLSNSince = o.LSN, ws.in.View.ObsBegan
	}
	ws.interruptedSince = ws.observedSince(ws.interruptedSince, !o.Streaming || ws.receivesNothing() || o.NeedsRestart)
	if ws.set.Arbitration.awaitsMajority(o) || (o.Recovering && !o.NeedsRestart) { // no WAL can arrive yet
		ws.busyAt = ws.in.View.ObsBegan
	}
	if o.Streaming && !ws.cascades() && (ws.state == StateStandby || ws.state == StateElecting) {
		ws.upstreamAliveAt = max(ws.upstreamAliveAt, ws.in.View.ObsBegan.Add(-o.Silent))
	}
}

// notePrimaryBack tracks a restart of the primary's server until this member has resumed streaming.
func (ws *walStream) notePrimaryBack() {
	o := &ws.in.View.Obs
	switch lead := ws.lock.leader(); {
	case ws.state != StateStandby || lead == nil || !ws.c.Reign.Promoted || o.Upstream != lead.Name:
		ws.primaryBackAt = 0
	case !lead.Status.Running:
		ws.primaryBackAt = leadDown
	case ws.primaryBackAt == leadDown && lead.Status.Writable:
		ws.primaryBackAt = ws.now
		ws.server.observeNow() // to see whether this member streams again
	case ws.primaryBackAt > 0 && ws.server.fresh() && ws.in.View.ObsBegan >= ws.primaryBackAt && o.Streaming:
		ws.primaryBackAt = 0
	}
}

// receivesNothing reports whether a standby that appears to be streaming receives nothing. There are
// two cases. In the first, its WAL has not grown since the last observation, although the upstream
// had more. In the second, it was not receiving before, and it still has no WAL from the latest
// timeline.
//
// This happens when the receiver keeps connecting and being rejected, because its WAL diverged at
// an earlier fork or the upstream has removed the next segment. The receiver's state depends on the
// moment of observation, and polling may be in step with its retries, so one cannot rely on
// eventually observing the failure.
func (ws *walStream) receivesNothing() bool {
	o, r := &ws.in.View.Obs, &ws.c.Reign
	observedTwice := ws.lastLSNSince != 0 && ws.in.View.ObsBegan > ws.lastLSNSince
	termHasUpstream := r.Promoted || r.Main
	if !observedTwice || o.Timeline == 0 || !termHasUpstream || ws.lock.leader() == nil {
		return false
	}
	up, newest := ws.c.Member(o.Upstream), r.Timeline
	if r.Main { // the main standby follows the timelines of the other cluster's primaries
		newest = max(newest, ws.lock.leader().Status.Timeline)
	}
	stuckOnOldTimeline := ws.interruptedSince != 0 && o.Timeline < newest && !ws.set.Arbitration.delaysTimeline()
	return stuckOnOldTimeline || (up != nil && up.Status.LSN > o.LSN && up.Status.Timeline >= o.Timeline)
}

// notePromotion gives a standby time to connect after a long promotion. The new primary's server
// may have been down for most of the promotion, and no WAL was expected yet. The silence during
// that time must not trigger an election or a rejoin.
func (ws *walStream) notePromotion() {
	r := &ws.c.Reign
	ended := r.Promoted && ws.promotingTerm == r.Term
	ws.promotingTerm = 0
	if !r.Promoted {
		ws.promotingTerm = r.Term
	}
	if !ended || ws.state != StateStandby || ws.set.Arbitration.databaseElects() || ws.interruptedSince == 0 {
		return
	}
	ws.interruptedSince = max(ws.interruptedSince, ws.now.Add(-ws.set.RejoinAfter/2))
	if heard := ws.now.Add(-ws.set.SuspectAfter / 2); ws.detector.heardAt < heard && needsPromises(ws.c) {
		ws.detector.excuseSilence(heard)
		ws.primaryBackAt = ws.now // treat this like a restart of the primary's server
		ws.server.observeNow()
	}
}

// leadDown is the value of primaryBackAt while the server of the primary is down.
const leadDown Instant = -1

// interruptedTooLong reports whether this member has received no WAL for a long time, although
// there is a primary. It is false while there is no primary.
func (ws *walStream) interruptedTooLong() bool {
	if !oneOf(ws.state, StateStandby, StateRebuilding) || ws.interruptedSince == 0 || ws.lock.leader() == nil || !ws.c.Reign.Promoted {
		return false
	}
	return ws.reached(ws.interruptedSince.Add(ws.set.RejoinAfter))
}

// noteLag tracks when this member last had all WAL that the primary had reported.
func (ws *walStream) noteLag() {
	old, o := ws.c.Member(ws.c.Reign.Holder), &ws.in.View.Obs
	if ws.c.Reign.Promoted && ws.c.Reign.Holder == ws.in.Self.Name {
		// A primary has no lag, so forget any lag from its time as a standby.
		ws.primaryStatusRev = 0
		ws.primaryStatusAt = 0
		ws.caughtUpAt = 0
	}
	if old == nil || old.Name == ws.in.Self.Name || !ws.c.Reign.Promoted || old.Status.Timeline < ws.c.Reign.Timeline {
		return
	}
	if old.StatusRev > ws.primaryStatusRev {
		ws.primaryStatusRev, ws.primaryStatusAt = old.StatusRev, ws.now
	}
	if ws.server.fresh() && (position{o.Timeline, o.LSN}).compare(old.position()) >= 0 {
		ws.caughtUpAt = ws.now
	}
}

// lags reports whether this member is more than MaxLag behind the primary. The primary reports its
// position once per heartbeat. A healthy standby reaches that position by its next observation, so
// only a member that has not caught up for two heartbeats is really behind. The member counts as
// lagging until it is within half of MaxLag, so that the synchronous set does not flap.
func (ws *walStream) lags() bool {
	old := ws.c.Member(ws.c.Reign.Holder)
	o := &ws.in.View.Obs
	limit := ws.set.MaxLag
	if old == nil || !ws.c.Reign.Promoted {
		return false
	}
	if ws.set.Durability.K == 0 && !ws.c.has(func(m *Member) bool { return m.Status.Tags.Cascade }) {
		return false // only synchronous sets and cascade standbys use the flag
	}
	if ws.publisher.published.Lags {
		limit /= 2
	}
	return o.LSN.Behind(old.Status.LSN) > limit && ws.now.Sub(ws.caughtUpAt) > 2*ws.set.Heartbeat
}

// lagTime returns the interval between the last moment at which this member was caught up and the
// primary's last report. It returns MaxLimit if that is unknown.
func (s *walStreamState) lagTime() time.Duration {
	switch {
	case s.primaryStatusRev == 0:
		return 0 // there was no primary
	case s.caughtUpAt == 0:
		return MaxLimit
	default:
		return max(s.primaryStatusAt.Sub(s.caughtUpAt), 0)
	}
}

func (m *Machine) lagTime() time.Duration {
	s := walStreamState{primaryStatusRev: m.ToldRev, primaryStatusAt: m.ToldAt, caughtUpAt: m.EvenAt}
	return s.lagTime()
}

// notStreamingSince returns the start of the period in which a standby could have streamed but did
// not. Time spent replaying its own WAL does not count, because a restart would only repeat the
// replay. Neither does time in which the primary rejected it, because a rejoin would be rejected
// too.
func (ws *walStream) notStreamingSince() Instant {
	return max(ws.interruptedSince, ws.busyAt, ws.detector.refusedAt())
}
