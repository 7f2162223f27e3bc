// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file implements how a manager detects that clients cannot commit. Nothing here influences a
// decision about roles: the result is only a warning.

const (
	// blockedAfter is how long commits must be blocked before the alarm is raised. A switchover or
	// a standby's reconnect normally finishes sooner.
	blockedAfter = 3 * time.Second
	// maxObserveInterval is the longest interval between two observations of a primary,
	// so that a long heartbeat does not delay the alarm.
	maxObserveInterval = 5 * time.Second

	writesBlocked = "writes are blocked"
	gettingData   = "is still getting its data"
)

// CommitMemory is the part of a [Machine] that detects blocked commits. A zero instant
// means that the condition does not hold.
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
}

// check raises and clears the warnings that clients cannot commit.
func (cm *commitMonitor) check() {
	var blocked, noPrimary string
	if cm.state == StatePrimary || cm.state == StateLeading {
		blocked = cm.checkCommits()
	} else {
		*cm.CommitMemory = CommitMemory{FailingSince: cm.FailingSince, Replicated: cm.Replicated || cm.in.View.Obs.Streaming}
		track(&cm.FailingSince, cm.lacksPrimary(), cm.primaryLostAt())
		if cm.FailingSince != 0 && cm.now.Sub(cm.FailingSince) >= blockedAfter {
			noPrimary = fmt.Sprintf("%s: there is no primary; the last one was %s", writesBlocked, cm.c.Reign.lastPrimary())
		}
	}
	cm.warnings.warnSince(AlarmWritesBlocked, blocked, cm.blockedSince())
	cm.warnings.warnSince(AlarmNoPrimary, noPrimary, cm.blockedSince())
}

