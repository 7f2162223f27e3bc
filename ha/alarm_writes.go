// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file implements how a manager detects that clients cannot commit. Nothing here influences a
// decision about roles: the result is only a warning.

const (
	// blockedAfter is how long commits must be blocked before the alarm is raised. A switchover or
	// a standby's reconnect normally finishes sooner.
	blockedAfter = 3 * time.Second
	// plannedGrace is how long a planned interruption of writes may last before its alarm is critical.
	plannedGrace = 15 * time.Second
	// firstCopyTimeout is how long the first standbys of a new database may take to copy it.
	firstCopyTimeout = 10 * time.Minute
	// maxObserveInterval is the longest interval between two observations of a primary,
	// so that a long heartbeat does not delay the alarm.
	maxObserveInterval = 5 * time.Second
)

// CommitMemory is the part of a [Machine] that detects blocked commits. A zero instant
// means that the condition does not hold.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type CommitMemory struct {
	// FailingSince is when the primary was first seen unable to commit, or when the
	// cluster was first seen without a primary.
	FailingSince Instant `json:"failingSince,omitempty"`
	// Unconfirmed is a WAL position that is still waiting for confirmation from enough synchronous
	// standbys. The primary had reached this position at the time UnconfirmedSince.
	Unconfirmed      LSN     `json:"unconfirmed,omitempty"`
	UnconfirmedSince Instant `json:"unconfirmedSince,omitempty"`
	// Waiting holds the value of [Observation].WaitingCommit. WaitingSince is the time at which that
	// value was first observed.
	Waiting      string  `json:"waiting,omitempty"`
	WaitingSince Instant `json:"waitingSince,omitempty"`
	// Replicated is true once this manager has seen replication work: its server was either streaming
	// as a standby, or had enough standbys as the primary.
	Replicated bool `json:"replicated,omitempty"`
	// FirstCopyAt is when the first standbys of a new database were last seen copying it.
	FirstCopyAt Instant `json:"firstCopyAt,omitempty"`
}

// blockedSince returns the earliest start time among the active conditions, or 0 if none is active.
func (m *CommitMemory) blockedSince() Instant {
	oldest := Instant(0)
	for _, t := range [...]Instant{m.FailingSince, m.UnconfirmedSince, m.WaitingSince} {
		if t != 0 && (oldest == 0 || t < oldest) {
			oldest = t
		}
	}
	return oldest
}

// track starts the timer of a condition when the condition holds, and clears it otherwise.
func track(since *Instant, holds bool, now Instant) {
	switch {
	case !holds:
		*since = 0
	case *since == 0:
		*since = now
	}
}

// commitMonitor warns when clients cannot commit.
type commitMonitor struct {
	*round
	*CommitMemory

	lock      leaderLock
	jobStatus jobStatus
	warnings  warner

	stream *walStreamState
}

// check raises and clears the warnings that clients cannot commit.
func (cm *commitMonitor) check() {
	blocked, noPrimary := Warning{Code: AlarmWritesBlocked}, Warning{Code: AlarmNoPrimary}
	if cm.state == StatePrimary || (cm.state == StateLeading && !cm.c.Pause.Stopped) {
		blocked = cm.checkCommits()
	} else {
		*cm.CommitMemory = CommitMemory{FailingSince: cm.FailingSince, Replicated: cm.Replicated || cm.in.View.Obs.Streaming}
		stepsDown := cm.state == StateDemoting && cm.c.Grant.Holder == cm.in.Self.Name && cm.c.FollowingRev == 0 && !cm.c.Pause.Stopped
		track(&cm.FailingSince, stepsDown || cm.lacksPrimary(), cm.primaryLostAt())
		switch {
		case cm.FailingSince == 0 || cm.now.Sub(cm.FailingSince) < blockedAfter:
		case stepsDown:
			blocked.Text, blocked.Transient = steppingDownText(cm.in.Self.Name), cm.FailingSince >= cm.since
		default:
			noPrimary.Text = fmt.Sprintf("%s: there is no primary; the last one was %s", blockedText, cm.c.Reign.lastPrimary())
			// A manager that has just started cannot know how long ago the handover began.
			noPrimary.Transient = cm.Replicated && cm.c.Reign.handsOver() && (cm.c.Reign.Released || !cm.c.Reign.Promoted)
		}
	}
	for _, w := range [...]Warning{blocked, noPrimary} {
		w.Transient = w.Transient && !cm.reached(max(cm.blockedSince(), cm.FirstCopyAt).Add(plannedGrace))
		cm.warnings.warnSince(w, cm.blockedSince())
	}
}

// trackFirstCopies notes whether a new database, which has never confirmed a commit, is waiting for
// standbys that are still being created. They then have plannedGrace to connect.
func (cm *commitMonitor) trackFirstCopies() {
	c := cm.c
	isNew := c.Reign.Term == 1 && !c.Identity.Used && !cm.Replicated
	overdue := time.Duration(cm.in.View.Wall-c.Reign.Wall) >= firstCopyTimeout
	usable, copying := 0, false
	for i := range c.Members {
		m := &c.Members[i]
		if m.Name != cm.in.Self.Name && m.couldConfirm() {
			usable++
			copying = copying || m.Status.getsData() || oneOf(m.Status.State, StateStarting, StateRebuilding)
		}
	}
	switch {
	case !isNew || overdue || usable < cm.in.View.Obs.Sync.K:
		cm.FirstCopyAt = 0
	case copying:
		cm.FirstCopyAt = cm.now
	}
}

