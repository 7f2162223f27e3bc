// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/inplace"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// restoreCheck answers the questions of "gausskit restore", before that changes anything.
type restoreCheck struct {
	name          ha.MemberID
	writable      bool // the member's server accepts writes
	hasRepository bool
	repository    repositoryAccess
	files         restoreFiles
	sql           sqlClient
}

func (c *Config) restoreCheck(writable bool) restoreCheck {
	return restoreCheck{
		name: c.Name, writable: writable, hasRepository: c.hasRepository(), repository: c.ownRepository(), files: c.restoreFiles(), sql: c.sqlClient(),
	}
}

func (k restoreCheck) run(ctx context.Context, q inplace.Question, undo string, aside []inplace.Aside) (r inplace.Reply, err error) {
	switch q.Action {
	case inplace.Restore:
		return k.restore(ctx, q)
	case inplace.Undo:
		if undo == "" {
			return r, nil
		}
		if err = k.files.CheckKept(undo); errors.Is(err, fs.ErrNotExist) {
			return inplace.Reply{Lacks: true}, nil
		}
		return r, err
	case inplace.Discard:
		r.Aside = map[string][]string{}
		for _, a := range aside {
			if r.Aside[a.ID], err = k.files.Kept(a.ID); err != nil {
				return r, err
			}
		}
		return r, nil
	}
	return r, fmt.Errorf("its manager does not know the action %q; upgrade it", q.Action)
}

func (k restoreCheck) restore(ctx context.Context, q inplace.Question) (r inplace.Reply, err error) {
	if !k.hasRepository {
		return r, errors.New("its member file has no backupRepository; other backups are restored as in " +
			"docs/operate/point-in-time-recovery.md#restore-by-hand")
	}
	if err := k.files.CheckMovable(); err != nil {
		return r, err
	}
	r.Free = freeSpace(diskspace.Directories{Data: k.files.DataDir}.Measure())
	if q.Restorer != k.name {
		return r, nil
	}
	if q.Target.Time.After(time.Now()) {
		return r, fmt.Errorf("%s is in the future; use --to latest for the end of the archive", q.Target)
	}
	archived := k.writable && k.archiveCommit(ctx)
	s, err := k.repository.open(ctx)
	if err != nil {
		return r, err
	}
	all, err := tracedCatalog(ctx, s)
	if err != nil {
		return r, err
	}
	own, _ := s.Archive() // empty without a database
	archive, b, err := chooseInPlace(all, own, q.Target)
	if err != nil {
		return r, inRepository(s, err)
	}
	r.Choice = inplace.Choice{Archive: archive, Backup: b.Label, Finished: b.End, Size: b.Size}
	if archive == own && !archived {
		if r.Risk, err = k.judgeEnd(ctx, q); err != nil {
			return r, err
		}
	}
	return r, s.CheckRelease(ctx, b.Note.Version)
}

// freeSpace adds up the free space of different file systems.
func freeSpace(volumes []diskspace.Volume) (free uint64) {
	for i, v := range volumes {
		if !slices.ContainsFunc(volumes[:i], func(other diskspace.Volume) bool { return other.Device == v.Device }) {
			free += v.Free
		}
	}
	return free
}

// archiveCommit commits an empty transaction, and reports whether that has reached the archive. A replay stops only at
// a commit after its target, which an idle database does not have.
func (k restoreCheck) archiveCommit(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	wal := "wal"
	if k.sql.host.gauss {
		wal = "xlog"
	}
	if _, err := k.sql.query(ctx, "SET synchronous_commit = local; SELECT pg_catalog.txid_current()"); err != nil {
		return false
	}
	segment, err := k.sql.query(ctx, fmt.Sprintf("SELECT pg_catalog.pg_%sfile_name(pg_catalog.pg_switch_%[1]s())", wal))
	if err != nil || !restore.IsSegment(segment) {
		return false
	}
	dir := filepath.Join(k.files.DataDir, "pg_"+wal)
	for wait.For(ctx, 100*time.Millisecond) {
		done, _ := engine.Exists(filepath.Join(dir, "archive_status", segment+".done")) // an error ends with the timeout
		if kept, err := engine.Exists(filepath.Join(dir, segment)); done || (!kept && err == nil) {
			return true
		}
	}
	return false
}

// judgeEnd is called if the archive is not known to have a commit after the target. It returns an error if the
// cluster has none, and otherwise the risk.
func (k restoreCheck) judgeEnd(ctx context.Context, q inplace.Question) (risk string, err error) {
	if q.Target.Time.IsZero() {
		return "the archive may lack the last commits, because no primary could confirm that they are archived", nil
	}
	if q.Primary == k.name {
		own, _ := restore.ReadFormer(ctx, k.files.DataDir) // damaged WAL is a reason to restore
		if last := own.LastCommit; last.Start != 0 && !last.Time.After(q.Target.Time) {
			return "", fmt.Errorf("a restore to a time needs a later commit, and the last one is at %s; use --to latest", last)
		}
	}
	return "no primary could confirm that the archive has a commit after the target; without one, the restore fails and can be undone", nil
}

// chooseInPlace returns the backup for a target, with the command's options in its errors. own is the archive of the present database.
func chooseInPlace(all repository.Catalog, own string, q inplace.Target) (archive string, b repository.Backup, err error) {
	t := repository.Target{Time: q.Time, Archive: q.Archive, Backup: q.Backup, Present: own}
	if archive, b, err = all.Choose(t); err != nil {
		return "", b, errors.New(strings.NewReplacer(
			"remove setup.restore.time and set setup.restore.cluster", "use --to latest", "setup.restore.", "--").Replace(err.Error()))
	}
	if !t.Time.IsZero() && (b.End.After(t.Time) || !t.Time.Before(b.Until.Add(time.Second))) { // Choose trusts a named backup
		return "", b, fmt.Errorf("the backup %s reaches only the times from %s to %s",
			b.Label, b.End.UTC().Format(repository.TimeLayout), b.Until.UTC().Format(repository.TimeLayout))
	}
	return archive, b, nil
}
