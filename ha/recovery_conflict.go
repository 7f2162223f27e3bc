// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/lineage"
)

// This file handles a [Fork] that a comparison of lineages has found (recovery_lineage.go). No member saves
// records until an operator has chosen a side, so the members find the conflict again after a
// restart, and in any store that replaces this one.

// opensConflict reports whether the saved records conflict with the store's in a way that the store
// does not show yet.
func (c *Cluster) opensConflict(saved *Cluster) bool {
	f := &c.Recovery.Fork
	if !c.recovering() || f.Primary == "" {
		return c.conflictWith(saved).Found
	}
	// The store may have had older statuses than a member on the fork has saved.
	return !f.Acknowledged && c.onFork(saved) && saved.conflictWith(c).Acknowledged
}

// forkFrom describes the store's side of a fork, for a refill from the given saved records.
func (c *Cluster) forkFrom(saved *Cluster) Fork {
	r, kept := &c.Reign, &saved.Reign
	f := Fork{Primary: cmp.Or(r.lastPrimary(), r.Holder), Timeline: r.Timeline, Start: r.Start, Asynchronous: asynchronous(c.Rules)}
	f.SameStart = r.Timeline == kept.Timeline && r.Start == kept.Start
	if found := c.conflictWith(saved); found.Found {
		second := c.recovering() && c.Recovery.Fork.Primary != ""
		f.Acknowledged, f.SameStart = found.Acknowledged || second, f.SameStart || found.SameTimeline
		f.Lineage, f.Rival = r.Lineage, kept.Lineage
	}
	return f
}

// onForkedSide reports which side of a contested fork a member is on. Both sides can have had the same
// primary, so with lineages only the member's own comparison counts.
func (c *Cluster) onForkedSide(m *Member) bool {
	return m.Status.Forked || (c.Recovery.Fork.Lineage == "" && c.forked(m))
}

// conflictAlarm names the two sides of a contested fork.
func (c *Cluster) conflictAlarm() string {
	var forked, others []*Member
	for i := range c.Members {
		switch m := &c.Members[i]; {
		case !c.reported(m) || !c.hasDatabase(m):
		case c.onForkedSide(m):
			forked = append(forked, m)
		default:
			others = append(others, m)
		}
	}
	return twoHistoriesText(others, forked)
}

// choseSide reports whether an operator has resolved a fork that WAL on the given timeline may belong
// to.
func (c *Cluster) choseSide(timeline uint32) bool {
	rec := &c.Recovery
	forced := rec.Fork.Primary != "" && rec.Settled >= rec.Term+forcedTermGap
	return forced && timeline != 0 && timeline < c.timelineOf(rec.Settled)
}

// hiddenFork returns where the WAL of a timeline may differ from the primary's although their histories agree, or 0.
// Either side can have begun more timelines after the one that both used, so the fork can precede the latest term.
func (c *Cluster) hiddenFork(timeline uint32) LSN {
	f := &c.Recovery.Fork
	if !f.SameStart {
		return 0
	}
	if at := lineage.Parted(lineage.Parse(f.Lineage), lineage.Parse(f.Rival), timeline); at != 0 && c.choseSide(timeline) {
		return at
	}
	if f.Timeline == timeline {
		return f.Start
	}
	return 0
}

// correct returns the history with the terms that either side began after a fork. Each of those
// terms was judged without the other side's writes, so its loss is unknown.
func (f *Fork) correct(terms []TermEntry) []TermEntry {
	own, rival := lineage.Parse(f.Lineage).Since(lineage.Parse(f.Rival))
	if own == nil {
		return terms
	}
	doubted := own[1:]
	if f.Acknowledged {
		doubted = slices.Concat(doubted, rival[1:])
	}
	for _, s := range doubted {
		i := slices.IndexFunc(terms, func(e TermEntry) bool { return e.Term == Term(s.Term) && e.Wall == s.Wall })
		if i >= 0 {
			terms[i].Loss.Kind, terms[i].LossReason = LossUnknown, lossRecovery
			continue
		}
		r := Reign{Term: Term(s.Term), Holder: MemberID(s.Holder), Promoted: true, Timeline: s.Timeline, Start: s.Start, Wall: s.Wall}
		r.Cause, r.Why = causeFailover, "recorded in another copy of the store"
		terms = append(terms, TermEntry{Reign: r, LSN: s.Start})
	}
	slices.SortStableFunc(terms, func(a, b TermEntry) int { return cmp.Compare(a.Term, b.Term) })
	return terms
}

// loadState reads the cluster's current records.
func (k Keys) loadState(ctx context.Context, store dcs.Store) (*Cluster, error) {
	snapshot, err := store.Load(ctx, k.State())
	if err != nil {
		return nil, fmt.Errorf("cannot read the cluster's state: %w", err)
	}
	return k.Decode(snapshot)
}
