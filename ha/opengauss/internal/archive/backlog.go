// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// IsIdle reports whether the member is a primary with no segment that waits for the server's archiver or for the Keeper.
func (k *Keeper) IsIdle() bool {
	marked, err := engine.Exists(k.runPath(standbyMarker))
	kept := len(segments(k.runPath(backlogDir), "")) + len(segments(k.runPath(unconfirmedDir), ""))
	return err == nil && !marked && kept == 0 && !k.HasUnarchived()
}

// HasUnarchived reports whether the server has segments that wait for its archiver.
func (k *Keeper) HasUnarchived() bool {
	return len(segments(filepath.Join(k.walDir(), "archive_status"), ".ready")) > 0
}

// Demoted saves the segments that the server has yet to archive, and must be called before it starts
// as a standby or its data is replaced. Segments that end by the given position are moved instead of
// copied, so the server must be stopped unless that position is 0.
func (k *Keeper) Demoted(unneeded ha.LSN) error {
	if err := k.markStandby(); err != nil {
		return err
	}
	for _, name := range segments(filepath.Join(k.walDir(), "archive_status"), ".ready") {
		if err := k.keep(name, unconfirmedDir, endsBy(name, unneeded)); err != nil {
			return err
		}
		if err := os.Rename(k.statusFile(name, ".ready"), k.statusFile(name, ".done")); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// Diverged discards the saved segments that end after the position at which a successor has taken over. The successor
// archives its own, and after a full copy this member would have nothing to compare them with.
func (k *Keeper) Diverged(at ha.LSN) {
	k.files.Lock()
	defer k.files.Unlock()
	dir := k.runPath(unconfirmedDir)
	for _, name := range segments(dir, "") {
		if !endsBy(name, at) && atomicfile.Remove(filepath.Join(dir, name)) == nil { // a remaining one raises the alarm
			k.Log.Info("discarded an unarchived WAL segment that differs from the cluster's", zap.String("file", name))
		}
	}
}

// markStandby creates standbyMarker. The backlog of a former primary needs to be confirmed again,
// because its successor may have had less WAL.
func (k *Keeper) markStandby() error {
	k.files.Lock()
	defer k.files.Unlock()
	if marked, err := engine.Exists(k.runPath(standbyMarker)); marked || err != nil {
		return err
	}
	if err := engine.MakeDir(k.RunDir, k.Account.Owner); err != nil {
		return err
	}
	if err := k.transfer(segments(k.runPath(backlogDir), ""), backlogDir, unconfirmedDir); err != nil {
		return err
	}
	return atomicfile.Write(k.runPath(standbyMarker), nil, 0o600, k.Account.Owner)
}

// transfer moves segments between two directories in the run directory.
func (k *Keeper) transfer(names []string, from, to string) error {
	if len(names) == 0 {
		return nil
	}
	if err := engine.MakeDir(k.runPath(to), k.Account.Owner); err != nil {
		return err
	}
	for _, name := range names {
		if err := os.Rename(filepath.Join(k.runPath(from), name), filepath.Join(k.runPath(to), name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return atomicfile.SyncDir(k.runPath(to))
}

// keep puts a segment of the server into a directory in the run directory. A hard link would not do,
// because the server overwrites the files that it recycles.
func (k *Keeper) keep(name, dir string, move bool) error {
	k.files.Lock()
	defer k.files.Unlock()
	from, to := filepath.Join(k.walDir(), name), filepath.Join(k.runPath(dir), name)
	err := engine.MakeDir(k.runPath(dir), k.Account.Owner)
	if err == nil && move && os.Rename(from, to) == nil { // fails if the WAL is on another volume
		return atomicfile.SyncDir(k.runPath(dir))
	}
	var content []byte
	if err == nil {
		content, err = os.ReadFile(from)
	}
	if err == nil {
		_, err = os.Stat(from) // the server renames a segment before it overwrites it
	}
	if errors.Is(err, fs.ErrNotExist) {
		k.Log.Warn("a WAL segment was recycled before it could be saved for the archive", zap.String("file", name))
		return nil
	}
	if err == nil {
		err = atomicfile.Write(to, content, 0o600, k.Account.Owner)
	}
	if err != nil {
		return fmt.Errorf("cannot save the unarchived segment %s: %w", name, err)
	}
	return nil
}

// keepOwn moves the segments that are not from the local database out of a directory in the run directory.
func (k *Keeper) keepOwn(ctx context.Context, dir string) error {
	if len(segments(k.runPath(dir), "")) == 0 {
		return nil
	}
	id, err := k.SystemID(ctx)
	if err != nil {
		return fmt.Errorf("cannot identify the database of the unarchived segments: %w", err)
	}
	k.files.Lock()
	defer k.files.Unlock()
	return restore.MoveForeignWAL(k.runPath(dir), id, k.Account.Owner, k.Log)
}

// errUnconfirmed means that the member has nothing to compare its saved segments with.
var errUnconfirmed = errors.New("cannot tell whether they are part of the cluster's WAL")

// confirm compares the unconfirmed segments with the server's WAL up to a position. Each record has the
// position of its predecessor and a term, so an equal segment also confirms all earlier ones. confirm
// returns the segments, newest first, that the server no longer has and no later one has confirmed.
func (k *Keeper) confirm(position ha.LSN) (missing []string, err error) {
	k.files.Lock()
	defer k.files.Unlock()
	dir := k.runPath(unconfirmedDir)
	names := segments(dir, "")
	for i, name := range slices.Backward(names) {
		if !endsBy(name, position) {
			continue
		}
		current, err := os.ReadFile(filepath.Join(k.walDir(), name))
		if errors.Is(err, fs.ErrNotExist) {
			missing = append(missing, name)
			continue
		}
		saved, serr := os.ReadFile(filepath.Join(dir, name))
		if err := errors.Join(err, serr); err != nil {
			return nil, err
		}
		if bytes.Equal(current, saved) {
			return missing, k.transfer(names[:i+1], unconfirmedDir, backlogDir)
		}
		// The successor has archived its own segment of this name. The WAL that only this member had is saved
		// before a rewind.
		k.Log.Info("discarding an unarchived WAL segment that differs from the cluster's", zap.String("file", name))
		if err := atomicfile.Remove(filepath.Join(dir, name)); err != nil {
			return nil, err
		}
	}
	return missing, nil
}

// resolve discards those of the segments from confirm that the archive has, and reports the others.
func (k *Keeper) resolve(names []string, s Settings) error {
	if len(names) == 0 {
		return nil
	}
	dir, listed := k.runPath(unconfirmedDir), s.list()
	names = slices.DeleteFunc(names, func(name string) bool {
		path := filepath.Join(dir, name)
		return holds(listed, path) && atomicfile.Remove(path) == nil
	})
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("this member did not archive %d segments up to %s as primary, and %w; take a new backup, and then delete %s",
		len(names), names[0], errUnconfirmed, dir)
}
