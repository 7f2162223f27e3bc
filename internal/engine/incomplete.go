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
	"slices"

	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// IncompleteMarker is a file in the run directory while the data directory is being created, rewound or
// replaced. Such data is discarded after an interruption.
const IncompleteMarker = custody.IncompleteMarker

// boundDirectory is a file in the run directory with the inode of the data directory that IncompleteMarker
// describes, or with replacedMark once an operation has seen that one of its directories was replaced.
const boundDirectory, replacedMark = "incomplete-inode", "replaced"

// Incomplete binds IncompleteMarker to one data directory, so that a database that is moved or mounted there
// is not discarded.
type Incomplete struct {
	DataDir, RunDir string
	Owner           atomicfile.Owner
}

func (i Incomplete) write(name, text string) error {
	return atomicfile.Write(filepath.Join(i.RunDir, name), []byte(text), 0o600, i.Owner)
}

// inode omits the device number, which can change at a reboot.
func inode(info os.FileInfo) string {
	if st, ok := posix.StatOf(info); ok {
		return fmt.Sprint(st.Inode)
	}
	return ""
}

// Bind binds the marker to the directory that is now at the data directory's path.
func (i Incomplete) Bind() error {
	info, err := os.Stat(i.DataDir)
	if err != nil {
		return err
	}
	return i.BindTo(info)
}

// BindTo binds the marker to the given directory.
func (i Incomplete) BindTo(dir os.FileInfo) error { return i.write(boundDirectory, inode(dir)) }

// Unbind undoes Bind and MarkReplaced.
func (i Incomplete) Unbind() error { return atomicfile.Remove(filepath.Join(i.RunDir, boundDirectory)) }

// MarkReplaced makes Check fail until an operator removes the marker or empties the data directory.
func (i Incomplete) MarkReplaced() error {
	if err := MakeDir(i.RunDir, i.Owner); err != nil { // the volume may have hidden the run directory too
		return err
	}
	if err := i.write(boundDirectory, replacedMark); err != nil {
		return err
	}
	if marked, err := Exists(filepath.Join(i.RunDir, IncompleteMarker)); marked || err != nil {
		return err
	}
	return i.write(IncompleteMarker, replacedMark+"\n")
}

// Check is called while the marker exists, and returns an error if the marker describes other data than the
// data directory holds. Unless an operation has seen the replacement, that requires the first argument, which is
// true if the files cannot be the remains of a copy: they have a control file, or are no database at all. The second
// is true if the files themselves show that they are other data.
func (i Incomplete) Check(valuable, other bool) error {
	bound, err := os.ReadFile(filepath.Join(i.RunDir, boundDirectory))
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // it is absent if the marker is not bound
		return fmt.Errorf("cannot tell which directory an interrupted copy or initialization has written: %w", err)
	}
	info, err := os.Stat(i.DataDir)
	other = other || err != nil || string(bound) != inode(info)
	if string(bound) == replacedMark || (valuable && len(bound) > 0 && other) {
		return fmt.Errorf("%s was replaced during an interrupted copy or initialization; if it now holds a complete database, "+
			"remove %s; otherwise empty it, or set dataDir to an empty directory", i.DataDir, filepath.Join(i.RunDir, IncompleteMarker))
	}
	return nil
}

// IsPartialDatabase reports whether the entries of a data directory can be the remains of a copy.
func IsPartialDatabase(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		return slices.Contains([]string{"base", "global", "pg_wal", "pg_xlog", "PG_VERSION", "backup_label", "postgresql.conf"}, name)
	})
}

// Protect calls fill, which writes the data by its paths, under a [MountWatch]. If a volume is mounted
// meanwhile, it returns ErrReplaced and calls MarkReplaced.
func (i Incomplete) Protect(ctx context.Context, fill func(context.Context, *MountWatch) error) error {
	ctx, mounts := WatchMounts(ctx, i.DataDir)
	defer mounts.Stop()
	mounts.owner = i.Owner
	err := fill(ctx, mounts)
	if replaced := mounts.Check(); replaced != nil {
		return errors.Join(replaced, i.MarkReplaced())
	}
	return mounts.explain(err)
}
