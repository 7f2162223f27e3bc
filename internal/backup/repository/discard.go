// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/diskspace"
)

// discardedFile is the file in the run directory whose modification time says when WAL was last discarded.
const discardedFile = "wal-discarded"

// Discarded returns when [Setup.DiscardWAL] last discarded WAL, or zero.
func (s Setup) Discarded() time.Time {
	if info, err := os.Stat(filepath.Join(s.RunDir, discardedFile)); err == nil {
		return info.ModTime()
	}
	return time.Time{}
}

// DiscardWAL marks the segments that wait for the archive as archived, if they are about to fill their volume. The next
// checkpoint then removes them. That leaves a gap in the archive, whereas a full volume would stop the database.
func (s Setup) DiscardWAL(volume diskspace.Volume, owner atomicfile.Owner) (count int, err error) {
	limit, short := volume.WALLimit()
	if !short {
		return 0, nil
	}
	dir := filepath.Join(volume.Path, "archive_status")
	entries, err := os.ReadDir(dir)
	if err != nil {
		return 0, err
	}
	var waiting []string
	var size int64
	for _, entry := range entries {
		if name, ready := strings.CutSuffix(entry.Name(), ".ready"); ready && restore.IsSegment(name) {
			if info, err := os.Stat(filepath.Join(volume.Path, name)); err == nil {
				waiting, size = append(waiting, filepath.Join(dir, name)), size+info.Size()
			}
		}
	}
	if size <= limit {
		return 0, nil
	}
	// The volume may be too full for the record. [Tool.ReadWAL] then finds the gap.
	unrecorded := atomicfile.Write(filepath.Join(s.RunDir, discardedFile), nil, 0o600, owner)
	for _, path := range waiting {
		if err := os.Rename(path+".ready", path+".done"); err == nil {
			count++
		} else if !errors.Is(err, fs.ErrNotExist) { // it was archived meanwhile
			return count, err
		}
	}
	return count, unrecorded
}
