// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"
	"math"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
)

// TimeScan finds the record before which a restore to a time must stop: the first commit or rollback with a later
// time. It reads the WAL in parts, and in sequence as recovery does.
//
// On openGauss, a later PREPARE TRANSACTION is a stop too, because even readers wait for a recovered prepared transaction.
type TimeScan struct {
	Target time.Time // if it is zero, the scan finds no stop
	// End is the position at which the next Read begins; at first, the start of the backup.
	End wal.LSN

	LastCommit Commit // the last one before the stop
	Last       Mark   // the last record before the stop, without a timeline
	Stop       Stop   // zero until it is found
}

// Stop describes the record at which a [TimeScan] has stopped.
type Stop struct {
	Mark // without a timeline
	Time time.Time
	// Prepared is true for PREPARE TRANSACTION, COMMIT PREPARED and ROLLBACK PREPARED.
	Prepared bool
}

// Found reports whether the scan has reached its stop.
func (s *TimeScan) Found() bool { return s.Stop.Start != 0 }

// SkipTo continues the scan at the start of a later segment.
func (s *TimeScan) SkipTo(segment wal.LSN) { s.End, s.Last = segment, Mark{} }

// Read continues the scan up to the stop, or to the first record that is incomplete or damaged. It returns an error
// only if ctx is done.
func (s *TimeScan) Read(ctx context.Context, l *Log) error {
	if len(l.Segments) == 0 {
		return nil
	}
	r := l.reader()
	defer r.close()
	at := s.End
	if s.Last.Start == 0 && r.beginsNoRecord(at) {
		at = r.firstRecord(ctx, r.pageOf(at))
	}
	for at != 0 && !s.Found() && ctx.Err() == nil {
		rec, st := r.read(at, math.MaxUint64)
		if st == invalid || st == unfinished || rec.end <= at {
			break
		}
		if st == complete {
			// A standby writes into recycled segments, so the rest of its last page can hold old records.
			if s.Last.Start != 0 && rec.previous != s.Last.Start {
				break
			}
			s.add(rec)
		}
		at, s.End = rec.end, rec.end
	}
	return ctx.Err()
}

func (s *TimeScan) add(rec record) {
	mark := Mark{Start: rec.start, Checksum: rec.checksum}
	if rec.isTransactionStep() && !s.Target.IsZero() && rec.time.After(s.Target) {
		s.Stop = Stop{Mark: mark, Time: rec.time, Prepared: rec.prepared || rec.prepares}
		return
	}
	s.Last = mark
	if rec.commit {
		s.LastCommit = Commit{Start: rec.start, Time: rec.time}
	}
}

// beginsNoRecord reports whether the log has the page of a position, but no complete record that begins there.
func (r *reader) beginsNoRecord(at wal.LSN) bool {
	if r.page(r.pageOf(at)) == nil {
		return false
	}
	_, st := r.read(at, math.MaxUint64)
	return st != complete
}
