// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// RowKind says whether a trigger is allowed, ignored or refused in a given state.
type RowKind uint8

// The kinds of rows.
const (
	RowAllowed RowKind = iota + 1 // the state changes, or the current state's work starts over
	RowIgnored                    // nothing changes; Row.Why gives the reason
	RowRefused                    // decisions never produce this pair; Row.Why gives the reason
)

var rowKindNames = [...]string{"missing", "allowed", "ignored", "refused"} // read-only

// String returns the kind in lower case, or "missing" for the zero value.
func (k RowKind) String() string { return enum.StoredName(k, rowKindNames[:]) }

// MarshalText returns the same text as String.
func (k RowKind) MarshalText() ([]byte, error) { return enum.Marshal(k, rowKindNames[:]) }

// UnmarshalText parses the text that String returns.
func (k *RowKind) UnmarshalText(text []byte) error { return enum.Unmarshal(k, rowKindNames[:], text) }

// Row is one entry of the transition table.
type Row struct {
	From    State
	Trigger Trigger
	Kind    RowKind
	To      State // equal to From in rows that are ignored or refused
	Why     string
}

// Transition returns the row for a state and a trigger. Every combination has a row: allowed
// transitions are listed explicitly, and the ignored and refused rows are derived from them. A test
// rejects dead ends and unreachable states.
func Transition(from State, t Trigger) Row {
	if from >= numStates || t >= numTriggers {
		return Row{From: from, Trigger: t, Kind: RowRefused, To: from, Why: "no such state or trigger"}
	}
	at := &transitions[from]
	if t == TriggerSteady {
		return Row{From: from, Trigger: t, Kind: RowIgnored, To: from, Why: at.steady}
	}
	for i := range at.ways {
		switch w := &at.ways[i]; {
		case w.when != t:
		case w.to == from:
			return Row{From: from, Trigger: t, Kind: RowIgnored, To: from, Why: w.why}
		default:
			return Row{From: from, Trigger: t, Kind: RowAllowed, To: w.to, Why: w.why}
		}
	}
	return Row{From: from, Trigger: t, Kind: RowRefused, To: from, Why: at.otherwise}
}

// housekeeping is what a node may do in any state except the final one: maintain its session,
// observe, publish its status, and operate its watchdog.
const housekeeping = 1<<ActLease | 1<<ActRenew | 1<<ActLoad | 1<<ActOpenSession | 1<<ActObserve | 1<<ActPublish | 1<<ActFeed | 1<<ActDisarm

// shadowing is all that a node may do while another HA tool is in charge: maintain its session,
// observe, and publish.
const shadowing = 1<<ActLease | 1<<ActRenew | 1<<ActRevoke | 1<<ActLoad | 1<<ActOpenSession | 1<<ActObserve | 1<<ActPublish | 1<<ActShadow |
	1<<ActFeed | 1<<ActDisarm // the watchdog may still be armed from a takeover that was rejected

// caretaking is what any member may do on behalf of the whole cluster.
const caretaking = 1 << ActExpire

// electing is the set of actions that a standby may take when the database runs its own leader
// election: record that it was elected, ask to be elected, and prepare to run alone.
const electing = 1<<ActReign | 1<<ActRelease | 1<<ActPromote | 1<<ActHook | 1<<ActFence | 1<<ActMinority | 1<<ActNodes | 1<<ActRegroup

// sharing is the set of actions for maintaining the member list on shared storage: fencing a lost
// member and removing it.
const sharing = 1<<ActResources | 1<<ActKick

// following is the set of actions that a main standby may take. They keep a standby streaming, and
// none makes it writable.
const following = housekeeping | caretaking | 1<<ActSeek | 1<<ActStart | 1<<ActFollow | 1<<ActDetach | 1<<ActRejoin |
	1<<ActRelease | 1<<ActAcquire | 1<<ActAnswer | 1<<ActReign | sharing

