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

// MarshalText returns the form of String.
func (s Severity) MarshalText() ([]byte, error) { return marshalName(s, severityNames[:]) }

// UnmarshalText reads the form of String.
func (s *Severity) UnmarshalText(text []byte) error { return unmarshalName(s, severityNames[:], text) }

// Alarm is a condition of a cluster that an operator should look at.
type Alarm struct {
	Code     AlarmCode `json:"code"`
	Severity Severity  `json:"severity"`
	Member   MemberID  `json:"member,omitempty"` // empty if the alarm is about the whole cluster
	Text     string    `json:"text"`             // one line for people, including the member's name
	Since    time.Time `json:"since,omitzero"`   // when the condition began; zero if unknown
}

// compare orders codes worst first.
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
	s.alarms(&list)
	s.Group.alarms(&list)
	if s.Source != nil {
		s.Source.alarms(&list)
	}
	if s.Partner != nil {
		s.Partner.alarms(&list)
	}
	for i := range s.Members {
		s.Members[i].alarms(&list, &s)
	}
	list.alarm(&s)
	list.addWarnings("", s.Warnings)
	for i := range s.Members {
		if m := &s.Members[i]; m.Downtime == nil {
			list.addWarnings(m.Name, m.Status.Warnings)
		}
	}
	slices.SortStableFunc(list, func(a, b Alarm) int { return a.Code.compare(b.Code) })
	return list
}

// alarmList collects alarms.
type alarmList []Alarm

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

func (l *alarmList) has(code AlarmCode) bool {
	return slices.ContainsFunc(*l, func(a Alarm) bool { return a.Code == code })
}

// addWarnings appends the warnings of a member, or of the cluster if member is empty.
func (l *alarmList) addWarnings(member MemberID, warnings Warnings) {
	for _, w := range warnings.List() {
		switch kind, _ := w.Code.kind(); {
		case member != "" && !kind.shared:
			l.addMember(w.Code, member, "%s", w.Text).Since = w.Since
		case !l.has(w.Code):
			l.add(w.Code, "%s", w.Text).Since = w.Since
		}
	}
}

func (s *ClusterStatus) alarms(l *alarmList) {
	switch {
	case s.Term == 0 && s.Shadow != nil && s.Shadow.Split != "":
		l.add(AlarmSplitBrain, "split brain: %s and %s both accept writes; stop one of them at once", s.Shadow.Primary, s.Shadow.Split)
	case s.Term == 0 && s.Shadow != nil && s.Shadow.Primary != "":
	case s.Source != nil:
	case s.NeedsApproval:
		l.add(AlarmApprovalNeeded, "the failover from %s waits for approval: approve it (Admin.Approve), or bring %s back", s.Reign.Holder, s.Reign.Holder)
	case s.Term == 0 && len(s.Members) == 0:
		l.add(AlarmNoCluster, "the store has no cluster %q", s.Cluster)
	case s.Missing != nil:
		l.add(AlarmDataMissing, "there is no primary: %s", s.Missing)
	case s.Primary == "":
		l.add(AlarmNoPrimary, "there is no primary")
	case !s.Writable:
		l.add(AlarmWritesBlocked, "%s is primary but does not accept writes", s.Primary)
	}
	if s.ByPledges {
		l.add(AlarmFailSafeActive, "%s goes on without its lease, as long as all members agree: bring the store back, and leave their managers running", s.Primary)
	}
	if s.NotFailSafe != "" {
		l.add(AlarmNoFailSafe, "fail-safe mode is not possible: %s", s.NotFailSafe)
	}
	if p := s.Pause; p != nil && p.Automatic {
		l.add(AlarmAutoPaused, "automation has paused itself: %s", p.Reason)
	}
}

