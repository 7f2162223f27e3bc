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
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/format/walfile"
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

// compare compares the last local record that ends at or before a position, and the last commit shortly before it.
func (w *walComparison) compare(ctx context.Context, before ha.LSN) (custody.Records, error) {
	mine, err := w.local.LastHeader(ctx, before)
	if err != nil || mine.Start == 0 {
		return custody.Absent, err
	}
	if match, err := w.compareRecord(ctx, mine); match != custody.Same {
		return match, err
	}
	const reach = 64 << 20 // limits the time that the search takes during a long transaction
	commit, err := w.local.LastCommitHeader(ctx, mine.Start-min(mine.Start, reach), mine.End)
	if err != nil {
		return custody.NotCompared, err
	}
	if commit.Start == 0 || commit.Start == mine.Start {
		return custody.Same, nil
	}
	if match, err := w.compareRecord(ctx, commit); match != custody.Removed {
		return match, err
	}
	return custody.Same, nil
}

func (w *walComparison) compareRecord(ctx context.Context, mine walfile.Header) (custody.Records, error) {
	switch theirs, err := w.fetcher.fetch(ctx, w.upstream.TimelineAt(mine.Start), mine.Start, len(mine.Bytes)); {
	case err != nil:
		return custody.NotCompared, err
	case theirs == nil:
		return custody.Removed, nil
	case slices.Equal(theirs, mine.Bytes):
		return custody.Same, nil
	}
	return custody.Different, nil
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
		case match == custody.Different:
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
func (cu *custodian) compareWAL(ctx context.Context, up ha.Upstream, found func(*walComparison) error) (match custody.Records, err error) {
	conn, err := cu.peers.replicate(ctx, up, 0)
	if err != nil {
		return custody.NotCompared, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	log, err := identify(ctx, conn, up)
	if err != nil {
		return custody.NotCompared, err
	}
	dir, err := walfile.Open(cu.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil || strconv.FormatUint(dir.SystemID, 10) != log.SystemID {
		return custody.Absent, nil
	}
	timeline := dir.Timeline()
	w := &walComparison{local: pgdata.LogIn(dir, timeline), upstream: log, fetcher: walFetcher{conn: conn}}
	w.shared = sharedHistory(dir, timeline, log).End
	if match, err = w.compare(ctx, w.shared); match == custody.Different && found != nil {
		err = found(w)
	}
	if err == nil && match != custody.Different && timeline == log.TLI {
		var ahead bool
		if ahead, err = w.isAhead(ctx, up, ha.LSN(dir.SegmentSize)); ahead {
			match = custody.Ahead
		}
	}
	if err != nil {
		return custody.NotCompared, fmt.Errorf("cannot compare the local WAL with that of %s: %w", up.Member, err)
	}
	return match, nil
}

// findUnrecordedFork compares the records, and finds where they begin to differ although the histories agree.
func (cu *custodian) findUnrecordedFork(ctx context.Context, up ha.Upstream) (c gate.Comparison, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	c.Records, err = cu.compareWAL(ctx, up, func(w *walComparison) (err error) {
		c.Fork, err = w.fork(ctx)
		return err
	})
	return c, err
}
