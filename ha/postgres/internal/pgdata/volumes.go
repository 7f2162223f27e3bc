// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// CheckVolumes returns an error if a part of the data that is stored outside the data directory is
// missing, as when its volume is not mounted.
func (d *Dir) CheckVolumes() error { return cmp.Or(d.checkWALVolume(), d.checkTablespaces()) }

// checkWALVolume returns an error if pg_wal links to an empty or missing directory. The failed start
// would look like damage, and a copy would then replace data whose WAL still exists.
func (d *Dir) checkWALVolume() error {
	dir, err := os.Readlink(d.Path("pg_wal"))
	if err != nil {
		return nil // the WAL is inside the data directory
	}
	entries, err := os.ReadDir(d.Path("pg_wal"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot read the WAL directory %s: %w", dir, err)
	}
	if !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != lostFound }) {
		return fmt.Errorf("the WAL directory %s is missing or empty; mount its volume", dir)
	}
	return nil
}

// checkTablespaces returns an error if a tablespace lacks the directory that the server created in
// it, as when its volume is not mounted. The server would start anyway. A primary would then serve
// part of its tables, and a standby would create empty files for the others as it replays WAL.
func (d *Dir) checkTablespaces() error {
	links, err := os.ReadDir(d.Path("pg_tblspc"))
	if err != nil {
		return nil // the server reports that
	}
	major, err := MajorOf(d.DataDir)
	if err != nil {
		return err
	}
	isVersionDir := func(e fs.DirEntry) bool { return strings.HasPrefix(e.Name(), fmt.Sprintf("PG_%d_", major)) }
	for _, entry := range links {
		link := d.Path("pg_tblspc/" + entry.Name())
		dir, err := os.Readlink(link)
		if err != nil {
			continue // the tablespace is inside the data directory
		}
		entries, err := os.ReadDir(link)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("cannot read the tablespace in %s: %w", dir, err)
		}
		if !slices.ContainsFunc(entries, isVersionDir) {
			return fmt.Errorf("the tablespace in %s is missing; mount its volume (after an interrupted DROP TABLESPACE, remove %s instead)", dir, link)
		}
	}
	return nil
}
