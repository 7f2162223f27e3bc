// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// allAlarms returns the alarms of the cluster, worst first. A healthy cluster has none.
// allAlarms about a member in downtime are left out.
func (s *ClusterStatus) allAlarms() []Alarm {
	var l alarmList
	if s.traits().operation == operationStop {
		s.stoppedAlarms(&l)
		return l.sorted()
	}
	s.writeAlarms(&l)
	s.clusterAlarms(&l)
	s.Group.alarms(&l, s.awaitsFirstElection() || l.has(AlarmStarting), s.unlessCutOff())
	s.Backups.Failed.alarms(&l)
	if s.Source != nil {
		s.Source.alarms(&l)
	}
	if s.Partner != nil {
		s.Partner.alarms(&l)
	}
	l.addWarnings("", s.Warnings)
	for i := range s.Members {
		if m := &s.Members[i]; m.Downtime == nil {
			m.alarms(&l, s)
		}
	}
	s.forecastAlarms(&l)
	return l.sorted()
}

func (s *ClusterStatus) clusterAlarms(l *alarmList) {
	if s.ByPledges {
		l.add(AlarmFailSafeActive,
			"%s continues without its lease (fail-safe mode) while all members confirm it", s.Primary)
	}
	if s.NotFailSafe != "" {
		l.add(AlarmNoFailSafe, "fail-safe mode is not possible: %s", s.NotFailSafe)
	}
	if d := s.Degraded; d != nil {
		l.add(AlarmDegraded, "commits are confirmed by %d of %d required standbys, so a failover can lose them", d.K, d.Want).Since = d.Since
	}
	if p := s.Pause; p != nil && p.Automatic {
		l.add(AlarmAutoPaused, "automatic failover has paused itself: %s", display.OneLine(p.Reason, maxWarningText)).Since = display.Time(p.Wall)
	}
}

// candidateAlarm reports that no member could take over from the primary.
func (s *ClusterStatus) candidateAlarm(l *alarmList) {
	if !s.Writable || s.primaryStale() {
		return // standbys can be assessed only while there is a working primary to stream from
	}
	var why []string
	waiting := true // whether the members are only waiting for a data copy; a separate alarm reports that
	for i := range s.Members {
		m := &s.Members[i]
		f := cmp.Or(s.Failover, &FailoverForecast{})
		lastResort := (f.LastResort || f.Despite != "") && f.Successor == m.Name
		switch {
		case m.Name == s.Primary:
			continue
		case m.Stale:
			why = append(why, fmt.Sprintf("%s: its status is out of date", m.Name))
		case m.Against == 0, lastResort && m.Status.Streaming:
			return
		default:
			why = append(why, fmt.Sprintf("%s: %s", m.Name, m.Against.Description()))
		}
		joins := func(a Alarm) bool {
			connects := a.Code == AlarmNotStreaming && m.Status.State == StateRebuilding
			return (a.Code == AlarmRejoining || a.Code == AlarmDataChecking || connects) && a.Member == m.Name
		}
		waiting = waiting && slices.ContainsFunc(*l, joins)
	}
	if len(why) > 0 && (!waiting || s.Term > 1) { // waiting for the first data copy is normal in a new cluster
		l.add(AlarmNoCandidate, "no member could take over from %s: %s", s.Primary, strings.Join(why, "; "))
	}
}

func (s *ClusterStatus) primaryStale() bool {
	m := s.member(s.Primary)
	return m != nil && m.Stale
}

// stoppedAlarms adds the alarms of a stopped cluster. A server that is not running is no fault then.
func (s *ClusterStatus) stoppedAlarms(l *alarmList) {
	l.add(AlarmClusterStopped, "%s: the cluster is stopped (by %s: %s)",
		blockedText, display.OneLine(s.Pause.By, 60), display.OneLine(s.Pause.Reason, 200)).Since = display.Time(s.Pause.Wall)
	if s.Missing != nil { // a start would not help
		l.add(AlarmDataMissing, "%s: there is no primary: %s", blockedText, s.Missing)
	}
	l.addWarnings("", s.Warnings)
	for i := range s.Members {
		switch m := &s.Members[i]; {
		case m.Downtime != nil:
		case !m.Alive:
			m.alarms(l, s)
		default:
			l.addWarnings(m.Name, m.Status.Warnings)
			if m.Status.Problem != "" {
				l.addProblem(m)
			}
		}
	}
}

