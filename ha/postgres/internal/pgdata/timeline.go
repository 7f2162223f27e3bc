// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

// HistoryPath returns the path of a timeline's history file.
func (d *Dir) HistoryPath(tli uint32) string {
	return d.Path(filepath.Join("pg_wal", HistoryName(tli)))
}

// NewerHistories returns the timelines that are higher than the given one and have a history file,
// highest first. Placeholder history files do not count.
func (d *Dir) NewerHistories(own uint32) ([]uint32, error) {
	all, placeholder, err := d.Histories()
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	slices.Reverse(all)
	return slices.DeleteFunc(all, func(tli uint32) bool { return tli <= own || placeholder[tli] }), err
}

// SegmentsOf returns the paths of a timeline's segments in pg_wal.
func (d *Dir) SegmentsOf(tli uint32) ([]string, error) {
	entries, err := os.ReadDir(d.Path("pg_wal"))
	var paths []string
	for _, entry := range entries {
		if name := entry.Name(); segmentName.MatchString(name) && name[:8] == HistoryName(tli)[:8] {
			paths = append(paths, d.Path(filepath.Join("pg_wal", name)))
		}
	}
	return paths, err
}

// switchPoint returns the position at which the data's current timeline ends according to the given
// history file.
func (c Control) switchPoint(history string) (ha.LSN, bool) {
	branches, _ := pgformat.ParseHistory(history) // an unreadable file has no branches
	for _, b := range branches {
		if b.TLI == c.CurrentTimeline() {
			return b.End, true
		}
	}
	return 0, false
}

// LeadsTo reports whether a server that starts on this data can reach the timeline described by the
// given history file.
func (c Control) LeadsTo(history string) bool {
	end, ok := c.switchPoint(history)
	return ok && c.Checkpoint < end && c.MinEnd <= end
}

// RemoveTimeline removes a timeline's history file and any of its segments that were restored
// during a failed server start. If the server needs the history file later, it fetches it from the
// upstream again.
func (d *Dir) RemoveTimeline(tli uint32, segments []string) error {
	d.Log.Warn("removing the history file of a timeline that this member must not follow",
		zap.String("file", HistoryName(tli)), zap.Int("segments", len(segments)))
	for _, path := range append(segments, d.HistoryPath(tli)) {
		name := filepath.Base(path)
		for _, file := range []string{d.StatusFile(name, ".ready"), d.StatusFile(name, ".done"), path} {
			if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

// WrittenBeyond reports whether the local WAL may continue past the point where the given history
// leaves the current timeline. A server that followed that history would silently skip those
// records.
func (d *Dir) WrittenBeyond(c Control, history string) bool {
	end, _ := c.switchPoint(history)
	f, err := os.Open(d.Path(filepath.Join("pg_wal", c.WALName(c.CurrentTimeline(), end))))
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
