// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"

	"github.com/gausskit/gausskit/ha/internal/lineage"
)

// This file maintains Reign.Lineage, and compares two copies of the records by it.

// extendLineage adds a span to r if its term began one. It is called before r records the server's
// timeline.
func (sr *storeRecovery) extendLineage(r *Reign) {
	l := lineage.Parse(r.Lineage)
	o := &sr.in.View.Obs
	took := &sr.lock.history
	if !sr.in.Self.CanSave || (len(l) > 0 && l[len(l)-1].Term == uint64(r.Term)) {
		return
	}
	next := lineage.Span{Term: uint64(r.Term), Holder: string(r.Holder), Wall: r.Wall, Timeline: o.Timeline, Lossless: r.Loss.Kind == LossSafe}
	switch {
	case r.Timeline != o.Timeline:
		next.Start = max(sr.promotion.startLSN, cmp.Or(o.TimelineStart, o.LSN))
		// After a promotion that was never recorded, the election did not judge the previous span.
		judged := slices.ContainsFunc(took.Table, func(v Verdict) bool { return v.Member == r.Holder && v.Timeline <= r.Timeline })
		next.Lossless = next.Lossless && (judged || sr.lock.resumed)
	case took.Stopped && !r.Promoted: // otherwise the term began like a restart in place, and its writes already count as confirmed
		next.Start = o.LSN
	case len(l) == 0:
		next.Start = r.Start
	default:
		return
	}
	next.Previous = r.Confirmed
	r.Lineage = l.Append(next).String()
}

// confirmed returns the position on the latest timeline up to which the statuses show enough
// standbys with the WAL to acknowledge a write. Every lossless election chooses a member that has
// this position. It counts replayed WAL, because received WAL can end in an incomplete record that a
// restart discards.
func (c *Cluster) confirmed() LSN {
	if !c.Reign.Promoted {
		return c.Reign.Confirmed // since the election, standbys may have received WAL that no client saw
	}
	var bounds []LSN
	primary := c.Reign.Holder
	for i := range c.Rules {
		if r := &c.Rules[i]; r.Primary == primary {
			bounds = append(bounds, c.replayedUnder(r))
		}
	}
	if len(c.Rules) == 0 {
		return c.replayedUnder(&SyncRule{Primary: primary})
	}
	if len(bounds) == 0 {
		return 0
	}
	return slices.Min(bounds) // only one of the rules is in effect
}

// replayedUnder returns the position that K members of a rule have replayed. For an asynchronous rule
// any standby counts.
func (c *Cluster) replayedUnder(r *SyncRule) LSN {
	var positions []LSN
	for i := range c.Members {
		m := &c.Members[i]
		counts := m.Name != r.Primary && (r.K == 0 || slices.Contains(r.Members, m.Name))
		if at := c.replayed(m); counts && at.timeline == c.Reign.Timeline && !c.onNamesake(m) {
			positions = append(positions, at.lsn)
		}
	}
	slices.Sort(positions)
	if k := max(r.K, 1); len(positions) >= k {
		return positions[len(positions)-k]
	}
	return 0
}

// lineageCopy returns what these records show about the WAL.
func (c *Cluster) lineageCopy() *lineage.Copy {
	r := &c.Reign
	return &lineage.Copy{List: lineage.Parse(r.Lineage), Timeline: r.Timeline, Confirmed: c.confirmed(), Refilled: c.recovering(), SavedConfirmed: r.Confirmed}
}

// confirmedFloor returns the position that a member needs to have every write that the records confirm.
func (c *Cluster) confirmedFloor() position {
	timeline, at := c.lineageCopy().Floor()
	return position{timeline, at}
}

// conflictWith compares the store's records with a copy that a member saved or read earlier.
func (c *Cluster) conflictWith(saved *Cluster) lineage.Conflict {
	if c.Reign.Lineage == saved.Reign.Lineage || c.Identity.SystemID != saved.Identity.SystemID {
		return lineage.Conflict{}
	}
	obsolete := saved.Reign.Term < c.Recovery.Settled || c.Reign.Term < saved.Recovery.Settled
	if obsolete || !c.numbered() || !saved.numbered() {
		return lineage.Conflict{}
	}
	return lineage.Compare(c.lineageCopy(), saved.lineageCopy())
}

func (o *Observation) origin() string { return lineage.Origin(o.Timeline, o.TimelineStart) }

// onNamesake reports whether a member is on another timeline with the number of the last primary's. A store
// recovery and a standby cluster judge such timelines by their own records.
func (c *Cluster) onNamesake(m *Member) bool {
	return lineage.Namesakes(m.Status.Timeline, m.Status.Origin, c.Reign.Origin) && !c.recovering() && c.FollowingRev == 0
}
