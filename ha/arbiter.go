// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// arbiter is the decision logic that differs between modes, because it depends on how the primary
// is chosen. Each arbiter embeds a decider, which implements the logic that all modes share (the
// "frame"): the store session, observing the server, the watchdog, the status and operator
// requests.
type arbiter interface {
	// learn updates the state that this arbiter keeps between decisions.
	learn()
	// trigger returns the highest-priority condition that holds in the current state.
	trigger() Trigger
	// enter initializes a state and clears the data kept for the previous state. It runs after the
	// code that is common to all arbiters, while Machine.State is still the old state.
	enter(s State, why Trigger)
	// duty starts the next outstanding step of the current state.
	duty()
	// absorb records the outcome of an engine action.
	absorb(o *Outcome)
	// status fills in the mode-specific fields of the member's status.
	status(st *MemberStatus)
}

var _ = [...]arbiter{grantArbiter{}, sourceArbiter{}, groupArbiter{}, storageArbiter{}, shadowArbiter{}}

// grantArbiter (grant*.go) makes the holder of the grant the primary. In lease mode, the holder
// stays primary until its lease expires; in quorum mode, until its standbys detach from it.
type grantArbiter struct{ *decider }

// sourceArbiter (follow*.go) runs a standby cluster. No server accepts writes, and the holder of
// the grant streams from the other cluster.
type sourceArbiter struct{ grantArbiter }

// databaseArbiter is the common part of the modes in which the database chooses its primary and the
// managers record the result.
type databaseArbiter struct{ *decider }

// groupArbiter (group*.go) lets the database elect its leader (ArbitrationDCF).
type groupArbiter struct{ databaseArbiter }

// storageArbiter (storage*.go) runs servers on shared storage, where the owner of a lock is the
// primary (ArbitrationStorage).
type storageArbiter struct{ databaseArbiter }

// shadowArbiter (shadow*.go) takes no action. It observes a cluster in which another HA tool
// chooses the primary.
type shadowArbiter struct{ grantArbiter }

func (d *decider) source() sourceArbiter   { return sourceArbiter{grantArbiter{d}} }
func (d *decider) group() groupArbiter     { return groupArbiter{databaseArbiter{d}} }
func (d *decider) storage() storageArbiter { return storageArbiter{databaseArbiter{d}} }
func (d *decider) shadow() shadowArbiter   { return shadowArbiter{grantArbiter{d}} }

// The following methods dispatch to the cluster's arbiter. They call it directly, because a call
// through the interface would cause a heap allocation for each decision.

func (d *decider) learnOwn() {
	switch {
	case d.set.Arbitration == ArbitrationDCF:
		d.group().learn()
	case d.set.Arbitration == ArbitrationStorage:
		d.storage().learn()
	case d.follows():
		d.source().learn()
	default:
		grantArbiter{d}.learn()
	}
}

func (d *decider) trigger() Trigger {
	switch {
	case d.set.Arbitration == ArbitrationDCF:
		return d.group().trigger()
	case d.set.Arbitration == ArbitrationStorage:
		return d.storage().trigger()
	case d.m.State == StateShadow:
		return d.shadow().trigger()
	case d.follows():
		return d.source().trigger()
	}
	return grantArbiter{d}.trigger()
}

func (d *decider) begin(s State, why Trigger) {
	switch {
	case d.set.Arbitration == ArbitrationDCF:
		d.group().enter(s, why)
	case d.set.Arbitration == ArbitrationStorage:
		d.storage().enter(s, why)
	case d.follows():
		d.source().enter(s, why)
	default:
		grantArbiter{d}.enter(s, why)
	}
}

func (d *decider) duty() {
	switch {
	case d.set.Arbitration == ArbitrationDCF:
		d.group().duty()
	case d.set.Arbitration == ArbitrationStorage:
		d.storage().duty()
	case d.m.State == StateShadow:
		d.shadow().duty()
	case d.follows():
		d.source().duty()
	default:
		grantArbiter{d}.duty()
	}
}

func (d *decider) absorbOwn(o *Outcome) {
	switch d.set.Arbitration {
	case ArbitrationGrant:
		d.noteStarted(o)
	case ArbitrationDCF:
		d.group().absorb(o)
	case ArbitrationStorage:
		d.storage().absorb(o)
	}
}

func (d *decider) statusOwn(st *MemberStatus) {
	switch {
	case d.set.Arbitration == ArbitrationDCF:
		d.group().status(st)
	case d.set.Arbitration == ArbitrationStorage:
		d.storage().status(st)
	case d.m.State == StateShadow:
		d.shadow().status(st)
	// Check the state too: when a standby cluster is promoted, its source record is deleted before
	// the member leaves StateMainStandby.
	case d.follows(), d.m.State == StateMainStandby:
		d.source().status(st)
	default:
		grantArbiter{d}.status(st)
	}
}
