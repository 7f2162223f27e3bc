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

// configured reports whether the engine has configured the primary, and whether the primary's
// synchronous set lists each member under the name that the member uses.
func (sk *syncKeeper) configured() bool {
	o, supported := &sk.in.View.Obs, sk.c.qualifies(sk.in.Self.Name)
	for _, name := range o.Sync.Members {
		if slices.Contains(o.Sync.Qualified, name) != (supported && sk.c.qualifies(name)) {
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
func (sk *syncKeeper) bypassed() bool {
	o := &sk.in.View.Obs
	return o.Unconfirmed || (sk.adoptedAt == 0 && !hasRule(sk.c.Rules, ruleOf(sk.in.Self.Name, o.Sync)))
}

// recordUnconfirmed stores an asynchronous rule (K is 0) in addition to the rule for the active set,
// and drops older rules as dropRules does. The asynchronous rule goes first, because a restart in
// place uses the last rule in the list.
func (sk *syncKeeper) recordUnconfirmed() {
	o, alone := &sk.in.View.Obs, SyncRule{Primary: sk.in.Self.Name}
	want := []SyncRule{alone, ruleOf(sk.in.Self.Name, o.Sync)}
	switch {
	case !hasRule(sk.c.Rules, alone):
		sk.commitRules(append([]SyncRule{alone}, sk.c.Rules...))
	case slices.EqualFunc(sk.c.Rules, want, SyncRule.equal) && !markedDegraded(sk.c.Rules):
		sk.changeLSN = 0
	case sk.changeLSN == 0:
		sk.changeLSN = o.LSN
	case covered(o.Sync, o.Receivers, sk.changeLSN):
		sk.commitRules(want)
	}
}
