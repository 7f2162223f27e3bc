// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// With restore_command set, recovery does not end until it has asked the archive for more WAL and
// for the history files of newer timelines, one call at a time. The server waits indefinitely for
// each call, and exits if the command is killed. A hung archive, which often fails together with
// the primary, would therefore block all writes. A restart is the last resort for a call that
// limitRestore cannot cancel, and for a hanging recovery_end_command.

// errRestoreHangs means that the archive is not responding to a standby that is being promoted.
var errRestoreHangs = errors.New("restore_command is hanging")

// restoreMonitor monitors the restore command that the startup process runs.
type restoreMonitor struct {
	startup int   // process ID of the startup process; 0 if unknown
	command []int // process IDs of the startup process's children
	since   time.Time
}

// hangs reports whether the same command has been running for too long. A healthy archive reports a
// missing file or delivers a segment well within the limit. The limit is not shorter because a
// restart is costly too: it replays all WAL since the last checkpoint.
func (r *restoreMonitor) hangs() bool {
	const long = 10 * time.Second
	now := postmaster.Children(r.startup)
	if len(now) == 0 {
		r.command = nil
		return false
	}
	if !slices.Equal(now, r.command) {
		r.command, r.since = now, time.Now()
	}
	return time.Since(r.since) > long
}

// restartWithoutArchive restarts a standby without restore_command, so that it replays only its
// local WAL. The standby may already have been told to promote, and must not be killed once it can
// acknowledge commits. It cannot become primary while it waits for the archive, so the startup
// process is suspended first to keep it in that state.
func (la *launcher) restartWithoutArchive(ctx context.Context, restore *restoreMonitor) error {
	if err := postmaster.Signal(restore.startup, posix.SIGSTOP); err != nil {
		return err
	}
	if !restore.hangs() { // the command has just returned
		return postmaster.Signal(restore.startup, posix.SIGCONT)
	}
	la.log.Warn("restore_command is blocking the promotion; restarting the standby without it")
	if err := la.stop(ctx, ha.StopKill); err != nil {
		return err
	}
	return la.managed.retryWithLimits(ctx, func() error {
		return la.launch(ctx, pgconf.RoleSettings{Sync: pgconf.GuardNames}, ha.StartStandby, "-c", noArchive, "-c", "recovery_end_command=")
	})
}
