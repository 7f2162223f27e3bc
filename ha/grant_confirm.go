// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"time"
)

// Assumption A7 of docs/internals/safety.md says that a primary acknowledges only what its synchronous set
// has flushed. This file keeps other replication clients out of the set. If the engine reports that
// the assumption was violated, it records that in the store.

// qualify returns the set after marking each member that connects to this primary under its
// qualified name. The primary and the standby both derive this from the same two status records, so
// managers of different releases agree during a rolling upgrade.
func (c *Cluster) qualify(primary MemberID, set SyncSet) SyncSet {
	set.Qualified = nil
	for _, name := range set.Members {
		if c.qualifies(primary) && c.qualifies(name) {
			set.Qualified = append(set.Qualified, name)
		}
	}
	return set
}

func (c *Cluster) qualifies(name MemberID) bool {
	m := c.Member(name)
	return m != nil && m.Status.QualifiedNames
}

// syncConfigured reports whether the engine has configured the primary, and whether the primary's
// synchronous set lists each member under the name that the member uses.
func (d *decider) syncConfigured() bool {
	o, supported := &d.in.View.Obs, d.c.qualifies(d.in.Self.Name)
	for _, name := range o.Sync.Members {
		if slices.Contains(o.Sync.Qualified, name) != (supported && d.c.qualifies(name)) {
			return false
		}
	}
	return !o.NeedsSetUp
}

// followsOtherwise reports whether a standby needs another Follow call. It does if its connection
// name must change, or if quorum mode or a shorter SuspectAfter was configured after it connected.
func followsOtherwise(o *Observation, up Upstream) bool {
	return o.Qualified != up.Qualified || (up.Patience != 0 && receiverTimeoutTooLong(o, up.Patience))
}

// receiverTimeoutTooLong reports whether a standby's WAL receiver timeout is too long.
func receiverTimeoutTooLong(o *Observation, want time.Duration) bool {
	const shortest = 100 * time.Millisecond // the shortest timeout that engines set
	return o.Patience > max(want, shortest)
}

// bypassed reports whether the primary may have acknowledged commits that no recorded synchronous
// rule covers. A take-over records the existing synchronous set separately.
func (d *decider) bypassed() bool {
	o := &d.in.View.Obs
	return o.Unconfirmed || (d.m.Adopted == 0 && !hasRule(d.c.Rules, ruleOf(d.in.Self.Name, o.Sync)))
}

// recordUnconfirmed stores an asynchronous rule (K is 0) in addition to the rule for the active set,
// and drops older rules as dropRules does. The asynchronous rule goes first, because a restart in
// place uses the last rule in the list.
func (d grantArbiter) recordUnconfirmed() {
	o, alone := &d.in.View.Obs, SyncRule{Primary: d.in.Self.Name}
	want := []SyncRule{alone, ruleOf(d.in.Self.Name, o.Sync)}
	switch {
	case !hasRule(d.c.Rules, alone):
		d.commitRules(append([]SyncRule{alone}, d.c.Rules...))
	case slices.EqualFunc(d.c.Rules, want, SyncRule.equal):
		d.m.SyncLSN = 0
	case d.m.SyncLSN == 0:
		d.m.SyncLSN = o.LSN
	case covered(o.Sync, o.Receivers, d.m.SyncLSN):
		d.commitRules(want)
	}
}
