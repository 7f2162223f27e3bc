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

// Severity is the urgency of an alarm. A greater value is more urgent.
type Severity uint8

// The severities.
const (
	SeverityInfo     Severity = iota + 1 // work is in progress and normally completes without help
	SeverityWarning                      // redundancy is reduced, or an outage will follow unless an operator acts
	SeverityCritical                     // clients cannot commit, or data is at risk
)

var severityNames = [...]string{"", "info", "warning", "critical"} // read-only

// String returns the severity in lower case.
func (s Severity) String() string { return nameOf(s, severityNames[:]) }

// MarshalText returns the same text as String.
func (s Severity) MarshalText() ([]byte, error) { return marshalName(s, severityNames[:]) }

// UnmarshalText parses the text that String returns.
func (s *Severity) UnmarshalText(text []byte) error { return unmarshalName(s, severityNames[:], text) }

// Alarm is a condition of a cluster that an operator should look at.
type Alarm struct {
	Code     AlarmCode `json:"code"`
	Severity Severity  `json:"severity"`
	Member   MemberID  `json:"member,omitempty"` // empty if the alarm is about the whole cluster
	Text     string    `json:"text"`             // one human-readable line, including the member's name
	Since    time.Time `json:"since,omitzero"`   // when the condition began; zero if unknown
	// ProblemCode is the [MemberStatus].ProblemCode of the problem behind the alarm, if there is one.
	ProblemCode string `json:"problemCode,omitempty"`
}

// compare sorts alarm codes so that the most severe comes first.
func (c AlarmCode) compare(other AlarmCode) int {
	a, i := c.kind()
	b, j := other.kind()
	return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(i, j))
}

// Alarms returns the texts of [ClusterStatus.ActiveAlarms].
func (s ClusterStatus) Alarms() []string {
	var texts []string
	for _, a := range s.ActiveAlarms() {
		texts = append(texts, a.Text)
	}
	return texts
}

// ActiveAlarms returns the alarms of the cluster, worst first. A healthy cluster has none.
// Alarms about a member in downtime are left out.
func (s ClusterStatus) ActiveAlarms() []Alarm {
	var list alarmList
	if s.Pause != nil && s.Pause.Stopped {
		s.stoppedAlarms(&list)
		return list.sorted()
	}
	s.writeAlarms(&list)
	s.clusterAlarms(&list)
	s.Group.alarms(&list)
	s.Backups.alarms(&list)
	if s.Source != nil {
		s.Source.alarms(&list)
	}
	if s.Partner != nil {
		s.Partner.alarms(&list)
	}
	list.addWarnings("", s.Warnings)
	for i := range s.Members {
		if m := &s.Members[i]; m.Downtime == nil {
			m.alarms(&list, &s)
		}
	}
	s.candidateAlarm(&list)
	return list.sorted()
}

// alarmList collects alarms.
type alarmList []Alarm

// sorted sorts the alarms, worst first, and returns them.
func (l *alarmList) sorted() []Alarm {
	slices.SortStableFunc(*l, func(a, b Alarm) int { return a.Code.compare(b.Code) })
	return *l
}

// add appends an alarm about the cluster and returns it.
func (l *alarmList) add(code AlarmCode, format string, args ...any) *Alarm {
	*l = append(*l, Alarm{Code: code, Severity: code.Severity(), Text: fmt.Sprintf(format, args...)})
	return &(*l)[len(*l)-1]
}

// addMember appends an alarm about a member and returns it.
func (l *alarmList) addMember(code AlarmCode, member MemberID, format string, args ...any) *Alarm {
	a := l.add(code, "%s: %s", member, fmt.Sprintf(format, args...))
	a.Member = member
	return a
}

// addProblem appends the alarm about a member's problem.
func (l *alarmList) addProblem(m *MemberReport) {
	l.addMember(AlarmMemberProblem, m.Name, "%s", oneLine(m.Status.Problem, maxProblemText)).ProblemCode = m.Status.problemCode()
}

func (l *alarmList) has(code AlarmCode) bool {
	return slices.ContainsFunc(*l, func(a Alarm) bool { return a.Code == code })
}

// addWarnings appends the warnings of a member, or of the cluster if member is empty.
func (l *alarmList) addWarnings(member MemberID, warnings Warnings) {
	for _, w := range warnings.List() {
		switch kind, _ := w.Code.kind(); {
		case kind.derived:
		case member != "" && !kind.shared:
			l.addMember(w.Code, member, "%s", w.Text).Since = w.Since
		case !l.has(w.Code):
			l.add(w.Code, "%s", w.Text).Since = w.Since
		}
	}
}

func (s *ClusterStatus) clusterAlarms(l *alarmList) {
	if s.ByPledges {
		l.add(AlarmFailSafeActive, "%s continues without its lease (fail-safe mode) while all members confirm it; restore the store and keep all managers running", s.Primary)
	}
	if s.NotFailSafe != "" {
		l.add(AlarmNoFailSafe, "fail-safe mode is not possible: %s", s.NotFailSafe)
	}
	if d := s.Degraded; d != nil {
		l.add(AlarmDegraded, "commits are confirmed by %d of %d required standbys, so a failover can lose them", d.K, d.Want).Since = d.Since
	}
	if p := s.Pause; p != nil && p.Automatic {
		l.add(AlarmAutoPaused, "automatic failover has paused itself: %s", oneLine(p.Reason, maxWarningText)).Since = wallTime(p.Wall)
	}
}

