// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"strconv"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// systemIDOffset is the position of xlp_sysid in the first page header of a WAL segment (xlog_internal.h).
const systemIDOffset = 24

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
	name, got := c.WALName(c.Timeline, c.Checkpoint), ar.dir.RunPath(fmt.Sprintf("segment.%d", ar.fetches.Add(1)))
	_ = os.Remove(got) // left by a manager that crashed
	defer os.Remove(got)
	if ar.shell(ctx, command, name, got) != nil {
		return nil
	}
	segment, err := ar.dir.ReadFile(got)
	if err != nil || len(segment) < systemIDOffset+8 {
		return nil
	}
	if owner := strconv.FormatUint(binary.NativeEndian.Uint64(segment[systemIDOffset:]), 10); owner != c.SystemID {
		return fmt.Errorf("the WAL archive belongs to another database (%s has the system identifier %s); "+
			"restore that database, or set archive_command and restore_command to an empty archive", name, owner)
	}
	return nil
}
