// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"strings"
)

// RowKind classifies a pair of state and trigger.
type RowKind uint8

// The kinds of rows.
const (
	RowAllowed RowKind = iota + 1 // the state changes, or its duty restarts
	RowIgnored                    // nothing changes; Why explains why that is correct
	RowRefused                    // decisions never produce this pair; Why explains why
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
	To      State // From for rows that are ignored or refused
	Why     string
}

// Transition returns the row for a state and a trigger. Every pair has one: the table lists the
// transitions, and the other rows are derived from it. A test rejects dead ends and unreachable
// states.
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

// way is a transition between two states. A transition to the same state means that the state's
// duty handles the trigger.
type way struct {
	when Trigger
	to   State
	why  string
}

// transitions is the complete state machine. For each state it gives what the state does while
// steady, why other triggers cannot occur, and its transitions. They are listed in the order in
// which the arbiters check their triggers, except that a standby cluster elects a main standby
// before it repairs a standby's data.
var transitions = [numStates]struct { // read-only; long: one block per state
	steady, otherwise string
	ways              []way
}{
	StateStarting: {"server, data or store not known yet", "is a standby first", []way{
		{TriggerShadow, StateShadow, "another manager is in charge"},
		{TriggerGrantMine, StatePromoting, "took over the grant of this member's earlier manager"},
		{TriggerForeign, StateFenced, "data of another database"},
		{TriggerWritable, StateDemoting, "the server accepts writes, and nothing shows that it may"},
		{TriggerClosing, StateStopping, "the manager is closing"},
		{TriggerHeld, StateHeld, "another member decides alone, or its node is not in the group"},
		{TriggerDiverged, StateRebuilding, "its data is missing or unusable and has to be copied"},
		{TriggerReady, StateStandby, "has this cluster's data and is not the primary"},
		{TriggerOutside, StateJoining, "its server is not running, or not on the list of those that share the storage"},
	}},
	StateStandby: {"follows the holder, or waits", "is no primary, and its server is started by its duty", []way{
		{TriggerShadow, StateShadow, "the take-over was refused"},
		{TriggerReady, StateStarting, "the store has become reachable, and is empty or outdated"},
		{TriggerForeign, StateFenced, "data of another database"},
		{TriggerGrantMine, StatePromoting, "holds the grant"},
		{TriggerWritable, StateDemoting, "the server was promoted from outside"},
		{TriggerMain, StateMainStandby, "holds the grant of a standby cluster"},
		{TriggerClosing, StateStopping, "the manager is closing"},
		{TriggerHeld, StateHeld, "another member decides alone, or its node is not in the group"},
		{TriggerAlone, StateMinority, "is ordered to decide alone, and all others are stopped"},
		{TriggerOutside, StateJoining, "its server stopped, was fenced, or was taken off the list"},
		{TriggerDiverged, StateRebuilding, "cannot follow the primary with this data"},
		{TriggerElected, StateLeading, "the database has elected it"},
		{TriggerGrantFree, StateElecting, "nobody holds the grant"},
	}},
	StateElecting: {"waits for positions, for better candidates, or for its turn", "holds no grant yet", []way{
		{TriggerForeign, StateFenced, "data of another database"},
		{TriggerGrantMine, StatePromoting, "took the grant"},
		{TriggerWritable, StateDemoting, "the server was promoted from outside"},
		{TriggerMain, StateMainStandby, "holds the grant of a standby cluster"},
		{TriggerClosing, StateStopping, "the manager is closing"},
		{TriggerGrantElsewhere, StateStandby, "another member took the grant, or elections are paused"},
	}},
	StatePromoting: {"asks the hook, confirms the grant, promotes", "is on its way to primary", []way{
		{TriggerDeadline, StateDemoting, "the lease may run out before the promotion is done"},
		{TriggerGrantLost, StateDemoting, "the grant is gone before the promotion was done"},
		{TriggerForeign, StateDemoting, "the data directory was replaced during the promotion"},
		{TriggerClosing, StateDemoting, "the manager is closing"},
		{TriggerPromotionFailed, StateDemoting, "the promotion failed, was vetoed or took too long"},
		{TriggerSuperseded, StateDemoting, "the partner was promoted in the place of this cluster"},
		{TriggerPromoted, StatePrimary, "the server accepts writes"},
	}},
	StatePrimary: {"renews the lease and keeps the server running", "is primary", []way{
		{TriggerDeadline, StateDemoting, "the lease was not renewed in time"},
		{TriggerGrantLost, StateDemoting, "the grant is gone"},
		{TriggerForeign, StateDemoting, "the data directory was replaced while the manager ran"},
		{TriggerClosing, StateDemoting, "the manager is closing"},
		{TriggerServerLost, StateDemoting, "the server did not come back in time"},
		{TriggerUnfit, StateDemoting, "its watchdog failed, or a probe says that its disk has"},
		{TriggerSuperseded, StateDemoting, "the partner was promoted in the place of this cluster"},
		{TriggerHandOver, StateDemoting, "another member was ordered to take over"},
	}},
	StateDemoting: {"stops the server, then gives the grant back", "judged as a standby, afterwards", []way{
		{TriggerReleased, StateStandby, "the server is stopped and the grant is not held any more"},
		{TriggerClosing, StateDemoting, "the server must be stopped first"},
	}},
	StateRebuilding: {"rejoins the primary, or waits for one", "rejoins the primary first", []way{
		{TriggerForeign, StateFenced, "data of another database"},
		{TriggerWritable, StateDemoting, "the server came up writable"},
		{TriggerClosing, StateStopping, "the manager is closing"},
		{TriggerHeld, StateHeld, "it no longer has its turn to be copied"},
		{TriggerRejoined, StateStandby, "the data is a standby of the primary"},
		{TriggerGrantFree, StateElecting, "has complete data and no primary to rejoin: it may be the best candidate"},
	}},
	StateFenced: {"waits for a person; touches nothing", "takes no part in elections", []way{
		{TriggerClosing, StateStopping, "the manager is closing"},
		{TriggerReady, StateStarting, "the data is this cluster's again"},
	}},
	StateStopping: {"stops a standby's server unless told to leave it, and ends the session", "is ending", []way{
		{TriggerWritable, StateDemoting, "the server became writable; it is stopped first"},
		{TriggerClosed, StateStopped, "nothing is left to do"},
		{TriggerClosing, StateStopping, "is ending"},
	}},
	StateStopped: {"has ended", "has ended", []way{
		{TriggerClosing, StateStopped, "has ended"},
	}},
	StateShadow: {"looks, and says what it would do", "looks only", []way{
		{TriggerClosed, StateStopped, "nothing is left to do"},
		{TriggerClosing, StateShadow, "ends its session; the server is not its business"},
		{TriggerTakeOver, StateStarting, "the cluster is taken over"},
	}},
	StateLeading: {"keeps the record of what was elected", "the database decides who leads", []way{
		{TriggerForeign, StateFenced, "the data directory was replaced while the manager ran"},
		{TriggerClosing, StateStopping, "the manager is closing; the others elect"},
		{TriggerOutside, StateJoining, "its server stopped, was fenced, or was taken off the list"},
		{TriggerHeld, StateHeld, "another member decides alone, or its node is not in the group"},
		{TriggerAlone, StateMinority, "is ordered to decide alone, and all others are stopped"},
		{TriggerDeposed, StateStandby, "it is no longer the database's leader"},
	}},
	StateMinority: {"decides alone, or is about to; rebuilds the others", "decides alone", []way{
		{TriggerForeign, StateFenced, "the data directory was replaced while the manager ran"},
		{TriggerClosing, StateStopping, "the manager is closing; its next run continues"},
		{TriggerHeld, StateHeld, "an operator has ordered another member to decide alone"},
		{TriggerMajority, StateStandby, "the majority decides again"},
	}},
	StateHeld: {"keeps its server down", "its server is kept down", []way{
		{TriggerForeign, StateFenced, "data of another database"},
		{TriggerClosing, StateStopping, "the manager is closing"},
		{TriggerDiverged, StateRebuilding, "its data is copied now from the member that decides"},
		{TriggerReady, StateStandby, "may run its server again"},
	}},
	StateJoining: {"makes sure that its server is stopped, signs in, and starts it", "the lock of the database decides who leads", []way{
		{TriggerForeign, StateFenced, "data of another database"},
		{TriggerClosing, StateStopping, "the manager is closing"},
		{TriggerReady, StateStandby, "its server runs and is on the list"},
	}},
	StateMainStandby: {"streams from the other cluster, and feeds the others", "gives the grant back first", []way{
		{TriggerForeign, StateFenced, "data of another database"},
		{TriggerWritable, StateDemoting, "the server was promoted from outside"},
		{TriggerClosing, StateStopping, "the manager is closing; at a shared storage another member takes over"},
		{TriggerOutside, StateJoining, "its server stopped, was fenced, or was taken off the list"},
		{TriggerGrantLost, StateStandby, "another member is, or will be, the main standby"},
		{TriggerGrantMine, StatePromoting, "the cluster is promoted by order, and is no standby cluster any more"},
	}},
}

