// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// VolumeMissing is why a member for which [CheckVolumes] fails is not promoted.
const VolumeMissing = "a tablespace or its WAL directory is missing"

// CheckVolumes returns an error if a part of the data that is stored outside the data directory is
// missing, as when its volume is not mounted. walDir is the name of the WAL directory.
func CheckVolumes(dataDir, walDir string) error {
	return cmp.Or(checkWALVolume(filepath.Join(dataDir, walDir)), checkTablespaces(dataDir))
}

// TablespacePrefix returns how the name of a server's subdirectory in a tablespace begins. The servers of
// several major versions can share a tablespace directory.
func TablespacePrefix(dataDir string) string {
	version, err := os.ReadFile(filepath.Join(dataDir, "PG_VERSION"))
	if err != nil {
		return "PG_"
	}
	return "PG_" + strings.TrimSpace(string(version)) + "_"
}

// checkWALVolume returns an error if link points to an empty or missing directory. The failed start
// would look like damage, and a copy would then replace data whose WAL still exists.
func checkWALVolume(link string) error {
	dir, err := os.Readlink(link)
	if err != nil {
		return nil // the WAL is inside the data directory
	}
	entries, err := os.ReadDir(link)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot read the WAL directory %s: %w", dir, err)
	}
	if !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != LostFound }) {
		return fmt.Errorf("the WAL directory %s is missing or empty; mount its volume", dir)
	}
	return nil
}

// checkTablespaces returns an error if a tablespace lacks the directory that the server created in
// it, as when its volume is not mounted. The server would start anyway. A primary would then serve
// part of its tables, and a standby would create empty files for the others as it replays WAL.
func checkTablespaces(dataDir string) error {
	links, _ := os.ReadDir(filepath.Join(dataDir, "pg_tblspc")) // the server reports a failure
	for _, entry := range links {
		link := filepath.Join(dataDir, "pg_tblspc", entry.Name())
		dir, err := os.Readlink(link)
		if err != nil {
			continue // the tablespace is inside the data directory
		}
		entries, err := os.ReadDir(link)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("cannot read the tablespace in %s: %w", dir, err)
		}
		prefix := TablespacePrefix(dataDir)
		if !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return strings.HasPrefix(e.Name(), prefix) }) {
			return fmt.Errorf("the tablespace in %s is missing; mount its volume (after an interrupted DROP TABLESPACE, remove %s instead)", dir, link)
		}
	}
	return nil
}
