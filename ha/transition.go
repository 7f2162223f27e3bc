// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"strings"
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
func (k RowKind) String() string { return nameOf(k, rowKindNames[:]) }

// MarshalText returns the same text as String.
func (k RowKind) MarshalText() ([]byte, error) { return marshalName(k, rowKindNames[:]) }

// UnmarshalText parses the text that String returns.
func (k *RowKind) UnmarshalText(text []byte) error { return unmarshalName(k, rowKindNames[:], text) }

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

// way is a transition between two states. A transition to the same state means that the trigger is
// handled as part of that state's regular work.
type way struct {
	when Trigger
	to   State
	why  string
}

// transitions is the complete state machine. For each state it lists the steady-state work, the
// transitions, and why no other trigger can occur. The transitions are listed in the order in which
// the arbiters check their triggers, except that a standby cluster elects a main standby before it
// repairs a standby's data.
var transitions = [numStates]struct { // read-only; long: one block per state
	steady, otherwise string
	ways              []way
}{
	StateStarting: {"the state of the server, the data or the store is not known yet", "it must become a standby first", []way{
		{TriggerShadow, StateShadow, "another HA tool is in control"},
		{TriggerGrantMine, StatePromoting, "it has taken over the leader lock from this member's previous manager"},
		{TriggerForeign, StateFenced, "the data directory holds a different database"},
		{TriggerWritable, StateDemoting, "the server accepts writes without the leader lock"},
		{TriggerClosing, StateStopping, "the manager is shutting down"},
		{TriggerHeld, StateHeld, "another member runs in minority mode, or its node is not in the group"},
		{TriggerDiverged, StateRebuilding, "its data is missing or unusable and has to be copied"},
		{TriggerReady, StateStandby, "it has this cluster's data and is not the primary"},
		{TriggerOutside, StateJoining, "its server is not running, or is not registered on the shared storage"},
	}},
	StateStandby: {"it follows the primary, or waits for one", "it is not the primary, and restarts its server without changing state", []way{
		{TriggerShadow, StateShadow, "the take-over was refused"},
		{TriggerReady, StateStarting, "the store has become reachable, and is empty or outdated"},
		{TriggerForeign, StateFenced, "the data directory holds a different database"},
		{TriggerGrantMine, StatePromoting, "it holds the leader lock"},
		{TriggerWritable, StateDemoting, "the server was promoted externally"},
		{TriggerMain, StateMainStandby, "it holds the leader lock of a standby cluster"},
		{TriggerClosing, StateStopping, "the manager is shutting down"},
		{TriggerHeld, StateHeld, "another member runs in minority mode, or its node is not in the group"},
		{TriggerAlone, StateMinority, "minority mode was requested for it, and all other servers are stopped"},
		{TriggerOutside, StateJoining, "its server stopped, was fenced, or was removed from the shared storage"},
		{TriggerDiverged, StateRebuilding, "it cannot follow the primary with its current data"},
		{TriggerElected, StateLeading, "the database has elected it"},
		{TriggerGrantFree, StateElecting, "no member holds the leader lock"},
	}},
	StateElecting: {"it waits for final positions, for better candidates, or for its turn", "it does not hold the leader lock yet", []way{
		{TriggerForeign, StateFenced, "the data directory holds a different database"},
		{TriggerGrantMine, StatePromoting, "it acquired the leader lock"},
		{TriggerWritable, StateDemoting, "the server was promoted externally"},
		{TriggerMain, StateMainStandby, "it holds the leader lock of a standby cluster"},
		{TriggerClosing, StateStopping, "the manager is shutting down"},
		{TriggerGrantElsewhere, StateStandby, "another member acquired the leader lock, or the cluster is paused"},
	}},
	StatePromoting: {"it calls the hook, confirms the leader lock, and promotes the server", "it is being promoted", []way{
		{TriggerDeadline, StateDemoting, "the lease may expire before the promotion finishes"},
		{TriggerGrantLost, StateDemoting, "the leader lock was lost during the promotion"},
		{TriggerForeign, StateDemoting, "the data directory was replaced during the promotion"},
		{TriggerClosing, StateDemoting, "the manager is shutting down"},
		{TriggerPromotionFailed, StateDemoting, "the promotion failed, was vetoed or took too long"},
		{TriggerSuperseded, StateDemoting, "the partner was promoted to replace this cluster"},
		{TriggerPromoted, StatePrimary, "the server accepts writes"},
	}},
	StatePrimary: {"it renews the lease and keeps the server running", "it is the primary", []way{
		{TriggerDeadline, StateDemoting, "the lease was not renewed in time"},
		{TriggerGrantLost, StateDemoting, "the leader lock was lost"},
		{TriggerForeign, StateDemoting, "the data directory was replaced while the manager was running"},
		{TriggerClosing, StateDemoting, "the manager is shutting down"},
		{TriggerServerLost, StateDemoting, "the server did not come back in time"},
		{TriggerHeld, StateDemoting, "the whole cluster is being stopped"},
		{TriggerUnfit, StateDemoting, "its watchdog failed, or a probe reports a disk failure"},
		{TriggerSuperseded, StateDemoting, "the partner was promoted to replace this cluster"},
		{TriggerHandOver, StateDemoting, "a change of primary was requested"},
	}},
	StateDemoting: {"it stops the server, then releases the leader lock", "the trigger is evaluated once it is a standby", []way{
		{TriggerReleased, StateStandby, "the server is stopped and the leader lock is no longer held"},
		{TriggerClosing, StateDemoting, "the server must be stopped first"},
	}},
	StateRebuilding: {"it rejoins the primary, or waits for one", "it must rejoin the primary first", []way{
		{TriggerForeign, StateFenced, "the data directory holds a different database"},
		{TriggerWritable, StateDemoting, "the server came up writable"},
		{TriggerClosing, StateStopping, "the manager is shutting down"},
		{TriggerHeld, StateHeld, "its turn to be copied has ended"},
		{TriggerRejoined, StateStandby, "the data can follow the primary again"},
		{TriggerGrantFree, StateElecting, "it has complete data and no primary to rejoin, so it may be the best candidate"},
	}},
	StateFenced: {"it changes nothing and waits for an operator", "it takes no part in elections", []way{
		{TriggerClosing, StateStopping, "the manager is shutting down"},
		{TriggerReady, StateStarting, "the data directory holds this cluster's database again"},
	}},
	StateStopping: {"it stops a standby's server unless configured to keep it, and ends the session", "it is shutting down", []way{
		{TriggerWritable, StateDemoting, "the server became writable; it is stopped first"},
		{TriggerClosed, StateStopped, "nothing is left to do"},
		{TriggerClosing, StateStopping, "it is shutting down"},
	}},
	StateStopped: {"it has stopped", "it has stopped", []way{
		{TriggerClosing, StateStopped, "it has stopped"},
	}},
	StateShadow: {"it observes, and reports what it would do", "it only observes", []way{
		{TriggerClosed, StateStopped, "nothing is left to do"},
		{TriggerClosing, StateShadow, "it ends its session and leaves the server alone"},
		{TriggerTakeOver, StateStarting, "the cluster is taken over"},
	}},
	StateLeading: {"it records the results of the database's elections", "the database chooses its leader", []way{
		{TriggerForeign, StateFenced, "the data directory was replaced while the manager was running"},
		{TriggerClosing, StateStopping, "the manager is shutting down; the other members elect a new leader"},
		{TriggerOutside, StateJoining, "its server stopped, was fenced, or was removed from the shared storage"},
		{TriggerHeld, StateHeld, "another member runs in minority mode, or its node is not in the group"},
		{TriggerAlone, StateMinority, "minority mode was requested for it, and all other servers are stopped"},
		{TriggerDeposed, StateStandby, "it is no longer the database's leader"},
	}},
	StateMinority: {"it runs in minority mode, or is about to, and rebuilds the other members", "it runs in minority mode", []way{
		{TriggerForeign, StateFenced, "the data directory was replaced while the manager was running"},
		{TriggerClosing, StateStopping, "the manager is shutting down; its next run continues in minority mode"},
		{TriggerHeld, StateHeld, "an operator has requested minority mode for another member"},
		{TriggerMajority, StateStandby, "the group has a majority again"},
	}},
	StateHeld: {"it keeps its server stopped", "its server is kept stopped", []way{
		{TriggerForeign, StateFenced, "the data directory holds a different database"},
		{TriggerClosing, StateStopping, "the manager is shutting down"},
		{TriggerDiverged, StateRebuilding, "its data will now be copied from the leader"},
		{TriggerReady, StateStandby, "it may run its server again"},
	}},
	StateJoining: {"it makes sure that its server is stopped, registers, and starts the server", "the database's lock determines the primary", []way{
		{TriggerForeign, StateFenced, "the data directory holds a different database"},
		{TriggerClosing, StateStopping, "the manager is shutting down"},
		{TriggerReady, StateStandby, "its server is running and registered"},
	}},
	StateMainStandby: {"it streams from the other cluster and is the upstream of the other members", "it must release the leader lock first", []way{
		{TriggerForeign, StateFenced, "the data directory holds a different database"},
		{TriggerWritable, StateDemoting, "the server was promoted externally"},
		{TriggerClosing, StateStopping, "the manager is shutting down; on shared storage another member takes over"},
		{TriggerOutside, StateJoining, "its server stopped, was fenced, or was removed from the shared storage"},
		{TriggerGrantLost, StateStandby, "another member is, or will be, the main standby"},
		{TriggerGrantMine, StatePromoting, "the cluster was promoted on request and is no longer a standby cluster"},
	}},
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
	StateStarting:   housekeeping | 1<<ActSeek | 1<<ActIdentify | 1<<ActInit | 1<<ActAcquire | 1<<ActRelease | 1<<ActAnswer | 1<<ActArm,
	StateStandby:    housekeeping | caretaking | 1<<ActStart | 1<<ActFollow | 1<<ActStop | 1<<ActAnswer | 1<<ActAsk | 1<<ActPause | 1<<ActCheck | electing | sharing,
	StateElecting:   housekeeping | caretaking | 1<<ActSeek | 1<<ActStart | 1<<ActStop | 1<<ActDetach | 1<<ActAcquire | 1<<ActRelease | 1<<ActAnswer | 1<<ActPause,
	StatePromoting:  housekeeping | 1<<ActDetach | 1<<ActHook | 1<<ActFence | 1<<ActArm | 1<<ActConfirm | 1<<ActSyncRules | 1<<ActStart | 1<<ActPromote,
	StatePrimary:    housekeeping | caretaking | 1<<ActSeek | 1<<ActPledge | 1<<ActAcquire | 1<<ActReign | 1<<ActSyncRules | 1<<ActSetSync | 1<<ActHook | 1<<ActCheckpoint | 1<<ActConfirm | 1<<ActStart | 1<<ActAnswer | 1<<ActDue | 1<<ActStop | 1<<ActArm | 1<<ActCheck,
	StateDemoting:   housekeeping | 1<<ActStop | 1<<ActRelease,
	StateRebuilding: housekeeping | caretaking | 1<<ActStop | 1<<ActRejoin | 1<<ActRelease | 1<<ActAnswer, // ActRelease gives up a leader lock that was acquired too late
	StateFenced:     housekeeping | 1<<ActRelease | 1<<ActAnswer,                                          // as above
	StateStopping:   housekeeping | 1<<ActStop | 1<<ActRevoke | 1<<ActResources,
	StateStopped:    0,
	StateShadow:     shadowing,
	StateLeading:    housekeeping | caretaking | 1<<ActSeek | 1<<ActReign | 1<<ActMinority | 1<<ActAnswer | 1<<ActDue | 1<<ActNodes | 1<<ActRegroup | 1<<ActCheckpoint | sharing,
	StateMinority:   housekeeping | caretaking | 1<<ActReign | 1<<ActRelease | 1<<ActMinority | 1<<ActRunMode | 1<<ActStart | 1<<ActStop | 1<<ActAnswer,
	StateHeld:       housekeeping | caretaking | 1<<ActStop | 1<<ActRelease | 1<<ActMinority | 1<<ActNodes | 1<<ActAnswer,
	StateJoining:    housekeeping | caretaking | 1<<ActSeek | 1<<ActStop | 1<<ActStart | 1<<ActAnswer | sharing,

	StateMainStandby: following,
}

// Duties returns the actions that a node may request in state s.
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
	var b strings.Builder
	b.WriteString("stateDiagram-v2\n    [*] --> starting\n")
	for _, s := range States() {
		for _, t := range Triggers() {
			if r := Transition(s, t); r.Kind == RowAllowed {
				fmt.Fprintf(&b, "    %s --> %s: %s\n", r.From, r.To, r.Trigger)
			}
		}
	}
	b.WriteString("    stopped --> [*]\n")
	return b.String()
}

// DOT draws the allowed transitions for Graphviz.
func DOT() string {
	var b strings.Builder
	b.WriteString("digraph ha {\n\trankdir=LR;\n")
	for _, s := range States() {
		for _, t := range Triggers() {
			if r := Transition(s, t); r.Kind == RowAllowed {
				fmt.Fprintf(&b, "\t%s -> %s [label=%q, tooltip=%q];\n", r.From, r.To, r.Trigger.String(), r.Why)
			}
		}
	}
	b.WriteString("}\n")
	return b.String()
}
