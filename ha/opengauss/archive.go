// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/archive"
	"github.com/gausskit/gausskit/internal/backup/archivesetup"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// archiveSetup queries the archive parameters.
func (c *Client) archiveSetup(ctx context.Context) (archivesetup.Setup, error) {
	values, err := c.settings(ctx, "archive_mode", "archive_command", "archive_dest")
	if err != nil {
		return archivesetup.Setup{}, err
	}
	const unset = "%p %f" // the default, which archives nothing
	if values[1] == unset {
		values[1] = ""
	}
	return archivesetup.Setup{Mode: values[0], Command: values[1], Dest: values[2]}, nil
}

// archiveSettings asks the running server where it archives.
func (in *instance) archiveSettings(ctx context.Context) (archive.Settings, error) {
	s, err := in.watch.archiveSetup(ctx)
	if err != nil || s.Mode != "on" {
		return archive.Settings{}, err
	}
	return archive.Settings{Command: s.Command, Dest: s.Dest}, nil
}

// keepUnarchived saves the WAL that a stopped server has yet to archive, before it runs as a standby or
// is rebuilt. A failure does not hold up the member, which the cluster may need to accept writes.
func (la *launcher) keepUnarchived(ctx context.Context) {
	// The server and a rewind may still read the WAL of the last checkpoints.
	const margin = ha.LSN(1024 * ha.MiB)
	var unneeded ha.LSN
	if la.archive.HasUnarchived() {
		if d, err := la.control.read(ctx); err == nil {
			unneeded = d.Redo - min(d.Redo, margin)
		}
	}
	if err := la.archive.Demoted(unneeded); err != nil {
		la.log.Warn("cannot save the WAL that this member has not archived; take a new backup", zap.Error(err))
	}
}

// archiveCommands holds the child processes that a stopping server had at the last check.
type archiveCommands struct {
	pids    []int
	checked time.Duration // since the stop began
}

// limitArchiving kills an archive_command that has delayed a clean shutdown for a whole interval. The server would
// wait for it indefinitely. Its segment remains marked for keepUnarchived, or for the next start as a primary.
func (la *launcher) limitArchiving(server int, c *archiveCommands, now time.Duration) {
	const interval = 2 * time.Second
	if c.checked != 0 && now-c.checked < interval {
		return
	}
	earlier := c.pids
	c.pids, c.checked = nil, now
	if la.archive.HasUnarchived() {
		c.pids, _ = postmaster.ScanChildren(server) // the stop has its own timeout
	}
	for _, pid := range c.pids {
		if slices.Contains(earlier, pid) {
			_ = postmaster.Signal(pid, posix.SIGSTOP) // a script must not continue, and report success
			postmaster.KillDescendants(pid)
			err := postmaster.Kill(pid)
			la.log.Warn("killed archive_command, which was delaying the shutdown; the remaining WAL will be archived later", zap.Int("pid", pid), zap.Error(err))
		}
	}
}