func (m *MemberReport) alarms(l *alarmList, s *ClusterStatus) {
	switch {
	case m.Downtime != nil:
	case !m.Alive:
		l.addMember(AlarmManagerDown, m.Name, "its manager is not running")
	case m.Status.Problem != "":
		l.addMember(AlarmMemberProblem, m.Name, "%s", m.Status.Problem)
	case !m.Status.Running && s.Missing != nil:
	case !m.Status.Running:
		l.addMember(AlarmServerDown, m.Name, "its server is not running")
	case m.Name != s.Primary && s.Writable && !m.Status.Streaming && m.Status.Tags.Cascade:
		l.addMember(AlarmNotStreaming, m.Name, "this cascade standby does not stream from any member: %s", m.Status.ParentWhy)
	case m.Status.State == StateShadow && m.Status.Role != RolePrimary && !m.Status.Streaming,
		m.Name != s.Primary && s.Writable && !m.Status.Streaming:
		l.addMember(AlarmNotStreaming, m.Name, "%s", ReasonNotStreaming)
	}
}

// alarm reports that no member could take over from the primary.
func (l *alarmList) alarm(s *ClusterStatus) {
	var why []string
	for i := range s.Members {
		switch m := &s.Members[i]; {
		case m.Name == s.Primary:
		case m.Against == 0:
			return
		default:
			why = append(why, fmt.Sprintf("%s: %s", m.Name, m.Against))
		}
	}
	if len(*l) == 0 && len(why) > 0 {
		l.add(AlarmNoCandidate, "no member could take over from %s: %s", s.Primary, strings.Join(why, "; "))
	}
}

func (g *GroupReport) alarms(l *alarmList) {
	switch {
	case g == nil:
	case g.Minority == nil && !g.Majority:
		l.add(AlarmMajorityLost, "the group has lost its majority and accepts no writes: start the missing members, or let one decide alone (Admin.SetRunMode)")
	case g.Minority == nil:
	case g.Minority.Founding && g.Minority.Step != MinorityDone:
		l.add(AlarmGroupCopying, "the group is being set up: only %s has the data until it has been copied to a majority", g.Minority.Survivor)
	case g.Minority.Step == MinorityDone:
		l.add(AlarmGroupCopying, "some members are kept stopped until their data has been copied from the leader")
	default:
		l.add(AlarmMinorityMode, "%s decides alone, or is about to (%s), on the order of %s", g.Minority.Survivor, g.Minority.Step, g.Minority.By)
	}
}

func (r *SourceReport) alarms(l *alarmList) {
	switch {
	case r.Rival.Address != "":
		l.add(AlarmSuperseded, "superseded: %s at %s was promoted in the place of this cluster, which accepts no writes and keeps its data: let it follow %s (Admin.FollowCluster with Force), or give that one up (Admin.PromoteCluster with Force)",
			r.Cluster, r.Rival.Address, r.Cluster)
	case r.held():
		l.add(AlarmNoSource, "this cluster accepts no writes, and follows nobody: order it to follow a cluster, or promote it")
	case r.Main == "":
		l.add(AlarmNoMainStandby, "standby cluster of %s: there is no main standby", r.Cluster)
	case r.Status.Lost != 0:
		l.add(AlarmSourceUnreachable, "standby cluster: no primary of %s answers since %s", r.Cluster, clockText(r.Status.Lost))
	case !r.Streams:
		l.add(AlarmSourceUnreachable, "standby cluster: %s does not stream from %s", r.Main, r.Cluster)
	}
}

func (r *PartnerReport) alarms(l *alarmList) {
	switch s := &r.Status; {
	case r.Newer:
		l.add(AlarmPartnerWritable, "%s at %s was promoted in the place of this cluster, and both accept writes: end the pause, and this one stops", r.Cluster, s.Address)
	case s.Writable:
		l.add(AlarmPartnerWritable, "%s at %s accepts writes, too: stop it, or let it follow this cluster", r.Cluster, s.Address)
	case s.Lost != 0:
		l.add(AlarmPartnerUnreachable, "no server of %s answers since %s: nobody here would see that it was promoted", r.Cluster, clockText(s.Lost))
	}
}