// couldConfirm reports whether nothing is known to prevent a member from becoming a synchronous standby.
func (m *Member) couldConfirm() bool {
	excluded := m.Status.Tags.NeverSync || m.Status.Tags.Cascade
	return m.Alive() && !excluded && m.Status.Problem == ""
}

// handsOver reports whether the term has ended as planned, or has begun that way and is not over.
func (r *Reign) handsOver() bool {
	if r.Released {
		return r.Promoted && !r.Failed && !r.Lost && r.Failure == FailureNone
	}
	return oneOf(r.Cause, "switchover", "fail-back", "handed over") // stored values, which never change
}

// blockedWarning returns the warning of a primary that cannot commit.
func (cm *commitMonitor) blockedWarning() Warning {
	w := Warning{
		Code:      AlarmWritesBlocked,
		Text:      fmt.Sprintf("%s on %s: %s", blockedText, cm.in.Self.Name, cm.blockedCause()),
		Transient: cm.jobStatus.restarting(),
	}
	if cm.awaitsStandbys() {
		tookOver := cm.c.Reign.handsOver() && cm.now.Sub(cm.since) < plannedGrace
		expected := tookOver || cm.FirstCopyAt != 0
		w.ProblemCode, w.Transient = cause.AwaitsStandbys, w.Transient || expected || cm.c.traits().degrade != 0
	}
	return w
}

// primaryLostAt estimates when the primary was lost, given that the loss was detected just now. If
// the lease has expired, the loss happened well before now. The next primary inherits this time, so
// the alarm stays active if that primary cannot commit either.
//
// A lease can also be revoked, so the estimate is never earlier than the last sign of the primary. An engine that does
// not time its stream's silence gives no such sign, which matters only where a survivor revokes the lease of a fenced host.
func (cm *commitMonitor) primaryLostAt() Instant {
	if r := &cm.c.Reign; cm.c.GrantRev != 0 || !r.Promoted || r.Released || r.Quorum {
		return cm.now
	}
	v, lastRenewal := &cm.in.View, max(cm.now.Add(cm.set.Heartbeat-cm.set.TTL), 1)
	if untimed := v.Obs.Streaming && v.Obs.Silent == 0; untimed && !v.StoreVoters.Fences {
		return lastRenewal
	}
	return max(lastRenewal, cm.stream.upstreamAliveAt)
}

// lacksPrimary reports whether current records show that the cluster has lost its primary.
func (cm *commitMonitor) lacksPrimary() bool {
	c := cm.c
	if cm.in.View.StoreProblem != "" || c.FollowingRev != 0 || c.Reign.lastPrimary() == "" || c.Pause.Stopped {
		return false
	}
	if needsPromises(c) && c.Reign.Promoted {
		return suspected(c) // a primary without a lease keeps its role while its standbys follow it
	}
	return (c.GrantRev == 0 && cm.lock.leader() == nil) || !c.Reign.Promoted
}

// checkCommits returns the warning for this primary. It has no text if the primary can commit.
func (cm *commitMonitor) checkCommits() Warning {
	v := &cm.in.View
	o := &v.Obs
	serving := v.ObsKnown && o.Writable
	if !serving && v.ObsBegan < cm.since {
		return Warning{Code: AlarmWritesBlocked} // the observation is from before the promotion
	}
	confirmed := o.Closed || o.WritesRefused != "" || v.Health.Unwritable != "" // the engine or a probe has confirmed the failure
	track(&cm.FailingSince, !serving || confirmed || streamingStandbys(o) < o.Sync.K, v.ObsBegan)

	waits := serving && !o.Repeated && o.Sync.K > 0
	if !waits || covered(o.Sync, o.Receivers, min(cm.Unconfirmed, o.LSN)) {
		cm.Unconfirmed, cm.UnconfirmedSince = 0, 0
	}
	if waits && cm.UnconfirmedSince == 0 && !covered(o.Sync, o.Receivers, o.LSN) {
		cm.Unconfirmed, cm.UnconfirmedSince = o.LSN, v.ObsBegan
	}
	// If commits were blocked for another reason, the engine may still report a waiting commit after
	// that problem is resolved.
	otherCause := cm.FailingSince != 0 || (cm.UnconfirmedSince != 0 && v.ObsBegan.Sub(cm.UnconfirmedSince) >= blockedAfter)
	if otherCause || o.WaitingCommit != cm.Waiting {
		cm.Waiting, cm.WaitingSince = o.WaitingCommit, 0
	}
	track(&cm.WaitingSince, waits && !otherCause && cm.Waiting != "", v.ObsBegan)

	// Measure up to the last observation, not up to now: the condition may have ended since.
	lasted := cm.blockedSince() != 0 && v.ObsBegan.Sub(cm.blockedSince()) >= blockedAfter
	// A manager that has just started, for example after a power failure, cannot know how long the
	// standbys have been missing. It therefore gives them no grace period to reconnect.
	cm.Replicated = cm.Replicated || (serving && streamingStandbys(o) >= o.Sync.K)
	cm.trackFirstCopies()
	immediate := serving && (confirmed || !cm.Replicated)
	if !lasted && !immediate {
		return Warning{Code: AlarmWritesBlocked}
	}
	return cm.blockedWarning()
}

