// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"
)

// moveWAL replaces pg_wal with a link to a copy on the given volume, if the Pod has that volume. No server may run.
// The directory counts until it is renamed, and the copy from then on, so the next call completes an interrupted one.
// If the copy fails, the WAL stays with the data, and problemFile has the cause.
func moveWAL(data, volume, problemFile string) error {
	_ = os.Remove(problemFile) // of an earlier start, if any
	if _, err := os.Stat(volume); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	link := filepath.Join(data, "pg_wal")
	moved := filepath.Join(data, "pgsql_tmp.moved-wal")
	target := filepath.Join(volume, "pg_wal")
	if info, err := os.Lstat(link); err == nil && info.IsDir() {
		if err := os.RemoveAll(target); err != nil { // an incomplete copy, or the WAL of data that has been replaced
			return err
		}
		if err := copyDurably(link, target); err != nil {
			err = errors.Join(err, os.RemoveAll(target), os.WriteFile(problemFile, []byte(err.Error()), 0o644))
			slog.Warn("cannot copy the WAL to its volume; it stays with the data until the Pod's next start", "error", err)
			return nil
		}
		if err := os.Rename(link, moved); err != nil {
			return err
		}
	}
	if _, err := os.Lstat(moved); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := os.Symlink(target, link); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := syncPath(data); err != nil {
		return err
	}
	return os.RemoveAll(moved)
}

// copyDurably copies a directory with its files' times, and waits until the copy is on disk.
func copyDurably(from, to string) error {
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	if err := copyTree(from, to); err != nil {
		return err
	}
	if err := syncPath(filepath.Dir(to)); err != nil {
		return err
	}
	return fs.WalkDir(os.DirFS(to), ".", func(name string, _ fs.DirEntry, walkErr error) error {
		info, err := os.Stat(filepath.Join(from, name))
		if err := errors.Join(walkErr, err); err != nil {
			return err
		}
		if err := os.Chtimes(filepath.Join(to, name), time.Time{}, info.ModTime()); err != nil {
			return err
		}
		return syncPath(filepath.Join(to, name))
	})
}

func syncPath(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
