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
	l, o, took := lineage.Parse(r.Lineage), &sr.in.View.Obs, &sr.lock.history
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
	case took.Stopped:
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
		if at := c.replayed(m); counts && at.timeline == c.Reign.Timeline {
			positions = append(positions, at.lsn)
		}
	}
	slices.Sort(positions)
	if k := max(r.K, 1); len(positions) >= k {
		return positions[len(positions)-k]
	}
	return 0
}

// confirmedIn returns how far the records confirm span i of l, which ends like their own lineage.
// It returns 0 if they confirm no WAL that was written in that span.
func (c *Cluster) confirmedIn(l lineage.List, i int) LSN {
	at := LSN(0)
	if i+1 < len(l) {
		at = l[i+1].Previous
	} else if l[i].Timeline == c.Reign.Timeline {
		at = c.confirmed()
	}
	if at <= l[i].Start {
		return 0
	}
	return at
}

// confirmedInShared is like confirmedIn for the first span of l, which another copy of the records
// has too. A refilled store combines a saved term with statuses that may be much newer. Those can
// show WAL of a span that the term does not list, so only the saved position counts.
func (c *Cluster) confirmedInShared(l lineage.List) LSN {
	if !c.recovering() || len(l) > 1 {
		return c.confirmedIn(l, 0)
	}
	if r := &c.Reign; l[0].Timeline == r.Timeline && r.Confirmed > l[0].Start {
		return r.Confirmed
	}
	return 0
}

// confirmedFloor returns the position that a member needs to have every write that the records
// confirm. It ignores writes from before a failover that may have lost them.
func (c *Cluster) confirmedFloor() position {
	l := lineage.Parse(c.Reign.Lineage)
	for i := len(l) - 1; i >= 0; i-- {
		if at := c.confirmedIn(l, i); at != 0 {
			return position{l[i].Timeline, at}
		}
		if !l[i].Lossless {
			break
		}
	}
	return position{}
}

// conflict describes two copies of the records of which neither contains the other.
type conflict struct {
	found bool
	// acknowledged is true if the store's side may hold acknowledged writes that the other lacks.
	acknowledged bool
	// sameTimeline is true if both sides wrote different WAL under one timeline history.
	sameTimeline bool
}

// conflictWith compares the store's records with a copy that a member saved or read earlier.
func (c *Cluster) conflictWith(saved *Cluster) conflict {
	if c.Reign.Lineage == saved.Reign.Lineage || c.Identity.SystemID != saved.Identity.SystemID {
		return conflict{}
	}
	obsolete := saved.Reign.Term < c.Recovery.Settled || c.Reign.Term < saved.Recovery.Settled
	if obsolete || !c.numbered() || !saved.numbered() {
		return conflict{}
	}
	stored, kept := lineage.Parse(c.Reign.Lineage).Since(lineage.Parse(saved.Reign.Lineage))
	if stored == nil {
		return conflict{}
	}
	// A side is refuted if it claims to have all writes of the shared span, and the other side
	// confirms WAL that it lacks.
	refuted := func(l lineage.List, confirmed LSN) bool { return len(l) > 1 && l[1].Lossless && confirmed > l[1].Start }
	storeRefuted, savedRefuted := refuted(stored, saved.confirmedInShared(kept)), refuted(kept, c.confirmedInShared(stored))
	parted := len(stored) > 1 && len(kept) > 1
	if !parted && !storeRefuted && !savedRefuted {
		return conflict{}
	}
	out := conflict{found: true, acknowledged: savedRefuted}
	for i := 1; i < len(stored); i++ {
		out.acknowledged = out.acknowledged || c.confirmedIn(stored, i) != 0
	}
	resumes := func(l lineage.List) bool { return l[1].Timeline == l[0].Timeline }
	twins := parted && stored[1].Timeline == kept[1].Timeline && (resumes(stored) || stored[1].Start == kept[1].Start)
	overwrites := (storeRefuted && resumes(stored)) || (savedRefuted && resumes(kept))
	out.sameTimeline = twins || overwrites
	return out
}
