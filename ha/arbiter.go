// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// arbiter is the part of a decision that depends on who settles which member accepts
// writes. All the rest is the frame around it, which every cluster has: the session, the
// look at the server, the watchdog, the status and the orders of operators. The frame is
// decider; each arbiter has it inside.
type arbiter interface {
	// learn remembers what is seen, as far as only this way of settling needs it.
	learn()
	// trigger is the highest-priority condition that holds in the present state.
	trigger() Trigger
	// enter begins a state, after the frame: what belonged to an earlier one is forgotten.
	// The memory still has the state that is left.
	enter(s State, why Trigger)
	// duty orders the one next step that is missing in the present state.
	duty()
	// absorb remembers what became of an engine action.
	absorb(o *Outcome)
}

var _ = [...]arbiter{grantArbiter{}, sourceArbiter{}, groupArbiter{}, storageArbiter{}, shadowArbiter{}}

// grantArbiter, in grant*.go: whoever holds the grant in the store is primary, as long as its lease
// lasts or, in quorum mode, until its standbys turn away from it.
type grantArbiter struct{ *decider }

// sourceArbiter, in follow*.go: the cluster is the standby cluster of another one. No server accepts
// writes, and the holder of the grant streams from the other cluster.
type sourceArbiter struct{ grantArbiter }

// databaseArbiter is what those have in common where the database makes one of its
// servers the primary, and the nodes put that on record.
type databaseArbiter struct{ *decider }

// groupArbiter, in group*.go: the database elects its leader (ArbitrationDCF).
type groupArbiter struct{ databaseArbiter }

// storageArbiter, in storage*.go: all servers share one storage, and the owner of a lock there is the
// primary (ArbitrationStorage).
type storageArbiter struct{ databaseArbiter }

// shadowArbiter, in shadow*.go: another manager does, and the nodes look on.
type shadowArbiter struct{ grantArbiter }

func (d *decider) source() sourceArbiter   { return sourceArbiter{grantArbiter{d}} }
func (d *decider) group() groupArbiter     { return groupArbiter{databaseArbiter{d}} }
func (d *decider) storage() storageArbiter { return storageArbiter{databaseArbiter{d}} }
func (d *decider) shadow() shadowArbiter   { return shadowArbiter{grantArbiter{d}} }

// What follows asks the cluster's arbiter. It does so by name: a call through the
// interface would put each decision on the heap.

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
