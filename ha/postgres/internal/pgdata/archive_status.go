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

// SkipSuperseded keeps the server from archiving the segments that a later timeline has replaced. A standby
// that restores the first segment of a timeline from the archive keeps the old timeline's file of that position,
// which is incomplete or only preallocated. After a promotion, the server would archive that file because it has no
// status, and either block the archiver or overwrite the real segment.
func (d *Dir) SkipSuperseded() error {
	entries, err := os.ReadDir(d.Path("pg_wal"))
	if err != nil {
		return err
	}
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = entry.Name()
	}
	for _, twins := range duplicateSegments(names) {
		for _, name := range twins[:len(twins)-1] {
			ready, err := engine.Exists(d.StatusFile(name, ".ready"))
			if err == nil && !ready {
				err = d.WriteStatus(name, ".done")
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
