// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/backup/archiver"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// The suffixes of [Setup].Staging.
const uploadSuffix, downloadSuffix = "-upload", "-download"

// staged returns the tool for a temporary catalog.
func (g gaussBucket) staged(suffix string) probackup {
	local := g.Setup
	local.Location = Location{Path: g.Staging + suffix}
	return probackup{local}
}

// HasStaged reports whether a backup or a restore has a temporary catalog on this host.
func (s Setup) HasStaged() bool {
	return slices.ContainsFunc([]string{uploadSuffix, downloadSuffix}, func(suffix string) bool {
		_, err := os.Lstat(s.Staging + suffix)
		return err == nil
	})
}

// RemoveStaged removes what a killed backup or restore has left. Neither may be running.
func (s Setup) RemoveStaged(ctx context.Context) error {
	return s.removeDirs(ctx, s.Staging+uploadSuffix, s.Staging+downloadSuffix)
}

func (s Setup) removeDirs(ctx context.Context, dirs ...string) error {
	_, err := s.shell(ctx, longTimeout, `rm -rf "$@"`, dirs...)
	return err
}

func (g gaussBucket) Backup(ctx context.Context, archive string, full bool, note Note, out io.Writer) (err error) {
	if err := g.recordTerm(ctx, archive); err != nil {
		return err
	}
	a, err := readArchive(ctx, g, archive)
	if err != nil {
		return err
	}
	var parents []Backup
	if !full && len(a.Future(time.Now())) == 0 { // the tool chooses the parent by date
		if err := g.findIncomplete(ctx, &a); err != nil {
			return err
		}
		if last := a.Latest(); last.Incomplete {
			fmt.Fprintf(out, "taking a full backup, because the repository lacks files that backup %s needs\n", last.Label)
		} else {
			parents = a.chain(last.Label)
		}
	}
	local := g.staged(uploadSuffix)
	defer func() { err = cmp.Or(err, g.removeDirs(context.WithoutCancel(ctx), local.Location.Path)) }()
	if err := g.prepare(ctx, local, archive, parents); err != nil {
		return err
	}
	err = g.whileThereIsRoom(ctx, local.Location.Path, func(ctx context.Context) error {
		return local.Backup(ctx, archive, len(parents) == 0, note, out)
	})
	if err != nil {
		return fmt.Errorf("cannot take the backup in %s: %w", local.Location.Path, err)
	}
	now, err := readArchive(ctx, local, archive)
	if err != nil {
		return err
	}
	taken := now.newest(func(b Backup) bool { return a.labeled(b.Label).Label == "" })
	if taken.Label == "" {
		return errors.New("the new backup has the label of an earlier one; check the clocks of all hosts")
	}
	return g.publish(ctx, local, archive, taken.Label)
}

// prepare creates a temporary catalog. For an incremental backup, the tool reads only the control files of the
// earlier ones, and the file list of the last.
func (g gaussBucket) prepare(ctx context.Context, local probackup, archive string, parents []Backup) error {
	err := g.removeDirs(ctx, local.Location.Path)
	if err == nil {
		err = local.Create(ctx, archive)
	}
	if err != nil {
		return fmt.Errorf("cannot create %s as the server's user: %w", local.Location.Path, err)
	}
	if len(parents) == 0 {
		return nil
	}
	files := []string{parents[0].Label + "/backup_content.control"}
	for _, b := range parents {
		files = append(files, b.Label+"/backup.control")
	}
	r := g.objects()
	return r.transfer(ctx, only(files, r.command("copy", "--no-traverse", r.directory("backups", archive), local.path("backups", archive))))
}

// whileThereIsRoom cancels a function that writes to a directory before that takes the space which the server needs.
func (s Setup) whileThereIsRoom(ctx context.Context, dir string, write func(context.Context) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stop(nil)
	watcher.Go(func() {
		for delay := time.Duration(0); wait.For(ctx, delay); delay = 100 * time.Millisecond {
			if diskspace.WAL(s.DataDir).IsShortAfter(dir, 0) {
				stop(errors.New("it would take the space that the primary needs for WAL; set backupVerify.dir to a directory on another volume"))
			} else if err := restore.CheckRoom(dir, 0); err != nil {
				stop(err)
			}
		}
	})
	err := write(ctx)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// publish uploads a backup of a temporary catalog, compares the bucket with it, and then adds it to the bucket's catalog.
func (g gaussBucket) publish(ctx context.Context, local probackup, archive, label string) error {
	const measure = `cd "$1"; cp ../pg_probackup.conf .; find . ! -type d -printf '%s\n'`
	dir := local.path("backups", archive, label)
	sizes, err := g.shell(ctx, longTimeout, measure, dir)
	if err != nil {
		return err
	}
	var want extent
	for text := range strings.FieldsSeq(string(sizes)) {
		var size int64
		if _, err := fmt.Sscan(text, &size); err != nil {
			return fmt.Errorf("cannot measure %s: %w", dir, err)
		}
		want.add(size)
	}
	lines, err := local.listLines(ctx)
	if err != nil {
		return err
	}
	prefix := "./" + archive + "/" + label + "/"
	text := fmt.Sprintf("%sbackup.control:%s = %d\n", prefix, storedKey, want.bytes)
	for line := range strings.Lines(lines) {
		if strings.HasPrefix(line, prefix) {
			text += line
		}
	}
	if err := g.checkTerm(ctx, archive); err != nil { // a successor's backup can have the same label
		return err
	}
	if err := g.upload(ctx, dir, path.Join("backups", archive, label), want); err != nil {
		return fmt.Errorf("cannot upload the backup %s: %w", label, err)
	}
	if err := g.checkTerm(ctx, archive); err != nil { // the failover may have discarded its WAL
		return err
	}
	return g.objects().put(ctx, path.Join(catalogDir, archive, label), text)
}

// extent is the number and the total size of some files.
type extent struct{ files, bytes int64 }

func (e *extent) add(size int64) {
	e.files++
	e.bytes += size
}

// upload copies a directory to the bucket. If that fails, it tries to free the space again.
func (g gaussBucket) upload(ctx context.Context, from, to string, want extent) error {
	r := g.objects()
	err := r.transfer(ctx, r.command("copy", from, r.directory(to)))
	var entries map[string]entry
	if err == nil {
		entries, err = r.entries(ctx, to)
	}
	var got extent
	for _, e := range entries {
		got.add(e.Size)
	}
	if err == nil && got != want {
		err = fmt.Errorf("the bucket has %d files with %d bytes, want %d with %d", got.files, got.bytes, want.files, want.bytes)
	}
	if err != nil {
		_ = r.removeAll(ctx, to, strings.Fields(archiver.BriefRequests)...) // the expiry deletes what remains
	}
	return err
}
