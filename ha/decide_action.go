// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/internal/message/enum"

// ActionKind is the kind of an [Action].
type ActionKind uint8

// The kinds of actions. Each one calls the store, the engine, or a component that the program
// supplies.
const (
	ActNone        ActionKind = iota
	ActLease                  // create a lease for this manager's session
	ActRenew                  // renew the session's lease
	ActRevoke                 // revoke the session's lease
	ActLoad                   // read the cluster's records, linearizably
	ActConfirm                // reread the records just before a promotion, to check that this member still holds the leader lock
	ActOpenSession            // bind this member's name to the lease
	ActIdentify               // claim the right to create the cluster's database, or record its identity
	ActAcquire                // acquire the leader lock for the next term; the lock must be free, or still be this member's from before a restart
	ActRelease                // release the leader lock
	ActReign                  // record that the promotion is done, and where the WAL forked
	ActSyncRules              // record which synchronous sets an election must honour
	ActPublish                // publish this member's status
	ActAnswer                 // record the result of a request that will not be executed
	ActObserve                // query the engine for the server's state
	ActInit                   // create a database
	ActStart                  // start the server
	ActStop                   // stop the server
	ActPromote                // make the standby the primary
	ActFollow                 // change the standby's upstream
	ActDetach                 // disconnect the standby from its upstream
	ActRejoin                 // rewind or copy the data so that the server can follow the primary
	ActSetSync                // change the active synchronous set
	ActCheckpoint             // write a checkpoint, either to shorten the next shutdown or to generate WAL that the followers of an idle DCF group can confirm
	ActHook                   // call the user's hook
	ActPause                  // pause the cluster automatically
	ActExpire                 // end a pause or a downtime whose time has passed
	ActDue                    // turn a scheduled switchover that is due into a request
	ActFence                  // fence the old primary with the user's Fencer
	ActArm                    // arm the watchdog
	ActFeed                   // feed the watchdog
	ActDisarm                 // disarm the watchdog
	ActAsk                    // ping the primary's server
	ActShadow                 // record what this manager would do
	ActMinority               // record the progress of the recovery from a lost majority
	ActRunMode                // switch this member's DCF node to normal or minority mode
	ActResources              // record the members of the shared storage and the owner of the primary lock
	ActKick                   // revoke another host's write access to the storage
	ActNodes                  // record a membership change of the DCF group
	ActRegroup                // ask the DCF group to change its membership
	ActSeek                   // query the servers of the cluster that this one follows
	ActPledge                 // ask the other members not to become primary for a while
	ActCheck                  // check whether the server would start again
	ActDrain                  // announce a planned change, and wait until clients have finished their transactions
	numActions
)

var actionNames = [numActions]string{ // read-only
	"none", "lease", "renew", "revoke", "load", "confirm", "open session", "identify", "acquire", "release", "reign",
	"sync rules", "publish", "answer", "observe", "init", "start", "stop", "promote", "follow", "detach", "rejoin", "set sync",
	"checkpoint", "hook", "pause", "expire", "due",
	"fence", "arm watchdog", "feed watchdog", "disarm watchdog", "ask primary", "shadow",
	"minority", "run mode", "resources", "kick", "nodes", "regroup", "seek source", "ask for pledges", "check restart", "drain",
}

// String returns the kind in lower case.
func (k ActionKind) String() string { return enum.StoredName(k, actionNames[:]) }

// MarshalText returns the same text as String.
func (k ActionKind) MarshalText() ([]byte, error) { return enum.Marshal(k, actionNames[:]) }

// UnmarshalText parses the text that String returns.
func (k *ActionKind) UnmarshalText(text []byte) error {
	return enum.Unmarshal(k, actionNames[:], text)
}

// Lane is one of a manager's workers. Each executes one action at a time.
type Lane uint8

// The lanes. Lease renewals have their own lane so that no other request can delay them. Stopping
// the server and resetting the watchdog also have their own lanes, because they must work while the
// engine is busy or another action hangs. Requests to the primary's server and to other managers
// can hang, so they run separately too.
const (
	LaneRenew Lane = iota
	LaneStore
	LaneObserve
	LaneEngine
	LaneStop
	LaneGuard
	LaneAsk
	numLanes
)

var lanes = [numActions]Lane{ // read-only
	ActLease:       LaneRenew,
	ActRenew:       LaneRenew,
	ActRevoke:      LaneRenew,
	ActLoad:        LaneStore,
	ActConfirm:     LaneStore,
	ActOpenSession: LaneStore,
	ActIdentify:    LaneStore,
	ActAcquire:     LaneStore,
	ActRelease:     LaneStore,
	ActReign:       LaneStore,
	ActSyncRules:   LaneStore,
	ActPublish:     LaneStore,
	ActAnswer:      LaneStore,
	ActPause:       LaneStore,
	ActExpire:      LaneStore,
	ActDue:         LaneStore,
	ActShadow:      LaneStore,
	ActMinority:    LaneStore,
	ActRunMode:     LaneEngine,
	ActResources:   LaneStore,
	ActKick:        LaneEngine,
	ActNodes:       LaneStore,
	ActRegroup:     LaneEngine,
	ActObserve:     LaneObserve,
	ActInit:        LaneEngine,
	ActStart:       LaneEngine,
	ActPromote:     LaneEngine,
	ActFollow:      LaneEngine,
	ActDetach:      LaneEngine,
	ActRejoin:      LaneEngine,
	ActSetSync:     LaneEngine,
	ActCheckpoint:  LaneEngine,
	ActHook:        LaneEngine,
	ActFence:       LaneEngine,
	ActCheck:       LaneEngine,
	ActDrain:       LaneEngine,
	ActStop:        LaneStop,
	ActArm:         LaneGuard,
	ActFeed:        LaneGuard,
	ActDisarm:      LaneGuard,
	ActAsk:         LaneAsk,
	ActSeek:        LaneAsk,
	ActPledge:      LaneAsk,
}

// Lane returns the lane that executes actions of this kind.
func (k ActionKind) Lane() Lane { return lanes[k] }

// HookPhase is the operation before which a [Hook] is called.
type HookPhase uint8

// The phases that a hook can veto.
const (
	HookNone HookPhase = iota
	HookPromote
	HookSwitchover
)

var hookNames = [...]string{"none", "promote", "switchover"} // read-only

// String returns the phase in lower case.
func (h HookPhase) String() string { return enum.StoredName(h, hookNames[:]) }

// MarshalText returns the same text as String.
func (h HookPhase) MarshalText() ([]byte, error) { return enum.Marshal(h, hookNames[:]) }

// UnmarshalText parses the text that String returns.
func (h *HookPhase) UnmarshalText(text []byte) error { return enum.Unmarshal(h, hookNames[:], text) }
