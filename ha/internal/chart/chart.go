// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package chart is the state chart of a manager: which trigger leads from which state to which, and
// why. The arbiters in package ha choose the trigger.
package chart

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/internal/enums"
)

// State is the state of a manager. Package ha documents the values.
type State uint8

// The states, in the order of ha.State.
const (
	StateStarting State = iota
	StateStandby
	StateElecting
	StatePromoting
	StatePrimary
	StateDemoting
	StateRebuilding
	StateFenced
	StateStopping
	StateStopped
	StateShadow
	StateLeading
	StateMinority
	StateHeld
	StateJoining
	StateMainStandby
	NumStates
)

// Trigger is the condition that selects a transition. Package ha documents the values.
type Trigger uint8

// The triggers, in the order of ha.Trigger.
const (
	TriggerSteady Trigger = iota
	TriggerReady
	TriggerOutside
	TriggerGrantFree
	TriggerGrantMine
	TriggerGrantElsewhere
	TriggerGrantLost
	TriggerDeadline
	TriggerWritable
	TriggerPromoted
	TriggerPromotionFailed
	TriggerServerLost
	TriggerUnfit
	TriggerHandOver
	TriggerReleased
	TriggerDiverged
	TriggerRejoined
	TriggerForeign
	TriggerClosing
	TriggerClosed
	TriggerShadow
	TriggerTakeOver
	TriggerElected
	TriggerDeposed
	TriggerAlone
	TriggerMajority
	TriggerHeld
	TriggerMain
	TriggerSuperseded
	NumTriggers
)

// StateNames are the stored names of the states.
var StateNames = [NumStates]string{ // read-only
	"starting", "standby", "electing", "promoting", "primary", "demoting", "rebuilding", "fenced", "stopping", "stopped", "shadow",
	"leading", "minority", "held", "joining", "main",
}

// TriggerNames are the stored names of the triggers.
var TriggerNames = [NumTriggers]string{ // read-only
	"steady", "ready", "outside", "grant free", "grant mine", "grant elsewhere", "grant lost", "deadline", "writable without right",
	"promoted", "promotion failed", "server lost", "unfit", "hand over", "released", "diverged", "rejoined", "foreign data",
	"closing", "closed", "shadow", "take over",
	"elected", "deposed", "alone", "majority", "held", "main standby", "superseded",
}

// String returns the state in lower case.
func (s State) String() string { return enums.Name(s, StateNames[:]) }

// String returns the trigger in lower case.
func (t Trigger) String() string { return enums.Name(t, TriggerNames[:]) }

// Next returns the state that follows from a trigger, and the reason. If decisions never produce
// this pair, the state is unchanged and the last result is false.
func Next(from State, t Trigger) (to State, why string, possible bool) {
	if from >= NumStates || t >= NumTriggers {
		return from, "no such state or trigger", false
	}
	at := &transitions[from]
	if t == TriggerSteady {
		return from, at.steady, true
	}
	for i := range at.ways {
		if w := &at.ways[i]; w.when == t {
			return w.to, w.why, true
		}
	}
	return from, at.otherwise, false
}

// edges draws each change of state with the given format. Its operands are the two states, the
// trigger and the reason.
func edges(format string) string {
	var b strings.Builder
	for from := range NumStates {
		for t := range NumTriggers {
			if to, why, _ := Next(from, t); to != from {
				fmt.Fprintf(&b, format, from, to, t, why)
			}
		}
	}
	return b.String()
}

// Mermaid draws the chart as a Mermaid state diagram.
func Mermaid() string {
	return "stateDiagram-v2\n    [*] --> starting\n" + edges("    %[1]s --> %[2]s: %[3]s\n") + "    stopped --> [*]\n"
}

// DOT draws the chart for Graphviz.
func DOT() string {
	return "digraph ha {\n\trankdir=LR;\n" + edges("\t%s -> %s [label=%q, tooltip=%q];\n") + "}\n"
}
