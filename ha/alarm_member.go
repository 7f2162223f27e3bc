// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"

	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// alarms adds the alarms about a member. If the member's report is stale, that is the only
// condition reported.
func (m *MemberReport) alarms(l *alarmList, s *ClusterStatus) {
	switch {
	case !m.Alive:
		l.addMember(AlarmManagerDown, m.Name, "its manager is not running, or cannot reach the store")
		return
	case m.Stale && m.Former:
		l.addMember(AlarmFormerPrimary, m.Name,
			"former primary; it has not reported since it was replaced and cannot commit").Since = cmp.Or(m.SilentSince, display.Time(s.Reign.Wall))
		return
	case !m.SilentSince.IsZero():
		l.addMember(AlarmManagerSilent, m.Name, "its manager has stopped renewing its lease, so its status is out of date").Since = m.SilentSince
		return
	case m.Stale && m.Status.State == StateStarting:
		l.addMember(AlarmManagerSilent, m.Name, "its manager has not reported since it started")
		return
	case m.Stale:
		return // already reported by the alarm about blocked writes
	}
	warnings := m.Status.Warnings
	if m.Status.Tags.NeverPromote || m.Status.Tags.Cascade { // such a standby needs no archive
		warnings = warnings.Put(Warning{Code: alarmArchivingDiffers})
	}
	if m.Status.Tags.Cascade || (m.Status.Tags.NeverPromote && m.Status.Tags.NeverSync) { // no failover waits for such a standby
		warnings = warnings.Put(Warning{Code: readiness.ReplayBacklog})
	}
	l.addWarnings(m.Name, warnings)
	switch {
	case !m.secondWriter(s):
	case m.outvoted(s):
		l.addMember(AlarmFormerPrimary, m.Name, "former primary; it was replaced and cannot commit")
	default:
		l.addMember(AlarmSplitBrain, m.Name, "its server accepts writes although %s is the primary", s.Primary)
	}
	if why := m.Status.Health.Unfit; why != "" {
		l.addMember(AlarmProbeFailed, m.Name, "%s", display.OneLine(why, maxWarningText))
	}
	if m.Status.Problem != "" && !s.isAccepted(l.addProblem(m)) {
		return // the problem explains the state of the server
	}
	_, stalled := warnings.Get(AlarmNotStreaming) // already listed
	switch {
	case l.has(AlarmStarting), !m.Status.Running && s.Missing != nil, m.Status.holdsRejoin():
	case stalled && m.Status.Running: // a rejoin only reconnects it
	case s.Writable && m.Status.getsData():
		l.addMember(AlarmRejoining, m.Name, "its data is being copied or rewound from %s", s.Primary)
	case !m.Status.Running && m.Status.State == StateFenced && s.Writable && !l.has(AlarmDatabaseReplaced):
		l.addMember(AlarmServerDown, m.Name, "its server is not running, because its data is not the cluster's")
	case !m.Status.Running:
		l.addMember(AlarmServerDown, m.Name, "its server is not running")
	case m.Status.receivesWAL(), m.Status.Writable && m.Status.State != StateShadow:
	case m.Status.State == StateShadow && m.Status.Role != RolePrimary:
		l.addMember(AlarmNotStreaming, m.Name, "does not stream from the primary")
	case m.Name == s.Primary || !s.Writable || s.primaryStale():
	case m.Status.Tags.Cascade:
		l.addMember(AlarmNotStreaming, m.Name, "this cascade standby does not stream from any member: %s", m.Status.ParentWhy.description())
	default:
		l.addMember(AlarmNotStreaming, m.Name, "does not stream from the primary")
	}
}

// maxProblemText is the maximum length, in bytes, of a member's problem text in an alarm. The
// member's status has the full text.
const maxProblemText = 700

// secondWriter reports whether a member other than the primary has a writable server that its
// manager is not already stopping.
func (m *MemberReport) secondWriter(s *ClusterStatus) bool {
	idle := m.Status.State == StateStandby || m.Status.State == StateElecting || m.Status.State == StateRebuilding
	return idle && m.Status.Writable && s.Writable && m.Name != s.Primary
}

// outvoted reports whether the member is on an earlier timeline in quorum mode. The standbys have promised to
// confirm none of its commits. During a pause, the server may have been started with other settings.
func (m *MemberReport) outvoted(s *ClusterStatus) bool {
	primary := s.member(s.Primary)
	earlier := primary != nil && m.Status.Timeline != 0 && m.Status.Timeline < primary.Status.Timeline
	return earlier && s.Settings.Durability.Quorum && s.Pause == nil
}
