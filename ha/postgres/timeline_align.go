// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// A standby follows the highest timeline that has a history file in pg_wal. The code in this file
// ensures that this is the cluster's timeline.

// alignTimelines prepares pg_wal for the start of a standby. It removes the history files that
// would lead the server away from the cluster's timeline. If the server restores WAL from an
// archive, alignTimelines also adds the cluster's history file. Without that file, the server would
// replay what a former primary has archived beyond the switch point.
func (la *launcher) alignTimelines(ctx context.Context, up ha.Upstream) error {
	if up.Address != "" {
		if err := la.conf.MarkMember(true); err != nil {
			return err
		}
		if err := atomicfile.Remove(la.dir.Path(pgdata.RecoverySignal)); err != nil {
			return err
		}
	} else if signal, err := la.dir.RestoreSignal(); err != nil || signal == pgdata.RecoverySignal {
		return err // a backup is being restored to the end of the archive
	}
	c, err := la.control.Read(ctx)
	if err != nil {
		return nil // the server reports what is wrong
	}
	newer, err := la.dir.NewerHistories(c.CurrentTimeline())
	if err != nil || (len(newer) == 0 && !la.conf.Restores()) {
		return err
	}
	cluster, history := la.storedTimeline.Load(), ""
	if log, ok := la.peers.tryReadWAL(ctx, up); ok && log.SystemID == c.SystemID {
		cluster, history = log.TLI, log.Text
	}
	for _, tli := range newer {
		text, err := os.ReadFile(la.dir.HistoryPath(tli))
		if err != nil {
			return err
		}
		segments, err := la.dir.SegmentsOf(tli)
		if err != nil {
			return err
		}
		// Keep a timeline from which this member has received WAL. The member may have confirmed
		// commits in that WAL, and both the store and the upstream can be out of date.
		ours := tli == cluster && (history == "" || pgdata.SameHistory(history, string(text)))
		if c.LeadsTo(string(text)) && (ours || len(segments) > 0) {
			break
		}
		if err := la.dir.RemoveTimeline(tli, segments); err != nil {
			return err
		}
	}
	if !la.conf.Restores() {
		return nil
	}
	if cluster < c.CurrentTimeline() {
		cluster, history = c.CurrentTimeline(), "" // a restored backup lacks even the history file of its own timeline
	}
	if err := la.archive.AddHistory(ctx, c, cluster, history); err != nil || up.Address != "" {
		return err
	}
	return la.keepOwnCommits(ctx, c.CurrentTimeline())
}

// keepOwnCommits removes the history files of later timelines that branch off before commits in this
// member's WAL. Recovery would otherwise take such a timeline from the archive, and no rejoin could tell
// that the member had diverged.
func (la *launcher) keepOwnCommits(ctx context.Context, own uint32) error {
	newer, err := la.dir.NewerHistories(own)
	if err != nil || len(newer) == 0 {
		return err
	}
	dir, err := walfile.Open(la.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil || dir.Timeline() != own {
		return nil // the member has WAL of a later timeline, or the server reports what is wrong
	}
	for _, tli := range newer {
		history := pgdata.HistoryIn(dir, tli)
		i := slices.IndexFunc(history, func(b pgdata.Branch) bool { return b.TLI == own })
		if i < 0 {
			continue
		}
		after, err := pgdata.LogIn(dir, own).Scan(ctx, history[i].End)
		if err == nil && after.Commits > 0 {
			err = la.dir.RemoveTimeline(tli, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// followsWrongTimeline reports whether a running standby targets a higher timeline than its new
// upstream is on. This is the case if the standby has that timeline's history file but none of its
// WAL. Only a restart makes the server choose another timeline.
func (fo *follower) followsWrongTimeline(ctx context.Context, up ha.Upstream) bool {
	newer, err := fo.dir.NewerHistories(0)
	if err != nil || len(newer) == 0 {
		return false
	}
	if segments, err := fo.dir.SegmentsOf(newer[0]); err != nil || len(segments) > 0 {
		return false
	}
	const timeout = time.Second // writes may be waiting for this standby
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	log, ok := fo.peers.tryReadWAL(ctx, up)
	return ok && log.TLI < newer[0]
}

// skipTimelines makes the next promotion start the given timeline, or the next free one. The server
// picks the ID that follows the last consecutive history file.
func (pr *promoter) skipTimelines(ctx context.Context, srv server, timeline uint32) error {
	if timeline == 0 && !pr.conf.Restores() {
		return nil
	}
	var o ha.Observation
	if err := pr.monitor.observeServer(ctx, srv, &o); err != nil {
		return err
	}
	timeline, err := pr.archive.FreeTimeline(ctx, max(timeline, o.Timeline+1))
	if err != nil {
		return err
	}
	for tli := o.Timeline + 1; tli < timeline; tli++ {
		if _, err := pr.dir.PutHistory(tli, pgdata.Placeholder); err != nil {
			return err
		}
	}
	return nil
}
