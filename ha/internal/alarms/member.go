// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"cmp"

	"github.com/gausskit/gausskit/ha/internal/chart"
	"github.com/gausskit/gausskit/ha/internal/display"
)

// alarms adds the alarms about a member. If the member's report is stale, that is the only
// condition reported.
func (m *Member) alarms(l *list, s *Cluster) {
	switch {
	case !m.Alive:
		l.addMember(ManagerDown, m.Name, "its manager is not running, or cannot reach the store")
		return
	case m.Stale && m.Former:
		l.addMember(FormerPrimary, m.Name, "former primary; it has not reported since it was replaced and cannot commit").Since = cmp.Or(m.SilentSince, display.Time(s.TermBegan))
		return
	case !m.SilentSince.IsZero():
		l.addMember(ManagerSilent, m.Name, "its manager has stopped renewing its lease, so its status is out of date").Since = m.SilentSince
		return
	case m.Stale && m.State == chart.StateStarting:
		l.addMember(ManagerSilent, m.Name, "its manager has not reported since it started")
		return
	case m.Stale:
		return // already reported by the alarm about blocked writes
	}
	warnings := m.Warnings
	if m.NeverPromote || m.Cascade { // such a standby needs no archive
		warnings = warnings.Put(Warning{Code: ArchivingDiffers})
	}
	if m.Cascade || (m.NeverPromote && m.NeverSync) { // no failover waits for such a standby
		warnings = warnings.Put(Warning{Code: ReplayBacklog})
	}
	l.addWarnings(m.Name, warnings)
	switch {
	case !m.secondWriter(s):
	case m.outvoted(s):
		l.addMember(FormerPrimary, m.Name, "former primary; it was replaced and cannot commit")
	default:
		l.addMember(SplitBrain, m.Name, "its server accepts writes although %s is the primary; stop it immediately", s.Primary)
	}
	if why := m.ProbeFailure; why != "" {
		l.addMember(ProbeFailed, m.Name, "%s", display.OneLine(why, MaxText))
	}
	if m.Problem != "" && !s.IsAccepted(l.addProblem(m)) {
		return // the problem explains the state of the server
	}
	_, stalled := warnings.Get(NotStreaming) // already listed
	switch {
	case l.has(Starting), !m.Running && s.Missing != "", m.HoldsRejoin:
	case s.Writable && m.GetsData:
		l.addMember(Rejoining, m.Name, "its data is being copied or rewound from %s", s.Primary)
	case !m.Running && m.State == chart.StateFenced && s.Writable && !l.has(DatabaseReplaced):
		l.addMember(ServerDown, m.Name, "its server is not running, because its data is not the cluster's; gausskit reinit --force %s moves that data aside and copies the primary's", m.Name)
	case !m.Running:
		l.addMember(ServerDown, m.Name, "its server is not running")
	case stalled, m.Streaming, m.Writable && m.State != chart.StateShadow:
	case m.State == chart.StateShadow && !m.IsPrimary:
		l.addMember(NotStreaming, m.Name, "does not stream from the primary")
	case m.Name == s.Primary || !s.Writable || s.primaryStale():
	case m.Cascade:
		l.addMember(NotStreaming, m.Name, "this cascade standby does not stream from any member: %s", m.ParentWhy)
	default:
		l.addMember(NotStreaming, m.Name, "does not stream from the primary")
	}
}

// maxProblemText is the maximum length, in bytes, of a member's problem text in an alarm. The
// member's status has the full text.
const maxProblemText = 700

// secondWriter reports whether a member other than the primary has a writable server that its
// manager is not already stopping.
func (m *Member) secondWriter(s *Cluster) bool {
	idle := m.State == chart.StateStandby || m.State == chart.StateElecting || m.State == chart.StateRebuilding
	return idle && m.Writable && s.Writable && m.Name != s.Primary
}

// outvoted reports whether the member is on an earlier timeline in quorum mode. The standbys have promised to
// confirm none of its commits. During a pause, the server may have been started with other settings.
func (m *Member) outvoted(s *Cluster) bool {
	primary := s.member(s.Primary)
	earlier := primary != nil && m.Timeline != 0 && m.Timeline < primary.Timeline
	return earlier && s.QuorumMode && s.Pause == nil
}

// SuccessorRisks returns the risks of promoting a member that has these warnings.
func SuccessorRisks(name string, warnings Set) (risks []string) {
	if _, raised := warnings.Get(ParametersNotApplied); raised {
		risks = append(risks, name+" has not applied all of the cluster's parameters and access rules; see the alarm "+string(ParametersNotApplied))
	}
	if w, raised := warnings.Get(ArchivingDiffers); raised {
		risks = append(risks, w.Text)
	}
	return risks
}