// observeInterval shortens the interval between observations of a primary, so that blocked commits
// are detected in time.
func (cm *commitMonitor) observeInterval(every time.Duration) time.Duration {
	switch {
	case cm.state != StatePrimary || !cm.in.Self.Monitors:
		return every
	case cm.blockedSince() != 0:
		return min(every, blockedAfter)
	}
	return min(every, maxObserveInterval)
}

// streamingStandbys counts the members of the synchronous set that stream from the server.
func streamingStandbys(o *Observation) int {
	n := 0
	for _, name := range o.Sync.Members {
		if streams(o, name) {
			n++
		}
	}
	return n
}

func streams(o *Observation, name MemberID) bool {
	return slices.ContainsFunc(o.Receivers, func(r Receiver) bool { return r.Member == name && r.Streaming })
}

// blockedCause says why the primary cannot commit.
func (cm *commitMonitor) blockedCause() string {
	v, o := &cm.in.View, &cm.in.View.Obs
	tooFew := streamingStandbys(o) < o.Sync.K
	switch {
	case !v.ObsKnown:
		return "the state of its server cannot be read"
	case !o.Writable && cm.c.Pause.Upgrade:
		return upgradeStopsServer
	case !o.Writable:
		return serverCause(o.Running, cm.jobStatus.restarting(), o.Unresponsive && cm.problem == "", cmp.Or(cm.problem, o.Problem))
	case o.Closed:
		return "its server admits no new connections"
	case o.WritesRefused != "":
		return o.WritesRefused
	case v.Health.Unwritable != "":
		return "its server cannot write (" + v.Health.Unwritable + ")"
	case tooFew && cm.c.standbysConvert():
		return upgradeAwaitsStandby
	case tooFew:
		return cm.missingStandbys()
	case cm.UnconfirmedSince == 0 || v.ObsBegan.Sub(cm.UnconfirmedSince) < blockedAfter:
		return "commits wait for a synchronous standby to apply them (synchronous_commit = remote_apply), and its replay is paused, delayed or slow"
	}
	var stalled []MemberID
	for _, name := range o.Sync.Members {
		if streams(o, name) && !covered(SyncSet{K: 1, Members: []MemberID{name}}, o.Receivers, cm.Unconfirmed) {
			stalled = append(stalled, name)
		}
	}
	return fmt.Sprintf("synchronous standbys are connected but do not confirm commits (%s)", display.Names(stalled))
}

// awaitsStandbys reports whether the primary itself works, so that the cause lies with its standbys.
func (cm *commitMonitor) awaitsStandbys() bool {
	v, o := &cm.in.View, &cm.in.View.Obs
	rejects := o.Closed || o.WritesRefused != "" || v.Health.Unwritable != ""
	return v.ObsKnown && o.Writable && !rejects
}

// missingStandbys describes a synchronous set in which too few standbys stream.
func (cm *commitMonitor) missingStandbys() string {
	var states []string
	o := &cm.in.View.Obs
	for i := range cm.c.Members {
		m := &cm.c.Members[i]
		if m.Name == cm.in.Self.Name || (streams(o, m.Name) && !m.Status.DataCheck.NoSync) {
			continue
		}
		states = append(states, string(m.Name)+" "+m.whyNotConfirming())
	}
	if len(states) == 0 && cm.c.awaitsFormerMembers() {
		states = []string{notJoinedText}
	} else if len(states) == 0 {
		states = []string{"the cluster has too few members that can confirm commits"}
	}
	return fmt.Sprintf("%d of %d required synchronous standbys are streaming (%s)",
		streamingStandbys(o), o.Sync.K, display.OneLine(strings.Join(states, ", "), 300))
}

// whyNotConfirming says in a few words why a member does not confirm commits.
func (m *Member) whyNotConfirming() string {
	switch {
	case !m.Alive():
		return "is down"
	case m.Status.Tags.NeverSync, m.Status.Tags.Cascade:
		return "is excluded by its tags"
	case m.Down():
		return "is in downtime"
	case m.Status.holdsRejoin():
		return "keeps its own data"
	case m.Status.getsData() && m.Status.ProblemCode == cause.UpstreamFailed:
		return "has failed to get its data"
	case m.Status.getsData():
		return "is still getting its data"
	case m.Status.DataCheck.NoSync:
		return "has damaged data"
	case !m.Status.Running:
		return "is stopped"
	}
	return "is not connected or is catching up"
}
