// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// BacklogDir is the subdirectory of the run directory with the WAL files that a former primary has yet to
// archive.
const BacklogDir = "unarchived"

// ExitArchiveNotReady is the exit status (EX_TEMPFAIL) with which the archive command of a backup repository reports
// that the manager has yet to create or confirm the archive. It is a string, because the shell scripts contain it.
const ExitArchiveNotReady = "75"

// GapDir is the subdirectory of the run directory that records gaps in the archive which this member found
// after a promotion and cannot fill. Each file has the name of a gap's last segment, and the promotion's time.
const GapDir = "archive-gaps"

// SegmentsAfter returns the sorted names of the segments in [BacklogDir] or [GapDir] that were modified after a
// time in Unix nanoseconds.
func SegmentsAfter(dir string, wall int64) (names []string) {
	entries, _ := os.ReadDir(dir) // it exists only after archiving has failed
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && IsSegment(entry.Name()) && info.ModTime().UnixNano() > wall {
			names = append(names, entry.Name())
		}
	}
	return names
}

// foreignPrefix and a system identifier make the name of a directory that [MoveForeignWAL] creates.
const foreignPrefix = "foreign-wal-"

// MoveForeignWAL moves the files that are not from the given database out of a backlog, to a directory beside
// it. The run directory outlives the data, and another database's segments would displace the cluster's in the
// archive. A history file does not name its database, so it goes with any foreign segment.
func MoveForeignWAL(backlog, systemID string, owner atomicfile.Owner, log *zap.Logger) error {
	entries, err := os.ReadDir(backlog)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	suspects, other := map[string]string{}, ""
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), ".") { // being written
			continue
		}
		switch id, err := walfile.SystemIDOf(filepath.Join(backlog, entry.Name())); {
		case errors.Is(err, fs.ErrNotExist): // archived meanwhile
		case err != nil:
			return fmt.Errorf("cannot identify the database of an unarchived WAL file: %w", err)
		case id != systemID:
			suspects[entry.Name()], other = id, cmp.Or(other, id)
		}
	}
	if other == "" {
		return nil
	}
	dirOf := func(id string) string { return filepath.Join(filepath.Dir(backlog), foreignPrefix+id) }
	log.Warn("unarchived WAL belongs to a database that this member no longer has, and stays out of the archive; delete it unless a backup of that database needs it",
		zap.Int("files", len(suspects)), zap.String("to", dirOf(other)))
	// The segments move last, so that an interruption leaves the evidence against the other files.
	for _, segments := range []bool{false, true} {
		for name, id := range suspects {
			if (id != "") != segments {
				continue
			}
			to := dirOf(cmp.Or(id, other))
			err := engine.MakeDir(to, owner)
			if err == nil {
				err = os.Rename(filepath.Join(backlog, name), filepath.Join(to, name))
			}
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("cannot move the WAL of another database aside: %w", err)
			}
		}
	}
	return atomicfile.SyncDir(backlog)
}
