// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// blockedText begins the text of each alarm that means that clients cannot commit.
const blockedText = "writes are blocked"

// upgradeStopsServer is the cause of blocked writes while a major upgrade converts the primary.
const upgradeStopsServer = "its server is stopped for a major upgrade, as planned"

// writeAlarms adds an alarm if clients cannot commit. The alarm gives the reason.
func (s *ClusterStatus) writeAlarms(l *alarmList) {
	holder, shadow := s.member(cmp.Or(s.Primary, s.Reign.Holder)), cmp.Or(s.Shadow, &ShadowReport{})
	switch {
	case s.Term == 0 && shadow.Split != "":
		l.add(AlarmSplitBrain, "split brain: %s and %s both accept writes", shadow.Primary, shadow.Split)
	case s.Term == 0 && shadow.Primary != "", s.Source != nil:
	case s.NeedsApproval:
		l.add(AlarmApprovalNeeded, "%s: the failover from %s waits for approval",
			blockedText, s.Reign.Holder).Since = s.noPrimarySince()
	case s.Term == 0 && len(s.Members) == 0:
		l.add(AlarmNoCluster, "the store has no cluster %q", s.Cluster)
	case s.Missing != nil:
		l.add(AlarmDataMissing, "%s: there is no primary: %s%s", blockedText, s.Missing, s.otherDatabase()).Since = s.noPrimarySince()
	case s.starting():
		l.add(AlarmStarting, "%s", s.startingText())
	case s.Primary == "" && !s.servedByStandbys():
		a := l.add(AlarmNoPrimary, "%s: there is no primary%s", blockedUnless(s.unlessCutOff()), s.noPrimaryCause())
		a.Unless = s.unlessCutOff()
		a.Since, a.ProblemCode = s.noPrimarySince(), s.stuckVoter().problemCode()
		a.Severity = a.Code.severityWhen(s.Reign.handsOver() && s.Reign.Released && s.withinGrace())
	case holder != nil:
		s.primaryAlarms(l, holder)
	case !s.Writable:
		l.add(AlarmWritesBlocked, "%s: primary %s has not reported its status", blockedText, s.Primary)
	}
}

// primaryAlarms adds the alarm about a primary that cannot commit.
func (s *ClusterStatus) primaryAlarms(l *alarmList, m *MemberReport) {
	own, raised := m.Status.Warnings.Get(AlarmWritesBlocked)
	text := ""
	since := own.Since
	problem := ""
	unless := ""
	planned := false
	switch {
	case m.Stale && m.SilentSince.IsZero() && m.Status.State == StatePrimary:
		text, since = fmt.Sprintf("%s: the standbys have lost contact with primary %s %s", blockedText, m.Name, s.electionProgress()), s.noPrimarySince()
		problem = s.stuckVoter().problemCode()
	case raised:
		text = own.Text
		problem = own.ProblemCode
		planned = own.Transient && !m.Stale
		if !m.Status.Writable {
			problem = m.Status.problemCode()
		}
	case !m.SilentSince.IsZero() && !s.servedByStandbys() && s.unlessCutOff() != "":
		unless = s.unlessCutOff()
		text, since = fmt.Sprintf("%s: primary %s has stopped renewing its lease", blockedUnless(unless), m.Name), m.SilentSince
	case !m.SilentSince.IsZero() && !s.servedByStandbys():
		text, since = fmt.Sprintf("%s, or will be shortly: primary %s has stopped renewing its lease (its host is down, frozen or cut off)",
			blockedText, m.Name), m.SilentSince
	case s.Primary == "":
		l.addMember(AlarmPrimaryUnmanaged, m.Name, "the primary has no lease in the store; its standbys still stream from it, so it should still accept writes")
	case s.Writable:
	case m.Status.State == StatePromoting, m.Status.State == StatePrimary && m.Status.Role == RoleStandby,
		!s.Reign.Promoted && m.Status.State != StatePrimary:
		text, since = fmt.Sprintf("%s: %s is being promoted", blockedText, m.Name), s.noPrimarySince()
		planned = s.Reign.handsOver() || s.createsFirstStandbys()
	case m.Status.State == StateDemoting:
		text, planned = steppingDownText(m.Name), m.Status.problemCode() != cause.ActionFailed // earlier releases report a failed stop only this way
	case s.traits().operation == operationUpgrade:
		text = fmt.Sprintf("%s on %s: %s", blockedText, m.Name, upgradeStopsServer)
	default:
		unresponsive := m.Status.Role == RoleUnknown // the member's problem has its own alarm
		text = fmt.Sprintf("%s on %s: %s", blockedText, m.Name, serverCause(m.Status.Running, m.Status.Restarting, unresponsive, m.Status.Problem))
		problem, planned = m.Status.problemCode(), m.Status.Restarting
	}
	if text != "" {
		a := l.add(AlarmWritesBlocked, "%s", text)
		a.Member = m.Name
		a.Since = since
		a.ProblemCode = problem
		a.Unless = unless
		a.Severity = a.Code.severityWhen(planned && s.withinGrace())
	}
}

