// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/walfile"
)

// Data that is restored from a snapshot and started by hand writes new WAL at positions that its timeline
// has already used. Neither timeline histories nor the cluster's records show such a fork, and streaming
// would overwrite the standby's side of it. Only the WAL itself shows it.

// walComparison compares the local WAL with an upstream's.
type walComparison struct {
	local    *walfile.Log
	upstream pgdata.UpstreamWAL
	conn     *pgx.Conn
	segments pgdata.Control // only its segment size is set
	shared   ha.LSN         // the histories agree up to this position
}

// differs compares the last local record that ends at or before a position. It is false if either side lacks
// that WAL.
func (w *walComparison) differs(ctx context.Context, before ha.LSN) (bool, error) {
	mine, err := w.local.LastHeader(ctx, before)
	if err != nil || mine.Start == 0 {
		return false, err
	}
	// The first segment of a timeline begins with a copy of the previous timeline's WAL.
	size, compared := ha.LSN(w.segments.SegSize), false
	for _, timeline := range slices.Compact([]uint32{w.upstream.TimelineAt(mine.Start), w.upstream.TimelineAt(mine.Start | (size - 1))}) {
		var theirs []byte
		name := "pg_wal/" + w.segments.WALName(timeline, mine.Start)
		err := w.conn.QueryRow(ctx, "SELECT pg_read_binary_file($1, $2, $3, true)", name, int64(mine.Start%size), len(mine.Bytes)).Scan(&theirs)
		if err != nil || slices.Equal(theirs, mine.Bytes) {
			return false, err
		}
		compared = compared || len(theirs) == len(mine.Bytes)
	}
	return compared, nil
}

// fork returns the end of the last local record before the first one that is known to differ.
func (w *walComparison) fork(ctx context.Context) (ha.LSN, error) {
	same, different := w.local.Segments[0].Start, w.shared
	for same+1 < different {
		middle := same + (different-same)/2
		switch differs, err := w.differs(ctx, middle); {
		case err != nil:
			return 0, err
		case differs:
			different = middle
		default:
			same = middle
		}
	}
	last, err := w.local.LastHeader(ctx, same)
	return max(last.End, w.local.Segments[0].Start), err
}

// compareWAL calls found if the local WAL differs from the upstream's where their histories agree. It
// returns an error if the upstream does not respond.
func (e *Engine) compareWAL(ctx context.Context, up ha.Upstream, log pgdata.UpstreamWAL, found func(*walComparison) error) error {
	dir, err := walfile.Open(e.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil || strconv.FormatUint(dir.SystemID, 10) != log.SystemID {
		return nil // there is no WAL to compare
	}
	timeline := dir.Timeline()
	w := &walComparison{local: pgdata.LogIn(dir, timeline), upstream: log, segments: pgdata.Control{SegSize: dir.SegmentSize}}
	w.shared = divergence(timeline, pgdata.HistoryIn(dir, timeline), log).Fork
	differs := false
	if w.conn, err = e.peers.connect(ctx, up); err == nil {
		defer closeSession(w.conn)
		differs, err = w.differs(ctx, w.shared)
	}
	switch {
	case differs:
		return found(w)
	case isServerResponse(err): // a login that may only replicate must still be able to stream
		e.log.Warn("cannot compare the local WAL with the upstream's", zap.Error(err))
	case err != nil:
		return fmt.Errorf("cannot compare the local WAL with that of %s: %w", up.Member, err)
	}
	return nil
}

// findUnrecordedFork returns where the local WAL differs from the upstream's although their histories agree,
// or 0.
func (e *Engine) findUnrecordedFork(ctx context.Context, up ha.Upstream, log pgdata.UpstreamWAL) (fork ha.LSN, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err = e.compareWAL(ctx, up, log, func(w *walComparison) (err error) {
		fork, err = w.fork(ctx)
		return err
	})
	return fork, err
}

// checkSameWAL returns ErrNeedsRejoin if the local WAL is known to differ from the upstream's. An upstream that
// does not respond quickly passes, because commits may be waiting for this standby.
func (e *Engine) checkSameWAL(ctx context.Context, up ha.Upstream) (result error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if log, ok := e.peers.tryReadWAL(ctx, up); ok {
		_ = e.compareWAL(ctx, up, log, func(*walComparison) error {
			result = fmt.Errorf("%w: the local WAL differs from that of %s on the same timeline", ha.ErrNeedsRejoin, up.Member)
			return nil
		})
	}
	return result
}

// forkError holds back a rejoin after an unrecorded fork.
type forkError struct {
	member, upstream ha.MemberID
	at               ha.LSN
}

func (e *forkError) Error() string {
	return fmt.Sprintf("%[1]s keeps its data, because %[2]s has different WAL on the same timeline after %[3]v, as when restored data is started by hand. "+
		`To discard this member's side, run "gausskit reinit %[1]s". To keep it, stop the manager of %[2]s, and run "gausskit failover --force %[1]s"`, e.member, e.upstream, e.at)
}

func (e *forkError) Unwrap() error { return ha.ErrDataAtRisk }
