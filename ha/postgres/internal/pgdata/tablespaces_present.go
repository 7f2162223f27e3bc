// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// CheckTablespaces returns an error if a tablespace lacks the directory that the server created in
// it, as when its volume is not mounted. The server would start anyway. A primary would then serve
// part of its tables, and a standby would create empty files for the others as it replays WAL.
func (d *Dir) CheckTablespaces() error {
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
