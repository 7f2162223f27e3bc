// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/condition"
	"github.com/gausskit/gausskit/internal/message/enum"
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
func (s Severity) String() string { return enum.StoredName(s, severityNames[:]) }

// MarshalText returns the same text as String.
func (s Severity) MarshalText() ([]byte, error) { return enum.Marshal(s, severityNames[:]) }

// UnmarshalText parses the text that String returns.
func (s *Severity) UnmarshalText(text []byte) error {
	return enum.Unmarshal(s, severityNames[:], text)
}

// Alarm is a condition of a cluster that an operator should look at.
type Alarm struct {
	Code     AlarmCode `json:"code"`
	Severity Severity  `json:"severity"`
	Member   MemberID  `json:"member,omitempty"` // empty if the alarm is about the whole cluster
	Text     string    `json:"text"`             // one human-readable line, including the member's name
	Since    time.Time `json:"since,omitzero"`   // when the condition began; zero if unknown
	// ProblemCode is the [MemberStatus].ProblemCode of the problem behind the alarm, if there is one.
	ProblemCode string `json:"problemCode,omitempty"`
	// Condition says what is wrong, including the member's name, for products that give their own advice.
	// Unlike Text, it has no details, and does not name the gausskit command. For a code that this
	// release does not know, such as one of your own, it is the same as Text.
	Condition string `json:"condition,omitempty"`
	// Unless is set on an alarm about blocked writes if a server that does not report may still commit. It is
	// the condition under which it does, such as "m1 is only cut off from the store". Text contains it too.
	Unless string `json:"unless,omitempty"`
}

// condition returns the value of the field Condition.
func (a *Alarm) condition() string {
	if _, row := a.Code.kind(); row == len(alarmKinds) {
		return a.Text
	}
	text := condition.Of(string(a.Code), a.ProblemCode)
	if a.Member != "" {
		return string(a.Member) + ": " + text
	}
	return text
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
// Alarms about a member in downtime are left out, and so are [ClusterStatus.AcceptedAlarms].
func (s ClusterStatus) ActiveAlarms() []Alarm { return s.alarmsWhere(false) }

// AcceptedAlarms returns the alarms whose condition holds, and which an operator has accepted; see [Admin.AcceptAlarm].
func (s ClusterStatus) AcceptedAlarms() []Alarm { return s.alarmsWhere(true) }

func (s *ClusterStatus) alarmsWhere(accepted bool) (list []Alarm) {
	for _, a := range s.allAlarms() {
		if s.isAccepted(a) == accepted {
			list = append(list, a)
		}
	}
	return list
}

// WritesBlocked returns the most severe of the alarms which indicate that clients cannot commit.
// Such an alarm can be active while Writable is true: a server that waits for a synchronous standby
// accepts writes but acknowledges none. A standby cluster never reports such an alarm.
func (s ClusterStatus) WritesBlocked() (Alarm, bool) {
	for _, a := range s.allAlarms() {
		if a.Code.blocks() {
			return a, true
		}
	}
	return Alarm{}, false
}

// getsData reports whether the member's data is being copied or rewound. Both need a stopped server, so a
// standby that is running in StateRebuilding is only trying to reach its upstream.
func (s *MemberStatus) getsData() bool {
	reconnects := s.Running && s.Data == DataPresent && s.Role != RolePrimary && !s.Reinit
	return (s.State == StateRebuilding && !reconnects) || (s.Data == DataNone && !s.Running)
}

// inherit copies the details of the warning behind the alarm.
func (a *Alarm) inherit(w Warning) {
	a.Severity = w.severity()
	a.Since = w.Since
	a.ProblemCode = w.ProblemCode
}

// alarmList collects alarms.
type alarmList []Alarm

// sorted completes the alarms, and returns them worst first.
func (l *alarmList) sorted() []Alarm {
	for i := range *l {
		(*l)[i].Condition = (*l)[i].condition()
	}
	slices.SortStableFunc(*l, func(a, b Alarm) int { return cmp.Or(cmp.Compare(b.Severity, a.Severity), a.Code.compare(b.Code)) })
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

// addProblem appends the alarm about a member's problem, and returns it.
func (l *alarmList) addProblem(m *MemberReport) Alarm {
	a := l.addMember(AlarmMemberProblem, m.Name, "%s", display.Problem(m.Status.Problem, maxProblemText))
	a.ProblemCode = m.Status.problemCode()
	return *a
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
			l.addMember(w.Code, member, "%s", w.Text).inherit(w)
		case !l.has(w.Code):
			l.add(w.Code, "%s", w.Text).inherit(w)
		}
	}
}
