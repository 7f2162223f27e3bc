// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"

	"github.com/gausskit/gausskit/ha/wal"
)

// Differs reports whether two logs have different records at a position. It is false if either lacks the
// WAL there. It returns an error only if ctx is done.
func (l *Log) Differs(ctx context.Context, other *Log, at wal.LSN) (bool, error) {
	mine, err := l.recordAt(ctx, at)
	if err != nil {
		return false, err
	}
	theirs, err := other.recordAt(ctx, at)
	known := mine.start != 0 && theirs.start != 0
	return known && (mine.start != theirs.start || mine.checksum != theirs.checksum), err
}

// recordAt returns the first record that ends after a position, or the zero record if WAL is missing before it.
func (l *Log) recordAt(ctx context.Context, at wal.LSN) (first record, err error) {
	rest := l.From(at)
	part := Log{dir: l.dir, Segments: rest[:min(2, len(rest))]}
	err = part.each(ctx, at, func(rec record, gap wal.LSN) {
		if first.start == 0 && gap == 0 {
			first = rec
		}
	})
	return first, err
}

// Header is the beginning of a record as it is stored, which includes its checksum and the position of its
// predecessor. It lacks what lies in the next segment.
type Header struct {
	Start, End wal.LSN // of the whole record
	Bytes      []byte
	checksum   uint32
}

// LastHeader returns the header of the last record that ends at or before a position, or the zero value. It
// returns an error only if ctx is done.
func (l *Log) LastHeader(ctx context.Context, limit wal.LSN) (Header, error) {
	return l.lastHeader(ctx, 0, limit, false)
}

// LastCommitHeader is like [Log.LastHeader] for the last commit, and searches no further back than the page of floor.
// Two servers can write the same record at the same position, such as a page image after a segment switch. A commit
// has a timestamp, so an equal commit shows that they share all earlier WAL.
func (l *Log) LastCommitHeader(ctx context.Context, floor, limit wal.LSN) (Header, error) {
	return l.lastHeader(ctx, floor, limit, true)
}

func (l *Log) lastHeader(ctx context.Context, floor, limit wal.LSN, commit bool) (Header, error) {
	if len(l.Segments) == 0 {
		return Header{}, nil
	}
	r := l.reader()
	defer r.close()
	first := max(l.Segments[0].Start, r.pageOf(floor))
	top := min(limit, l.Segments[len(l.Segments)-1].Start+r.segmentSize())
	for top > first && r.page(r.pageOf(top-1)) == nil && ctx.Err() == nil {
		top = r.pageOf(top - 1)
	}
	var last record
	for from, span := top, r.pageSize(); from > first && last.start == 0 && ctx.Err() == nil; span *= 8 {
		from = r.pageOf(top - min(span, top-first))
		last = r.lastBefore(ctx, from, top, limit, commit)
	}
	if last.start == 0 || ctx.Err() != nil {
		return Header{}, ctx.Err()
	}
	h, size := Header{Start: last.start, End: last.end, checksum: last.checksum}, l.dir.format.headerSize()
	offset := last.start % r.pageSize()
	if page := r.page(r.pageOf(last.start)); page != nil {
		h.Bytes = append(h.Bytes, page[offset:min(offset+wal.LSN(size), r.pageSize())]...)
	}
	if next := r.pageOf(last.start) + r.pageSize(); len(h.Bytes) < size && next%r.segmentSize() != 0 {
		if page := r.page(next); page != nil {
			h.Bytes = append(h.Bytes, page[:shortHeader+size-len(h.Bytes)]...)
		}
	}
	return h, nil
}

// lastBefore returns the last record that begins between a page and top, and ends at or before limit.
// If the last argument is true, only commits count.
func (r *reader) lastBefore(ctx context.Context, page, top, limit wal.LSN, commit bool) (found record) {
	var last record
	for at := r.firstRecord(ctx, page); at != 0 && at < top && ctx.Err() == nil; {
		rec, st := r.read(at, limit)
		// A standby writes into recycled segments, so the rest of its last page can hold old records.
		stale := st == complete && rec.previous < last.start
		if st == invalid || st == unfinished || stale || rec.end <= at {
			break
		}
		if st == complete && rec.end <= limit {
			last = rec
			if rec.commit || !commit {
				found = rec
			}
		}
		at = rec.end
	}
	return found
}
