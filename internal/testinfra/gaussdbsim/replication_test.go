// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gaussdbsim_test

import (
	"bytes"
	"errors"
	"os"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/xlog"
)

// wantCode checks the SQLSTATE of an error.
func wantCode(t *testing.T, err error, code string) {
	t.Helper()
	var pgErr *pgconn.PgError
	if !errors.As(err, &pgErr) || pgErr.Code != code {
		t.Errorf("error %v, want SQLSTATE %s", err, code)
	}
}

func TestStandbyReplicatesFromThePrimary(t *testing.T) {
	t.Parallel()
	nodes := cluster(t, 2)
	a, b := nodes[0], nodes[1]
	a.exec("insert into t values (1, 'one'), (2, 'two')")
	b.eventually("replicated", func() bool { return b.rows() == 2 })

	q := a.query()
	if q.HA.Role != ha.RolePrimary || len(q.Senders) != 1 || q.Senders[0].SyncState != opengauss.SyncSync {
		t.Errorf("primary: %+v; want q.HA.Role = RolePrimary, len(q.Senders) = 1 and q.Senders[0].SyncState = SyncSync", q)
	}
	b.eventually("a standby that has replayed all", func() bool {
		q, senders := b.query(), a.query().Senders
		return q.HA.Role == ha.RoleStandby && q.Receiver != nil && len(senders) == 1 && q.Receiver.Locations.ReceiverReplay == senders[0].Locations.SenderFlush
	})
	_, err := b.open().Exec(t.Context(), "insert into t values (3, 'three')")
	wantCode(t, err, "25006")
	_, err = b.open().Exec(t.Context(), "select pg_current_xlog_location()")
	wantCode(t, err, "55000")

	b.mustCtl("stop", "-m", "fast")
	b.start("standby")
	b.follows()
}

// A client that reconnects during a fast shutdown must not write after the shutdown checkpoint. The
// standbys would lack that WAL, and none of them could take over in a switchover.
func TestFastShutdownEndsTheWALWithItsCheckpoint(t *testing.T) {
	t.Parallel()
	nodes := cluster(t, 2)
	a, b := nodes[0], nodes[1]
	a.exec("insert into t values (1, 'one')")
	b.eventually("replicated", func() bool { return b.rows() == 1 })
	old, standby := a.open(), b.pid()
	// The frozen standby keeps the primary in the phase in which it sends its last WAL.
	if err := errors.Join(syscall.Kill(standby, syscall.SIGSTOP), syscall.Kill(a.pid(), syscall.SIGINT)); err != nil {
		t.Fatal(err)
	}
	a.eventually("the end of the old session", func() bool {
		_, err := old.Exec(t.Context(), "select 1")
		return err != nil
	})
	conn, err := gausspgx.Connect(t.Context(), a.dsn())
	if err == nil {
		conn.Close(t.Context())
	}
	wantCode(t, err, "57P03")
	if err := syscall.Kill(standby, syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	a.eventually("stopped", func() bool { return a.pid() == 0 })
	var logs [2][]byte
	for i, n := range nodes {
		if logs[i], err = os.ReadFile(n.path("pg_xlog/" + xlog.FileName)); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(logs[0], logs[1]) {
		t.Errorf("the standby has %d bytes of WAL, want the primary's %d bytes", len(logs[1]), len(logs[0]))
	}
}

func TestFailover(t *testing.T) {
	t.Parallel()
	nodes := cluster(t, 3)
	a, b, c := nodes[0], nodes[1], nodes[2]
	a.exec("insert into t values (1, 'one')")
	a.kill()
	b.eventually("alone", func() bool { return b.query().HA.State == opengauss.StateNeedRepair })
	b.mustCtl("failover", "-T", "102")
	if q := b.query(); q.HA.Role != ha.RolePrimary {
		t.Fatalf("after failover: %+v", q)
	}
	c.follows()
	b.exec("insert into t values (2, 'two')")
	c.eventually("replicated", func() bool { return c.rows() == 2 })
	conn := c.admin()
	var term, lsn string
	if err := conn.QueryRow(t.Context(), "select term, lsn from pg_last_xlog_replay_location()").Scan(&term, &lsn); err != nil || term != "102" {
		t.Errorf("term %s at %s, %v; want 102", term, lsn, err)
	}
	// A promoted primary reports the position of its promotion. A server that was started as
	// primary reports none.
	var at, received string
	if err := b.admin().QueryRow(t.Context(), "select lsn, pg_last_xlog_receive_location() from pg_last_xlog_replay_location()").Scan(&at, &received); err != nil ||
		at == "0/0" || at != received {
		t.Errorf("promoted at %s, received up to %s, %v", at, received, err)
	}
	// The old primary had no more WAL than the others, so it rejoins without a build.
	a.start("standby")
	a.follows()
}
