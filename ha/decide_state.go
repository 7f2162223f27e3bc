// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/internal/message/enum"

// State is the state of a member's manager. It is distinct from the database server's
// [Role].
type State uint8

// The states of a manager. [Duties] lists the actions of each state, and [Transition] defines the
// transitions between states.
const (
	// StateStarting means that the manager is inspecting its server and the store. It does not change
	// the server or its data, with one exception: it stops a writable server if it cannot verify in
	// time that the server may accept writes.
	StateStarting State = iota
	// StateStandby means that the server follows the member that holds the leader lock,
	// or is waiting for a primary to follow.
	StateStandby
	// StateElecting means that no member holds the leader lock. The manager determines and
	// publishes its final WAL position, and takes the leader lock if its member is the best candidate.
	StateElecting
	// StatePromoting means that the manager holds the leader lock and makes its server writable.
	StatePromoting
	// StatePrimary means that the manager holds the leader lock, and its server accepts writes.
	StatePrimary
	// StateDemoting means that the server is being stopped. Afterwards, the manager releases the
	// leader lock if it still holds it.
	StateDemoting
	// StateRebuilding means that the member is rejoining the primary as a standby, which may require
	// rewinding or copying its data. An empty directory is filled with a copy.
	StateRebuilding
	// StateFenced means that the data belongs to another database, or is not a database. The manager
	// does not touch it, and an operator must intervene.
	StateFenced
	// StateStopping means that the manager is shutting down and is not primary.
	StateStopping
	// StateStopped means that the manager has shut down.
	StateStopped
	// StateShadow means that another HA tool is in charge. The manager observes and reports what it
	// would do, but does not act.
	StateShadow
	// StateLeading means that the database has made this member its primary (ArbitrationDCF,
	// ArbitrationStorage). The server accepts writes without depending on a lease, and the manager
	// records it as primary in the store.
	StateLeading
	// StateMinority means that an operator has requested that this member run alone, because its
	// group has lost the majority. The manager stays in this state until the group is in normal mode
	// again.
	StateMinority
	// StateHeld means that the server is kept stopped, because another member runs in minority mode
	// or this member is not in the DCF group. The state ends when the member's data has been replaced
	// by a copy, the minority request is cancelled, or the member has joined the group. All members of a
	// DCF group are also in this state between an [OrderStop] and an [OrderStart].
	StateHeld
	// StateJoining means that the server is not on the member list of the shared storage
	// (ArbitrationStorage). The manager ensures that the server is stopped, registers it, and starts it.
	StateJoining
	// StateMainStandby means that this member holds the leader lock of a standby cluster. Its server
	// streams from the other cluster's primary, and all other members stream from it. No server
	// accepts writes.
	StateMainStandby
	numStates
)

// stateNames are the stored names of the states.
var stateNames = [numStates]string{ // read-only
	"starting", "standby", "electing", "promoting", "primary", "demoting", "rebuilding", "fenced", "stopping", "stopped", "shadow",
	"leading", "minority", "held", "joining", "main",
}

// String returns the state in lower case.
func (s State) String() string { return enum.StoredName(s, stateNames[:]) }

// MarshalText returns the same text as String.
func (s State) MarshalText() ([]byte, error) { return enum.Marshal(s, stateNames[:]) }

// UnmarshalText parses the text that String returns.
func (s *State) UnmarshalText(text []byte) error {
	return enum.Unmarshal(s, stateNames[:], text)
}

// States returns all states, in order.
func States() []State {
	all := make([]State, numStates)
	for i := range all {
		all[i] = State(i)
	}
	return all
}

// Trigger is the highest-priority condition that holds when a manager decides. Together with the
// state, it selects a row of the transition table.
type Trigger uint8

