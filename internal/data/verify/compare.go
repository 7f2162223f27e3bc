// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
)

const (
	// rounds is how often a difference must be seen. Two rounds suffice; the third covers a commit that
	// is flushed but has not yet begun to wait for a synchronous standby.
	rounds     = 3
	roundDelay = 50 * time.Millisecond
	rowBlocks  = 16 // blocks whose rows are listed in one reply
	// narrowSlices is the number of slices whose blocks are digested in one reply.
	narrowSlices = 16
)

// comparison compares one chunk of a relation.
//
// Members read with different snapshots, so equal digests prove equal rows, but different digests
// prove nothing. The comparison narrows those down to blocks, and then reads the row versions of these
// blocks in rounds: first on the primary, and then on the standbys after they have replayed that far.
// A row version becomes visible once and invisible once. If the primary shows it both before and
// after a standby's read, the standby must show it too, and the other way round.
type comparison struct {
	*run
	entry
	standbys []*member // those that still take part
	previous wal.LSN   // the furthest position of a standby after the last round
	verdicts map[*member]difference
}

func (c *comparison) compare(ctx context.Context, from int64, results map[*member]result) error {
	base, ok := results[c.primary()]
	c.standbys = c.members[1:]
	if !ok || !c.isCompared() || c.keep(results) == 0 {
		return nil
	}
	var err error
	if base.Whole || slices.ContainsFunc(c.standbys, func(m *member) bool { return results[m].Whole }) {
		err = c.compareWhole(ctx, results)
	} else if !c.hasDifference() {
		starts := make([]int64, chunkBlocks/sliceBlocks)
		for i := range starts {
			starts[i] = from + int64(i)*sliceBlocks
		}
		err = c.compareSlices(ctx, c.mismatches(starts, results))
	}
	if err != nil || len(c.verdicts) == 0 {
		return err
	}
	if c.Unchanged != nil {
		if err := c.Unchanged(ctx); err != nil {
			return err
		}
	}
	c.blame()
	return nil
}

// hasDifference reports whether every standby is already known to differ in this table.
func (c *comparison) hasDifference() bool {
	return !slices.ContainsFunc(c.standbys, func(m *member) bool {
		return !slices.ContainsFunc(c.result.Findings, func(f Finding) bool {
			sameTable := f.Database == c.progress.Database && f.Relation == c.Table
			return sameTable && f.Kind == RowsDiffer && f.Member == m.Name
		})
	})
}

// keep drops the standbys that have no result, or all if the primary has none, and counts the rest.
func (c *comparison) keep(results map[*member]result) int {
	_, primaryRead := results[c.primary()]
	c.standbys = slices.DeleteFunc(slices.Clone(c.standbys), func(m *member) bool {
		_, read := results[m]
		return !read || !primaryRead
	})
	return len(c.standbys)
}

// mismatches returns the starts at which any standby's digest differs from the primary's.
func (c *comparison) mismatches(starts []int64, results map[*member]result) []int64 {
	var differing []int64
	for i, start := range starts {
		want := results[c.primary()].Values.at(i)
		if slices.ContainsFunc(c.standbys, func(m *member) bool { return results[m].Values.at(i) != want }) {
			differing = append(differing, start)
		}
	}
	return differing
}

// narrow computes digests again, on all members at nearly the same position, and returns the starts
// that still differ.
func (c *comparison) narrow(ctx context.Context, starts []int64, width int64) ([]int64, error) {
	if len(starts) == 0 || len(c.standbys) == 0 {
		return nil, nil
	}
	now, err := c.askPrimary(ctx, request{Op: opPosition})
	if err != nil {
		return nil, err
	}
	q := request{Op: opDigest, After: now.Position, Items: []item{{entry: c.entry, Starts: starts, Width: width}}}
	replies, err := c.ask(ctx, append([]*member{c.primary()}, c.standbys...), q)
	if err != nil {
		return nil, err
	}
	results := c.resultsOf(replies, 0)
	c.keep(results)
	return c.mismatches(starts, results), nil
}

// compareSlices examines slices with different digests, and stops at the first confirmed difference.
func (c *comparison) compareSlices(ctx context.Context, starts []int64) (err error) {
	if len(starts) > narrowSlices {
		if starts, err = c.narrow(ctx, starts, sliceBlocks); err != nil {
			return err
		}
	}
	for group := range slices.Chunk(starts, narrowSlices) {
		var blocks []int64
		for _, start := range group {
			for i := range int64(sliceBlocks) {
				blocks = append(blocks, start+i)
			}
		}
		// Repeat while that removes a good part of the blocks, because digests are much smaller than rows.
		for before := 2*len(blocks) + 1; len(blocks) > 0 && 2*len(blocks) <= before; {
			before = len(blocks)
			if blocks, err = c.narrow(ctx, blocks, 1); err != nil {
				return err
			}
		}
		for some := range slices.Chunk(blocks, rowBlocks) {
			if err := c.compareRows(ctx, some); err != nil || len(c.verdicts) == len(c.standbys) {
				return err
			}
		}
	}
	return nil
}

