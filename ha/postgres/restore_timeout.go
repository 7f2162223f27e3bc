// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bytes"
	"context"
	"os"
	"strconv"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/posix"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// A standby asks the archive before it reads pg_wal or connects to its upstream, and waits indefinitely for the
// result. The engine cancels a call that takes too long. To the server, the archive then lacks the file.

// watchArchive starts the goroutines that keep an unreachable archive from blocking the server.
func (hk *housekeeper) watchArchive() {
	hk.archiveWatch.Do(func() {
		hk.tasks.run(hk.archive.Probe)
		hk.tasks.run(func(ctx context.Context) {
			var calls restoreCalls
			for wait.For(ctx, 200*time.Millisecond) {
				hk.limitRestore(ctx, &calls)
			}
			if hk.archive.Skipped() {
				hk.setSkipFile(false) // no manager may follow that would remove it
			}
		})
	})
}

// restoreCalls tracks the server's calls of restore_command.
type restoreCalls struct {
	startup, shell int       // process IDs; 0 if there is none
	since          time.Time // when the shell was first seen
	probed         int       // the last shell during which the archive was probed
	// timeouts counts the calls that timed out since the standby last streamed. Each doubles the timeout, because
	// a slow archive may be the only source of the WAL.
	timeouts int
}

// limitRestore cancels the current call of restore_command if it has timed out, or if the archive is skipped.
func (hk *housekeeper) limitRestore(ctx context.Context, c *restoreCalls) {
	// transferTimeout applies to an archive that responds. It expires before restoreMonitor restarts the server.
	const probeAfter, transferTimeout, maxDoublings = time.Second, 8 * time.Second, 10
	if !hk.conf.MaySkipArchive() {
		if c.startup != 0 && hk.procs.postmaster() != 0 { // promoted
			hk.setSkipFile(false)
		}
		*c = restoreCalls{}
		return
	}
	if !hasTitle(c.startup, "startup") {
		c.startup = hk.procs.auxiliary("startup")
		if c.startup == 0 {
			return
		}
	}
	if shell := cancelableShell(c.startup); shell != c.shell {
		c.shell, c.since = shell, time.Now()
	}
	if hk.local.streaming.Load() || hk.archive.Unreachable() {
		c.timeouts = 0
	}
	if timeout := transferTimeout << c.timeouts; c.shell != 0 && time.Since(c.since) > timeout && !hk.archive.Skipped() {
		hk.log.Warn("restore_command timed out; continuing without the WAL archive until it responds", zap.Duration("timeout", timeout))
		c.timeouts = min(c.timeouts+1, maxDoublings)
		hk.archive.Skip()
	}
	if c.shell != 0 && c.shell != c.probed && time.Since(c.since) > probeAfter<<c.timeouts && !hk.archive.Skipped() {
		c.probed = c.shell
		hk.archive.SkipUnlessResponding(ctx)
		if hk.archive.Skipped() {
			c.timeouts = min(c.timeouts+1, maxDoublings)
		}
		return // the shell may have exited meanwhile
	}
	skipped := hk.archive.Skipped()
	hk.setSkipFile(skipped)
	if skipped && c.shell != 0 && postmaster.Signal(c.shell, posix.SIGUSR2) == nil {
		postmaster.KillDescendants(c.shell)
	}
	if hk.archive.Unreachable() {
		hk.procs.cancelArchiveCleanup()
	}
}

// setSkipFile creates or removes pgconf.SkipFile. Errors are ignored, because limitRestore tries again, and
// cancels each call in the meantime.
func (hk *housekeeper) setSkipFile(skip bool) {
	switch exists, _ := engine.Exists(hk.dir.Path(pgconf.SkipFile)); {
	case skip && !exists:
		_ = hk.dir.Write(pgconf.SkipFile, "")
	case !skip && exists:
		_ = os.Remove(hk.dir.Path(pgconf.SkipFile))
	}
}

// cancelableShell returns the child of the startup process that has set pgconf.CancelTrap, or 0.
func cancelableShell(startup int) int {
	for _, pid := range postmaster.Children(startup) {
		args, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
		if err == nil && bytes.Contains(args, []byte(pgconf.CancelTrap)) && postmaster.Catches(pid, posix.SIGUSR2) {
			return pid
		}
	}
	return 0
}

// cancelArchiveCleanup kills a running archive_cleanup_command, which blocks checkpoints and a shutdown. The
// server only logs that, and runs the command again after the next restartpoint.
func (ps *processes) cancelArchiveCleanup() {
	if pid := ps.auxiliary("checkpointer"); pid != 0 {
		postmaster.KillDescendants(pid)
	}
}
