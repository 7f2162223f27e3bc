// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"io"
	"math"
	"strconv"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/savedwal"
	"github.com/gausskit/gausskit/internal/walfile"
)

var _ ha.WALSaver = (*Engine)(nil)

// SavedWAL lists the WAL that Rejoin has saved; see Config.SavedWAL.
func (e *Engine) SavedWAL(context.Context) ([]ha.SavedWAL, error) {
	sets, err := savedwal.New(e.cfg.SavedWAL, e.cfg.Member, e.cfg.RunDir, e.owner, e.log).List()
	return sets, e.failed("list saved WAL of", err)
}

// saveWAL saves what the upstream lacks, and returns nil if the data may then be rewound or
// replaced. The server must be stopped or detached. measured is zero if the server could not
// report the end of its WAL; only files are read, so damaged data is no obstacle.
func (e *Engine) saveWAL(ctx context.Context, spec ha.RejoinSpec, measured position) error {
	// An interrupted rejoin has saved the WAL before it began to change the data.
	if begun, err := engine.Exists(e.runPath(brokenMarker)); begun || err != nil || e.unserved(ctx) {
		return err
	}
	upstream, err := e.readLog(ctx, spec.Upstream)
	if err != nil {
		return err
	}
	c, _ := e.readControl(ctx) // zero if it is damaged
	tail := lacking(e.path("pg_wal"), measured, c, upstream)
	return savedwal.New(e.cfg.SavedWAL, e.cfg.Member, e.cfg.RunDir, e.owner, e.log).Preserve(ctx, tail, spec.Reviewer)
}

// lacking finds the part of the WAL in a directory that an upstream does not have.
func lacking(path string, measured position, c control, upstream logOf) savedwal.Tail {
	t := savedwal.Tail{Reported: measured.LSN}
	t.Known.Timeline = cmp.Or(measured.TLI, c.timeline())
	dir, err := walfile.Open(path, walfile.PostgreSQL)
	if err != nil {
		t.Known.Problem = err.Error()
		return t
	}
	if len(dir.Segments) == 0 { // restored from a backup: the control file is all there is
		t.Reported = max(t.Reported, c.proven())
	}
	timeline := cmp.Or(measured.TLI, dir.Timeline(), c.timeline())
	history := historyIn(dir, timeline)
	t.Dir, t.Log, t.Extra = dir, logIn(dir, timeline), []string{walfile.HistoryName(timeline)}
	if dir.SystemID == 0 || strconv.FormatUint(dir.SystemID, 10) == upstream.SystemID {
		t.Known = divergence(timeline, history, upstream)
	}
	t.Known.Timeline = timeline
	return t
}

// divergence compares two timeline histories. The fork is 0 if they have nothing in common.
func divergence(timeline uint32, history []branch, upstream logOf) ha.SavedWAL {
	mine := append(history[:len(history):len(history)], branch{timeline, math.MaxUint64})
	theirs := append(upstream.History[:len(upstream.History):len(upstream.History)], branch{upstream.TLI, upstream.LSN})
	for len(history) == 0 && len(theirs) > 0 && theirs[0].TLI != timeline {
		theirs = theirs[1:] // without a history file only the number can be compared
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

// historyIn returns the history of a timeline, or nothing if its file is missing or damaged.
func historyIn(dir *walfile.Dir, timeline uint32) []branch {
	const largest = 16 << 20
	f, err := dir.OpenFile(walfile.HistoryName(timeline))
	if err != nil {
		return nil
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, largest))
	history, perr := parseHistory(string(text))
	if err != nil || perr != nil {
		return nil
	}
	return history
}

// logIn returns the WAL of a timeline and its ancestors.
func logIn(dir *walfile.Dir, timeline uint32) *walfile.Log {
	var branches []walfile.Branch
	for _, b := range historyIn(dir, timeline) {
		branches = append(branches, walfile.Branch{Timeline: b.TLI, End: b.End})
	}
	return dir.Log(timeline, branches)
}
