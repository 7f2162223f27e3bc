// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// checkOwn returns an error if a file is a segment of another database than the local one.
func (ar *Archive) checkOwn(ctx context.Context, path string) error {
	if !filepath.IsAbs(path) {
		path = ar.dir.Path(path)
	}
	owner, err := walfile.SystemIDOf(path)
	if err != nil || owner == "" {
		return err
	}
	c, err := ar.control.Read(ctx)
	if err == nil && owner != c.SystemID {
		return fmt.Errorf("%s has the system identifier %s, but the database has %s", path, owner, c.SystemID)
	}
	return err
}

// CheckOwner returns an error if the archive has another database's WAL under the name of the segment with the last
// checkpoint. A standby prefers the archive to pg_wal, and replaces its own segment before it reads the header, so the
// database could never start again. An archive that cannot be read passes the check.
func (ar *Archive) CheckOwner(ctx context.Context, c pgdata.Control) error {
	command, _ := ar.conf.RestoreCommand()
	if command == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	name, owner := c.WALName(c.Timeline, c.Checkpoint), ""
	ar.withFetched(ctx, command, name, func(path string) { owner, _ = walfile.SystemIDOf(path) }) // "" after an error
	if owner != "" && owner != c.SystemID {
		return fmt.Errorf("the WAL archive belongs to another database (%s has the system identifier %s); "+
			"restore that database, or set archive_command and restore_command to an empty archive", name, owner)
	}
	return nil
}
