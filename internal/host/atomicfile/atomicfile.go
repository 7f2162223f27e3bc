// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package atomicfile replaces files atomically: a reader sees either the old or the new content,
// even after a machine crash.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/host/posix"
)

// Owner is the owner of a new file. The zero value means the user of this process.
type Owner struct {
	UID, GID int
	Set      bool
}

// Write replaces the file at path. It writes, syncs and renames a temporary file in the same
// directory, and then syncs the directory. A symbolic link at path is replaced, not followed.
func Write(path string, data []byte, perm fs.FileMode, owner Owner) error {
	if err := posix.Require(); err != nil {
		return &fs.PathError{Op: "replace", Path: path, Err: err} // a directory cannot be synced
	}
	tmp, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".tmp*") // opened with O_EXCL: no link is followed
	if err != nil {
		return err
	}
	err = errors.Join(fill(tmp, data, perm, owner), tmp.Close())
	if err == nil {
		err = os.Rename(tmp.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(tmp.Name()))
	}
	return SyncDir(filepath.Dir(path))
}

func fill(f *os.File, data []byte, perm fs.FileMode, owner Owner) error {
	if err := f.Chmod(perm); err != nil {
		return err
	}
	if owner.Set {
		if err := f.Chown(owner.UID, owner.GID); err != nil {
			return err
		}
	}
	if _, err := f.Write(data); err != nil {
		return err
	}
	return f.Sync()
}

// Remove removes the file at path and syncs its directory. A missing file is not an error.
func Remove(path string) error {
	// On a read-only or frozen file system, removing a missing file would fail or hang.
	_, err := os.Lstat(path)
	if err == nil {
		err = os.Remove(path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// SyncDir makes the entries of a directory durable.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
