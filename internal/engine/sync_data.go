// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// SyncData makes a data directory durable, with its WAL and its tablespaces. Call it after another program has
// written those files, and before they are marked as complete.
//
// openGauss never syncs its data directory at startup, and PostgreSQL only after an unclean shutdown. An incremental build
// syncs only the WAL (file_ops.cpp: close_target_file), and gs_probackup no directory (restore.cpp: sync_restored_files).
func SyncData(ctx context.Context, dataDir string, owner atomicfile.Owner) error {
	return privilege.As(owner, func() error { return walkData(ctx, dataDir, SyncEntry) })
}

// walkData calls visit for the files and directories of a database, and for the parents of its top directories. It skips what
// the server's user cannot open, because no program of that user has written it.
func walkData(ctx context.Context, dataDir string, visit func(path string) error) error {
	step := func(path string, entry fs.DirEntry, err error) error {
		if err == nil && (entry == nil || entry.IsDir() || entry.Type().IsRegular()) {
			err = visit(path)
		}
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			err = nil
		}
		return errors.Join(err, ctx.Err())
	}
	roots, err := dataRoots(dataDir)
	if err != nil {
		return fmt.Errorf("cannot sync %s: %w", dataDir, err)
	}
	for _, root := range roots {
		err := filepath.WalkDir(root, step)
		if err == nil {
			err = step(filepath.Dir(root), nil, nil)
		}
		if err != nil {
			return fmt.Errorf("cannot sync %s: %w", root, err)
		}
	}
	return nil
}

// dataRoots returns the real paths of a data directory, and of the WAL and the tablespaces outside it.
func dataRoots(dataDir string) ([]string, error) {
	top, err := filepath.EvalSymlinks(dataDir)
	if err != nil {
		return nil, err
	}
	roots := []string{top}
	tablespaces, _ := fs.Glob(os.DirFS(top), "pg_tblspc/*") // the pattern is valid
	for _, link := range append(tablespaces, "pg_wal", "pg_xlog") {
		if target, err := filepath.EvalSymlinks(filepath.Join(top, link)); err == nil && !Within(top, target) {
			roots = append(roots, target)
		}
	}
	return roots, nil
}

// SyncEntry makes one file or directory durable.
func SyncEntry(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	err = f.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.EROFS) { // the file system has nothing to sync
		err = nil
	}
	return errors.Join(err, f.Close())
}
