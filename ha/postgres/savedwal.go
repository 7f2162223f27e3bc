// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"math"
	"strconv"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

var _ ha.WALSaver = (*Engine)(nil)

// SavedWAL lists the WAL that Rejoin has saved; see Config.SavedWAL.
func (e *Engine) SavedWAL(context.Context) ([]ha.SavedWAL, error) {
	sets, err := savedwal.New(e.cfg.SavedWAL, e.cfg.Member, e.cfg.RunDir, e.dir.Owner, e.log).List()
	return sets, e.failed("list saved WAL of", err)
}

// saveWAL saves the WAL that the upstream lacks, and returns nil if the data may then be rewound or
// replaced. The server must be stopped or detached. The last argument is the end of the WAL as
// reported by the server, or zero if the server could not report it. saveWAL only reads files, so
// it works even if the data is damaged.
func (e *Engine) saveWAL(ctx context.Context, spec ha.RejoinSpec, measured pgdata.Position) error {
	// If a rejoin was interrupted, the WAL was already saved before that rejoin changed the data.
	begun, err := engine.Exists(e.dir.RunPath(pgdata.IncompleteMarker))
	if saved := begun || e.dir.Superseded.Load(); saved || err != nil || e.control.Unserved(ctx) {
		return err
	}
	if !spec.Copy { // the server may have received WAL since the rejoin began
		if err := e.holdIfOverwritten(ctx); err != nil {
			return err
		}
	}
	upstream, err := e.peers.readWAL(ctx, spec.Upstream)
	if err != nil {
		return err
	}
	c, _ := e.control.Read(ctx) // c is zero if the control file is damaged
	unrecorded, err := e.findUnrecordedFork(ctx, spec.Upstream)
	if err != nil {
		return err
	}
	if c.SystemID != "" && c.SystemID == spec.GivenUp && upstream.Major > e.programs.dataMajor() {
		upstream.SystemID = c.SystemID // an upgrade continues the timelines and positions of the old database
	}
	tail := divergentTail(e.dir.Path("pg_wal"), measured, c, upstream)
	tail.Term = spec.Term
	if finder, ok := spec.Reviewer.(hiddenForkFinder); ok && spec.Copy {
		fork, err := finder.HiddenFork(ctx, tail.Known.Timeline)
		if err != nil {
			return err
		}
		if fork != 0 && fork < tail.Known.Fork {
			tail.Known.Fork, tail.Known.Problem = fork, "both sides of a fork used this timeline, so the primary may have these transactions"
		}
	}
	if unrecorded != 0 && (tail.Known.Fork == 0 || unrecorded < tail.Known.Fork) {
		tail.Known.Fork = unrecorded
	}
	err = savedwal.New(e.cfg.SavedWAL, e.cfg.Member, e.cfg.RunDir, e.dir.Owner, e.log).Preserve(ctx, tail, spec.Reviewer)
	if reviewed := err == nil || errors.Is(err, ha.ErrDataAtRisk); reviewed && unrecorded != 0 && !spec.Copy {
		err = &forkError{member: e.cfg.Member, upstream: spec.Upstream.Member, at: unrecorded} // no election has judged this fork
	}
	return e.noteReview(err)
}

// hiddenForkFinder is a reviewer that knows of forks that timeline histories do not show. The reviewer of
// an [ha.Node] is one.
type hiddenForkFinder interface {
	HiddenFork(ctx context.Context, timeline uint32) (ha.LSN, error)
}

// divergentTail finds the part of the WAL in a directory that an upstream does not have.
func divergentTail(path string, measured pgdata.Position, c pgdata.Control, upstream pgdata.UpstreamWAL) savedwal.Tail {
	t := savedwal.Tail{Reported: measured.LSN}
	t.Known.Timeline = cmp.Or(measured.TLI, c.CurrentTimeline())
	dir, err := walfile.Open(path, walfile.PostgreSQL)
	if err != nil {
		t.Known.Problem = err.Error()
		return t
	}
	if len(dir.Segments) == 0 { // a restored backup has no segments, so only the control file can be used
		t.Reported = max(t.Reported, c.KnownEnd())
	}
	timeline := cmp.Or(measured.TLI, dir.Timeline(), c.CurrentTimeline())
	history := pgdata.HistoryIn(dir, timeline)
	t.Dir, t.Log, t.Extra = dir, pgdata.LogIn(dir, timeline), []string{walfile.HistoryName(timeline)}
	if dir.SystemID == 0 || strconv.FormatUint(dir.SystemID, 10) == upstream.SystemID {
		t.Known = divergence(timeline, history, upstream)
	}
	t.Known.Timeline = timeline
	return t
}

// divergence compares two timeline histories. The fork position is 0 if they have nothing in
// common.
func divergence(timeline uint32, history []pgdata.Branch, upstream pgdata.UpstreamWAL) ha.SavedWAL {
	mine := append(history[:len(history):len(history)], pgdata.Branch{TLI: timeline, End: math.MaxUint64})
	theirs := append(upstream.History[:len(upstream.History):len(upstream.History)], pgdata.Branch{TLI: upstream.TLI, End: upstream.LSN})
	for len(history) == 0 && len(theirs) > 0 && theirs[0].TLI != timeline {
		theirs = theirs[1:] // without a history file, only timeline IDs can be compared
	}
	var s ha.SavedWAL
	for i := 0; i < min(len(mine), len(theirs)) && mine[i].TLI == theirs[i].TLI; i++ {
		s = ha.SavedWAL{ForkTimeline: mine[i].TLI, Fork: min(mine[i].End, theirs[i].End)}
		if i+1 < len(theirs) {
			s.NextTimeline = theirs[i+1].TLI
		}
		if mine[i].End != theirs[i].End {
			break
		}
	}
	return s
}
