// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/internal/chart"
	"github.com/gausskit/gausskit/ha/internal/display"
)

// Alarms returns the alarms of the cluster, worst first. A healthy cluster has none.
// Alarms about a member in downtime are left out.
func (s *Cluster) Alarms() []Alarm {
	var l list
	if s.Pause != nil && s.Pause.Stopped {
		s.stoppedAlarms(&l)
		return l.sorted()
	}
	s.writeAlarms(&l)
	s.clusterAlarms(&l)
	s.Group.alarms(&l)
	s.BackupFailure.alarms(&l)
	if s.Source != nil {
		s.Source.alarms(&l)
	}
	if s.Partner != nil {
		s.Partner.alarms(&l)
	}
	l.addWarnings("", s.Warnings)
	for i := range s.Members {
		if m := &s.Members[i]; !m.Downtime {
			m.alarms(&l, s)
		}
	}
	s.forecastAlarms(&l)
	return l.sorted()
}

func (s *Cluster) clusterAlarms(l *list) {
	if s.ByPledges {
		l.add(FailSafeActive, "%s continues without its lease (fail-safe mode) while all members confirm it; restore the store and keep all managers running", s.Primary)
	}
	if s.NotFailSafe != "" {
		l.add(NoFailSafe, "fail-safe mode is not possible: %s", s.NotFailSafe)
	}
	if d := s.Degraded; d != nil {
		l.add(Degraded, "commits are confirmed by %d of %d required standbys, so a failover can lose them", d.K, d.Want).Since = d.Since
	}
	if p := s.Pause; p != nil && p.Automatic {
		l.add(AutoPaused, "automatic failover has paused itself: %s", display.OneLine(p.Reason, MaxText)).Since = display.Time(p.Wall)
	}
}

// candidateAlarm reports that no member could take over from the primary.
func (s *Cluster) candidateAlarm(l *list) {
	if !s.Writable || s.primaryStale() {
		return // standbys can be assessed only while there is a working primary to stream from
	}
	var why []string
	waiting := true // whether the members are only waiting for a data copy; a separate alarm reports that
	for i := range s.Members {
		m := &s.Members[i]
		switch {
		case m.Name == s.Primary:
			continue
		case m.Stale:
			why = append(why, fmt.Sprintf("%s: its status is out of date", m.Name))
		case m.Against == "":
			return
		default:
			why = append(why, fmt.Sprintf("%s: %s", m.Name, m.Against))
		}
		joins := func(a Alarm) bool {
			connects := a.Code == NotStreaming && m.State == chart.StateRebuilding
			return (a.Code == Rejoining || a.Code == DataChecking || connects) && a.Member == m.Name
		}
		waiting = waiting && slices.ContainsFunc(*l, joins)
	}
	if len(why) > 0 && (!waiting || s.Term > 1) { // waiting for the first data copy is normal in a new cluster
		l.add(NoCandidate, "no member could take over from %s: %s", s.Primary, strings.Join(why, "; "))
	}
}

func (s *Cluster) primaryStale() bool {
	m := s.member(s.Primary)
	return m != nil && m.Stale
}

// stoppedAlarms adds the alarms of a stopped cluster. A server that is not running is no fault then.
func (s *Cluster) stoppedAlarms(l *list) {
	l.add(ClusterStopped, "%s: the cluster is stopped (by %s: %s); run gausskit start",
		Blocked, display.OneLine(s.Pause.By, 60), display.OneLine(s.Pause.Reason, 200)).Since = display.Time(s.Pause.Wall)
	if s.Missing != "" { // a start would not help
		l.add(DataMissing, "%s: there is no primary: %s", Blocked, s.Missing)
	}
	l.addWarnings("", s.Warnings)
	for i := range s.Members {
		switch m := &s.Members[i]; {
		case m.Downtime:
		case !m.Alive:
			m.alarms(l, s)
		default:
			l.addWarnings(m.Name, m.Warnings)
			if m.Problem != "" {
				l.addProblem(m)
			}
		}
	}
}

func (g *Group) alarms(l *list) {
	switch {
	case g == nil:
	case g.Minority == nil && !g.Majority:
		l.add(MajorityLost, "%s: the group has lost its majority; start the missing members, or let one member continue alone with gausskit run-mode", Blocked)
	case g.Minority == nil:
	case g.Minority.Founding && !g.Minority.Done:
		l.add(GroupCopying, "the group is being set up: only %s has the data until it has been copied to a majority", g.Minority.Survivor)
	case g.Minority.Done:
		l.add(GroupCopying, "some members are kept stopped until their data has been copied from the leader")
	default:
		l.add(MinorityMode, "%s runs in minority mode, or is about to (%s), as requested by %s", g.Minority.Survivor, g.Minority.Step, g.Minority.By)
	}
}

func (r *Source) alarms(l *list) {
	switch {
	case r.Rival != "":
		l.add(Superseded, "superseded: %s at %s was promoted to replace this cluster, which keeps its data and accepts no writes; follow %[1]s with gausskit follow-cluster --force, or abandon it with gausskit promote-cluster --force",
			r.Cluster, r.Rival)
	case r.Held:
		l.add(NoSource, "this cluster accepts no writes and follows no other cluster; run gausskit follow-cluster or gausskit promote-cluster")
	case r.Main == "":
		l.add(NoMainStandby, "standby cluster of %s: there is no main standby", r.Cluster)
	case r.Lost != 0:
		l.add(SourceUnreachable, "standby cluster: no primary of %s has answered since %s", r.Cluster, display.Clock(r.Lost)).Since = display.Time(r.Lost)
	case !r.Streams:
		l.add(SourceUnreachable, "standby cluster: %s does not stream from %s", r.Main, r.Cluster)
	}
}

func (r *Partner) alarms(l *list) {
	switch {
	case r.Newer:
		l.add(PartnerWritable, "%s at %s was promoted to replace this cluster, and both accept writes; run gausskit resume to stop this one", r.Cluster, r.Address)
	case r.Writable:
		l.add(PartnerWritable, "%s at %s accepts writes, too; stop it, or make it follow this cluster", r.Cluster, r.Address)
	case r.Lost != 0:
		l.add(PartnerUnreachable, "no server of %s has answered since %s, so this cluster would not notice its promotion", r.Cluster, display.Clock(r.Lost)).Since = display.Time(r.Lost)
	}
}

func (f BackupFailure) alarms(l *list) {
	if f.At != 0 {
		l.add(BackupUnusable, "the last verification of a backup failed: %s; correct this, and run gausskit backup verify again", display.OneLine(f.Cause, maxProblemText)).Since = display.Time(f.At)
	}
}
