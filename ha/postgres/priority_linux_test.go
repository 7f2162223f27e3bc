// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"os"
	"strconv"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

func niceOf(t *testing.T, pid int) int {
	t.Helper()
	raw, err := syscall.Getpriority(syscall.PRIO_PROCESS, pid)
	must(t, err)
	return 20 - raw // see getpriority(2)
}

func TestReplicationHasPriorityOverSessions(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	if os.Geteuid() != 0 || niceOf(t, 0) != 0 {
		t.Skip("needs root and the default priority")
	}
	ctx, primary, standby := newPair(t)
	nice := func(m *member, query string) int {
		pid, err := strconv.Atoi(m.ask(ctx, t, query))
		must(t, err)
		return niceOf(t, pid)
	}
	eventually(ctx, t, func() bool {
		o, err := primary.engine.Observe(ctx)
		return err == nil && len(o.Receivers) == 1
	})
	_, err := standby.engine.Observe(ctx)
	must(t, err)
	if got := nice(primary, "SELECT pid::text FROM pg_stat_replication"); got >= 0 {
		t.Errorf("the WAL sender has the nice value %d, want a negative one", got)
	}
	if got := nice(standby, "SELECT pid::text FROM pg_stat_wal_receiver"); got >= 0 {
		t.Errorf("the WAL receiver has the nice value %d, want a negative one", got)
	}
	conn, err := pgx.Connect(ctx, primary.engine.ConnString("postgres"))
	must(t, err)
	defer conn.Close(ctx)
	session := int(conn.PgConn().PID())
	if got := niceOf(t, session); got != 0 {
		t.Errorf("a session has the nice value %d, want 0", got)
	}

	must(t, syscall.Kill(session, syscall.SIGSTOP)) // keeps the session, and the shutdown, from ending
	stopped := make(chan error, 1)
	go func() { stopped <- primary.engine.Stop(ctx, ha.StopFast) }()
	eventually(ctx, t, func() bool { return niceOf(t, session) > 0 })
	must(t, syscall.Kill(session, syscall.SIGCONT))
	must(t, <-stopped)
}
