// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/internal/message/cause"

// This file holds a rejoin that would discard acknowledged commits. See data_savedwal_verdict.go for how they are found.

// HoldMemory is the state that a manager keeps while a rejoin is waiting for an operator.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type HoldMemory struct {
	Held bool `json:"held,omitempty"`
	// Basis is the revision that the term and settings records had when the last rejoin started.
	Basis int64 `json:"basis,omitempty"`
	// Refusals counts the refused attempts to rejoin. The rejoin is retried at growing intervals,
	// because the missing history may have been restored in the meantime.
	Refusals int     `json:"refusals,omitempty"`
	RetryAt  Instant `json:"retryAt,omitempty"`
	// Joined is the revision of the newest session that the member has seen during a hold in a recovered store.
	Joined int64 `json:"joined,omitempty"`
}

// protectsCommits reports whether a rejoin must preserve acknowledged transactions. That is the
// case if the settings guarantee no data loss, and no operator has requested a new copy.
// Replication from another cluster is always asynchronous. A change of the settings concerns future
// writes, so it does not release a rejoin that is already held.
func (rj *rejoiner) protectsCommits() bool {
	promised := rj.set.Arbitration.managersElect() && rj.set.Durability.K > 0
	return (promised || rj.hold.Held) && !rj.isStandbyCluster() && !rj.job.Copying
}

// holdBasis returns a value that changes whenever a new review of the saved WAL could have a
// different result.
func (rj *rejoiner) holdBasis() int64 { return int64(max(rj.c.ReignRev, rj.c.SettingsRev)) }

// held reports whether the member should postpone its rejoin, because the last attempt was
// refused and a retry now would be refused too.
func (rj *rejoiner) held(reinitDue bool) bool {
	h := &rj.hold
	return h.Held && h.Basis == rj.holdBasis() && !reinitDue && !rj.reached(h.RetryAt)
}

// absorbHold handles the outcome of a rejoin. It raises an alarm if the rejoin was refused to
// protect committed transactions, and schedules a retry.
func (rj *rejoiner) absorbHold(o *Outcome) {
	h := &rj.hold
	h.Held = o.Fault == FaultDataAtRisk
	if h.Held {
		h.RetryAt, h.Refusals = rj.now.Add(rj.set.RejoinAfter<<min(h.Refusals, 8)), h.Refusals+1
		rj.clearProblem() // the alarm already reports the problem
		rj.warnings.warnSince(Warning{Code: AlarmRejoinHeld, Text: o.Detail, ProblemCode: o.ProblemCode}, rj.now)
		if o.ProblemCode == cause.HeldSourceDamaged {
			// A repair of the upstream changes no record. Only the cost of checking it limits the retries.
			const pauseFactor = 5
			h.RetryAt = rj.now.Add(max(rj.set.RejoinAfter, pauseFactor*o.Ended.Sub(o.Began)))
		}
	}
}

// learnHold clears the alarm about a refused rejoin once the data has been replaced or the member
// no longer needs to rejoin.
func (rj *rejoiner) learnHold() {
	o := &rj.in.View.Obs
	resolved := rj.server.fresh() && (o.Data != DataPresent || o.Streaming || o.Writable)
	if resolved || rj.job.Copying || rj.done {
		rj.hold = HoldMemory{Basis: rj.hold.Basis}
		rj.warnings.warn(AlarmRejoinHeld, "")
	}
	if rj.in.Self.Monitors {
		rj.hold.noteReturns(rj.c, rj.now.Add(rj.set.RejoinAfter))
	}
}

// noteReturns advances the next review to the given instant if a manager has joined a recovered store. That manager
// writes back its saved history, which may show that the held commits were never acknowledged.
func (h *HoldMemory) noteReturns(c *Cluster, soon Instant) {
	if !h.Held || c.RecoveryRev == 0 {
		return
	}
	for i := range c.Members {
		if joined := int64(c.Members[i].SessionRev); joined > h.Joined {
			h.Joined = joined
			h.RetryAt = min(h.RetryAt, soon)
			h.Refusals = min(h.Refusals, 1)
		}
	}
}

// heldBack reports whether a member keeps data that diverged from the primary's on another timeline.
// A forced failover can choose that data, and the other members can then be rewound to it.
func (m *Member) heldBack(c *Cluster) bool {
	return m.Status.holdsRejoin() && m.Status.State == StateRebuilding && m.Status.Timeline != c.Reign.Timeline
}

func (s *MemberStatus) holdsRejoin() bool {
	_, held := s.Warnings.Get(AlarmRejoinHeld)
	return held
}