// The triggers, in no particular order. Their priority depends on the state; see [Transition].
const (
	// TriggerSteady means that nothing calls for a change of state.
	TriggerSteady Trigger = iota
	// TriggerReady means that the manager has inspected its server and data, has read the records, and
	// has found that this member is a standby.
	TriggerReady
	// TriggerOutside means that the server is not attached to the shared storage
	// (ArbitrationStorage), because it is not running, was fenced, or is not on the member list.
	TriggerOutside
	// TriggerGrantFree means that no member holds the leader lock and elections are
	// allowed.
	TriggerGrantFree
	// TriggerGrantMine means that this member holds the leader lock of the latest term.
	TriggerGrantMine
	// TriggerGrantElsewhere means that another member holds the leader lock.
	TriggerGrantElsewhere
	// TriggerGrantLost means that this member no longer holds the leader lock.
	TriggerGrantLost
	// TriggerDeadline means that the lease may have expired according to this manager's clock.
	TriggerDeadline
	// TriggerWritable means that the server accepts writes although it must not.
	TriggerWritable
	// TriggerPromoted means that this member holds the leader lock and its server now accepts writes.
	TriggerPromoted
	// TriggerPromotionFailed means that the promotion failed, was vetoed or took too long.
	TriggerPromotionFailed
	// TriggerServerLost means that the primary's server has been down or unresponsive for longer than
	// the time allowed for restarting it.
	TriggerServerLost
	// TriggerUnfit means that the primary has lost a prerequisite, such as a required watchdog or a
	// responsive disk.
	TriggerUnfit
	// TriggerHandOver means that a switchover or failover request moves the leader lock to another
	// member.
	TriggerHandOver
	// TriggerReleased means that the server is stopped, and the leader lock is released or gone.
	TriggerReleased
	// TriggerDiverged means that the data is missing, or must be rewound or replaced before the
	// server can follow the primary. It also applies to a newly initialized, unused database that
	// does not belong to the cluster.
	TriggerDiverged
	// TriggerRejoined means that the member has rejoined the primary as a standby.
	TriggerRejoined
	// TriggerForeign means that the data belongs to another database, or is not a database.
	TriggerForeign
	// TriggerClosing means that the embedding program has asked the manager to shut down.
	TriggerClosing
	// TriggerClosed means that the shutdown is complete.
	TriggerClosed
	// TriggerShadow means that another HA tool is in charge.
	TriggerShadow
	// TriggerTakeOver means that this manager has been asked to take over from the other HA tool.
	TriggerTakeOver
	// TriggerElected means that the database has elected this member and the result has been saved in
	// the store.
	TriggerElected
	// TriggerDeposed means that this member is not, or is no longer, the elected leader.
	TriggerDeposed
	// TriggerAlone means that the records require this member to run alone, in DCF minority mode.
	TriggerAlone
	// TriggerMajority means that the DCF group has left minority mode, according to the store.
	TriggerMajority
	// TriggerHeld means that the records require this member's server to stay stopped.
	TriggerHeld
	// TriggerMain means that this member holds the leader lock of a standby cluster.
	TriggerMain
	// TriggerSuperseded means that the partner cluster was promoted to replace this cluster.
	TriggerSuperseded
	numTriggers
)

// triggerNames are the stored names of the triggers.
var triggerNames = [numTriggers]string{ // read-only
	"steady", "ready", "outside", "grant free", "grant mine", "grant elsewhere", "grant lost", "deadline", "writable without right",
	"promoted", "promotion failed", "server lost", "unfit", "hand over", "released", "diverged", "rejoined", "foreign data",
	"closing", "closed", "shadow", "take over",
	"elected", "deposed", "alone", "majority", "held", "main standby", "superseded",
}

// String returns the trigger in lower case.
func (t Trigger) String() string { return enum.StoredName(t, triggerNames[:]) }

// MarshalText returns the same text as String.
func (t Trigger) MarshalText() ([]byte, error) { return enum.Marshal(t, triggerNames[:]) }

// UnmarshalText parses the text that String returns.
func (t *Trigger) UnmarshalText(text []byte) error {
	return enum.Unmarshal(t, triggerNames[:], text)
}

// Triggers returns all triggers, in order.
func Triggers() []Trigger {
	all := make([]Trigger, numTriggers)
	for i := range all {
		all[i] = Trigger(i)
	}
	return all
}
