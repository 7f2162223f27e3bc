// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/ha/dcs"

// A store that was restored from a backup is detected in two ways: records are older than they were
// before, or databases are newer than the records.

// WentBack reports whether these records are older than the previously known records, even though
// the store's revision has not decreased. That happens if the store was restored from a backup and
// its revision was raised (etcd's --bump-revision) or has caught up. It also happens if the
// cluster's records were deleted, or a member replaced them with its saved copy. A [Node] then
// starts over as a new run of the manager. A program that calls [Decide] directly must do the same.
func (c *Cluster) WentBack(known *Cluster) bool {
	if known == nil || c.Revision < known.Revision {
		return false // an update that arrived out of order
	}
	if known.Identity.SystemID != "" && (c.Identity.SystemID == "" || (c.recovering() && c.RecoveryRev != known.RecoveryRev)) {
		return true
	}
	// A snapshot of an earlier etcd cluster can have higher revisions in every record.
	termWentBack := c.ReignRev != 0 && c.Reign.Term < known.Reign.Term
	return termWentBack || c.olderThan(known) || (!c.recovering() && c.conflictWith(known).Found)
}

// olderThan reports whether any record has a lower revision than its previously known version.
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

// outdated reports whether a running member is on a later timeline than any in the records, which
// means that the store was restored from a backup. No record shows which writes were acknowledged
// since then, or by which members.
func (c *Cluster) outdated() bool {
	return c.has(func(m *Member) bool {
		return m.Alive() && m.Status.Data == DataPresent && c.unknownTimeline(m.Status.SystemID, m.Status.Timeline)
	})
}

// promotedByHand returns a member whose timeline appears neither in the store nor in the member's own
// saved records, or "". No manager began that timeline, so its number says nothing about its writes.
func (c *Cluster) promotedByHand() MemberID {
	if c.recovering() && c.Recovery.Fork.Primary != "" {
		return "" // the recovery knows where the other timeline came from
	}
	return c.nameOf(func(m *Member) bool {
		return m.Alive() && m.Status.Forked && c.unknownTimeline(m.Status.SystemID, m.Status.Timeline)
	})
}

// unknownTimeline reports whether this cluster's data is on a later timeline than any in the
// records. It returns false while a promotion is not yet recorded, because the member being
// promoted may have created several timelines. A term in which the primary resumed creates no
// timeline, so the number that it reserved is unknown too.
func (c *Cluster) unknownTimeline(systemID string, timeline uint32) bool {
	recordsAllTimelines := c.Identity.Timeline != 0 && c.Reign.Promoted && c.PartnerRev == 0 && c.FollowingRev == 0
	// A take-over records the other tool's highest.
	return recordsAllTimelines && systemID == c.Identity.SystemID && timeline > max(c.Reign.Timeline, c.Identity.Timeline)
}

// renumbered returns the cluster's Identity, adjusted so that the given term maps to a timeline ID
// higher than any known one. A restored store may have lost terms that already created timelines.
// Two promotions must never choose the same timeline, because their WAL would be indistinguishable.
func (c *Cluster) renumbered(term Term, own uint32) Identity {
	id, newest := c.Identity, max(own, c.Reign.Timeline)
	for i := range c.Members {
		if s := &c.Members[i].Status; s.SystemID == id.SystemID {
			newest = max(newest, s.Timeline, s.ForeignTimeline)
		}
	}
	if c.Reign.Term == 0 { // an absent member may have a timeline of the terms that Admin.Forget has deleted
		newest += uint32(c.timesForgotten(id.SystemID)) * forcedTermGap
	}
	if id.Timeline != 0 && c.PartnerRev == 0 && c.FollowingRev == 0 && newest >= id.Timeline+uint32(term) {
		id.Timeline = newest + 1 - uint32(term)
	}
	return id
}
