// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"
	"math"

	"github.com/gausskit/gausskit/ha/wal"
)

// A record in a segment never changes, unless two servers have written that segment under the same name. The
// functions in this file therefore read only the files of one timeline.

// Mark identifies a record. The zero value stands for no record.
type Mark struct {
	Timeline uint32  `json:"timeline"` // in the name of its file
	Start    wal.LSN `json:"start"`
	Checksum uint32  `json:"checksum"`
}

// LastMark returns the last record that ends at or before a position. It returns no record once ctx is done.
func (d *Dir) LastMark(ctx context.Context, timeline uint32, limit wal.LSN) Mark {
	last, _ := d.Log(timeline, nil).LastHeader(ctx, limit)
	if last.Start == 0 {
		return Mark{}
	}
	return Mark{Timeline: timeline, Start: last.Start, Checksum: last.checksum}
}

// MarkAt returns the intact record that begins at a position, or reports that the position is inside another
// record. Damage and the old contents of a recycled segment yield neither. It does not rely on the previous
// segment, which may be from the other side of a fork.
func (d *Dir) MarkAt(timeline uint32, at wal.LSN) (m Mark, inside bool) {
	l := d.Log(timeline, nil)
	if len(l.Segments) == 0 {
		return Mark{}, false
	}
	r := l.reader()
	defer r.close()
	// The pages after a segment switch are blank, so the search begins with the last page that has a record.
	var next wal.LSN
	for page := r.pageOf(at); next == 0; page -= r.pageSize() {
		if p := r.page(page); p != nil {
			first := alignUp(r.payloadOf(page)+wal.LSN(remaining(p)), alignment)
			if remaining(p) > 0 && at < first && page == r.pageOf(at) {
				return Mark{}, true
			}
			if first < page+r.pageSize() {
				next = first
			}
		}
		if next == 0 && page%r.segmentSize() == 0 {
			return Mark{}, false
		}
	}
	for last := wal.LSN(0); ; {
		rec, st := r.read(next, math.MaxUint64)
		switch {
		case st != complete, last != 0 && rec.previous != last, rec.start > at:
			return Mark{}, false
		case rec.start == at:
			return Mark{Timeline: timeline, Start: at, Checksum: rec.checksum}, false
		case rec.end > at:
			return Mark{}, true
		case rec.end <= next: // the position has wrapped around
			return Mark{}, false
		}
		last, next = rec.start, rec.end
	}
}

// Replaced reports whether other WAL has taken the place of a record.
func (d *Dir) Replaced(m Mark) bool {
	now, inside := d.MarkAt(m.Timeline, m.Start)
	return inside || (now.Start != 0 && now != m)
}