// createsFirstStandbys reports whether the first primary has been promoted, and a member has yet to copy its data.
func (s *ClusterStatus) createsFirstStandbys() bool {
	return s.Term == 1 && s.Reign.Promoted && slices.ContainsFunc(s.Members, func(m MemberReport) bool { return m.Alive && m.Status.getsData() })
}

// steppingDownText returns the text of the alarm about a primary that is stopping its server.
func steppingDownText(name MemberID) string {
	return fmt.Sprintf("%s: %s is stepping down as primary", blockedText, name)
}

// withinGrace reports whether a planned interruption of writes is still short. The managers time it, so
// this is false if none of them could report that it has lasted too long.
func (s *ClusterStatus) withinGrace() bool {
	for _, code := range [...]AlarmCode{AlarmStoreFull, AlarmStoreUnreachable} {
		if _, raised := s.Warnings.Get(code); raised {
			return false
		}
	}
	overdue := func(w Warning) bool { return w.Code.blocks() && !w.Transient }
	timed := false
	for i := range s.Members {
		if m := &s.Members[i]; m.Alive && !m.Stale {
			if slices.ContainsFunc(m.Status.Warnings.List(), overdue) {
				return false
			}
			timed = true
		}
	}
	return timed
}

// starting reports whether a new cluster is still setting up its first primary, and no member has
// reported a problem that prevents this.
func (s *ClusterStatus) starting() bool {
	if s.traits().operation != operationFirstStart || s.Writable || s.Pause != nil {
		return false
	}
	return !slices.ContainsFunc(s.Members, func(m MemberReport) bool {
		critical := func(w Warning) bool { return w.Code.Severity() == SeverityCritical }
		hasProblem := m.Status.Problem != "" && !s.awaitsFounder(&m.Status)
		return !m.Alive || hasProblem || slices.ContainsFunc(m.Status.Warnings.List(), critical)
	})
}

// awaitsFounder reports whether a member's problem is only that the first member of its group does not lead yet.
func (s *ClusterStatus) awaitsFounder(m *MemberStatus) bool {
	if s.Group == nil || !oneOf(m.ProblemCode, cause.NoLeader, cause.AwaitsCopy) {
		return false
	}
	return s.SystemID == "" || (s.Group.Minority != nil && s.Group.Minority.Founding)
}

