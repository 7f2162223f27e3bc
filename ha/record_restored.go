// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// How a store is known that was restored from a backup: by records that are older than they
// were, and by databases that are newer than the records.

// WentBack reports whether these records are older than known ones, though their revision
// is not: the store was restored from a backup, and its revision was raised (etcd's
// --bump-revision) or has caught up. The same holds when the cluster's records were deleted, or
// a member has replaced them with its saved copy. A [Node] begins as a new run then, and so must
// a program that calls [Decide] itself.
func (c *Cluster) WentBack(known *Cluster) bool {
	if known == nil || c.Revision < known.Revision {
		return false // news that was overtaken by other news
	}
	if known.Identity.SystemID != "" && (c.Identity.SystemID == "" || (c.recovering() && c.RecoveryRev != known.RecoveryRev)) {
		return true
	}
	return c.olderThan(known)
}

// olderThan reports whether a record was last changed before the same record in known.
func (c *Cluster) olderThan(known *Cluster) bool {
	older := func(is, was dcs.Revision) bool { return is != 0 && is < was }
	for i := range c.Members {
		m := &c.Members[i]
		if was := known.Member(m.Name); was != nil && (older(m.StatusRev, was.StatusRev) || older(m.SessionRev, was.SessionRev)) {
			return true
		}
	}
	return older(c.ReignRev, known.ReignRev) || older(c.RulesRev, known.RulesRev) || older(c.SettingsRev, known.SettingsRev)
}

// outdated reports whether a member that lives is on a later timeline than any that the
// records know of: the store was restored from a backup. What was acknowledged since, and by
// whom, is in no record.
func (c *Cluster) outdated() bool {
	return slices.ContainsFunc(c.Members, func(m Member) bool {
		return m.Alive() && m.Status.Data == DataPresent && c.unknownTimeline(m.Status.SystemID, m.Status.Timeline)
	})
}

// unknownTimeline reports whether data of this cluster are on a later timeline than any that
// the records know of. A holder whose promotion is not on record may have begun several.
func (c *Cluster) unknownTimeline(systemID string, timeline uint32) bool {
	newest := max(c.Identity.Timeline+uint32(c.Reign.Term), c.Reign.Timeline)
	return c.Identity.Timeline != 0 && c.Reign.Promoted && c.PartnerRev == 0 && c.FollowingRev == 0 && systemID == c.Identity.SystemID && timeline > newest
}

// renumbered is the identity with which the timeline of a term is later than all that are
// known. Terms that a restored store has forgotten have begun timelines, too, and two
// promotions must never choose the same one: nobody could tell their WAL apart.
func (c *Cluster) renumbered(term Term, own uint32) Identity {
	id, newest := c.Identity, max(own, c.Reign.Timeline)
	for i := range c.Members {
		if s := &c.Members[i].Status; s.SystemID == id.SystemID {
			newest = max(newest, s.Timeline, s.ForeignTimeline)
		}
	}
	if id.Timeline != 0 && c.PartnerRev == 0 && c.FollowingRev == 0 && newest >= id.Timeline+uint32(term) {
		id.Timeline = newest + 1 - uint32(term)
	}
	return id
}