// round reads an item on the primary, and then on the standbys at a later WAL position. The primary's
// read includes everything that the standbys showed in the previous round.
func (c *comparison) round(ctx context.Context, number int, op operation, it item) (map[*member]result, error) {
	if number > 0 {
		if err := sleep(ctx, roundDelay); err != nil {
			return nil, err
		}
	}
	items := []item{it}
	first, err := c.askPrimary(ctx, request{Op: op, Items: items, After: c.previous, Settle: number > 0})
	if err != nil {
		return nil, err
	}
	now, err := c.askPrimary(ctx, request{Op: opPosition})
	if err != nil {
		return nil, err
	}
	replies, err := c.ask(ctx, c.standbys, request{Op: op, Items: items, After: now.Position})
	if err != nil {
		return nil, err
	}
	replies[c.primary()] = first
	results := c.resultsOf(replies, 0)
	c.keep(results)
	if c.primary().standby { // a main standby can replay later than the standbys that it feeds
		positions, err := c.ask(ctx, c.standbys, request{Op: opPosition})
		if err != nil {
			return nil, err
		}
		for _, a := range positions {
			c.previous = max(c.previous, a.Position)
		}
	}
	return results, nil
}

func (c *comparison) compareRows(ctx context.Context, blocks []int64) error {
	suspects := map[*member]rowDifference{}
	for number := range rounds {
		results, err := c.round(ctx, number, opRows, item{entry: c.entry, Starts: blocks, Width: 1})
		if err != nil {
			return err
		}
		open := false
		for _, m := range c.standbys {
			now := differingRows(results[c.primary()].Values, results[m].Values)
			if number > 0 {
				now = now.intersect(suspects[m])
			}
			suspects[m] = now
			_, known := c.verdicts[m]
			open = open || (len(now) > 0 && !known)
		}
		if !open {
			return nil
		}
	}
	for _, m := range c.standbys {
		if len(suspects[m]) > 0 {
			c.decide(m, suspects[m].describe())
		}
	}
	return nil
}

// compareWhole compares a sequence, or a table that cannot be read by block. A difference counts only
// if neither side changes in any round. If only the statistics can show that, the rounds continue until these are current.
func (c *comparison) compareWhole(ctx context.Context, results map[*member]result) error {
	judge := judgeTable
	if c.isSequence() {
		judge = judgeSequence
	}
	agrees := func(m *member) bool { return judge(results[c.primary()].Values, results[m].Values) == difference{} }
	open := slices.DeleteFunc(slices.Clone(c.standbys), agrees)
	changes := map[*member]change{}
	var current time.Time // from then on, the statistics include the writes during the first two rounds
	for number, waits := 0, false; (number < rounds || waits) && len(open) > 0; number++ {
		if number < rounds {
			current = time.Now().Add(statisticsDelay)
		}
		early := time.Now().Before(current)
		before := maps.Clone(results)
		var err error
		if results, err = c.round(ctx, number, opValue, item{entry: c.entry}); err != nil {
			return err
		}
		open = slices.DeleteFunc(open, func(m *member) bool { return !slices.Contains(c.standbys, m) || agrees(m) })
		for _, m := range open {
			if number > 0 {
				changes[m] = max(changes[m], changeBetween(before, results, c.primary(), m))
			}
		}
		waits = early && slices.ContainsFunc(open, func(m *member) bool { return changes[m] == changedElsewhere })
	}
	for _, m := range open {
		switch {
		case changes[m] != changed:
			c.decide(m, judge(results[c.primary()].Values, results[m].Values))
		case !c.isSequence(): // the WAL of a sequence in use keeps replacing its whole state
			c.report(m, Finding{Database: c.progress.Database, Relation: c.Table, Kind: Unchecked,
				Detail: "the rows differed from the primary's in each attempt, but concurrent writes may explain that", Fix: fixConflict})
		}
	}
	return nil
}

func (c *comparison) decide(m *member, d difference) {
	if c.verdicts == nil {
		c.verdicts = map[*member]difference{}
	}
	if _, known := c.verdicts[m]; !known {
		c.verdicts[m] = d
	}
}

// blame reports the differences. If several standbys all differ in the same way, the primary is the
// exception.
func (c *comparison) blame() {
	all := slices.Collect(maps.Values(c.verdicts))
	allDiffer := len(all) >= len(c.standbys)
	finding := func(d difference, detail string) Finding {
		return Finding{Database: c.progress.Database, Relation: c.Table, Kind: d.kind, Detail: detail}
	}
	if allDiffer && len(all) > 1 && len(slices.Compact(slices.Clone(all))) == 1 {
		c.report(c.primary(), finding(all[0], "compared with all standbys: "+all[0].ofPrimary))
		return
	}
	for _, m := range c.members {
		if d, differs := c.verdicts[m]; differs {
			f := finding(d, "compared with "+c.Primary+": "+d.ofStandby)
			f.Undecided = allDiffer
			c.report(m, f)
		}
	}
}