// servedByStandbys reports whether enough standbys stream from the primary in quorum mode to
// confirm its commits. Such a primary needs neither its lease nor its manager, and nor does the leader of a DCF group.
// In fail-safe mode, a primary without a lease continues while all other members follow it.
func (s *ClusterStatus) servedByStandbys() bool {
	if s.Group != nil {
		last := s.member(s.Reign.Holder)
		return s.Group.Majority && last != nil && last.unseen()
	}
	pledged := !s.Reign.Quorum && s.Reign.FailSafe != nil
	if !(s.Reign.Quorum || pledged) || !s.Reign.Promoted || s.Reign.Released {
		return false
	}
	if _, full := s.Warnings.Get(AlarmStoreFull); full {
		return false // the standbys cannot update their reports
	}
	if pledged {
		return len(s.Members) > 1 && !slices.ContainsFunc(s.Members, func(m MemberReport) bool {
			streams := m.Alive && !m.Stale && m.Status.State == StateStandby && m.Status.Streaming
			return m.Name != s.Reign.Holder && !streams
		})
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

// blockedUnless begins the text of an alarm whose field Unless has the given value.
func blockedUnless(condition string) string {
	if condition == "" {
		return blockedText
	}
	return blockedText + ", unless " + condition
}

// unlessCutOff returns a condition if the last primary needs no lease, and both it and another member are
// out of sight. They may then be committing on the other side of a network partition.
func (s *ClusterStatus) unlessCutOff() string {
	unseen := func(m MemberReport) bool { return !m.Alive || !m.SilentSince.IsZero() }
	seen := len(slices.DeleteFunc(slices.Clone(s.Members), unseen))
	if s.Group != nil && seen < len(s.Members) && (s.Group.Majority || 2*seen < len(s.Members)) {
		return "the members that do not report are only cut off from the store"
	}
	needsNoLease := s.Reign.Promoted && !s.Reign.Released && (s.Reign.Quorum || s.Reign.FailSafe != nil)
	if m := s.member(s.Reign.Holder); !needsNoLease || m == nil || !unseen(*m) {
		return ""
	}
	if !slices.ContainsFunc(s.Members, func(m MemberReport) bool { return m.Name != s.Reign.Holder && unseen(m) }) {
		return ""
	}
	return fmt.Sprintf("%s is only cut off from the store", s.Reign.Holder)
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
		return last + "; no manager is connected to the store"
	case s.Request != nil:
		return fmt.Sprintf("%s; a %s is in progress%s", last, s.Request.Kind, s.electionProblem())
	case s.traits().operation == operationStart:
		return last + s.startingCause()
	case s.Pause != nil:
		return last + "; automatic failover is paused"
	}
	return last + s.electionProblem() + s.lostWAL()
}

// otherDatabase returns a clause about a member that has a database, although not the cluster's.
func (s *ClusterStatus) otherDatabase() string {
	for i := range s.Members {
		if m := &s.Members[i]; m.Alive && m.Status.Data == DataPresent {
			return fmt.Sprintf("; %s has a different database, as during a major upgrade", m.Name)
		}
	}
	return ""
}

// lostWAL returns a clause about the members that cannot vote because they have lost WAL.
func (s *ClusterStatus) lostWAL() string {
	var names []MemberID
	for i := range s.Members {
		switch m := &s.Members[i]; {
		case !m.Alive || m.Status.Short == 0:
		case m.Status.ProblemCode == cause.DuplicateName:
			return fmt.Sprintf("; the old server of %s may have the latest commits", m.Name)
		default:
			names = append(names, m.Name)
		}
	}
	if names == nil {
		return ""
	}
	return fmt.Sprintf("; WAL was lost on %s, as after a restore from a snapshot or a start by hand", display.Names(names))
}

// electionProgress says what the standbys do after they have lost contact with the primary.
func (s *ClusterStatus) electionProgress() string {
	votes := func(m MemberReport) bool {
		return m.Alive && (m.Status.State == StateStandby || m.Status.State == StateElecting)
	}
	rebuilds := func(m MemberReport) bool { return m.Alive && m.Status.State == StateRebuilding }
	if !slices.ContainsFunc(s.Members, votes) && slices.ContainsFunc(s.Members, rebuilds) {
		return "while they rebuild their data"
	}
	return "and are electing a new one" + s.electionProblem()
}

// electionProblem returns the election problem that a member has reported, worded as a clause. It
// returns "" if there is none.
func (s *ClusterStatus) electionProblem() string {
	if problem := s.stuckVoter().Problem; problem != "" {
		return "; " + display.Problem(problem, 300)
	}
	return ""
}

// stuckVoter returns the status of the first member that reports a problem during an election, or an
// empty status.
func (s *ClusterStatus) stuckVoter() *MemberStatus {
	for i := range s.Members {
		if m := &s.Members[i]; m.Status.State == StateElecting && m.Status.Problem != "" {
			return &m.Status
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

// serverCause says why a primary's server does not accept writes.
func serverCause(running, restarting, unresponsive bool, problem string) string {
	switch {
	case restarting:
		return "its server is being restarted on request"
	case !running && problem != "":
		return "its server is not running (" + display.OneLine(problem, 200) + ")"
	case !running:
		return "its server is not running"
	case problem == "", unresponsive:
		return "its server does not answer (it is starting, recovering or hung)"
	}
	return display.Problem(problem, 300)
}

// startingCause explains why a starting cluster has no primary yet.
func (s *ClusterStatus) startingCause() string {
	if s.Settings.Arbitration.databaseElects() {
		return "; the cluster is starting" // any member may become the primary
	}
	if m := s.member(s.Reign.Holder); m == nil || !m.Alive {
		return fmt.Sprintf("; the cluster is starting and waits for %s, whose manager is not running", s.Reign.Holder)
	} else if oneOf(m.Status.Data, DataNone, DataBroken) {
		return fmt.Sprintf("; the cluster is starting and waits for %s, which has no data", m.Name)
	}
	if lost := s.lostWAL(); lost != "" {
		return "; the cluster is starting" + lost
	}
	if problem := s.electionProblem(); problem != "" {
		return "; the cluster is starting" + problem
	}
	return "; the cluster is starting"
}
