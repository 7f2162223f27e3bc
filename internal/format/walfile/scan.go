// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"
	"math"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
)

// Summary is the result of [Log.Scan]. It describes the valid records that end after the scan's
// start position.
type Summary struct {
	End         wal.LSN // end of the last record; 0 when there is none
	Commits     int     // commit records, including those of prepared transactions
	FirstCommit wal.LSN // end of the first commit record
	// Gap is the position of the first missing or damaged WAL that is followed by valid records, or
	// 0 if there is no such gap. If there is a gap, the Commits count is a lower bound.
	Gap wal.LSN
}

// Scan reads all WAL after the given position, which need not be the start of a record. If it finds
// damaged WAL, it resumes at the next intact page. It returns an error only if ctx is done.
func (l *Log) Scan(ctx context.Context, from wal.LSN) (Summary, error) {
	var s Summary
	err := l.each(ctx, from, s.add)
	return s, err
}

// LastCommitTime returns the time of the last commit record that ends after from and not after to. It
// returns the zero time if there is none. It returns an error only if ctx is done.
func (l *Log) LastCommitTime(ctx context.Context, from, to wal.LSN) (last time.Time, err error) {
	err = l.each(ctx, from, func(rec record, _ wal.LSN) {
		if rec.commit && rec.end <= to {
			last = rec.time
		}
	})
	return last, err
}

// each calls visit for the records that [Log.Scan] describes, with the position of the first damage
// before each, or 0.
func (l *Log) each(ctx context.Context, from wal.LSN, visit func(rec record, gap wal.LSN)) error {
	if len(l.From(from)) == 0 {
		return nil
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
			return nil
		case st == complete && rec.end > from:
			visit(rec, broken)
		}
		at = rec.end
	}
	return ctx.Err()
}

func (s *Summary) add(rec record, gap wal.LSN) {
	s.End, s.Gap = rec.end, gap
	if !rec.commit {
		return
	}
	s.Commits++
	if s.FirstCommit == 0 {
		s.FirstCommit = rec.end
	}
}

// firstRecord returns the position of the first record that begins on or after the given page, or 0
// if there is none.
func (r *reader) firstRecord(ctx context.Context, page wal.LSN) wal.LSN {
	if page == 0 {
		return 0 // the position has wrapped around, so no record can begin there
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

// Reach reads records sequentially, as recovery does, up to a target position. The start position
// must be the end of a record. Reach returns the end of the last complete record, and reports the
// WAL as intact if at most one incomplete record remains before the target. It returns an error
// only if ctx is done.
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
