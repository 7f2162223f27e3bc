// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"slices"
	"sort"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/data/history"
)

// This file compares two databases with only what an engine can read: their timeline histories, and the WAL that
// neither has recycled.

// comparison is the result of database.compare.
type comparison struct {
	gate.Comparison
	shared history.Result
}

func (db *database) compare(up *database) (c comparison) {
	if db.systemID != up.systemID {
		c.Records = custody.Absent
		return c
	}
	timeline, theirs := db.timelineAt(db.flushed), up.history()
	c.shared = history.Compare(db.history(), theirs)
	c.History = c.shared.Relation
	c.Reused = c.shared.Timeline != timeline && slices.ContainsFunc(theirs, func(s history.Span) bool { return s.Timeline == timeline })
	compared, same := db.recordsUpTo(c.shared.End), db.sharedRecords(up)
	switch {
	case compared < db.recycled:
		c.Records = custody.Absent
	case db.lsn(compared) < up.lsn(up.recycled):
		c.Records = custody.Removed
	case same < compared:
		c.Records, c.Fork = custody.Different, db.lsn(max(same, db.recycled))
	case c.History == history.Ahead && up.role == ha.RolePrimary:
		c.Records = custody.Ahead
	default:
		c.Records = custody.Same
	}
	return c
}

func (db *database) history() history.History {
	h := history.At(1, db.base)
	for _, r := range db.log[:db.flushed] {
		if r.timeline != h[len(h)-1].Timeline {
			h = append(h, history.Span{Timeline: r.timeline})
		}
		h[len(h)-1].End = r.end
	}
	return h
}

// timelineStart returns where a timeline of this WAL begins, or 0 for the first.
func (db *database) timelineStart(timeline uint32) ha.LSN {
	if timeline <= 1 {
		return 0
	}
	return db.lsn(sort.Search(db.flushed, func(i int) bool { return db.log[i].timeline >= timeline }))
}

// recordsUpTo returns the number of records that end at or before a position.
func (db *database) recordsUpTo(end ha.LSN) int {
	return sort.Search(db.flushed, func(i int) bool { return db.log[i].end > end })
}

// sharedRecords returns the number of records with which both logs begin.
func (db *database) sharedRecords(other *database) int {
	return sort.Search(min(db.flushed, other.flushed), func(i int) bool { return db.log[i] != other.log[i] })
}

// commits returns the commit records that end after one position and not after another, unless they were recycled.
func (db *database) commits(after, upTo ha.LSN) []record {
	last := db.recordsUpTo(upTo)
	first := min(max(db.recordsUpTo(after), db.recycled), last)
	return slices.DeleteFunc(slices.Clone(db.log[first:last]), func(r record) bool { return r.row == 0 })
}