// wallTime converts Unix nanoseconds. Zero stands for an unknown time.
func wallTime(wall int64) time.Time {
	if wall == 0 {
		return time.Time{}
	}
	return time.Unix(0, wall).UTC()
}

// alarms adds the alarms about a member. If the member's report is stale, that is the only
// condition reported.
func (m *MemberReport) alarms(l *alarmList, s *ClusterStatus) {
	st := &m.Status
	switch {
	case !m.Alive:
		l.addMember(AlarmManagerDown, m.Name, "its manager is not running, or cannot reach the store")
		return
	case m.Stale && m.Former:
		l.addMember(AlarmFormerPrimary, m.Name, "former primary; it has not reported since it was replaced and cannot commit").Since = cmp.Or(m.SilentSince, wallTime(s.Reign.Wall))
		return
	case !m.SilentSince.IsZero():
		l.addMember(AlarmManagerSilent, m.Name, "its manager has stopped renewing its lease, so its status is out of date").Since = m.SilentSince
		return
	case m.Stale && st.State == StateStarting:
		l.addMember(AlarmManagerSilent, m.Name, "its manager has not reported since it started")
		return
	case m.Stale:
		return // already reported by the alarm about blocked writes
	}
	l.addWarnings(m.Name, st.Warnings)
	if m.secondWriter(s) {
		l.addMember(AlarmSplitBrain, m.Name, "its server accepts writes although %s is the primary; stop it immediately", s.Primary)
	}
	if why := st.Health.Unfit; why != "" {
		l.addMember(AlarmProbeFailed, m.Name, "%s", oneLine(why, maxWarningText))
	}
	switch {
	case st.Problem != "":
		l.addProblem(m)
	case l.has(AlarmStarting), !st.Running && s.Missing != nil, st.holdsRejoin():
	case s.Writable && (st.State == StateRebuilding || (st.Data == DataNone && !st.Running)):
		l.addMember(AlarmRejoining, m.Name, "its data is being copied or rewound from %s", s.Primary)
	case !st.Running && st.State == StateFenced && s.Writable && !l.has(AlarmDatabaseReplaced):
		l.addMember(AlarmServerDown, m.Name, "its server is not running, because its data is not the cluster's; gausskit reinit --force %s moves that data aside and copies the primary's", m.Name)
	case !st.Running:
		l.addMember(AlarmServerDown, m.Name, "its server is not running")
	case st.Streaming, st.Writable && st.State != StateShadow:
	case st.State == StateShadow && st.Role != RolePrimary:
		l.addMember(AlarmNotStreaming, m.Name, "does not stream from the primary")
	case m.Name == s.Primary || !s.Writable || s.primaryStale():
	case st.Tags.Cascade:
		l.addMember(AlarmNotStreaming, m.Name, "this cascade standby does not stream from any member: %s", st.ParentWhy.description())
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

func (s *ClusterStatus) primaryStale() bool {
	m := s.member(s.Primary)
	return m != nil && m.Stale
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
		switch {
		case m.Name == s.Primary:
			continue
		case m.Stale:
			why = append(why, fmt.Sprintf("%s: its status is out of date", m.Name))
		case m.Against == 0:
			return
		default:
			why = append(why, fmt.Sprintf("%s: %s", m.Name, m.Against.Description()))
		}
		waiting = waiting && slices.ContainsFunc(*l, func(a Alarm) bool { return oneOf(a.Code, AlarmRejoining, AlarmDataChecking) && a.Member == m.Name })
	}
	if len(why) > 0 && (!waiting || s.Term > 1) { // waiting for the first data copy is normal in a new cluster
		l.add(AlarmNoCandidate, "no member could take over from %s: %s", s.Primary, strings.Join(why, "; "))
	}
}

func (g *GroupReport) alarms(l *alarmList) {
	switch {
	case g == nil:
	case g.Minority == nil && !g.Majority:
		l.add(AlarmMajorityLost, "%s: the group has lost its majority; start the missing members, or let one member continue alone with gausskit run-mode", writesBlocked)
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
		l.add(AlarmSuperseded, "superseded: %s at %s was promoted to replace this cluster, which keeps its data and accepts no writes; follow %[1]s with gausskit follow-cluster --force, or abandon it with gausskit promote-cluster --force",
			r.Cluster, r.Rival.Address)
	case r.held():
		l.add(AlarmNoSource, "this cluster accepts no writes and follows no other cluster; run gausskit follow-cluster or gausskit promote-cluster")
	case r.Main == "":
		l.add(AlarmNoMainStandby, "standby cluster of %s: there is no main standby", r.Cluster)
	case r.Status.Lost != 0:
		l.add(AlarmSourceUnreachable, "standby cluster: no primary of %s has answered since %s", r.Cluster, clockText(r.Status.Lost)).Since = wallTime(r.Status.Lost)
	case !r.Streams:
		l.add(AlarmSourceUnreachable, "standby cluster: %s does not stream from %s", r.Main, r.Cluster)
	}
}

func (r *PartnerReport) alarms(l *alarmList) {
	switch s := &r.Status; {
	case r.Newer:
		l.add(AlarmPartnerWritable, "%s at %s was promoted to replace this cluster, and both accept writes; run gausskit resume to stop this one", r.Cluster, s.Address)
	case s.Writable:
		l.add(AlarmPartnerWritable, "%s at %s accepts writes, too; stop it, or make it follow this cluster", r.Cluster, s.Address)
	case s.Lost != 0:
		l.add(AlarmPartnerUnreachable, "no server of %s has answered since %s, so this cluster would not notice its promotion", r.Cluster, clockText(s.Lost)).Since = wallTime(s.Lost)
	}
}
