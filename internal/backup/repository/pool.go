// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/internal/backup/restore"
)

// This file has what gs_probackup needs for a database on shared storage.

// storageOptions returns the options of a command that reads or writes the volume groups.
func (s Setup) storageOptions(command string) []string {
	if s.Storage == nil || !slices.Contains([]string{"add-instance", "backup", "restore"}, command) {
		return nil
	}
	return []string{"--enable-dss", "--vgname=" + s.Storage.Data + "," + s.Storage.WAL} // it finds the socket in DSS_HOME
}

// controlFile returns the file that begins with the system identifier.
func (s Setup) controlFile() string {
	if s.Storage != nil {
		return filepath.Join(s.DataDir, restore.ControlCopy)
	}
	return filepath.Join(s.DataDir, "global", "pg_control")
}

// storageRelationsQuery replaces relationsQuery. Only the sequences that were created after gs_initdb have files of their own.
const storageRelationsQuery = `SELECT reltablespace,
	CASE WHEN relkind IN ('S', 'L') AND oid >= 16384 AND relbucket IS NULL THEN relfilenode::bigint ELSE 1 END FROM pg_class
WHERE relkind IN ('r', 'i', 'I', 't', 'S', 'L') AND relpersistence = 'p' AND parttype = 'n'
UNION SELECT reltablespace, 1 FROM pg_partition WHERE parttype IN ('p', 's', 'x') AND relfilenode <> 0 AND indisusable`

// fileLayout returns the query for a database's files, and the name of a file that every database has.
func (s Setup) fileLayout() (query, always string) {
	if s.Storage != nil {
		return storageRelationsQuery, "pg_filenode.map"
	}
	return relationsQuery, "PG_VERSION"
}

// locateTablespace is like findTablespace, but also works on shared storage.
func (s Setup) locateTablespace(oid, node string) (gaussTablespace, error) {
	if s.Storage == nil {
		return findTablespace(s.DataDir, oid, node)
	}
	dir, err := s.Storage.Tablespace(oid)
	return gaussTablespace{oid: oid, files: dir}, err
}

// addFiller lets the tool back up a pool without a user's database. It refuses fewer than 100 files (backup.cpp: "VGNAME is
// almost empty"), and counts those in the data directory too.
func (s Setup) addFiller(ctx context.Context) error {
	if s.Storage == nil {
		return nil
	}
	const script = `umask 077; mkdir -p "$1"; cd "$1"; touch $(seq 100)`
	if _, err := s.shell(ctx, shortTimeout, script, filepath.Join(s.DataDir, "gausskit.filler")); err != nil {
		return fmt.Errorf("cannot create empty files for gs_probackup: %w", err)
	}
	return nil
}
