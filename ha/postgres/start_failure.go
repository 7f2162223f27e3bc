// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// A full copy discards the data directory and may take hours, so it is used only for unrecoverable
// data. An invalid setting, a missing library, an unreadable certificate or a full disk would
// affect the copy too.

// errNotDataRelated means that the server fails to start for a reason other than its data.
var errNotDataRelated = errors.New("the failure is unrelated to the data, so the data directory is left unchanged")

// readControlFile matches the message that the startup process logs right after it reads the
// control file, whatever state the database was left in (StartupXLOG in xlog.c).
var readControlFile = regexp.MustCompile(`database system (was|shutdown was) |PANIC:  `) // read-only

// internalPath matches paths in the data directory that administrators do not edit.
var internalPath = regexp.MustCompile(`"(\./)?(base|global|pg_(commit_ts|dynshmem|logical|multixact|notify|replslot|serial|snapshots|stat|stat_tmp|subtrans|tblspc|twophase|wal|xact))["/]`) // read-only

// machineFaults lists messages about problems that a new copy of the data cannot fix. They are
// operating system errors, plus the server's hint about a missing tablespace directory.
var machineFaults = [...]string{ // read-only
	"No space left on device", "Disk quota exceeded", "Read-only file system", "Cannot allocate memory",
	"Too many open files", "Resource temporarily unavailable", "Permission denied", "Operation not permitted",
	"Create this directory for the tablespace",
}

// indicatesDamagedData reports whether the log of a server that exited indicates damaged data.
func indicatesDamagedData(log string) bool {
	if !readControlFile.MatchString(log) && !internalPath.MatchString(log) {
		return false
	}
	for line := range strings.Lines(log) {
		if !strings.Contains(line, "FATAL:") && !strings.Contains(line, "PANIC:") && !strings.Contains(line, "HINT:") {
			continue
		}
		for _, fault := range machineFaults {
			if strings.Contains(line, fault) {
				return false
			}
		}
	}
	return true
}

// copyMayHelp reports whether a failed start may be caused by the data, rather than by a problem
// that would also affect a copy.
func copyMayHelp(err error) bool {
	for _, other := range []error{errNotDataRelated, ErrPortInUse, ErrPermission, ErrVersion} {
		if errors.Is(err, other) {
			return false
		}
	}
	return true
}

// explainExit extends err with the exit reason found in the server's log.
func (la *launcher) explainExit(ctx context.Context, err error, begin int64) error {
	if !errors.Is(err, errExited) {
		return err
	}
	return fmt.Errorf("%w: %w", errExited, la.startFailure(ctx, nil, begin))
}

// awaitLogWriters waits briefly for the remaining processes of a server that has exited. The logging
// collector outlives the postmaster, and may not have written the cause of the exit yet.
func (la *launcher) awaitLogWriters(ctx context.Context) {
	const timeout = 3 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := poll(ctx, "the processes of the server to exit", func() (bool, error) {
		dir, err := os.Stat(la.cfg.DataDir)
		if err != nil {
			return false, err
		}
		pids, err := postmaster.ProcessesAt(la.cfg.DataDir, dir, serverPrograms()...)
		return len(pids) == 0, err
	})
	if err != nil {
		la.log.Debug("the server's log may be incomplete", zap.Error(err))
	}
}

// noteExit records whether the server that this engine started has crashed.
func (in *instance) noteExit() {
	ended, exit := in.procs.child.Reap(serverPrograms()[0])
	in.crashes.Update(ended, exit, func(from int64) string {
		if log := in.dir.ReadServerLog(from); strings.Contains(log, "redirecting log output") {
			return log // includes the end of the collector's file
		}
		return engine.ReadLogEnd(in.logFile(), from)
	})
}
