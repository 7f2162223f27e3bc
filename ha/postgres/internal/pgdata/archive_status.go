// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/engine"
)

// StatusFile returns the path of the archive status file, ".ready" or ".done", of a WAL file.
func (d *Dir) StatusFile(name, status string) string {
	return d.Path(filepath.Join("pg_wal", "archive_status", name+status))
}

// WriteStatus creates the archive status file for a WAL file.
func (d *Dir) WriteStatus(name, status string) error {
	f, err := os.OpenFile(d.StatusFile(name, status), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(d.setOwner(f), f.Close())
}

// Unarchived lists the files that are waiting for the archiver, in the archiver's order: history
// files first, then oldest first.
func (d *Dir) Unarchived() ([]string, error) {
	entries, err := os.ReadDir(d.Path("pg_wal/archive_status"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var names []string
	for _, entry := range entries {
		name, ready := strings.CutSuffix(entry.Name(), ".ready")
		if !ready {
			continue
		}
		if there, err := engine.Exists(d.Path(filepath.Join("pg_wal", name))); err != nil {
			return nil, err
		} else if there {
			names = append(names, name)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int {
		switch x, y := HistoryFile.MatchString(a), HistoryFile.MatchString(b); {
		case x && !y:
			return -1
		case y && !x:
			return 1
		}
		return strings.Compare(a, b)
	})
	return names, nil
}

// MarkAllArchived marks all pending WAL files as archived. It is used on data copied from a running
// primary, which archives those files itself. Otherwise this server would archive them again after
// a promotion.
func (d *Dir) MarkAllArchived() error {
	names, err := d.Unarchived()
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := os.Rename(d.StatusFile(name, ".ready"), d.StatusFile(name, ".done")); err != nil {
			return err
		}
	}
	return nil
}
