// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/internal/message/remedy"
)

// Remedy is one way to end an alarm in the cluster's present state. Several remedies for one alarm are
// alternatives: use a later one only if the earlier ones are impossible, or have not helped.
type Remedy struct {
	Alarm  AlarmCode `json:"alarm"`
	Member MemberID  `json:"member,omitempty"` // as in the alarm
	// Ends has the positions, in [ClusterStatus.ActiveAlarms], of that alarm and of others that the remedy may end too.
	Ends []int `json:"ends,omitempty"`
	// Text is the whole remedy for people: the condition, the steps and the possible loss.
	Text string `json:"text"`
	// Requires is a condition that gausskit cannot check. The operator must confirm it before the first step.
	Requires string `json:"requires,omitempty"`
	// Loses names the acknowledged data that can be lost. It is empty if the remedy loses nothing.
	Loses string       `json:"loses,omitempty"`
	Steps []RemedyStep `json:"steps"`
}

// RemedyStep is one step of a [Remedy].
type RemedyStep struct {
	Action RemedyAction `json:"action"`
	Host   MemberID     `json:"host,omitempty"` // the member on whose host the step runs; empty if no host is singled out
	Text   string       `json:"text"`
	// Command is the program and its arguments, for RemedyRun.
	Command []string `json:"command,omitempty"`
	// Order is the same request for [Admin.Plan], if the command submits one. Its plan was accepted when the
	// status was read. A change of settings contains all settings, so take it from a fresh status.
	Order *Order `json:"order,omitempty"`
	// SQL is the statement for RemedySQL.
	SQL string `json:"sql,omitempty"`
}

// RemedyAction is the kind of a [RemedyStep]. Later releases can add kinds; show the text of an unknown one.
type RemedyAction string

// The kinds of steps.
const (
	RemedyRun     RemedyAction = "run"     // run a command
	RemedySQL     RemedyAction = "sql"     // run a statement on the member's server
	RemedyStart   RemedyAction = "start"   // power the host on, and start its manager
	RemedyConnect RemedyAction = "connect" // repair the host's network
	RemedyRepair  RemedyAction = "repair"  // fix by hand what the text describes
	RemedyWait    RemedyAction = "wait"    // the cluster heals without help
)

// Advise returns the remedies for the active alarms of s, which must have been derived from c. It is pure.
// Root causes come first, and a remedy that can lose data comes after all that cannot.
//
// [ClusterStatus].Advice already has the result. Call Advise only after you have changed a status, for example its Warnings.
func Advise(c *Cluster, s ClusterStatus) []Remedy {
	alarms := s.ActiveAlarms()
	symptoms := make([]remedy.Symptom, len(alarms))
	for i, a := range alarms {
		symptoms[i] = remedy.Symptom{Code: string(a.Code), Member: string(a.Member), ProblemCode: a.ProblemCode}
	}
	var all []Remedy
	for _, f := range remedy.Diagnose(symptoms, string(s.Reign.Holder)) {
		v := adviser{c: c, s: &s, alarm: alarms[f.Index], explained: len(f.Roots) > 0}
		v.advise()
		for i := range all {
			if slices.ContainsFunc(f.Roots, func(root int) bool { return slices.Contains(all[i].Ends, root) }) {
				all[i].Ends = withPosition(all[i].Ends, f.Index)
			}
		}
		for _, r := range v.found {
			at := slices.IndexFunc(all, func(other Remedy) bool { return other.Text == r.Text })
			if at < 0 {
				at = len(all)
				all = append(all, r)
			}
			all[at].Ends = withPosition(all[at].Ends, f.Index)
		}
	}
	slices.SortStableFunc(all, func(a, b Remedy) int { return cmp.Compare(a.cost(), b.cost()) })
	return all
}

func withPosition(list []int, position int) []int {
	if slices.Contains(list, position) {
		return list
	}
	return append(list, position)
}

// cost ranks a remedy. One with a condition is no first choice.
func (r *Remedy) cost() int {
	switch {
	case r.Loses != "":
		return 2
	case r.Requires != "":
		return 1
	}
	return 0
}

// adviser finds the remedies for one alarm.
type adviser struct {
	c         *Cluster
	s         *ClusterStatus
	alarm     Alarm
	explained bool // another alarm is the probable cause
	found     []Remedy
}

// terms are the condition and the possible loss of a remedy.
type terms struct{ requires, loses string }

// offer adds a remedy that needs no condition, and loses nothing.
func (v *adviser) offer(steps ...RemedyStep) { v.offerOn(terms{}, steps...) }

// offerOn adds a remedy, unless one of its steps is impossible now. Such a step is the zero value.
func (v *adviser) offerOn(t terms, steps ...RemedyStep) {
	if slices.ContainsFunc(steps, func(s RemedyStep) bool { return s.Action == "" }) {
		return
	}
	texts := make([]string, len(steps))
	for i := range steps {
		if i == len(steps)-1 {
			steps[i].Text = remedy.WithLoss(steps[i].Text, t.loses)
		}
		texts[i] = steps[i].Text
	}
	v.found = append(v.found, Remedy{
		Alarm: v.alarm.Code, Member: v.alarm.Member, Text: remedy.Join(t.requires, texts), Requires: t.requires, Loses: t.loses, Steps: steps,
	})
}

func step(action RemedyAction, host MemberID, format string, args ...any) RemedyStep {
	return RemedyStep{Action: action, Host: host, Text: fmt.Sprintf(format, args...)}
}

// runOn returns a step that runs gausskit. An empty host stands for any.
func runOn(host MemberID, args ...string) RemedyStep {
	command := append([]string{"gausskit"}, args...)
	return RemedyStep{Action: RemedyRun, Host: host, Text: remedy.Run(command, string(host)), Command: command}
}

func sqlOn(host MemberID, statement string) RemedyStep {
	return RemedyStep{Action: RemedySQL, Host: host, Text: fmt.Sprintf("Run %s on %s.", statement, host), SQL: statement}
}

// fromManual offers the general advice for a code. It must contain no command that changes the cluster.
func (v *adviser) fromManual(code string) {
	for _, r := range remedy.ForCode(code) {
		action := RemedyRepair
		if r.Waits {
			action = RemedyWait
		}
		v.offer(RemedyStep{Action: action, Host: v.alarm.Member, Text: r.Sentences(string(v.alarm.Member))})
	}
}

// advised returns the status with its remedies.
func (s ClusterStatus) advised(c *Cluster) ClusterStatus {
	s.Advice = Advise(c, s)
	return s
}