// housekeeping is what a node may do in any state but the last: maintain its session, observe,
// publish its status, and operate its watchdog.
const housekeeping = 1<<ActLease | 1<<ActRenew | 1<<ActLoad | 1<<ActOpenSession | 1<<ActObserve | 1<<ActPublish | 1<<ActFeed | 1<<ActDisarm

// shadowing is all that a node may do while another HA tool is in charge: maintain its session,
// observe, and publish.
const shadowing = 1<<ActLease | 1<<ActRenew | 1<<ActRevoke | 1<<ActLoad | 1<<ActOpenSession | 1<<ActObserve | 1<<ActPublish | 1<<ActShadow |
	1<<ActFeed | 1<<ActDisarm // for a device that was armed for a rejected take-over

// caretaking is what any member may do on behalf of the whole cluster.
const caretaking = 1 << ActExpire

// electing is what a standby may do if its database elects the leader: record its election, request
// it, and prepare to run alone.
const electing = 1<<ActReign | 1<<ActRelease | 1<<ActPromote | 1<<ActHook | 1<<ActFence | 1<<ActMinority | 1<<ActNodes | 1<<ActRegroup

// sharing is what a member may do to the member list of a shared storage: fence a lost member and
// remove it.
const sharing = 1<<ActResources | 1<<ActKick

// following is what a main standby may do: everything that keeps a standby streaming, and nothing
// that makes it writable.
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
	StateRebuilding: housekeeping | caretaking | 1<<ActStop | 1<<ActRejoin | 1<<ActRelease | 1<<ActAnswer, // releases a grant that arrived too late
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
