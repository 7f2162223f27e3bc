// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// MemberCheck answers the questions of "gausskit restore" on a member's host, before that changes anything.
type MemberCheck struct {
	Member   *backup.Member
	Files    HostFiles
	Writable bool // the member's server accepts writes
}

// Run implements [Agent].Check.
func (k MemberCheck) Run(ctx context.Context, q Question, undo string, aside []Aside) (r Reply, err error) {
	switch q.Action {
	case Restore:
		return k.restore(ctx, q)
	case Undo:
		if undo == "" {
			return r, nil
		}
		if err = k.Files.CheckKept(undo); errors.Is(err, fs.ErrNotExist) {
			return Reply{Lacks: true}, nil
		}
		return r, err
	case Discard:
		r.Aside = map[string][]string{}
		for _, a := range aside {
			if r.Aside[a.ID], err = k.Files.Kept(a.ID); err != nil {
				return r, err
			}
		}
		return r, nil
	}
	return r, fmt.Errorf("its manager does not know the action %q; upgrade it", q.Action)
}

func (k MemberCheck) restore(ctx context.Context, q Question) (r Reply, err error) {
	if !k.Member.HasRepository() {
		return r, errors.New("its member file has no backupRepository; other backups are restored as in " + byHand)
	}
	if err := k.Files.CheckMovable(); err != nil {
		return r, err
	}
	r.Free = freeSpace(diskspace.Directories{Data: k.Files.DataDir}.Measure())
	if k.Writable {
		r.Slots = k.logicalSlots(ctx)
	}
	if q.Restorer != k.Member.Name {
		return r, nil
	}
	if q.Target.Time.After(time.Now()) {
		return r, fmt.Errorf("%s is in the future; use --to latest for the end of the archive", q.Target)
	}
	own, _ := k.Member.Local().Archive() // empty without a database
	s, err := k.Member.Own().Open(ctx)
	if err != nil {
		return r, err
	}
	archived := k.Writable && s.IsPermitted(own) && k.archiveCommit(ctx) // without a permit, the server archives nothing
	_, all, err := k.Member.Own().Trace(ctx)
	if err != nil {
		return r, err
	}
	archive, b, err := choose(all, own, q.Target)
	if err != nil {
		return r, backup.InRepository(s, err)
	}
	r.Choice = Choice{Archive: archive, Backup: b.Label, Finished: b.End, Size: b.Size}
	if archive == own && !archived {
		if r.Risk, err = k.judgeEnd(ctx, q); err != nil {
			return r, err
		}
	}
	return r, s.CheckRelease(ctx, b.Note.Version)
}

// logicalSlots lists the slots that subscribers use. No backup has them.
func (k MemberCheck) logicalSlots(ctx context.Context) []string {
	const query = "SELECT slot_name FROM pg_catalog.pg_replication_slots WHERE slot_type = 'logical' ORDER BY 1"
	names, _ := k.Member.Host.Query(ctx, query) // a server that fails is a reason to restore
	return strings.Fields(names)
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
func (k MemberCheck) archiveCommit(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	traits := k.Member.Engine.Traits()
	if _, err := k.Member.Host.Query(ctx, "SET synchronous_commit = local; SELECT pg_catalog.txid_current()"); err != nil {
		return false
	}
	segment, err := k.Member.Host.Query(ctx, fmt.Sprintf("SELECT pg_catalog.pg_%sfile_name(pg_catalog.pg_switch_%[1]s())", traits.WAL))
	if err != nil || !restore.IsSegment(segment) {
		return false
	}
	dir := traits.WALDir(k.Files.DataDir)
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
func (k MemberCheck) judgeEnd(ctx context.Context, q Question) (risk string, err error) {
	if q.Target.Time.IsZero() {
		return "the archive may lack the last commits, because no primary could confirm that they are archived", nil
	}
	if q.Primary == k.Member.Name {
		own, _ := restore.ReadFormer(ctx, k.Files.DataDir) // damaged WAL is a reason to restore
		if last := own.LastCommit; last.Start != 0 && !last.Time.After(q.Target.Time) {
			return "", fmt.Errorf("a restore to a time needs a later commit, and the last one is at %s; use --to latest", last)
		}
	}
	return "no primary could confirm that the archive has a commit after the target; without one, the restore fails and can be undone", nil
}

// choose returns the backup for a target. own is the archive of the present database.
func choose(all repository.Catalog, own string, q Target) (archive string, b repository.Backup, err error) {
	t := repository.Target{Time: q.Time, Archive: q.Archive, Backup: q.Backup, Present: own, InPlace: true}
	if archive, b, err = all.Choose(t); err != nil {
		return "", b, err
	}
	if !t.Time.IsZero() && (b.End.After(t.Time) || !t.Time.Before(b.Until.Add(time.Second))) { // Choose trusts a named backup
		return "", b, fmt.Errorf("the backup %s reaches only the times from %s to %s",
			b.Label, b.End.UTC().Format(repository.TimeLayout), b.Until.UTC().Format(repository.TimeLayout))
	}
	return archive, b, nil
}