// primaryLostAt estimates when the primary was lost, given that the loss was detected just now. If
// the lease has expired, the loss happened well before now. The next primary inherits this time, so
// the alarm stays active if that primary cannot commit either.
func (cm *commitMonitor) primaryLostAt() Instant {
	if r := &cm.c.Reign; cm.c.GrantRev == 0 && r.Promoted && !r.Released && !r.Quorum {
		return max(cm.now.Add(cm.set.Heartbeat-cm.set.TTL), 1)
	}
	return cm.now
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

// checkCommits returns the text of the warning for this primary, or "" if it can commit.
func (cm *commitMonitor) checkCommits() string {
	v := &cm.in.View
	o := &v.Obs
	serving := v.ObsKnown && o.Writable
	if !serving && v.ObsBegan < cm.since {
		return "" // the observation is from before the promotion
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
	immediate := serving && (confirmed || !cm.Replicated)
	if !lasted && !immediate {
		return ""
	}
	return fmt.Sprintf("%s on %s: %s", writesBlocked, cm.in.Self.Name, cm.blockedCause())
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

// blockedCause says why this primary cannot commit, and how to fix the problem.
func (cm *commitMonitor) blockedCause() string {
	v := &cm.in.View
	o := &v.Obs
	switch {
	case !v.ObsKnown:
		return "the state of its server cannot be read; check its host"
	case !o.Writable && cm.c.Pause.Upgrade:
		return upgradeStopsServer
	case !o.Writable:
		return serverCause(o.Running, cm.jobStatus.restarting(), o.Unresponsive && cm.problem == "", cmp.Or(cm.problem, o.Problem))
	case o.Closed:
		return "its server admits no new connections; check its host and the server's log"
	case o.WritesRefused != "":
		return o.WritesRefused
	case v.Health.Unwritable != "":
		return "its server cannot write (" + v.Health.Unwritable + "); check for a full or failed disk, or run gausskit switchover"
	case streamingStandbys(o) < o.Sync.K && cm.c.standbysConvert():
		return upgradeAwaitsStandby
	case streamingStandbys(o) < o.Sync.K:
		return cm.missingStandbys()
	case cm.UnconfirmedSince == 0 || v.ObsBegan.Sub(cm.UnconfirmedSince) < blockedAfter:
		return "commits wait for a synchronous standby to apply them (synchronous_commit = remote_apply); check the standbys for paused or delayed replay"
	}
	var stalled []string
	for _, name := range o.Sync.Members {
		if streams(o, name) && !covered(SyncSet{K: 1, Members: []MemberID{name}}, o.Receivers, cm.Unconfirmed) {
			stalled = append(stalled, string(name))
		}
	}
	return fmt.Sprintf("synchronous standbys are connected but do not confirm commits (%s); check their hosts, disks and network, or restart them with gausskit restart",
		strings.Join(stalled, ", "))
}

// serverCause says why a primary's server does not accept writes.
func serverCause(running, restarting, unresponsive bool, problem string) string {
	switch {
	case restarting:
		return "its server is being restarted on request"
	case !running && problem != "":
		return "its server is not running (" + oneLine(problem, 200) + "); check the server's log"
	case !running:
		return "its server is not running; check the server's log"
	case problem == "", unresponsive:
		return "its server does not answer (it is starting, recovering or hung); check the server's log"
	}
	return oneLine(problem, 300)
}

// missingStandbys describes a synchronous set in which too few standbys stream.
func (cm *commitMonitor) missingStandbys() string {
	o := &cm.in.View.Obs
	var states []string
	fix := "start or repair a standby"
	for i := range cm.c.Members {
		if m := &cm.c.Members[i]; m.Name != cm.in.Self.Name && (!streams(o, m.Name) || m.Status.DataCheck.NoSync) {
			states = append(states, string(m.Name)+" "+m.standbyState())
			if m.standbyState() == gettingData {
				fix = "wait for the copy"
			}
		}
	}
	if len(states) == 0 {
		states, fix = []string{"the cluster has too few members that can confirm commits"}, "add a member"
	}
	if slices.ContainsFunc(cm.c.Members, func(m Member) bool { return m.Alive() && m.Status.holdsRejoin() }) {
		fix = "resolve the alarm " + string(AlarmRejoinHeld) + " first, because this primary may lack data"
	} else if cm.set.Durability.Degrade == 0 {
		fix += ", or allow commits without a standby: gausskit edit-config --set durability.degrade=5s"
	}
	return fmt.Sprintf("%d of %d required synchronous standbys are streaming (%s); %s",
		streamingStandbys(o), o.Sync.K, oneLine(strings.Join(states, ", "), 300), fix)
}

// standbyState says in a few words why a member does not stream.
func (m *Member) standbyState() string {
	switch {
	case !m.Alive():
		return "is down"
	case m.Status.holdsRejoin():
		return "keeps its own data"
	case m.Status.State == StateRebuilding, m.Status.Data == DataNone:
		return gettingData
	case m.Status.DataCheck.NoSync:
		return "has damaged data"
	case !m.Status.Running:
		return "is stopped"
	}
	return "is not connected or is catching up"
}

// WritesBlocked returns the most severe of the alarms which indicate that clients cannot commit.
// Such an alarm can be active while Writable is true: a server that waits for a synchronous standby
// accepts writes but acknowledges none. A standby cluster never reports such an alarm.
func (s ClusterStatus) WritesBlocked() (Alarm, bool) {
	for _, a := range s.ActiveAlarms() {
		if kind, _ := a.Code.kind(); kind.blocks {
			return a, true
		}
	}
	return Alarm{}, false
}

// writeAlarms adds an alarm if clients cannot commit. The alarm gives the reason.
func (s *ClusterStatus) writeAlarms(l *alarmList) {
	holder := s.member(cmp.Or(s.Primary, s.Reign.Holder))
	switch {
	case s.Term == 0 && s.Shadow != nil && s.Shadow.Split != "":
		l.add(AlarmSplitBrain, "split brain: %s and %s both accept writes; stop one of them immediately", s.Shadow.Primary, s.Shadow.Split)
	case s.Term == 0 && s.Shadow != nil && s.Shadow.Primary != "", s.Source != nil:
	case s.NeedsApproval:
		l.add(AlarmApprovalNeeded, "%s: the failover from %s waits for approval; run gausskit approve, or bring %[2]s back", writesBlocked, s.Reign.Holder).Since = s.noPrimarySince()
	case s.Term == 0 && len(s.Members) == 0:
		l.add(AlarmNoCluster, "the store has no cluster %q", s.Cluster)
	case s.Missing != nil:
		l.add(AlarmDataMissing, "%s: there is no primary: %s%s", writesBlocked, s.Missing, s.otherDatabase()).Since = s.noPrimarySince()
	case s.starting():
		l.add(AlarmStarting, "the cluster is starting for the first time and does not accept writes yet")
	case s.Primary == "" && !s.servedByStandbys():
		a := l.add(AlarmNoPrimary, "%s: there is no primary%s", writesBlocked, s.noPrimaryCause())
		a.Since, a.ProblemCode = s.noPrimarySince(), s.stuckVoter().problemCode()
	case holder != nil:
		s.primaryAlarms(l, holder)
	case !s.Writable:
		l.add(AlarmWritesBlocked, "%s: primary %s has not reported its status", writesBlocked, s.Primary)
	}
}

// primaryAlarms adds the alarm about a primary that cannot commit.
func (s *ClusterStatus) primaryAlarms(l *alarmList, m *MemberReport) {
	own, raised := m.Status.Warnings.Get(AlarmWritesBlocked)
	text, since, problem := "", own.Since, ""
	switch {
	case m.Stale && m.SilentSince.IsZero() && m.Status.State == StatePrimary:
		text, since = fmt.Sprintf("%s: the standbys have lost contact with primary %s and are electing a new one%s", writesBlocked, m.Name, s.electionProblem()), s.noPrimarySince()
		problem = s.stuckVoter().problemCode()
	case raised:
		text = own.Text
		if !m.Status.Writable {
			problem = m.Status.problemCode()
		}
	case !m.SilentSince.IsZero() && !s.servedByStandbys():
		text, since = fmt.Sprintf("%s, or will be shortly: primary %s has stopped renewing its lease (its host is down, frozen or cut off)",
			writesBlocked, m.Name), m.SilentSince
	case s.Primary == "":
		l.addMember(AlarmPrimaryUnmanaged, m.Name, "the primary has no lease in the store; its standbys still stream from it, so it should still accept writes")
	case s.Writable:
	case m.Status.State == StatePromoting, m.Status.State == StatePrimary && m.Status.Role == RoleStandby,
		!s.Reign.Promoted && m.Status.State != StatePrimary:
		text, since = fmt.Sprintf("%s: %s is being promoted", writesBlocked, m.Name), s.noPrimarySince()
	case m.Status.State == StateDemoting:
		text = fmt.Sprintf("%s: %s is stepping down as primary", writesBlocked, m.Name)
	case s.Pause != nil && s.Pause.Upgrade:
		text = fmt.Sprintf("%s on %s: %s", writesBlocked, m.Name, upgradeStopsServer)
	default:
		unresponsive := m.Status.Role == RoleUnknown // the member's problem has its own alarm
		text = fmt.Sprintf("%s on %s: %s", writesBlocked, m.Name, serverCause(m.Status.Running, m.Status.Restarting, unresponsive, m.Status.Problem))
		problem = m.Status.problemCode()
	}
	if text != "" {
		a := l.add(AlarmWritesBlocked, "%s", text)
		a.Member, a.Since, a.ProblemCode = m.Name, since, problem
	}
}

// starting reports whether a new cluster is still setting up its first primary, and no member has
// reported a problem that prevents this.
func (s *ClusterStatus) starting() bool {
	pastFirstPromotion := s.Term > 1 || s.Reign.Promoted || s.Reign.Released || s.Writable
	if pastFirstPromotion || s.Pause != nil {
		return false
	}
	return !slices.ContainsFunc(s.Members, func(m MemberReport) bool {
		critical := func(w Warning) bool { return w.Code.Severity() == SeverityCritical }
		return !m.Alive || m.Status.Problem != "" || slices.ContainsFunc(m.Status.Warnings.List(), critical)
	})
}

// servedByStandbys reports whether enough standbys stream from the primary in quorum mode to
// confirm its commits. Such a primary needs neither its lease nor its manager.
func (s *ClusterStatus) servedByStandbys() bool {
	if !s.Reign.Quorum || !s.Reign.Promoted || s.Reign.Released {
		return false
	}
	if _, full := s.Warnings.Get(AlarmStoreFull); full {
		return false // the standbys cannot update their reports
	}
	n := 0
	for i := range s.Members {
		m := &s.Members[i]
		follows := m.Status.Streaming && m.Status.Upstream == s.Reign.Holder && m.Status.Suspect != s.Term
		if follows && !m.Stale && !m.Status.Tags.Cascade && !m.Status.Tags.NeverSync {
			n++
		}
	}
	return n >= max(s.Settings.Durability.K, 1)
}

// noPrimarySince returns when a manager first saw the cluster without a primary, if one
// has reported it.
func (s *ClusterStatus) noPrimarySince() (since time.Time) {
	for i := range s.Members {
		if w, ok := s.Members[i].Status.Warnings.Get(AlarmNoPrimary); ok && (since.IsZero() || w.Since.Before(since)) {
			since = w.Since
		}
	}
	return since
}

// noPrimaryCause returns the explanation to append to the message "there is no primary".
func (s *ClusterStatus) noPrimaryCause() string {
	last := ""
	if name := s.Reign.lastPrimary(); name != "" {
		last = fmt.Sprintf(" (the last one was %s)", name)
	}
	switch {
	case !slices.ContainsFunc(s.Members, func(m MemberReport) bool { return m.Alive }):
		return last + "; no manager is running"
	case s.Request != nil:
		return fmt.Sprintf("%s; a %s is in progress%s", last, s.Request.Kind, s.electionProblem())
	case s.Pause != nil && s.Pause.Starting:
		return last + s.startingCause()
	case s.Pause != nil:
		return last + "; automatic failover is paused: run gausskit resume or gausskit failover"
	}
	return last + s.electionProblem() + s.lostWAL()
}

// otherDatabase returns a clause about a member that has a database, although not the cluster's.
func (s *ClusterStatus) otherDatabase() string {
	for i := range s.Members {
		if m := &s.Members[i]; m.Alive && m.Status.Data == DataPresent {
			return fmt.Sprintf("; %s has a different database, so if a major upgrade is in progress, run gausskit upgrade --status first", m.Name)
		}
	}
	return ""
}

// lostWAL returns a clause about the members that cannot vote because they have lost WAL.
func (s *ClusterStatus) lostWAL() string {
	var names []string
	for i := range s.Members {
		if m := &s.Members[i]; m.Alive && m.Status.Short != 0 {
			names = append(names, string(m.Name))
		}
	}
	if names == nil {
		return ""
	}
	return fmt.Sprintf("; WAL was lost on %s, as after a restore from a snapshot; run gausskit failover with the member that has the most WAL, "+
		"and add --force only if that is refused while all members are running", strings.Join(names, ", "))
}

// electionProblem returns the election problem that a member has reported, worded as a clause. It
// returns "" if there is none.
func (s *ClusterStatus) electionProblem() string {
	if problem := s.stuckVoter().Problem; problem != "" {
		return "; " + oneLine(problem, 300)
	}
	return ""
}

// stuckVoter returns the status of the first member that reports a problem during an election, or an
// empty status.
func (s *ClusterStatus) stuckVoter() *MemberStatus {
	for i := range s.Members {
		if st := &s.Members[i].Status; st.State == StateElecting && st.Problem != "" {
			return st
		}
	}
	return &MemberStatus{}
}

func (s *ClusterStatus) member(name MemberID) *MemberReport {
	if i := slices.IndexFunc(s.Members, func(m MemberReport) bool { return m.Name == name }); i >= 0 {
		return &s.Members[i]
	}
	return nil
}
