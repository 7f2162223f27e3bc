// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"slices"

	"github.com/gausskit/gausskit/ha/wal"
)

// batchItems limits the relations in one request.
const batchItems = 100

// checkDatabase scans a database. The standbys have it once they have replayed the given position.
func (r *run) checkDatabase(ctx context.Context, name string, shared bool, exists wal.LSN) error {
	for _, m := range r.members {
		m.skipped = false
	}
	open := request{Op: opOpen, Databases: []string{name}}
	opened, err := r.askPrimary(ctx, open)
	if err != nil {
		return err
	}
	open.After = exists
	if opened.Temporary != "" && len(r.active()) > 1 {
		defined, err := r.askPrimary(ctx, request{Op: opPosition})
		if err != nil {
			return err
		}
		open.After = defined.Position
	}
	if _, err := r.ask(ctx, r.active()[1:], open); err != nil {
		return err
	}
	for after := int64(0); ; {
		listed, err := r.askPrimary(ctx, request{Op: opList, AfterOID: after, Shared: shared})
		if err != nil || len(listed.Entries) == 0 {
			return err
		}
		after = listed.Entries[len(listed.Entries)-1].OID
		for _, batch := range batches(r.selected(listed.Entries)) {
			if err := r.scanBatch(ctx, batch); err != nil {
				return err
			}
		}
	}
}

// selected applies Options.Tables.
func (r *run) selected(entries []entry) []entry {
	if len(r.Tables) == 0 {
		return entries
	}
	entries = slices.DeleteFunc(entries, func(e entry) bool { return !e.isSelected(r.Tables) })
	for _, e := range entries {
		if e.Name == e.Table {
			r.result.Tables = append(r.result.Tables, Table{r.progress.Database, e.Table})
		}
	}
	return entries
}

// batches groups the first chunks of relations into requests of about one chunk.
func batches(entries []entry) [][]item {
	var all [][]item
	var blocks int64
	for _, e := range entries {
		last := len(all) - 1
		if last < 0 || len(all[last]) == batchItems || blocks+e.Estimate > chunkBlocks {
			all = append(all, nil)
			blocks = 0
			last = last + 1
		}
		all[last], blocks = append(all[last], item{entry: e}), blocks+e.Estimate
	}
	return all
}

// scanBatch scans the first chunk of each relation, and then the further chunks of the large ones.
func (r *run) scanBatch(ctx context.Context, batch []item) error {
	sizes, err := r.scan(ctx, batch)
	for i, blocks := range sizes {
		for it := batch[i]; err == nil && it.From+chunkBlocks < blocks; {
			it.From += chunkBlocks
			_, err = r.scan(ctx, []item{it})
		}
	}
	r.result.Relations += len(batch)
	return err
}

// scan has every member check the items, and compares the results. It returns the greatest size that
// any member has for each relation, in blocks.
func (r *run) scan(ctx context.Context, items []item) ([]int64, error) {
	q := request{Op: opScan, Items: items, Compare: len(r.active()) > 1}
	if q.Compare {
		held, err := r.askPrimary(ctx, request{Op: opHold})
		if err != nil {
			return nil, err
		}
		q.After = held.Position
	}
	replies, err := r.ask(ctx, r.active(), q)
	if err != nil {
		return nil, err
	}
	// A member that has just turned out to be late has not scanned the items yet.
	late := slices.DeleteFunc(r.active(), func(m *member) bool { return replies[m] != nil })
	repeated, err := r.ask(ctx, late, q)
	if err != nil {
		return nil, err
	}
	for m, a := range repeated {
		replies[m] = a
	}
	sizes := make([]int64, len(items))
	for i, it := range items {
		c := comparison{run: r, entry: it.entry}
		for _, a := range replies {
			if i < len(a.Results) {
				sizes[i] = max(sizes[i], a.Results[i].Blocks)
			}
		}
		if err := c.compare(ctx, it.From, c.resultsOf(replies, i)); err != nil {
			return nil, err
		}
	}
	for _, res := range replies[r.primary()].Results {
		r.result.Bytes += res.Bytes
	}
	r.progress.Bytes = r.result.Bytes
	if r.Progress != nil {
		r.Progress(r.progress)
	}
	return sizes, nil
}

// resultsOf records the members' findings for one item, and returns the results that can be compared.
func (c *comparison) resultsOf(replies map[*member]*reply, i int) map[*member]result {
	r, results := c.run, map[*member]result{}
	for _, m := range r.members {
		base, hasBase := results[r.primary()]
		switch a := replies[m]; {
		case a == nil || i >= len(a.Results):
		case a.Results[i].Finding != nil:
			f := *a.Results[i].Finding
			r.report(m, f)
			if m == r.primary() && !f.Damaged() {
				for _, standby := range r.members[1:] {
					standby.Complete = false // it has nothing to be compared with
				}
			}
		case a.Results[i].Access == unread:
			c.noteUnread(m)
		case m.late:
		case hasBase && a.Results[i].Access != base.Access:
			r.report(m, Finding{Database: r.progress.Database, Relation: c.Table, Kind: Unchecked, Detail: errNoAccess.Error(), Fix: fixAccess})
		default:
			results[m] = a.Results[i]
		}
	}
	return results
}

// noteUnread records that a member has not read the rows of the relation. Repeating the check would not change that.
func (c *comparison) noteUnread(m *member) {
	text := m.Name + ": segment tables were not checked, because a standby of this release cannot read them"
	if c.Kind == kindView {
		text = "the rows of applications' materialized views were not compared; see docs/operate/verify.md#privileges"
	}
	c.note(text)
	c.result.unread = append(c.result.unread, unreadTable{m.Name, Table{c.progress.Database, c.Table}})
}

// unreadTable is a table about which the check has proven nothing on a member.
type unreadTable struct {
	member string
	table  Table
}