func (g *GroupReport) alarms(l *alarmList, starting bool, unless string) {
	switch {
	case g == nil, g.Minority == nil && starting:
	case g.Minority == nil && !g.Majority:
		l.add(AlarmMajorityLost, "%s: the group has lost its majority", blockedUnless(unless)).Unless = unless
	case g.Minority == nil:
	case g.Minority.Founding && g.Minority.Step != MinorityDone:
		l.add(AlarmGroupCopying, "the group is being set up: only %s has the data until it has been copied to a majority", g.Minority.Survivor)
	case g.Minority.Step == MinorityDone:
		l.add(AlarmGroupCopying, "some members are kept stopped until their data has been copied from the leader")
	default:
		l.add(AlarmMinorityMode, "%s runs in minority mode, or is about to (%s), as requested by %s", g.Minority.Survivor, g.Minority.Step, g.Minority.By)
	}
}

func (r *SourceReport) alarms(l *alarmList) {
	switch {
	case r.Rival.Address != "":
		l.add(AlarmSuperseded, "superseded: %s at %s was promoted to replace this cluster, which keeps its data and accepts no writes",
			r.Cluster, r.Rival.Address)
	case r.held():
		l.add(AlarmNoSource, "this cluster accepts no writes and follows no other cluster")
	case r.Main == "":
		l.add(AlarmNoMainStandby, "standby cluster of %s: there is no main standby", r.Cluster)
	case r.Status.Lost != 0:
		l.add(AlarmSourceUnreachable, "standby cluster: no primary of %s has answered since %s",
			r.Cluster, display.Clock(r.Status.Lost)).Since = display.Time(r.Status.Lost)
	case !r.Streams:
		l.add(AlarmSourceUnreachable, "standby cluster: %s does not stream from %s", r.Main, r.Cluster)
	}
}

func (r *PartnerReport) alarms(l *alarmList) {
	switch {
	case r.Newer:
		l.add(AlarmPartnerWritable, "%s at %s was promoted to replace this cluster, and both accept writes, because this one is paused",
			r.Cluster, r.Status.Address)
	case r.Status.Writable:
		l.add(AlarmPartnerWritable, "%s at %s accepts writes, too", r.Cluster, r.Status.Address)
	case r.Status.Lost != 0:
		l.add(AlarmPartnerUnreachable, "no server of %s has answered since %s, so this cluster would not notice its promotion",
			r.Cluster, display.Clock(r.Status.Lost)).Since = display.Time(r.Status.Lost)
	}
}

func (f BackupFailure) alarms(l *alarmList) {
	if f.At != 0 {
		l.add(AlarmBackupUnusable, "the last verification of a backup failed: %s",
			display.OneLine(f.Cause, maxProblemText)).Since = display.Time(f.At)
	}
}

// forecastAlarms reports that a failover would not work.
func (s *ClusterStatus) forecastAlarms(l *alarmList) {
	f := cmp.Or(s.Failover, &FailoverForecast{})
	if f.Intended || !s.Writable || s.primaryStale() {
		return
	}
	s.candidateAlarm(l)
	firstCopies := s.Term <= 1 && (l.has(AlarmRejoining) || l.has(AlarmDataChecking))
	switch {
	case f.Obstacle == "", f.Limited && l.has(AlarmAutoPaused), s.storeIsFull():
	case f.Limited:
		l.add(AlarmFailoverLimit, "the next automatic failover would be refused: %s", f.Obstacle)
	case !l.has(AlarmNoCandidate) && !firstCopies:
		l.add(AlarmNoCandidate, "no member could take over from %s: %s", s.Primary, display.OneLine(f.Obstacle, maxProblemText))
	}
}
