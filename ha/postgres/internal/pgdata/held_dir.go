// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// ErrReplaced means that a path no longer leads to the directory that an operation began with.
var ErrReplaced = engine.ErrReplaced // read-only

// HeldDir is an open directory. A volume can be mounted over a path at any time, so files are removed
// through the directory that was inspected, not through its path.
type HeldDir struct {
	*os.Root
}

// Hold opens a directory, which it creates if needed. The caller must close it.
func (d *Dir) Hold(path string) (HeldDir, error) {
	if err := d.MakeDir(path); err != nil {
		return HeldDir{}, err
	}
	root, err := os.OpenRoot(path)
	return HeldDir{root}, err
}

// Check returns ErrReplaced unless the directory is still at its path.
func (h HeldDir) Check() error {
	held, err := h.Stat(".")
	if err != nil {
		return err
	}
	now, err := os.Stat(h.Name())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err != nil || !os.SameFile(held, now) {
		return fmt.Errorf("%s is left unchanged: %w", h.Name(), ErrReplaced)
	}
	return nil
}

// removed reports whether the directory was deleted, which a mount does not do.
func (h HeldDir) removed() bool {
	const probe = "pgsql_tmp.probe"
	err := h.Mkdir(probe, 0o700)
	_ = h.Remove(probe) // absent if Mkdir failed
	return errors.Is(err, fs.ErrNotExist)
}

// names lists a subdirectory. One that does not exist is empty.
func (h HeldDir) names(dir string) (names []string, err error) {
	entries, err := fs.ReadDir(h.FS(), dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names, err
}

// Clear removes the contents, so that PostgreSQL's programs consider the directory empty.
func (h HeldDir) Clear() error {
	names, err := h.names(".")
	if err != nil {
		return err
	}
	for _, name := range names {
		if name == lostFound {
			continue // files recovered by fsck may be valuable
		}
		if err := h.RemoveAll(name); err != nil {
			return fmt.Errorf("cannot empty %s: %w", h.Name(), err)
		}
	}
	if err := h.Remove(lostFound); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s is the root of a file system, but the database needs an empty directory; use a subdirectory (%w)", h.Name(), err)
	}
	return nil
}

// moveUp moves the entries of a subdirectory that have a prefix into the directory itself. The subdirectory stays.
func (h HeldDir) moveUp(dir, prefix string) error {
	names, err := h.names(dir)
	for _, name := range names {
		if strings.HasPrefix(name, prefix) {
			err = errors.Join(err, h.Rename(filepath.Join(dir, name), name))
		}
	}
	if err != nil {
		return fmt.Errorf("cannot move the copy into %s: %w", h.Name(), err)
	}
	return atomicfile.SyncDir(h.Name())
}
