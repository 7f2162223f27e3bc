// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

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
		{TriggerHeld, StateHeld, "the cluster is stopped, another member runs in minority mode, or its node is not in the group"},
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
		{TriggerHeld, StateHeld, "the cluster is stopped, another member runs in minority mode, or its node is not in the group"},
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
		{TriggerHeld, StateHeld, "the cluster is stopped, or its turn to be copied has ended"},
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
		{TriggerHeld, StateHeld, "the cluster is stopped, another member runs in minority mode, or its node is not in the group"},
		{TriggerAlone, StateMinority, "minority mode was requested for it, and all other servers are stopped"},
		{TriggerDeposed, StateStandby, "it is no longer the database's leader"},
	}},
	StateMinority: {"it runs in minority mode, or is about to, and rebuilds the other members", "it runs in minority mode", []way{
		{TriggerForeign, StateFenced, "the data directory was replaced while the manager was running"},
		{TriggerClosing, StateStopping, "the manager is shutting down; its next run continues in minority mode"},
		{TriggerHeld, StateHeld, "the cluster is stopped, or an operator has requested minority mode for another member"},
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
