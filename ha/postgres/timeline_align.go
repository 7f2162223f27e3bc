// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
)

// A standby follows the highest timeline that has a history file in pg_wal. This file
// makes that the cluster's timeline.

// timelines is what the engine knows about the cluster's timeline and those of others.
type timelines struct {
	stored  atomic.Uint32 // ha.StartSpec.Timeline of the last start
	fetches atomic.Uint32 // numbers the files that archivedHistory fetches
	watch   archiveWatch
}

func (e *Engine) historyPath(tli uint32) string {
	return e.path(filepath.Join("pg_wal", historyName(tli)))
}

// alignTimelines prepares pg_wal for the start of a standby. It removes the history files
// that would lead the server away from the cluster's timeline. Where the server restores
// WAL from an archive, it adds the cluster's history file, without which the server would
// replay what a former primary has archived beyond the switch point.
func (e *Engine) alignTimelines(ctx context.Context, up ha.Upstream) error {
	if up.Address != "" {
		if err := errors.Join(e.markMember(true), atomicfile.Remove(e.path(recoverySignal))); err != nil {
			return err
		}
	} else if signal, err := e.restoring(); err != nil || signal == recoverySignal {
		return err // a backup is being restored to the end of the archive
	}
	c, err := e.readControl(ctx)
	if err != nil {
		return nil // the server reports what is wrong
	}
	newer, err := e.newerHistories(c.timeline())
	if err != nil || (len(newer) == 0 && !e.restores()) {
		return err
	}
	cluster, history := e.timelines.stored.Load(), ""
	if log, ok := e.upstreamLog(ctx, up); ok && log.SystemID == c.SystemID {
		cluster, history = log.TLI, log.Text
	}
	for _, tli := range newer {
		text, err := os.ReadFile(e.historyPath(tli))
		if err != nil {
			return err
		}
		segments, err := e.segmentsOf(tli)
		if err != nil {
			return err
		}
		// WAL that this member has received may be confirmed, and the store and the
		// upstream can both be out of date. Such a timeline always stays.
		ours := tli == cluster && (history == "" || sameHistory(history, string(text)))
		if c.leadsTo(string(text)) && (ours || len(segments) > 0) {
			break
		}
		if err := e.removeTimeline(tli, segments); err != nil {
			return err
		}
	}
	if !e.restores() {
		return nil
	}
	if cluster < c.timeline() {
		cluster, history = c.timeline(), "" // a restored backup lacks even its own file
	}
	return e.addHistory(ctx, c, cluster, history)
}

// upstreamLog asks the upstream for its timeline, if there is one and it answers soon.
func (e *Engine) upstreamLog(ctx context.Context, up ha.Upstream) (logOf, bool) {
	if up.Address == "" {
		return logOf{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, connectLimit)
	defer cancel()
	log, err := e.readLog(ctx, up)
	return log, err == nil
}

// newerHistories returns the timelines above own that have a history file other than a
// placeholder, highest first.
func (e *Engine) newerHistories(own uint32) ([]uint32, error) {
	all, placeholder, err := e.histories()
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	slices.Reverse(all)
	return slices.DeleteFunc(all, func(tli uint32) bool { return tli <= own || placeholder[tli] }), err
}

// segmentsOf returns the paths of a timeline's segments in pg_wal.
func (e *Engine) segmentsOf(tli uint32) ([]string, error) {
	entries, err := os.ReadDir(e.path("pg_wal"))
	var paths []string
	for _, entry := range entries {
		if name := entry.Name(); segmentName.MatchString(name) && name[:8] == historyName(tli)[:8] {
			paths = append(paths, e.path(filepath.Join("pg_wal", name)))
		}
	}
	return paths, err
}

// switchPoint returns where a history leaves the timeline of the data.
func (c control) switchPoint(history string) (ha.LSN, bool) {
	branches, _ := parseHistory(history) // an unreadable file has none
	for _, b := range branches {
		if b.TLI == c.timeline() {
			return b.End, true
		}
	}
	return 0, false
}

// leadsTo reports whether a server can start on the data and follow a history.
func (c control) leadsTo(history string) bool {
	end, ok := c.switchPoint(history)
	return ok && c.Checkpoint < end && c.MinEnd <= end
}

// removeTimeline removes a history file, and the segments that a failed start has
// restored for it. A server that needs the file gets it from its upstream again.
func (e *Engine) removeTimeline(tli uint32, segments []string) error {
	e.log.Warn("removing the history file of a timeline that this member must not follow",
		zap.String("file", historyName(tli)), zap.Int("segments", len(segments)))
	for _, path := range append(segments, e.historyPath(tli)) {
		name := filepath.Base(path)
		for _, file := range []string{e.statusFile(name, ".ready"), e.statusFile(name, ".done"), path} {
			if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

// addHistory writes the history file of the cluster's timeline, if it is missing and the
// data can follow it. Without text the file comes from the archive.
func (e *Engine) addHistory(ctx context.Context, c control, tli uint32, text string) error {
	if old, err := os.ReadFile(e.historyPath(tli)); tli < 2 || (err == nil && !isPlaceholder(string(old))) {
		return nil
	}
	if text == "" {
		var found bool
		var err error
		if text, found, err = e.archivedHistory(ctx, tli, archiveTimeout); err != nil {
			e.log.Warn("cannot fetch the history of the cluster's timeline", zap.Error(err))
		}
		if !found || isPlaceholder(text) {
			return nil
		}
	}
	if tli > c.timeline() && (!c.leadsTo(text) || e.writtenBeyond(c, text)) {
		return nil // the data has diverged, which a rejoin finds and repairs
	}
	if err := e.writeAbs(e.historyPath(tli), text); err != nil {
		return err
	}
	if err := e.writeStatus(historyName(tli), ".done"); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil // the server creates archive_status
}

// writtenBeyond reports whether pg_wal may hold a record of the data's timeline after the
// point where a history leaves it. Following that history would skip the record silently.
func (e *Engine) writtenBeyond(c control, history string) bool {
	end, _ := c.switchPoint(history)
	f, err := os.Open(e.path(filepath.Join("pg_wal", c.walName(c.timeline(), end))))
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	defer f.Close()
	offset := uint64(end) % c.BlockSize
	begin := uint64(end) - offset
	page := make([]byte, c.BlockSize)
	if _, err := f.ReadAt(page, int64(begin%c.SegSize)); err != nil {
		return true
	}
	// A page starts with its address (XLogPageHeaderData), and a record with its length.
	return binary.NativeEndian.Uint64(page[8:]) == begin && binary.NativeEndian.Uint32(page[offset&^(walAlign-1):]) != 0
}

// misled reports whether a running standby has the history file of a timeline above its
// new upstream's, and no WAL of that timeline. Once the server has chosen such a timeline
// it keeps it until it is restarted.
func (e *Engine) misled(ctx context.Context, up ha.Upstream) bool {
	newer, err := e.newerHistories(0)
	if err != nil || len(newer) == 0 {
		return false
	}
	if segments, err := e.segmentsOf(newer[0]); err != nil || len(segments) > 0 {
		return false
	}
	const timeout = time.Second // writes may be waiting for this standby
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	log, ok := e.upstreamLog(ctx, up)
	return ok && log.TLI < newer[0]
}
