// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// Data that is restored from a snapshot and started by hand writes new WAL at positions that its timeline
// has already used. Neither timeline histories nor the cluster's records show such a fork, and streaming
// would overwrite the standby's side of it. Only the WAL itself shows it.

// walComparison compares the local WAL with an upstream's.
type walComparison struct {
	local    *walfile.Log
	upstream pgdata.UpstreamWAL
	fetcher  walFetcher
	shared   ha.LSN // the histories agree up to this position
}

// walMatch is the result of a comparison.
type walMatch int

const (
	walAbsent  walMatch = iota // there is no local WAL to compare
	walRemoved                 // the upstream has removed the WAL
	walSame
	walDiffers
	walAhead // the upstream is a primary that lacks the end of the local WAL, so its next records will differ
)

// compare compares the last local record that ends at or before a position, and the last commit shortly before it.
func (w *walComparison) compare(ctx context.Context, before ha.LSN) (walMatch, error) {
	mine, err := w.local.LastHeader(ctx, before)
	if err != nil || mine.Start == 0 {
		return walAbsent, err
	}
	if match, err := w.compareRecord(ctx, mine); match != walSame {
		return match, err
	}
	const reach = 64 << 20 // limits the time that the search takes during a long transaction
	commit, err := w.local.LastCommitHeader(ctx, mine.Start-min(mine.Start, reach), mine.End)
	if err != nil {
		return walAbsent, err
	}
	if commit.Start == 0 || commit.Start == mine.Start {
		return walSame, nil
	}
	if match, err := w.compareRecord(ctx, commit); match != walRemoved {
		return match, err
	}
	return walSame, nil
}

func (w *walComparison) compareRecord(ctx context.Context, mine walfile.Header) (walMatch, error) {
	switch theirs, err := w.fetcher.fetch(ctx, w.upstream.TimelineAt(mine.Start), mine.Start, len(mine.Bytes)); {
	case err != nil:
		return walAbsent, err
	case theirs == nil:
		return walRemoved, nil
	case slices.Equal(theirs, mine.Bytes):
		return walSame, nil
	}
	return walDiffers, nil
}

// isAhead reports whether the upstream, which is on the same timeline, is a primary whose WAL ends before the
// local WAL. An upstream that is a standby may just be lagging.
func (w *walComparison) isAhead(ctx context.Context, up ha.Upstream, segmentSize ha.LSN) (bool, error) {
	if err := w.fetcher.finish(ctx); err != nil || len(w.local.Segments) == 0 {
		return false, err
	}
	if readOnly, err := runCommand(ctx, w.fetcher.conn, "SHOW transaction_read_only"); !slices.Contains(readOnly, "off") {
		return false, err
	}
	last, err := w.local.LastHeader(ctx, w.upstream.LSN+segmentSize)
	if err != nil {
		return false, err
	}
	now, err := identify(ctx, w.fetcher.conn, up) // a running receiver may have got more WAL meanwhile
	return err == nil && max(last.End, w.local.Segments[0].Start) > now.LSN, err
}

// fork returns the end of the last local record before the first one that is known to differ.
func (w *walComparison) fork(ctx context.Context) (ha.LSN, error) {
	same, different := w.local.Segments[0].Start, w.shared
	for same+1 < different {
		middle := same + (different-same)/2
		switch match, err := w.compare(ctx, middle); {
		case err != nil:
			return 0, err
		case match == walDiffers:
			different = middle
		default:
			same = middle
		}
	}
	last, err := w.local.LastHeader(ctx, same)
	return max(last.End, w.local.Segments[0].Start), err
}

// compareWAL compares the local WAL with the upstream's where their histories agree. If they differ, it calls
// found, unless that is nil.
func (e *Engine) compareWAL(ctx context.Context, up ha.Upstream, found func(*walComparison) error) (match walMatch, err error) {
	conn, err := e.peers.replicate(ctx, up, 0)
	if err != nil {
		return walAbsent, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	log, err := identify(ctx, conn, up)
	if err != nil {
		return walAbsent, err
	}
	dir, err := walfile.Open(e.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil || strconv.FormatUint(dir.SystemID, 10) != log.SystemID {
		return walAbsent, nil
	}
	timeline := dir.Timeline()
	w := &walComparison{local: pgdata.LogIn(dir, timeline), upstream: log, fetcher: walFetcher{conn: conn}}
	w.shared = divergence(timeline, pgdata.HistoryIn(dir, timeline), log).Fork
	if match, err = w.compare(ctx, w.shared); match == walDiffers && found != nil {
		err = found(w)
	}
	if err == nil && match != walDiffers && timeline == log.TLI {
		var ahead bool
		if ahead, err = w.isAhead(ctx, up, ha.LSN(dir.SegmentSize)); ahead {
			match = walAhead
		}
	}
	if err != nil {
		err = fmt.Errorf("cannot compare the local WAL with that of %s: %w", up.Member, err)
	}
	return match, err
}

// findUnrecordedFork returns where the local WAL differs from the upstream's although their histories agree,
// or 0. A fork that was found earlier stands after the upstream has removed the WAL that shows it.
func (e *Engine) findUnrecordedFork(ctx context.Context, up ha.Upstream) (fork ha.LSN, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	match, err := e.compareWAL(ctx, up, func(w *walComparison) (err error) {
		fork, err = w.fork(ctx)
		return err
	})
	if match != walSame && match != walDiffers {
		fork = e.heldFork()
	}
	return fork, err
}

// checkSameWAL returns ErrNeedsRejoin if the local WAL is known to differ from the upstream's. It does not wait
// for an upstream that does not respond quickly; the server must then be gated until the comparison succeeds.
func (e *Engine) checkSameWAL(ctx context.Context, up ha.Upstream) (gated bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	match, err := e.compareWAL(ctx, up, nil)
	if match == walDiffers {
		return false, fmt.Errorf("%w: the local WAL differs from that of %s on the same timeline", ha.ErrNeedsRejoin, up.Member)
	}
	return (err != nil || match == walAhead) && e.programs.caps().conninfoReload, nil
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

func (e *forkError) ProblemCode() string { return cause.HeldFork }

func (e *forkError) Unwrap() error { return ha.ErrDataAtRisk }
