// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
)

// Sample is the state of a primary's WAL. All transactions that were acknowledged before At end at or before LSN.
type Sample struct {
	At          time.Time // read before the query, with the monotonic clock
	Timeline    uint32
	LSN         ha.LSN // the insert position
	SegmentSize ha.LSN
	// Commits changes whenever a transaction ends or is prepared. If it is empty, any WAL may be a commit.
	Commits string
}

// mark says that a restore which reaches a position has all transactions from before a time.
type mark struct {
	at       time.Time
	lsn      ha.LSN
	complete time.Time // when its segment was known to be complete; zero while the server writes to it
}

// Tracker derives the recovery point from samples of one primary, and from what the repository has. The times at which
// files were archived would not do: they are later than the commits in those files, and come from other clocks.
type Tracker struct {
	confirmed mark
	pending   []mark    // oldest first; at most one for each segment
	last      Sample    // the latest
	needed    ha.LSN    // the position of its mark
	completed time.Time // of the latest mark whose segment is complete
}

// NewTracker returns a tracker that starts from an earlier recovery point, which may be zero.
func NewTracker(earlier ha.RecoveryPoint) *Tracker {
	if earlier.Time == 0 {
		return &Tracker{}
	}
	return &Tracker{confirmed: mark{at: time.Unix(0, earlier.Time), lsn: earlier.LSN}}
}

// segmentHeader is the size of the header of a segment's first page, in PostgreSQL and in openGauss.
const segmentHeader = 40

// Add records a sample.
func (t *Tracker) Add(s Sample) {
	if s.Timeline != t.last.Timeline || s.LSN < t.last.LSN { // a crash has lost asynchronous commits
		*t = Tracker{confirmed: t.confirmed}
	}
	current := s.LSN / s.SegmentSize * s.SegmentSize
	switch {
	case s.Commits != "" && s.Commits == t.last.Commits: // an idle server writes WAL too, and does not archive it
	case s.LSN == current+segmentHeader:
		t.needed = current
	default:
		t.needed = s.LSN
	}
	t.last = s
	t.complete(current, s.At)
	if n := len(t.pending); n > 0 && t.segmentOf(t.pending[n-1].lsn) == t.segmentOf(t.needed) {
		t.pending[n-1].at, t.pending[n-1].lsn = s.At, t.needed
	} else {
		t.pending = append(t.pending, mark{at: s.At, lsn: t.needed})
	}
	t.complete(current, s.At)
}

// segmentOf returns the name of the last segment that a position needs.
func (t *Tracker) segmentOf(end ha.LSN) string {
	return restore.SegmentAt(t.last.Timeline, end-1, t.last.SegmentSize)
}

// complete notes that the server has finished the segments up to a position.
func (t *Tracker) complete(upTo ha.LSN, now time.Time) {
	for i := range t.pending {
		if m := &t.pending[i]; m.lsn <= upTo {
			t.completed = m.at
			if m.complete.IsZero() {
				m.complete = now
			}
		}
	}
}

// NeedsSwitch reports whether the server must finish its segment now. That is so for the first sample, and if the recovery
// point would otherwise be older than the timeout at the time of the next one. A timeout of 0 never expires.
func (t *Tracker) NeedsSwitch(timeout time.Duration, next time.Time) bool {
	if len(t.pending) == 0 || !t.pending[len(t.pending)-1].complete.IsZero() {
		return false
	}
	return t.completed.IsZero() || (timeout > 0 && next.Sub(t.completed) > timeout)
}

// Switched notes that the server has finished the segment of the latest sample.
func (t *Tracker) Switched(now time.Time) { t.complete(t.needed, now) }

// Awaited returns the last complete segment that the recovery point waits for, or "".
func (t *Tracker) Awaited() (segment string) {
	for _, m := range t.pending {
		if !m.complete.IsZero() {
			segment = t.segmentOf(m.lsn)
		}
	}
	return segment
}

// Confirm moves the recovery point to what a restore reaches, in either direction. The function reports whether the server has yet
// to archive a segment. Until then, an archived segment of that name can be from a former primary of openGauss.
func (t *Tracker) Confirm(r Reach, queued func(segment string) bool) {
	if r.End < t.confirmed.lsn || r.End == 0 {
		t.confirmed = mark{}
	}
	for len(t.pending) > 0 && r.Timeline == t.last.Timeline {
		m := t.pending[0]
		if m.complete.IsZero() || m.lsn > r.End || queued(t.segmentOf(m.lsn)) {
			break
		}
		t.confirmed, t.pending = m, t.pending[1:]
	}
	if t.confirmed.at.IsZero() && r.End != 0 {
		t.confirmed = mark{at: r.Backup.Start, lsn: r.Backup.EndLSN}
	}
}

// Point returns the recovery point, without a term. It is zero if there is none, or if it is dated in the future.
func (t *Tracker) Point(now time.Time) ha.RecoveryPoint {
	// The wall clock may have been ahead at the time of the sample, and the monotonic one stops while a host is suspended.
	at := t.confirmed.at
	if at.IsZero() || at.After(now) {
		return ha.RecoveryPoint{}
	}
	return ha.RecoveryPoint{Time: min(at.UnixNano(), now.UnixNano()-int64(now.Sub(at))), LSN: t.confirmed.lsn}
}

// Waiting returns the oldest complete segment that the repository is not known to have, and for how long it has been complete.
func (t *Tracker) Waiting(now time.Time) (segment string, since time.Duration) {
	if len(t.pending) == 0 || t.pending[0].complete.IsZero() {
		return "", 0
	}
	return t.segmentOf(t.pending[0].lsn), now.Sub(t.pending[0].complete)
}
