// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/postgres/internal/archive"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// localArchiver implements archive.Archiver for the local server.
type localArchiver struct {
	cfg      *Config
	programs *programs
	procs    *processes
	local    *localServer
	retried  atomic.Pointer[time.Time] // when retry last woke the archiver
}

// Settings reads the archiving settings of the data directory. The server need not be running.
func (la *localArchiver) Settings(ctx context.Context) (archive.Settings, error) {
	value := func(name string) (string, error) {
		out, err := la.programs.run(ctx, "postgres", nil, "-C", name, "-D", la.cfg.DataDir)
		return strings.TrimSuffix(out, "\n"), err
	}
	mode, err := value("archive_mode")
	if err != nil || mode == "off" {
		return archive.Settings{}, err
	}
	a := archive.Settings{On: true}
	var cerr, rerr error
	a.Command, cerr = value("archive_command")
	a.Restore, rerr = value("restore_command")
	if la.programs.caps().archiveLibrary {
		a.Library, err = value("archive_library")
	}
	return a, errors.Join(cerr, rerr, err)
}

// archiverQuery returns the process ID of the archiver, or 0.
const archiverQuery = "SELECT coalesce(max(pid), 0) FROM pg_stat_get_activity(NULL) WHERE backend_type = 'archiver'"

// Wake tells the server's archiver to check for work, which it otherwise does once a
// minute.
func (la *localArchiver) Wake(ctx context.Context) error {
	srv, err := la.procs.running()
	if err != nil {
		return err
	}
	var pid int
	err = la.local.onSession(ctx, srv, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, archiverQuery).Scan(&pid)
	})
	if err != nil || pid == 0 {
		return err
	}
	return postmaster.Signal(pid, posix.SIGUSR1)
}

// retry wakes a failing archiver at intervals, so that it notices a repaired archive well before its next minute.
func (la *localArchiver) retry() {
	const interval = 10 * time.Second
	if last := la.retried.Load(); last != nil && time.Since(*last) < interval {
		return
	}
	la.retried.Store(new(time.Now()))
	if pid := la.procs.auxiliary("archiver"); pid != 0 {
		_ = postmaster.Signal(pid, posix.SIGUSR1) // it may have exited
	}
}

// LastFailed returns the name of the last file that the archiver could not archive.
func (la *localArchiver) LastFailed(ctx context.Context) (string, error) {
	return la.local.value(ctx, "SELECT coalesce(last_failed_wal, '') FROM pg_stat_get_archiver()")
}
