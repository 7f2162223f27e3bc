// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"fmt"
	"slices"
)

// DBState is a server's state as the server reports it. Values from later releases are preserved;
// see [DBState.IsKnown].
//
// Source: postmaster.cpp (wal_get_db_state_string, get_local_dbstate); the last eight states are
// defined by CM (cm_misc.cpp).
type DBState string

// The states that a server reports.
const (
	StateUnknown       DBState = "Unknown"
	StateNormal        DBState = "Normal"         // working normally in its role
	StateNeedRepair    DBState = "Need repair"    // a standby without an upstream; check [Detail] before you rebuild
	StateStarting      DBState = "Starting"       // also reported while the receiver is not online yet or, with DMS, during a reform
	StateWaitPromoting DBState = "Wait promoting" // the standby has asked the primary to step down
	StateDemoting      DBState = "Demoting"
	StatePromoting     DBState = "Promoting"
	StateBuilding      DBState = "Building" // its data is being copied
	StateCatchup       DBState = "Catchup"  // streaming, but behind
	StateCoredump      DBState = "Coredump" // the process is writing a core file
)

// The states that only CM or "gs_om -t status" reports.
const (
	StateManuallyStopped DBState = "Manually stopped"
	StateDiskDamaged     DBState = "Disk damaged"
	StatePortConflicting DBState = "Port conflicting"
	StateBuildFailed     DBState = "Build failed"
	StateReadOnly        DBState = "ReadOnly"
)

// dbStates has the states in the order of the server's numbers
// (replicainternal.h: DbState).
var dbStates = [...]DBState{
	StateUnknown, StateNormal, StateNeedRepair, StateStarting, StateWaitPromoting, StateDemoting, StatePromoting,
	StateBuilding, StateCatchup, StateCoredump,
}

// IsKnown reports whether the state is one of this package's constants. It returns false for CM's
// spelling "CoreDump", because CM never shows that state for a server.
func (s DBState) IsKnown() bool {
	return slices.Contains(dbStates[:], s) || slices.Contains([]DBState{StateManuallyStopped, StateDiskDamaged,
		StatePortConflicting, StateBuildFailed, StateReadOnly}, s)
}

// Rebuild is the reason why a standby cannot follow (replicainternal.h:
// HaRebuildReason).
type Rebuild int32

// The reasons for a rebuild, numbered as in the server.
const (
	RebuildNone       Rebuild = iota // nothing is wrong, or nothing is known yet
	RebuildWAL                       // the upstream no longer has, or never had, the WAL that this standby needs
	RebuildConnect                   // the upstream cannot be reached: wait, do not rebuild
	RebuildTimeline                  // the upstream is on a different timeline
	RebuildSystemID                  // the upstream has a different system identifier
	RebuildVersion                   // the upstream runs a different server version
	RebuildMode                      // the upstream's role does not allow streaming to this standby
	RebuildDCFLogLoss                // DCF has lost log entries
	numRebuilds
)

var rebuildTexts = [numRebuilds]Detail{
	DetailNormal, "WAL segment removed", DetailDisconnected, "Timeline not matched", "System id not matched",
	"Version not matched", "Mode not matched", "DCF log loss",
}

// String returns the reason as detail_information shows it.
func (r Rebuild) String() string {
	if 0 <= r && r < numRebuilds {
		return string(rebuildTexts[r])
	}
	return fmt.Sprintf("Rebuild(%d)", int32(r))
}

// NeedsBuild reports whether only "gs_ctl build" can repair the standby. That is not the case if
// the upstream is unreachable or in the wrong role: most standbys in "Need repair" recover by
// themselves.
func (r Rebuild) NeedsBuild() bool {
	switch r {
	case RebuildWAL, RebuildTimeline, RebuildSystemID, RebuildVersion, RebuildDCFLogLoss:
		return true
	}
	return false
}

// Detail is the value of detail_information: one of the constants, the text of a [Rebuild], or the
// reason why the server did not respond.
type Detail string

// These detail values do not mean that the standby must be rebuilt.
const (
	DetailNormal       Detail = "Normal"
	DetailConnecting   Detail = "Connecting..." // no receiver is running
	DetailDisconnected Detail = "Disconnected"
	DetailAccessDenied Detail = "Access denied" // gs_ctl could not even attempt to connect
)

// Rebuild returns the reason that the detail names, or [RebuildNone] for any other text.
func (d Detail) Rebuild() Rebuild {
	return Rebuild(max(slices.Index(rebuildTexts[:], d), 0))
}
