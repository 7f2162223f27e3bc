// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"
	"math"

	"github.com/gausskit/gausskit/ha/wal"
)

// Summary describes the valid records that end after a position.
type Summary struct {
	End         wal.LSN // end of the last record; 0 when there is none
	Commits     int     // commit records, including those of prepared transactions
	FirstCommit wal.LSN // end of the first commit record
	// Gap is the first position at which the WAL is missing or damaged although valid records
	// follow, and 0 when there is none. If there is a gap, Commits is a lower bound.
	Gap wal.LSN
}

// Scan reads all WAL after a position, which need not be the start of a record. After damage it
// resumes at the next intact page. It fails only when ctx ends.
func (l *Log) Scan(ctx context.Context, from wal.LSN) (Summary, error) {
	var s Summary
	if len(l.From(from)) == 0 {
		return s, nil
	}
	r := l.reader()
	defer r.close()
	const unlimited = math.MaxUint64
	at, broken := from, wal.LSN(0)
	if _, st := r.read(from, unlimited); st != complete {
		if r.page(r.pageOf(from)) == nil {
			broken = from
		}
		at = r.firstRecord(ctx, r.pageOf(from))
	}
	for at != 0 && ctx.Err() == nil {
		rec, st := r.read(at, unlimited)
		switch {
		case st == invalid || st == unfinished:
			if broken == 0 {
				broken = max(at, from)
			}
			at = r.firstRecord(ctx, r.pageOf(at)+r.pageSize())
			continue
		case rec.end <= at: // the position has wrapped around
			return s, nil
		case st == complete && rec.end > from:
			s.add(rec, broken)
		}
		at = rec.end
	}
	return s, ctx.Err()
}

func (s *Summary) add(rec record, gap wal.LSN) {
	s.End, s.Gap = rec.end, gap
	if !rec.commit {
		return
	}
	if s.Commits++; s.FirstCommit == 0 {
		s.FirstCommit = rec.end
	}
}

// firstRecord returns the position of the first record that begins on or after the given page, or 0
// if there is none.
func (r *reader) firstRecord(ctx context.Context, page wal.LSN) wal.LSN {
	if page == 0 {
		return 0 // no WAL begins there; the position has wrapped around
	}
	for _, s := range r.log.From(page) {
		for at := max(page, s.Start); at-s.Start < min(r.segmentSize(), wal.LSN(s.Size)) && ctx.Err() == nil; at += r.pageSize() {
			p := r.page(at)
			if p == nil {
				continue
			}
			if first := alignUp(r.payloadOf(at)+wal.LSN(remaining(p)), alignment); first-at < r.pageSize() {
				return first
			}
		}
	}
	return 0
}

// Reach reads records in sequence, as recovery does, from the end of a record up to a target
// position. It returns the end of the last complete record, and whether the WAL is intact. Intact
// means that at most one incomplete record lies between that end and the target. Reach fails only
// when ctx ends.
func (l *Log) Reach(ctx context.Context, from, to wal.LSN) (end wal.LSN, intact bool, err error) {
	if from >= to || len(l.Segments) == 0 {
		return from, from >= to, nil
	}
	r := l.reader()
	defer r.close()
	end = from
	for at := from; at < to; {
		rec, st := r.read(at, to)
		switch {
		case ctx.Err() != nil:
			return end, false, ctx.Err()
		case st == unfinished:
			return end, true, nil
		case st == invalid || rec.end <= at:
			return end, false, nil
		case st == complete:
			end = rec.end
		}
		at = rec.end
	}
	return end, true, nil
}
