// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"

	"github.com/gausskit/gausskit/ha/internal/lineage"
)

// This file compares the store's records with those that a member has saved.

// numbered reports whether timeline numbers reflect the order of the terms. They do not if the
// servers choose their own timelines, or if another cluster creates some of them.
func (c *Cluster) numbered() bool {
	return c.elects() && c.PartnerRev == 0 && c.Identity.Timeline != 0
}

// lacks reports whether c is missing anything from the given member's saved records. The forked
// result is true if c also names a later primary that does not descend from the saved one.
func (c *Cluster) lacks(saved *Cluster, me MemberID) (lacks, forked bool) {
	is, was := &c.Reign, &saved.Reign
	switch {
	case c.predatesUpgrade(saved), c.predatesRevert(saved):
		return true, false
	case c.Identity.SystemID != saved.Identity.SystemID, was.Term < c.Recovery.Settled:
		return false, false
	case c.opensConflict(saved):
		return true, true
	case c.recovering():
		return c.refilledFromOlder(saved), false
	case c.Settings.Arbitration.databaseElects():
		return false, false // the database chooses its own primary; the records only reflect that choice
	}
	// Revisions can be compared only within one store and its snapshots.
	sameStore := c.IdentityRev == saved.IdentityRev && c.RecoveryRev == saved.RecoveryRev
	wentBack := sameStore && c.olderThan(saved)
	sameTerm := is.Term == was.Term && is.Instance == was.Instance
	switch {
	case sameTerm:
		return wentBack, false
	case sameStore && !wentBack && is.Term > was.Term:
		return false, false
	case !c.numbered() || !saved.numbered(), is.sharesPromotion(was):
		return is.Term < was.Term, false
	case !sameStore && c.foundedBy(was):
		return false, false
	case is.Timeline < was.Timeline:
		return true, is.Wall > was.Wall
	}
	bypassed := is.Parent != 0 && is.Parent < was.Timeline
	knowsMore := was.Holder == me || (confirming(saved.Rules) && !confirming(c.Rules)) // the store may have accepted a loss that the settings forbade
	replacedBlindly := wentBack && knowsMore && is.Holder != me && is.Loss.Kind != LossSafe
	forked = is.Term <= was.Term || bypassed || replacedBlindly
	return forked, forked
}

// foundedBy reports whether r's primary created c from its data directory, at a time when that
// member had no saved records.
func (c *Cluster) foundedBy(r *Reign) bool {
	return c.RecoveryRev == 0 && c.Identity.By == r.Holder && c.Identity.Timeline >= r.Timeline
}

// refilledFromOlder reports whether the store was refilled from a copy that is older than the given
// saved records.
func (c *Cluster) refilledFromOlder(saved *Cluster) bool {
	if c.onFork(saved) || (saved.Reign.Term == 0 && c.awaitsPrimaryData()) {
		return false
	}
	byTimeline := 0
	if c.numbered() && saved.numbered() {
		byTimeline = cmp.Compare(c.Reign.Timeline, saved.Reign.Timeline)
	}
	return cmp.Or(byTimeline, cmp.Compare(c.Reign.Term, saved.Reign.Term),
		cmp.Compare(c.Recovery.Count, saved.recoveries()), cmp.Compare(c.Recovery.Revision, int64(saved.Revision))) < 0
}

// recoveries returns the number of times that the store had been refilled when these records were
// read.
func (c *Cluster) recoveries() int {
	if c.RecoveryRev == 0 {
		return 0
	}
	return c.Recovery.Count + 1
}

// onFork reports whether the saved records belong to the [Fork] that the store recovery detected.
func (c *Cluster) onFork(saved *Cluster) bool {
	f := &c.Recovery.Fork
	if saved == nil || f.Primary == "" || !c.recovering() {
		return false
	}
	r := &saved.Reign
	if onFork, known := lineage.Holds(lineage.Parse(f.Lineage), lineage.Parse(f.Rival), lineage.Parse(r.Lineage)); known {
		return onFork
	}
	return r.Timeline == f.Timeline && r.Start == f.Start && (f.Timeline >= c.Reign.Timeline || r.Wall > c.Reign.Wall)
}
