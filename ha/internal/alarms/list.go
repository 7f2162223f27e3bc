// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// Alarm is a condition that an operator should look at; see ha.Alarm.
type Alarm struct {
	Code        Code
	Member      string // empty if the alarm is about the whole cluster
	Text        string
	Since       time.Time
	ProblemCode string
	Transient   bool // see ha.Warning
}

// Severity returns the alarm's severity.
func (a Alarm) Severity() Severity { return a.Code.severityWhen(a.Transient) }

// inherit copies the details of the warning behind the alarm.
func (a *Alarm) inherit(w Warning) {
	a.Since, a.ProblemCode, a.Transient = w.Since, w.ProblemCode, w.Transient
}

// list collects alarms.
type list []Alarm

// sorted sorts the alarms, worst first, and returns them.
func (l *list) sorted() []Alarm {
	slices.SortStableFunc(*l, func(a, b Alarm) int { return cmp.Or(cmp.Compare(b.Severity(), a.Severity()), a.Code.compare(b.Code)) })
	return *l
}

// add appends an alarm about the cluster and returns it.
func (l *list) add(code Code, format string, args ...any) *Alarm {
	*l = append(*l, Alarm{Code: code, Text: fmt.Sprintf(format, args...)})
	return &(*l)[len(*l)-1]
}

// addMember appends an alarm about a member and returns it.
func (l *list) addMember(code Code, member string, format string, args ...any) *Alarm {
	a := l.add(code, "%s: %s", member, fmt.Sprintf(format, args...))
	a.Member = member
	return a
}

// addProblem appends the alarm about a member's problem, and returns it.
func (l *list) addProblem(m *Member) Alarm {
	a := l.addMember(MemberProblem, m.Name, "%s", display.Problem(m.Problem, maxProblemText))
	a.ProblemCode = m.ProblemCode
	return *a
}

func (l *list) has(code Code) bool {
	return slices.ContainsFunc(*l, func(a Alarm) bool { return a.Code == code })
}

// addWarnings appends the warnings of a member, or of the cluster if member is empty.
func (l *list) addWarnings(member string, warnings Set) {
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
