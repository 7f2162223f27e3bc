// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/archive"
)

// archiveSettings asks the running server where it archives.
func (e *Engine) archiveSettings(ctx context.Context) (archive.Settings, error) {
	values, err := e.watch.settings(ctx, "archive_mode", "archive_command", "archive_dest")
	if err != nil || values[0] != "on" {
		return archive.Settings{}, err
	}
	const unset = "%p %f" // the default, which archives nothing
	if values[1] == unset {
		values[1] = ""
	}
	return archive.Settings{Command: values[1], Dest: values[2]}, nil
}

// keepUnarchived saves the WAL that a stopped server has yet to archive, before it runs as a standby or
// is rebuilt. A failure does not hold up the member, which the cluster may need to accept writes.
func (e *Engine) keepUnarchived(ctx context.Context) {
	// The server and a rewind may still read the WAL of the last checkpoints.
	const margin = ha.LSN(1024 * ha.MiB)
	var unneeded ha.LSN
	if e.archive.HasUnarchived() {
		if d, err := e.control.read(ctx); err == nil {
			unneeded = d.Redo - min(d.Redo, margin)
		}
	}
	if err := e.archive.Demoted(unneeded); err != nil {
		e.log.Warn("cannot save the WAL that this member has not archived; take a new backup", zap.Error(err))
	}
}
