// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/host/posix"
)

// Restricter removes file permissions that are unnecessary or that a database server would reject.
// Kubernetes, for example, makes a volume group-writable each time it mounts it. Only
// files that belong to the server's user are changed.
type Restricter struct {
	UID int
	Log *zap.Logger
}

// exceeds reports whether a file belongs to the server's user and has any of the permissions to be
// removed.
func (r Restricter) exceeds(info fs.FileInfo, surplus fs.FileMode) bool {
	st, ok := posix.StatOf(info)
	plain := info.IsDir() || info.Mode().IsRegular()
	return ok && plain && int(st.UID) == r.UID && info.Mode().Perm()&surplus != 0
}

// File removes the surplus permissions from a file or directory, if it exists.
func (r Restricter) File(path string, surplus fs.FileMode) error {
	if info, err := os.Stat(path); err != nil || !r.exceeds(info, surplus) {
		return nil // if the file is unusable, the server will report that itself
	}
	// Use one file descriptor for the owner check and the chmod, so that the file cannot be
	// replaced in between.
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || !r.exceeds(info, surplus) {
		return err
	}
	from, to := info.Mode().Perm(), info.Mode().Perm()&^surplus
	if err := f.Chmod(to); err != nil {
		return fmt.Errorf("cannot change the mode of %s from %04o to %04o: %w", path, from, to, err)
	}
	r.Log.Warn("restricted file permissions that were too broad", zap.String("path", path),
		zap.String("from", fmt.Sprintf("%04o", from)), zap.String("to", fmt.Sprintf("%04o", to)))
	return nil
}

// Tree removes the surplus permissions from a directory and everything in it. It does nothing if
// the directory itself has no surplus permissions. The directory is changed last, so that the next
// call finishes an interrupted repair.
func (r Restricter) Tree(dir string, surplus fs.FileMode) error {
	if info, err := os.Stat(dir); err != nil || !r.exceeds(info, surplus) {
		return nil
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	err = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return nil // lost+found belongs to root and cannot be listed
		}
		info, err := entry.Info()
		if err == nil && r.exceeds(info, surplus) {
			err = root.Chmod(name, info.Mode().Perm()&^surplus)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // a running server removed the file during the walk
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot restrict overly broad permissions in %s: %w", dir, err)
	}
	return r.File(dir, surplus)
}
