// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func niceOf(t *testing.T, pid int) int {
	t.Helper()
	raw, err := syscall.Getpriority(syscall.PRIO_PROCESS, pid)
	testkit.Must(t, err)
	return 20 - raw // see getpriority(2)
}

func TestReplicationHasPriorityOverSessions(t *testing.T) {
	if os.Geteuid() != 0 || niceOf(t, 0) != 0 {
		t.Skip("needs root and the default priority")
	}
	ctx, primary, standby := newPair(t)
	nice := func(m *member, query string) int {
		pid, err := strconv.Atoi(m.ask(ctx, t, query))
		testkit.Must(t, err)
		return niceOf(t, pid)
	}
	eventually(ctx, t, func() bool {
		o, err := primary.engine.Observe(ctx)
		return err == nil && len(o.Receivers) == 1
	})
	_, err := standby.engine.Observe(ctx)
	testkit.Must(t, err)
	if got := nice(primary, "SELECT pid::text FROM pg_stat_replication"); got >= 0 {
		t.Errorf("the WAL sender has the nice value %d, want a negative one", got)
	}
	if got := nice(standby, "SELECT pid::text FROM pg_stat_wal_receiver"); got >= 0 {
		t.Errorf("the WAL receiver has the nice value %d, want a negative one", got)
	}
	conn, err := pgx.Connect(ctx, primary.engine.ConnString("postgres"))
	testkit.Must(t, err)
	defer conn.Close(ctx)
	session := int(conn.PgConn().PID())
	if got := niceOf(t, session); got != 0 {
		t.Errorf("a session has the nice value %d, want 0", got)
	}
	checkRejoinPriority(ctx, t, primary)

	testkit.Must(t, syscall.Kill(session, syscall.SIGSTOP)) // keeps the session, and the shutdown, from ending
	stopped := make(chan error, 1)
	go func() { stopped <- primary.engine.Stop(ctx, ha.StopFast) }()
	eventually(ctx, t, func() bool { return niceOf(t, session) > 0 })
	testkit.Must(t, syscall.Kill(session, syscall.SIGCONT))
	testkit.Must(t, <-stopped)
}

// checkRejoinPriority checks the sessions that serve another member's rejoin.
func checkRejoinPriority(ctx context.Context, t *testing.T, primary *member) {
	t.Helper()
	for want, ctx := range map[int]context.Context{0: ctx, -10: datacheck.WithUrgency(ctx)} {
		conn, err := primary.engine.ConnectDatabase(ctx, "postgres")
		testkit.Must(t, err)
		if got := niceOf(t, int(conn.PgConn().PID())); got != want {
			t.Errorf("the session of a data check has the nice value %d, want %d", got, want)
		}
		testkit.Must(t, conn.Close(ctx))
	}
	cfg, err := pgx.ParseConfig(fmt.Sprintf("host=127.0.0.1 port=%d user=gausskit dbname=postgres application_name=gausskit:manager", primary.cfg.Port))
	testkit.Must(t, err)
	cfg.Password = string(testPassword)
	rewind, err := pgx.ConnectConfig(ctx, cfg)
	testkit.Must(t, err)
	defer rewind.Close(ctx)
	_, err = rewind.Exec(ctx, "SELECT pg_read_binary_file('PG_VERSION')")
	testkit.Must(t, err)
	eventually(ctx, t, func() bool {
		primary.observe(ctx, t)
		return niceOf(t, int(rewind.PgConn().PID())) == -10
	})
}
