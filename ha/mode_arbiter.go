// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/ha/dcs"

// arbiter is the decision logic that differs between modes, because it depends on how the primary
// is chosen. Each arbiter embeds the decider, and works through its components (decide_components.go).
type arbiter interface {
	// learn updates the state that this arbiter keeps between decisions.
	learn()
	// trigger returns the highest-priority condition that holds in the current state.
	trigger() Trigger
	// enter initializes a state and clears the data kept for the previous state. It runs after the
	// code that is common to all arbiters, while the node is still in the old state.
	enter(s State, why Trigger)
	// duty starts the next outstanding step of the current state.
	duty()
	// absorb records the outcome of an engine action.
	absorb(o *Outcome)
	// status fills in the mode-specific fields of the member's status.
	status(st *MemberStatus)
}

var _ = [...]arbiter{grantArbiter{}, sourceArbiter{}, groupArbiter{}, storageArbiter{}, shadowArbiter{}}

// grantArbiter (mode_grant*.go) makes the holder of the grant the primary. In lease mode, the holder
// stays primary until its lease expires; in quorum mode, until its standbys detach from it.
type grantArbiter struct{ *decider }

// sourceArbiter (mode_follow*.go) runs a standby cluster. No server accepts writes, and the holder of
// the grant streams from the other cluster.
type sourceArbiter struct{ grantArbiter }

// databaseArbiter is the common part of the modes in which the database chooses its primary and the
// managers record the result.
type databaseArbiter struct{ *decider }

// groupArbiter (mode_group*.go) lets the database elect its leader (ArbitrationDCF).
type groupArbiter struct{ databaseArbiter }

// storageArbiter (mode_storage*.go) runs servers on shared storage, where the owner of a lock is the
// primary (ArbitrationStorage).
type storageArbiter struct{ databaseArbiter }

// shadowArbiter (mode_shadow*.go) takes no action. It observes a cluster in which another HA tool
// chooses the primary.
type shadowArbiter struct{ grantArbiter }

func (d *decider) source() sourceArbiter   { return sourceArbiter{grantArbiter{d}} }
func (d *decider) group() groupArbiter     { return groupArbiter{databaseArbiter{d}} }
func (d *decider) storage() storageArbiter { return storageArbiter{databaseArbiter{d}} }
func (d *decider) shadow() shadowArbiter   { return shadowArbiter{grantArbiter{d}} }

// mode identifies an arbiter.
type mode uint8

const (
	grantMode mode = iota
	sourceMode
	groupMode
	storageMode
	shadowMode
)

// mode selects the arbiter. No other function does.
func (d *decider) mode() mode {
	switch {
	case d.set.Arbitration == ArbitrationDCF:
		return groupMode
	case d.state == StateShadow:
		return shadowMode
	case d.set.Arbitration == ArbitrationStorage:
		return storageMode
	// Check the state too: when a standby cluster is promoted, its source record is deleted before
	// the member leaves StateMainStandby.
	case d.isStandbyCluster(), d.state == StateMainStandby:
		return sourceMode
	}
	return grantMode
}

// managersElect reports whether the managers choose the primary, so that the grant decides who may
// write.
func (a Arbitration) managersElect() bool { return a == ArbitrationGrant }

// databaseElects reports whether the database chooses its primary, and the managers record the result.
func (a Arbitration) databaseElects() bool { return !a.managersElect() }

// The following methods forward to the selected arbiter. A call through the interface would move
// the memory of every decision to the heap; see TestSteadyDecisionsAllocateNothing.

func (d *decider) learnMode() {
	switch d.mode() {
	case sourceMode:
		d.source().learn()
	case groupMode:
		d.group().learn()
	case storageMode:
		d.storage().learn()
	case shadowMode:
		d.shadow().learn()
	default:
		grantArbiter{d}.learn()
	}
}

func (d *decider) trigger() Trigger {
	switch d.mode() {
	case sourceMode:
		return d.source().trigger()
	case groupMode:
		return d.group().trigger()
	case storageMode:
		return d.storage().trigger()
	case shadowMode:
		return d.shadow().trigger()
	default:
		return grantArbiter{d}.trigger()
	}
}

func (d *decider) enterMode(s State, why Trigger) {
	switch d.mode() {
	case sourceMode:
		d.source().enter(s, why)
	case groupMode:
		d.group().enter(s, why)
	case storageMode:
		d.storage().enter(s, why)
	case shadowMode:
		d.shadow().enter(s, why)
	default:
		grantArbiter{d}.enter(s, why)
	}
}

func (d *decider) duty() {
	switch d.mode() {
	case sourceMode:
		d.source().duty()
	case groupMode:
		d.group().duty()
	case storageMode:
		d.storage().duty()
	case shadowMode:
		d.shadow().duty()
	default:
		grantArbiter{d}.duty()
	}
}

func (d *decider) absorbMode(o *Outcome) {
	switch d.mode() {
	case sourceMode:
		d.source().absorb(o)
	case groupMode:
		d.group().absorb(o)
	case storageMode:
		d.storage().absorb(o)
	case shadowMode:
		d.shadow().absorb(o)
	default:
		grantArbiter{d}.absorb(o)
	}
}

func (d *decider) addModeStatus(st *MemberStatus) {
	switch d.mode() {
	case sourceMode:
		d.source().status(st)
	case groupMode:
		d.group().status(st)
	case storageMode:
		d.storage().status(st)
	case shadowMode:
		d.shadow().status(st)
	default:
		grantArbiter{d}.status(st)
	}
}

// publishMode writes the records that a mode publishes besides the status.
func (d *decider) publishMode() {
	if d.state == StateShadow && d.idle(LaneStore) {
		d.shadow().publish()
	}
}

// addFoundingRecords adds the mode's records to the transaction that registers the cluster's database.
func (d *decider) addFoundingRecords(txn *dcs.Txn, systemID string) {
	if d.mode() == groupMode {
		d.group().founding(txn, systemID)
	}
}

// addStandbyClusterRecords adds the mode's part to the transaction that creates a standby cluster. It
// returns why that cluster cannot be created, or "".
func (d *decider) addStandbyClusterRecords(txn *dcs.Txn) string {
	if d.mode() != storageMode {
		return ""
	}
	d.storage().found(txn)
	return d.storage().againstFounding()
}

// dutyTakeOver runs in every mode while this node is about to begin the first term after shadow mode.
func (d *decider) dutyTakeOver() { grantArbiter{d}.dutyAdopt() }

// adoptLists lets the only arbiter with member lists begin the first term.
func (d *decider) adoptLists(next Reign, txn dcs.Txn) (obstacle string) {
	return d.storage().adopt(next, txn)
}

// sharesStorage reports whether the servers are on shared storage, even while the mode is shadowMode.
func (d *decider) sharesStorage() bool { return d.set.Arbitration == ArbitrationStorage }

// absorbModeStore passes a successful action on the store lane to the only arbiter that needs it.
func (d *decider) absorbModeStore(o *Outcome) { d.storage().absorbStore(o) }
