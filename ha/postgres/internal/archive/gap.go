// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/pgformat"
	"github.com/gausskit/gausskit/internal/restore"
	"github.com/gausskit/gausskit/internal/wait"
)

// fillSegments archives the last segments before the start of the timeline. It stops at the first
// one that the archive already has, because segments are archived in order. If the server has
// removed a segment that the archive lacks, it records a gap. The work for this timeline began at began.
func (ar *Archive) fillSegments(ctx context.Context, a Settings, own uint32, began time.Time) error {
	if a.Restore == "" || a.Library != "" {
		return nil
	}
	text, err := os.ReadFile(ar.dir.HistoryPath(own))
	if err != nil {
		return err
	}
	branches, err := pgformat.ParseHistory(string(text))
	if err != nil || len(branches) == 0 {
		return err
	}
	c, err := ar.control.Sizes(ctx)
	if err != nil {
		return err
	}
	parent := branches[len(branches)-1]
	var missing []string
	for end := uint64(parent.End) / c.SegSize * c.SegSize; end >= c.SegSize; end -= c.SegSize {
		name := c.WALName(parent.TLI, ha.LSN(end-c.SegSize))
		path := filepath.Join("pg_wal", name)
		there, err := engine.Exists(ar.dir.Path(path))
		if err != nil {
			return err
		}
		// The start of the first timeline is unknown: initdb and pg_upgrade choose it.
		if existed := len(branches) > 1 && end > uint64(branches[len(branches)-2].End); !there && existed {
			if err := ar.noteGap(ctx, a, name, own, began); err != nil {
				return err
			}
		}
		if !there || ar.contains(ctx, a, name, path) {
			break
		}
		missing = append(missing, name)
	}
	for _, name := range slices.Backward(missing) {
		if err := ar.store(ctx, a, name, filepath.Join("pg_wal", name)); err != nil {
			return err
		}
		ar.log.Info("archived a WAL segment that the former primary had not archived", zap.String("file", name))
	}
	return nil
}

// noteGap writes [restore.GapFile] if the archive lacks a segment from before the timeline own.
func (ar *Archive) noteGap(ctx context.Context, a Settings, name string, own uint32, began time.Time) error {
	const recent = time.Hour // after an older promotion, the archive's retention may have removed the segment
	history, err := os.Stat(ar.dir.HistoryPath(own))
	if err != nil || began.Sub(history.ModTime()) > recent || ar.returns(ctx, a.Restore, name) {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	ar.log.Warn("the WAL archive lacks a segment of the former primary that this member no longer has", zap.String("file", name))
	file := ar.dir.RunPath(restore.GapFile)
	if err := ar.dir.WritePath(file, name); err != nil {
		return err
	}
	ar.WatchGap()
	return os.Chtimes(file, time.Time{}, history.ModTime())
}

// WatchGap removes [restore.GapFile] when the archive has its segment, retrying in the background. A
// former primary archives in order, so the earlier segments are then in the archive too.
func (ar *Archive) WatchGap() {
	file := ar.dir.RunPath(restore.GapFile)
	if there, _ := engine.Exists(file); !there || !ar.watchingGap.CompareAndSwap(false, true) {
		return
	}
	ar.run(func(ctx context.Context) {
		defer ar.watchingGap.Store(false)
		const first, limit = time.Second, time.Minute
		for delay := first; wait.For(ctx, delay); delay = min(2*delay, limit) {
			name, err := ar.dir.ReadFile(file)
			if errors.Is(err, fs.ErrNotExist) {
				return
			}
			command, _ := ar.conf.RestoreCommand()
			if restore.IsSegment(string(name)) && ar.returns(ctx, command, string(name)) && os.Remove(file) == nil {
				ar.log.Info("the gap in the WAL archive is closed", zap.ByteString("file", name))
				return
			}
		}
	})
}

// returns reports whether a restore command fetches the named file.
func (ar *Archive) returns(ctx context.Context, command, name string) bool {
	const timeout = time.Minute
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	got := ar.dir.RunPath(fmt.Sprintf("segment.%d", ar.fetches.Add(1)))
	_ = os.Remove(got) // left by a manager that crashed
	if command == "" || ar.shell(ctx, command, name, got) != nil {
		_ = os.Remove(got) // a failed command can leave a part of the file
		return false
	}
	return os.Remove(got) == nil
}
