// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Drain archives the named files in pg_wal until the deadline, moves the rest to the backlog, and
// marks all of them as archived.
func (ar *Archive) Drain(ctx context.Context, a Settings, names []string, end time.Time) error {
	works := a.Command != "" && a.Library == ""
	needed, err := ar.neededFrom(ctx)
	if err != nil {
		return err
	}
	if c, err := ar.control.Read(ctx); err == nil { // keeps the files of two databases apart
		if err := ar.KeepOnly(c.SystemID); err != nil {
			return err
		}
	}
	if works && len(names) > 0 {
		ar.SkipUnlessResponding(ctx)
	}
	for _, name := range names {
		if works {
			if err := ar.storeNow(ctx, a, name, filepath.Join("pg_wal", name), end); err != nil {
				if ctx.Err() != nil {
					return engine.Ended(ctx, "the archive")
				}
				works = false
				ar.log.Warn("cannot archive WAL; keeping the unarchived files in the run directory", zap.String("file", name), zap.Error(err))
			}
		}
		if !works {
			if err := ar.AddToBacklog(name, needed); err != nil {
				return fmt.Errorf("cannot preserve the unarchived file %s: %w", name, err)
			}
		}
		if err := os.Rename(ar.dir.StatusFile(name, ".ready"), ar.dir.StatusFile(name, ".done")); err != nil {
			return err
		}
	}
	return nil
}

// backlogDir holds unarchived files that the data directory can no longer keep.
const backlogDir = restore.BacklogDir

// neededFrom returns the name of the oldest WAL segment that this server or pg_rewind may still
// read. The name omits the timeline prefix. That segment is some distance before the last
// checkpoint.
func (ar *Archive) neededFrom(ctx context.Context) (string, error) {
	const before = 1 << 30 // the distance between checkpoints, unless max_wal_size is larger
	c, err := ar.control.Read(ctx)
	if ctx.Err() != nil {
		return "", engine.Ended(ctx, "the control file")
	}
	if err != nil {
		return "", nil // the data cannot be started; copy every file
	}
	return c.WALName(0, c.Redo-min(c.Redo, before))[8:], nil
}

// AddToBacklog moves an old file to backlogDir, or copies it if it is still needed. A hard link
// would not work, because the server recycles old segments.
func (ar *Archive) AddToBacklog(name, needed string) error {
	if err := ar.dir.MakeDir(ar.dir.RunPath(backlogDir)); err != nil {
		return err
	}
	path := ar.dir.Path(filepath.Join("pg_wal", name))
	if !pgdata.HistoryFile.MatchString(name) && len(name) >= 24 && name[8:24] < needed {
		if err := os.Rename(path, filepath.Join(ar.dir.RunPath(backlogDir), name)); err == nil {
			return atomicfile.SyncDir(ar.dir.RunPath(backlogDir))
		}
		// The WAL is on another file system, which the unarchived files may have filled.
		if err := ar.dir.CopyFile(path, ar.dir.RunPath(backlogDir), name); err != nil {
			return err
		}
		return os.Remove(path)
	}
	return ar.dir.CopyFile(path, ar.dir.RunPath(backlogDir), name)
}

// backlog lists the unarchived files in the run directory.
func (ar *Archive) backlog() []string {
	entries, err := os.ReadDir(ar.dir.RunPath(backlogDir))
	if err != nil {
		return nil
	}
	var names []string
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), ".") {
			names = append(names, entry.Name())
		}
	}
	return names
}

// KeepOnly moves the files of all other databases out of the backlog.
func (ar *Archive) KeepOnly(systemID string) error {
	return restore.MoveForeignWAL(ar.dir.RunPath(backlogDir), systemID, ar.dir.Owner, ar.log)
}

// FlushBacklog archives the files that were set aside, retrying in the background until none are
// left.
func (ar *Archive) FlushBacklog() {
	if len(ar.backlog()) == 0 || !ar.flushing.CompareAndSwap(false, true) {
		return
	}
	ar.run(func(ctx context.Context) {
		defer ar.flushing.Store(false)
		const first, limit, logInterval = 2 * time.Second, 10 * time.Second, 5 * time.Minute
		var logged time.Time
		for delay := first; ctx.Err() == nil; delay = min(2*delay, limit) {
			if len(ar.backlog()) == 0 {
				return
			}
			if err := ar.storeBacklog(ctx); err != nil && ctx.Err() == nil && time.Since(logged) > logInterval {
				logged = time.Now()
				ar.log.Warn("WAL files are still waiting to be archived", zap.Int("files", len(ar.backlog())),
					zap.String("directory", ar.dir.RunPath(backlogDir)), zap.Error(err))
			}
			wait.For(ctx, delay)
		}
	})
}

// ownBacklog is like backlog, but first moves the files away that are not from the local database.
func (ar *Archive) ownBacklog(ctx context.Context) ([]string, error) {
	if len(ar.backlog()) == 0 {
		return nil, nil
	}
	c, err := ar.control.Read(ctx)
	if err != nil {
		return nil, err
	}
	if err := ar.KeepOnly(c.SystemID); err != nil {
		return nil, err
	}
	return ar.backlog(), nil
}

func (ar *Archive) storeBacklog(ctx context.Context) error {
	names, err := ar.ownBacklog(ctx)
	if err != nil || len(names) == 0 {
		return err
	}
	a, err := ar.archiver.Settings(ctx)
	if err != nil {
		return err
	}
	if left, err := ar.dir.LastRole(); err != nil {
		return err
	} else if a.Library != "" && left == ha.RolePrimary {
		return ar.requeue(ctx, names)
	}
	if a.Library != "" || a.Command == "" {
		return errors.New("archive_command is not set, so the files cannot be archived until this member is primary again")
	}
	for _, name := range names {
		path := filepath.Join(ar.dir.RunPath(backlogDir), name)
		if err := ar.store(ctx, a, name, path); err != nil && !strings.HasSuffix(name, partialSuffix) { // see skipRefusedPartial
			return fmt.Errorf("%s: %w", name, err)
		}
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	return nil
}

// requeue hands the files that were set aside to the local server's archiver.
func (ar *Archive) requeue(ctx context.Context, names []string) error {
	for _, name := range names {
		path := filepath.Join(ar.dir.RunPath(backlogDir), name)
		if there, err := engine.Exists(ar.dir.Path(filepath.Join("pg_wal", name))); err != nil {
			return err
		} else if !there {
			if err := ar.dir.CopyFile(path, ar.dir.Path("pg_wal"), name); err != nil {
				return err
			}
		}
		if err := ar.dir.WriteStatus(name, ".ready"); err != nil {
			return err
		}
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	return ar.archiver.Wake(ctx)
}
