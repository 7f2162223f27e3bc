// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client_test

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/routetest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const terminate = "SELECT pg_terminate_backend(pg_backend_pid())"

// TestCancelAfterTheCommitRecord cancels commits while they flush the WAL. The server then completes
// the commit, and reports the cancellation when it logs the statement's duration.
func TestCancelAfterTheCommitRecord(t *testing.T) {
	l, ctx := newLab(t), t.Context()
	l.primary.Stop()
	l.primary.Configure("fsync = on", "commit_delay = 100000", "commit_siblings = 0", "log_min_duration_statement = 0")
	l.primary.Start()
	var canceled atomic.Int32
	db := l.open(client.Options{}, func(cfg *pgxpool.Config) {
		usual := cfg.ConnConfig.OnPgError
		cfg.ConnConfig.OnPgError = func(conn *pgconn.PgConn, err *pgconn.PgError) bool {
			if err.Code == "57014" {
				canceled.Add(1)
			}
			return usual(conn, err)
		}
	})
	testkit.Must(l, <-l.insert(ctx, db, 0))
	watchdog, err := l.primary.Connect(ctx)
	testkit.Must(l, err)
	defer watchdog.Close(ctx)
	for n, committed := 1, 0; committed < 3; n++ {
		if n > 200 {
			t.Fatalf("only %d of 200 commits completed and then reported a cancellation, want 3", committed)
		}
		canceled.Store(0)
		done := l.insert(ctx, db, n)
		for len(done) == 0 && canceled.Load() < 2 { // the second one interrupts the check of the outcome
			_, err := watchdog.Exec(ctx, `SELECT pg_cancel_backend(pid), pg_sleep(0.01) FROM pg_stat_activity
				WHERE query = 'commit' AND state = 'active' AND clock_timestamp() > query_start + '20 ms'`)
			testkit.Must(l, err)
		}
		err := <-done
		rows := l.primary.SQL(fmt.Sprint("SELECT count(*) FROM t WHERE n = ", n))
		if got := kind(err) + " " + rows; got != "<nil> 1" && got != "57014 0" {
			t.Fatalf("InTx returned %v, and the row exists %s times", err, rows)
		}
		if rows == "1" && canceled.Load() > 0 {
			committed++
		}
	}
}

func TestFunctionThatCommitsIsNotRepeated(t *testing.T) {
	l, ctx := newLab(t), t.Context()
	db := l.open(client.Options{Wait: 5 * time.Second})
	exec := func(list ...string) func(pgx.Tx) error {
		return func(tx pgx.Tx) error { return (&script{ctx: ctx, tx: tx}).run(list...) }
	}
	const insert = "INSERT INTO t VALUES (1)"
	for name, fn := range map[string]func(pgx.Tx) error{
		"then fails":                    exec(insert, "COMMIT", "SELECT 1/0"),
		"begins again and fails":        exec(insert+"; end; begin", "SELECT 1/0"),
		"chains and loses the session":  exec(insert, "COMMIT AND CHAIN", terminate),
		"writes after a rollback":       exec("ROLLBACK", insert, "BEGIN", "SELECT 1/0"),
		"loses the session in the text": exec(insert + "; COMMIT; " + terminate),
		"uses the connection": func(tx pgx.Tx) error {
			return errors.Join(tx.Conn().PgConn().Exec(ctx, insert+"; COMMIT").Close(), io.EOF)
		},
	} {
		l.primary.SQL("DELETE FROM t")
		err := db.InTx(ctx, fn)
		unknown, ok := errors.AsType[*client.UnknownOutcomeError](err)
		if rows := l.primary.SQL("SELECT count(*) FROM t"); !ok || rows != "1" {
			t.Errorf("%s: got %v and %s rows, want an unknown outcome and 1 row", name, err, rows)
		} else if _, err := db.Resolve(ctx, unknown.Token); err == nil {
			t.Errorf("%s: Resolve reported an outcome that it cannot know", name)
		}
	}
}

// withheldConn loses the response to a statement that the server has executed.
type withheldConn struct {
	net.Conn
	armed *atomic.Bool
}

func (c withheldConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if bytes.Contains(b[:n], []byte("INSERT 0 1")) && c.armed.Swap(false) {
		return 0, io.EOF
	}
	return n, err
}

