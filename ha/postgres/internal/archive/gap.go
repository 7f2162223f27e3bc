// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// fillSegments archives the last segments before the start of the timeline. It stops at the first
// one that the archive already has, because segments are archived in order. If the server has
// removed a segment that the archive lacks, it records a gap.
func (ar *Archive) fillSegments(ctx context.Context, a Settings, own uint32, waited bool) error {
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
	var missing []string
	for end := uint64(branches[len(branches)-1].End) / c.SegSize * c.SegSize; end >= c.SegSize; end -= c.SegSize {
		on := slices.IndexFunc(branches, func(b pgformat.Branch) bool { return uint64(b.End) >= end })
		name := c.WALName(branches[on].TLI, ha.LSN(end-c.SegSize))
		path := filepath.Join("pg_wal", name)
		there, err := engine.Exists(ar.dir.Path(path))
		if err == nil && !there {
			err = ar.noteGap(ctx, a, name, own, waited)
		}
		if err != nil {
			return err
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

// noteGap records a gap in [restore.GapDir] if the archive lacks a segment from before the timeline own. A gap
// matters only after a backup. Without one, the segment may predate the archive or the database.
func (ar *Archive) noteGap(ctx context.Context, a Settings, name string, own uint32, waited bool) error {
	history, err := os.Stat(ar.dir.HistoryPath(own))
	if err != nil {
		return err
	}
	promoted, backup := history.ModTime(), ar.lastBackup()
	mayBeExpired := !waited && time.Since(promoted) > time.Hour // by the archive's retention, when an old primary restarts
	if backup == 0 || backup >= promoted.UnixNano() || mayBeExpired || ar.returns(ctx, a.Restore, name) {
		return nil
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := ar.dir.MakeDir(ar.dir.RunPath(restore.GapDir)); err != nil {
		return err
	}
	ar.log.Warn("the WAL archive lacks a segment of a former primary that this member no longer has", zap.String("file", name))
	defer ar.WatchGaps()
	file := filepath.Join(ar.dir.RunPath(restore.GapDir), name)
	if err := ar.dir.WritePath(file, ""); err != nil {
		return err
	}
	return os.Chtimes(file, promoted, promoted)
}

// lastBackup returns the time of the database's last backup in Unix nanoseconds, or 0.
func (ar *Archive) lastBackup() int64 {
	return restore.Records{DataDir: ar.dir.DataDir, RunDir: ar.dir.RunDir}.Read().Last
}

// WatchGaps removes the record of each gap when the archive has its last segment or a later backup exists,
// retrying in the background. A former primary archives in order, so the earlier segments need no check.
func (ar *Archive) WatchGaps() {
	dir := ar.dir.RunPath(restore.GapDir)
	if len(restore.SegmentsAfter(dir, 0)) == 0 || !ar.watchingGaps.CompareAndSwap(false, true) {
		return
	}
	ar.run(func(ctx context.Context) {
		defer ar.watchingGaps.Store(false)
		const first, limit = time.Second, cause.Recheck
		for delay := first; wait.For(ctx, delay); delay = min(2*delay, limit) {
			gaps, open := restore.SegmentsAfter(dir, 0), restore.SegmentsAfter(dir, ar.lastBackup())
			if len(gaps) == 0 {
				return
			}
			command, _ := ar.conf.RestoreCommand()
			for _, name := range gaps {
				if !slices.Contains(open, name) || ar.returns(ctx, command, name) {
					_ = os.Remove(filepath.Join(dir, name)) // the next round tries again
				}
			}
		}
	})
}

// returns reports whether a restore command fetches the named file.
func (ar *Archive) returns(ctx context.Context, command, name string) bool {
	const timeout = time.Minute
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return command != "" && ar.withFetched(ctx, command, name, func(string) {})
}