// duties lists the actions that a decision may request in each state.
var duties = [numStates]uint64{ // read-only
	StateStarting: housekeeping | 1<<ActSeek | 1<<ActIdentify | 1<<ActInit | 1<<ActAcquire | 1<<ActRelease | 1<<ActAnswer | 1<<ActArm | 1<<ActResources,
	StateStandby: housekeeping | caretaking | 1<<ActStart | 1<<ActFollow | 1<<ActStop |
		1<<ActAnswer | 1<<ActAsk | 1<<ActPause | 1<<ActCheck | electing | sharing,
	StateElecting:  housekeeping | caretaking | 1<<ActSeek | 1<<ActStart | 1<<ActStop | 1<<ActDetach | 1<<ActAcquire | 1<<ActRelease | 1<<ActAnswer | 1<<ActPause,
	StatePromoting: housekeeping | 1<<ActDetach | 1<<ActHook | 1<<ActFence | 1<<ActArm | 1<<ActConfirm | 1<<ActSyncRules | 1<<ActStart | 1<<ActPromote,
	StatePrimary: housekeeping | caretaking | 1<<ActSeek | 1<<ActPledge | 1<<ActAcquire | 1<<ActReign | 1<<ActSyncRules | 1<<ActSetSync |
		1<<ActHook | 1<<ActCheckpoint | 1<<ActConfirm | 1<<ActStart | 1<<ActAnswer | 1<<ActDue | 1<<ActStop | 1<<ActArm | 1<<ActCheck | 1<<ActDrain,
	StateDemoting: housekeeping | 1<<ActStop | 1<<ActRelease,
	// ActRelease gives up a leader lock that was acquired too late
	StateRebuilding: housekeeping | caretaking | 1<<ActStop | 1<<ActRejoin | 1<<ActRelease | 1<<ActAnswer,
	StateFenced:     housekeeping | 1<<ActRelease | 1<<ActAnswer, // as above
	StateStopping:   housekeeping | 1<<ActStop | 1<<ActRevoke | 1<<ActResources,
	StateStopped:    0,
	StateShadow:     shadowing,
	StateLeading: housekeeping | caretaking | 1<<ActSeek | 1<<ActReign | 1<<ActMinority |
		1<<ActAnswer | 1<<ActDue | 1<<ActNodes | 1<<ActRegroup | 1<<ActCheckpoint | 1<<ActDrain | sharing,
	StateMinority: housekeeping | caretaking | 1<<ActReign | 1<<ActRelease | 1<<ActMinority | 1<<ActRunMode | 1<<ActStart | 1<<ActStop | 1<<ActAnswer,
	StateHeld:     housekeeping | caretaking | 1<<ActStop | 1<<ActRelease | 1<<ActMinority | 1<<ActNodes | 1<<ActAnswer,
	StateJoining:  housekeeping | caretaking | 1<<ActSeek | 1<<ActStop | 1<<ActStart | 1<<ActAnswer | sharing,

	StateMainStandby: following,
}

// Duties returns the actions that a manager may request in state s.
func Duties(s State) []ActionKind {
	var kinds []ActionKind
	for k := ActNone + 1; s < numStates && k < numActions; k++ {
		if duties[s]&(1<<k) != 0 {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// Mermaid draws the allowed transitions as a Mermaid state diagram.
func Mermaid() string {
	return "stateDiagram-v2\n    [*] --> starting\n" + edges("    %[1]s --> %[2]s: %[3]s\n") + "    stopped --> [*]\n"
}

// DOT draws the allowed transitions for Graphviz.
func DOT() string {
	return "digraph ha {\n\trankdir=LR;\n" + edges("\t%s -> %s [label=%q, tooltip=%q];\n") + "}\n"
}

// edges draws each change of state with the given format. Its operands are the two states, the
// trigger and the reason.
func edges(format string) string {
	var b strings.Builder
	for from := range numStates {
		for t := range numTriggers {
			if row := Transition(from, t); row.Kind == RowAllowed {
				fmt.Fprintf(&b, format, from, row.To, t, row.Why)
			}
		}
	}
	return b.String()
}