func TestDatabaseSQLDoesNotRepeatACommittedStatement(t *testing.T) {
	l := newLab(t)
	var armed atomic.Bool
	var direct *pgx.ConnConfig
	db := l.open(client.Options{}, func(cfg *pgxpool.Config) {
		cfg.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, network, address)
			return withheldConn{c, &armed}, err
		}
		direct = cfg.ConnConfig.Copy()
	})
	for n, pool := range []*sql.DB{stdlib.OpenDBFromPool(db.Primary()), stdlib.OpenDB(*direct)} {
		armed.Store(true)
		_, err := pool.ExecContext(t.Context(), fmt.Sprintf("INSERT INTO t VALUES (%d)", n))
		if rows := l.primary.SQL(fmt.Sprint("SELECT count(*) FROM t WHERE n = ", n)); rows != "1" || !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("pool %d: %s rows and the error %v, want one row and the lost connection", n, rows, err)
		}
		testkit.Must(l, pool.Close())
	}
}

func TestLibpqKeepalivesAreRejected(t *testing.T) {
	db, err := client.Open("host=127.0.0.1 keepalives_idle=1", client.Options{Managers: []string{routetest.New(t, "p").URL}})
	if err == nil {
		db.Close()
	}
	if !strings.Contains(fmt.Sprint(err), "keepalives_idle") {
		t.Errorf("got %v, want an error that names keepalives_idle", err)
	}
}

func TestAcquireCaughtUp(t *testing.T) {
	l, ctx := newLab(t), t.Context()
	db := l.open(client.Options{})
	l.standby.SQL("SELECT pg_wal_replay_pause()")
	l.standby.Await("SELECT pg_get_wal_replay_pause_state()", "paused")
	testkit.Must(l, <-l.insert(ctx, db, 0))
	if conn, err := l.open(client.Options{Wait: time.Second}).AcquireCaughtUp(ctx); err == nil {
		conn.Release()
		t.Error("got a connection to a standby whose replay is paused")
	}
	l.standby.SQL("SELECT pg_wal_replay_resume()")
	for n := 1; n <= 50; n++ {
		testkit.Must(l, <-l.insert(ctx, db, n))
		conn, err := db.AcquireCaughtUp(ctx)
		testkit.Must(l, err)
		var latest int
		err = conn.QueryRow(ctx, "SELECT max(n) FROM t WHERE pg_is_in_recovery()").Scan(&latest)
		if conn.Release(); latest != n {
			t.Fatalf("the standby has row %d (%v), want %d", latest, err, n)
		}
	}
}

// BenchmarkTransaction runs pgbench's transaction with pgx and with InTx, with a synchronous standby.
// The two alternate, so that other load on the machine affects both.
func BenchmarkTransaction(b *testing.B) {
	servers, ctx := pgtest.New(b, "fsync = on", "shared_buffers = 64MB"), b.Context()
	servers.Run("pgbench", "-iq", "-h", "127.0.0.1", "-p", fmt.Sprint(servers.Primary.Port), "-U", pgtest.User, "postgres")
	servers.Standby("s", servers.Primary)
	servers.Primary.Set("synchronous_standby_names", "s")
	manager := routetest.New(b, "p")
	manager.Set(1, "p")
	cfg, err := pgxpool.ParseConfig("postgres://" + pgtest.User + "@" + servers.Primary.Address + "/postgres")
	if err != nil {
		b.Fatal(err)
	}
	cfg.ConnConfig.Password = pgtest.Password
	db, err := client.OpenConfig(cfg, client.Options{Managers: []string{manager.URL}})
	if err != nil {
		b.Fatal(err)
	}
	defer db.Close()
	n := 0
	transfer := func(tx pgx.Tx) (err error) {
		n++
		for _, sql := range []string{
			"UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = $1::int * 97 % 100000 + 1",
			"SELECT abalance FROM pgbench_accounts WHERE aid = $1::int * 97 % 100000 + 1",
			"UPDATE pgbench_tellers SET tbalance = tbalance + 1 WHERE tid = $1::int % 10 + 1",
			"UPDATE pgbench_branches SET bbalance = bbalance + $1::int % 2 WHERE bid = 1",
			"INSERT INTO pgbench_history VALUES (1, 1, $1, 1, CURRENT_TIMESTAMP)",
		} {
			if _, err := tx.Exec(ctx, sql, n); err != nil {
				return err
			}
		}
		return nil
	}
	var times [2][]time.Duration
	for b.Loop() {
		start := time.Now()
		plainErr := pgx.BeginFunc(ctx, db.Primary(), transfer)
		middle := time.Now()
		if err := errors.Join(plainErr, db.InTx(ctx, transfer)); err != nil {
			b.Fatal(err)
		}
		times[0], times[1] = append(times[0], middle.Sub(start)), append(times[1], time.Since(middle))
	}
	for i, unit := range []string{"median-µs/pgx", "median-µs/InTx"} {
		slices.Sort(times[i])
		b.ReportMetric(float64(times[i][len(times[i])/2].Microseconds()), unit)
	}
}
