// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
)

// Commit describes a commit record. The zero value stands for no record.
type Commit struct {
	Start wal.LSN   `json:"start"`
	Time  time.Time `json:"time,omitzero"` // zero if unknown
}

// String returns the position, and the time if it is known.
func (c Commit) String() string {
	if c.Time.IsZero() {
		return c.Start.String()
	}
	return c.Start.String() + " (" + c.Time.Format(time.DateTime+"-07") + ")"
}

// Tail describes the end of a log.
type Tail struct {
	LastCommit Commit
	// Shutdown reports whether the last record is the checkpoint of a server that shut down cleanly.
	Shutdown bool
}

// Tail describes the records that end after a position. It reads the segments backward until it
// finds a commit, and returns an error only if ctx is done.
func (l *Log) Tail(ctx context.Context, from wal.LSN) (tail Tail, err error) {
	rest := l.From(from)
	for i := len(rest) - 1; i >= 0 && tail.LastCommit.Start == 0; i-- {
		// The next segment has the rest of this one's last record.
		part := Log{dir: l.dir, Segments: rest[i:min(i+2, len(rest))]}
		var last record
		if err := part.each(ctx, max(from, rest[i].Start), func(rec record, _ wal.LSN) {
			// A standby writes into recycled segments, so the rest of its last page can hold old records.
			if last.start != 0 && rec.previous < last.start {
				return
			}
			last = rec
			if rec.commit {
				tail.LastCommit = Commit{Start: rec.start, Time: rec.time}
			}
		}); err != nil {
			return Tail{}, err
		}
		if i == len(rest)-1 {
			tail.Shutdown = last.shutdown
		}
	}
	return tail, nil
}

// Beginning describes how a PostgreSQL timeline began.
type Beginning struct {
	Time time.Time // zero if unknown
	// Restored is true if a recovery ended by itself, which writes a shutdown checkpoint. The promotion of a
	// standby writes an end-of-recovery record instead (PerformRecoveryXLogAction in xlog.c).
	Restored bool
}

// Beginning reads the first record with a time after the start of a timeline. It returns an error only if
// ctx is done.
func (l *Log) Beginning(ctx context.Context, start wal.LSN) (b Beginning, err error) {
	err = l.each(ctx, start, func(rec record, _ wal.LSN) {
		if b.Time.IsZero() && !rec.time.IsZero() && !rec.rollback {
			b = Beginning{Time: rec.time, Restored: rec.shutdown}
		}
	})
	return b, err
}
