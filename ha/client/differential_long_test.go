// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// The role "app" runs the scenarios and owns the token table. It can switch to "tenant", which has no
// privileges on that table, or even on its schema.
const differentialSchema = `
CREATE ROLE tenant; CREATE ROLE app LOGIN PASSWORD 'app' IN ROLE tenant;
CREATE SCHEMA app AUTHORIZATION app; CREATE SCHEMA other AUTHORIZATION app;
CREATE TABLE other.gausskit_commits (token text PRIMARY KEY, applied boolean CHECK (false), created timestamptz);
CREATE TABLE d (n int UNIQUE INITIALLY DEFERRED, note text);
CREATE FUNCTION at_commit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
	CASE NEW.note
	WHEN 'raise' THEN RAISE 'rejected';
	WHEN 'divide' THEN PERFORM 1 / (NEW.n - NEW.n);
	WHEN 'warn' THEN RAISE WARNING 'unusual';
	ELSE UPDATE public.d SET note = concat_ws(' ', current_user, current_setting('search_path'), current_setting('synchronous_commit')) WHERE n = NEW.n;
	END CASE;
	RETURN NULL;
END $$;
CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON d INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION at_commit();
GRANT ALL ON d, t, other.gausskit_commits TO PUBLIC`

type scenario struct {
	name      string
	opts      pgx.TxOptions
	fn        func(*script) error
	tokenless bool // an interrupted commit has an unknown outcome
}

func statements(list ...string) func(*script) error {
	return func(s *script) error { return s.run(list...) }
}

func ignoring(fn func(*script) error) func(*script) error {
	return func(s *script) error { _ = fn(s); return nil }
}

const insertOne, insertTwo = "INSERT INTO public.d VALUES (1)", "INSERT INTO public.d VALUES (2)"

func settingScenarios() []scenario {
	readOnly := pgx.TxOptions{AccessMode: pgx.ReadOnly}
	return []scenario{
		{name: "empty", fn: statements()},
		{name: "untouched at the start", fn: statements("SELECT txid_current_if_assigned()", "SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND mode = 'RowExclusiveLock'")},
		{name: "set isolation", fn: statements("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE", insertOne, "SELECT current_setting('transaction_isolation')")},
		{name: "set read only", fn: statements("SET TRANSACTION READ ONLY", "SELECT count(*) FROM d")},
		{name: "set read only, then write", fn: statements("SET TRANSACTION READ ONLY", insertOne)},
		{name: "write, then set read only", fn: statements("SET CONSTRAINTS ALL IMMEDIATE", insertOne, "SET TRANSACTION READ ONLY"), tokenless: true},
		{name: "deferred write after set read only", fn: statements(insertOne, "SET TRANSACTION READ ONLY")},
		{name: "read-only option", opts: readOnly, fn: statements("SELECT count(*) FROM d")},
		{name: "read-only option, then write", opts: readOnly, fn: statements(insertOne)},
		{name: "read-only option overridden", opts: readOnly, fn: statements("SET TRANSACTION READ WRITE", insertOne), tokenless: true},
		{name: "read-only begin query", opts: pgx.TxOptions{BeginQuery: "BEGIN READ ONLY"}, fn: statements("SELECT 1")},
		{name: "commit query", opts: pgx.TxOptions{CommitQuery: insertTwo + "; commit"}, fn: statements(insertOne)},
		{name: "local role", fn: statements("SET LOCAL ROLE tenant", insertOne)},
		{name: "session role", fn: statements("SET ROLE tenant", insertOne)},
		{name: "role through a function", fn: statements("SELECT set_config('role', 'tenant', true)", insertOne)},
		{name: "local search path", fn: statements("SET LOCAL search_path = other", insertOne)},
		{name: "empty search path", fn: statements("SET search_path = ''", insertOne)},
		{name: "temporary table of the same name", fn: statements("CREATE TEMP TABLE gausskit_commits (n int) ON COMMIT DROP", insertOne)},
		{name: "token table dropped", fn: statements("DROP TABLE IF EXISTS app.gausskit_commits", insertOne), tokenless: true},
		{name: "asynchronous commit", fn: statements("SET LOCAL synchronous_commit = off", insertOne)},
		{name: "session settings", fn: statements("SET synchronous_commit = off", "SET default_transaction_read_only = on", "SET client_min_messages = error", insertOne)},
	}
}

func errorScenarios() []scenario {
	return []scenario{
		{name: "deferred constraint holds", fn: statements(insertOne, insertOne, "DELETE FROM d", insertTwo)},
		{name: "deferred constraint fails", fn: statements(insertOne, insertOne)},
		{name: "deferred trigger raises", fn: statements("INSERT INTO d VALUES (1, 'raise')")},
		{name: "deferred trigger fails", fn: statements("INSERT INTO d VALUES (1, 'divide')")},
		{name: "deferred trigger warns", fn: statements("INSERT INTO d VALUES (1, 'warn')")},
		{name: "ignored error", fn: ignoring(statements(insertOne, "SELECT 1/0"))},
		{name: "own error", fn: func(s *script) error { return errors.Join(s.run(insertOne), io.ErrNoProgress) }},
		{name: "open savepoint", fn: statements(insertOne, "SAVEPOINT gausskit_guard", insertTwo)},
		{name: "rollback to savepoint", fn: func(s *script) error {
			_ = s.run("SAVEPOINT a", insertOne, "SELECT 1/0")
			return s.run("ROLLBACK TO a", insertTwo)
		}},
		{name: "nested transactions", fn: func(s *script) error {
			for n, result := range []error{nil, io.EOF, nil} {
				_ = pgx.BeginFunc(s.ctx, s.tx, func(tx pgx.Tx) error {
					_, err := tx.Exec(s.ctx, "INSERT INTO d VALUES ($1)", n)
					return errors.Join(err, result)
				})
			}
			return nil
		}},
		{name: "rollback method", fn: func(s *script) error { return errors.Join(s.run(insertOne), s.tx.Rollback(s.ctx)) }},
		{name: "rollback statement", fn: statements(insertOne, "ROLLBACK")},
		{name: "rollback statement, then error", fn: func(s *script) error { return errors.Join(s.run(insertOne, "ROLLBACK"), io.ErrNoProgress) }},
		{name: "commit statement", fn: statements("BEGIN; " + insertOne + "; COMMIT")},
		{name: "commit and chain", fn: statements(insertOne, "COMMIT AND CHAIN", insertTwo)},
		{name: "commit in a block", fn: statements("DO $$ BEGIN " + insertOne + "; COMMIT; END $$")},
		{name: "open rows", fn: func(s *script) error { _, err := s.tx.Query(s.ctx, insertOne+" RETURNING n"); return err }},
	}
}

func transferScenarios() []scenario {
	copyRows := func(rows ...[]any) func(*script) error {
		return func(s *script) error {
			n, err := s.tx.CopyFrom(s.ctx, pgx.Identifier{"d"}, []string{"n"}, pgx.CopyFromRows(rows))
			s.seen = append(s.seen, fmt.Sprint("copied ", n))
			return err
		}
	}
	return []scenario{
		{name: "copy", fn: copyRows([]any{1}, []any{2})},
		{name: "copy fails", fn: copyRows([]any{1}, []any{"x"})},
		{name: "copy from a reader", fn: func(s *script) error {
			_, err := s.tx.Conn().PgConn().CopyFrom(s.ctx, strings.NewReader("1\n2\n"), "COPY d (n) FROM STDIN")
			return err
		}},
		{name: "copy freeze", fn: func(s *script) error {
			if err := s.run("CREATE TEMP TABLE f (n int) ON COMMIT DROP"); err != nil {
				return err
			}
			_, err := s.tx.Conn().PgConn().CopyFrom(s.ctx, strings.NewReader("1\n"), "COPY f FROM STDIN (FREEZE)")
			return errors.Join(err, s.run("INSERT INTO d SELECT n FROM f"))
		}},
		{name: "batch", fn: func(s *script) error {
			b := &pgx.Batch{}
			b.Queue("INSERT INTO d VALUES ($1)", 1)
			b.Queue(insertTwo)
			return s.tx.SendBatch(s.ctx, b).Close()
		}},
		{name: "large object", fn: func(s *script) error {
			objects := s.tx.LargeObjects()
			oid, err := objects.Create(s.ctx, 0)
			return errors.Join(err, objects.Unlink(s.ctx, oid), s.run(insertOne))
		}},
		{name: "snapshot after the lock", fn: func(s *script) error {
			err := s.run("LOCK TABLE d IN EXCLUSIVE MODE")
			s.primary.SQL("INSERT INTO t VALUES (1)")
			return errors.Join(err, s.run("INSERT INTO d SELECT count(*) FROM t"))
		}},
	}
}

func interruptionScenarios() []scenario {
	sleep := func(s *script) error {
		if err := s.run(insertOne); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(s.ctx, 20*time.Millisecond)
		defer cancel()
		_, err := s.tx.Exec(ctx, "SELECT pg_sleep(600)")
		return err
	}
	idle := func(s *script) error {
		err := s.run(insertOne, "SET LOCAL idle_in_transaction_session_timeout = 1")
		s.primary.Await(fmt.Sprint("SELECT count(*) FROM pg_stat_activity WHERE pid = ", s.tx.Conn().PgConn().PID()), "0")
		return err
	}
	return []scenario{
		{name: "statement timeout", fn: statements(insertOne, "SET LOCAL statement_timeout = 20", "SELECT pg_sleep(600)")},
		{name: "lock timeout", fn: func(s *script) error {
			holder, err := s.primary.Connect(s.ctx)
			testkit.Must(s, err)
			defer holder.Close(s.ctx)
			_, err = holder.Exec(s.ctx, "BEGIN; LOCK TABLE t")
			testkit.Must(s, err)
			return s.run(insertOne, "SET LOCAL lock_timeout = 20", "LOCK TABLE t")
		}},
		{name: "canceled statement", fn: statements(insertOne, "SELECT pg_sleep(600) WHERE pg_cancel_backend(pg_backend_pid())")},
		{name: "canceled context", fn: func(s *script) error { defer s.cancel(); return s.run(insertOne) }},
		{name: "statement's deadline", fn: sleep},
		{name: "statement's deadline, then own error", fn: func(s *script) error { _ = sleep(s); return io.ErrNoProgress }},
		{name: "statement's deadline ignored", fn: ignoring(sleep)},
		{name: "idle before a statement", fn: func(s *script) error { return errors.Join(idle(s), s.run(insertTwo)) }},
		{name: "idle before the commit", fn: idle},
	}
}

// result is everything that the application can observe of one call.
type result struct {
	seen, err, rows, session string
	runs                     int
}

// play runs a scenario on a new client with one connection, and on empty tables.
func (l *lab) play(c scenario, mode pgx.QueryExecMode, call func(*client.Cluster, context.Context, pgx.TxOptions, func(pgx.Tx) error) error) (r result) {
	db := l.open(client.Options{Wait: time.Minute}, login("app", "app"), func(cfg *pgxpool.Config) {
		cfg.MaxConns, cfg.ConnConfig.DefaultQueryExecMode = 1, mode
		cfg.ConnConfig.RuntimeParams["client_encoding"] = "UTF8" // required by the simple protocol
	})
	defer db.Close()
	testkit.Must(l, db.InTx(l.Context(), func(tx pgx.Tx) error { _, err := tx.Exec(l.Context(), "DELETE FROM d; DELETE FROM t"); return err }))
	s := &script{lab: l}
	s.ctx, s.cancel = context.WithCancel(l.Context())
	defer s.cancel()
	r.err = kind(call(db, s.ctx, c.opts, func(tx pgx.Tx) error {
		if r.runs++; r.runs > 2 {
			s.cancel()
		}
		s.tx, s.seen = tx, nil
		return c.fn(s)
	}))
	if s.tx != nil {
		_, err := s.tx.Exec(l.Context(), insertOne)
		r.seen = strings.Join(append(s.seen, "after the call: "+kind(err)), "\n")
	}
	testkit.Must(l, db.Primary().QueryRow(l.Context(), `SELECT coalesce(string_agg(d::text, ' ' ORDER BY n), ''), concat_ws(' ', current_user, current_setting('search_path'),
		current_setting('synchronous_commit'), current_setting('client_min_messages')) FROM public.d`).Scan(&r.rows, &r.session))
	return r
}

func plainTx(db *client.Cluster, ctx context.Context, opts pgx.TxOptions, fn func(pgx.Tx) error) (err error) {
	conn, err := db.Primary().Acquire(ctx)
	if err != nil {
		return err
	}
	defer conn.Release()
	return pgx.BeginTxFunc(ctx, conn, opts, fn)
}

func allScenarios() (all []scenario) {
	for _, group := range [][]scenario{settingScenarios(), errorScenarios(), transferScenarios(), interruptionScenarios()} {
		all = append(all, group...)
	}
	return all
}

// TestSameAsPlainTransaction runs each scenario with pgx.BeginTxFunc and with InTxOptions, and
// compares what the function saw, the error, the rows and the session's settings.
func TestSameAsPlainTransaction(t *testing.T) {
	l := newLab(t)
	l.primary.SQL(differentialSchema)
	for _, v := range []struct {
		level pgx.TxIsoLevel
		mode  pgx.QueryExecMode
	}{
		{pgx.RepeatableRead, pgx.QueryExecModeCacheStatement},
		{pgx.ReadCommitted, pgx.QueryExecModeCacheStatement},
		{pgx.Serializable, pgx.QueryExecModeCacheStatement},
		{pgx.RepeatableRead, pgx.QueryExecModeSimpleProtocol},
		{pgx.Serializable, pgx.QueryExecModeExec},
		{pgx.ReadCommitted, pgx.QueryExecModeCacheDescribe},
	} {
		t.Run(fmt.Sprint(v.level, ",", v.mode), func(t *testing.T) {
			l := &lab{T: t, primary: l.primary, standby: l.standby, managers: l.managers, commits: l.commits}
			for _, c := range allScenarios() {
				c.opts.IsoLevel = v.level
				if want, got := l.play(c, v.mode, plainTx), l.play(c, v.mode, (*client.Cluster).InTxOptions); got != want {
					t.Errorf("%s:\nInTx: %+v\npgx:  %+v", c.name, got, want)
				}
			}
		})
	}
}

// TestScenariosWithALostCommitResponse loses the response to COMMIT in each scenario that commits. The rows must be
// those of a plain transaction, and the outcome may be unknown only if no token could be written.
func TestScenariosWithALostCommitResponse(t *testing.T) {
	l := newLab(t)
	l.primary.SQL(differentialSchema)
	for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeCacheStatement, pgx.QueryExecModeDescribeExec} {
		for _, c := range allScenarios() {
			want := l.play(c, mode, plainTx)
			if want.err != kind(nil) || strings.HasPrefix(c.name, "commit ") || c.name == "snapshot after the lock" {
				continue
			}
			got := l.play(c, mode, func(db *client.Cluster, ctx context.Context, opts pgx.TxOptions, fn func(pgx.Tx) error) error {
				defer func() {
					for len(l.commits) > 0 {
						<-l.commits
					}
				}()
				lose := sync.OnceFunc(func() { l.commits <- responseLost })
				return db.InTxOptions(ctx, opts, func(tx pgx.Tx) error { defer lose(); return fn(tx) })
			})
			if c.tokenless && got.err == "unknown outcome" && got.runs == 1 {
				continue
			}
			if got.err != want.err || got.rows != want.rows {
				t.Errorf("%s (%v):\nInTx: %+v\npgx:  %+v", c.name, mode, got, want)
			}
		}
	}
}

// TestTableLockProtectsReads checks that InTx takes no snapshot before the function's LOCK TABLE.
func TestTableLockProtectsReads(t *testing.T) {
	l, ctx := newLab(t), t.Context()
	db := l.open(client.Options{MaxAttempts: 1})
	holder, err := l.primary.Connect(ctx)
	testkit.Must(l, err)
	defer holder.Close(ctx)
	for i, level := range []pgx.TxIsoLevel{pgx.ReadCommitted, pgx.RepeatableRead, pgx.Serializable} {
		_, err := holder.Exec(ctx, "BEGIN; LOCK TABLE t IN EXCLUSIVE MODE; INSERT INTO t VALUES (1)")
		testkit.Must(l, err)
		var rows int
		done := make(chan error, 1)
		go func() {
			done <- db.InTxOptions(ctx, pgx.TxOptions{IsoLevel: level}, func(tx pgx.Tx) error {
				if _, err := tx.Exec(ctx, "LOCK TABLE t IN EXCLUSIVE MODE"); err != nil {
					return err
				}
				return tx.QueryRow(ctx, "SELECT count(*) FROM t").Scan(&rows)
			})
		}()
		l.primary.Await("SELECT count(*) FROM pg_locks WHERE relation = 't'::regclass AND NOT granted", "1")
		_, err = holder.Exec(ctx, "COMMIT")
		testkit.Must(l, err)
		if err := <-done; err != nil || rows != i+1 {
			t.Errorf("%s: transaction read %d rows after it got the lock (error %v), want %d", level, rows, err, i+1)
		}
	}
}

// TestTokenTableCreatedDuringLookup covers the first start of an application with several
// instances: another session creates the table after the lookup has taken its snapshot.
func TestTokenTableCreatedDuringLookup(t *testing.T) {
	l, ctx := newLab(t, "default_transaction_isolation = 'repeatable read'"), t.Context()
	db := l.open(client.Options{MaxAttempts: 1}, func(cfg *pgxpool.Config) {
		cfg.MaxConns, cfg.ConnConfig.DefaultQueryExecMode = 1, pgx.QueryExecModeExec
	})
	testkit.Must(l, db.Primary().Ping(ctx))
	other, err := l.primary.Connect(ctx)
	testkit.Must(l, err)
	defer other.Close(ctx)
	_, err = other.Exec(ctx, "BEGIN; CREATE TABLE "+client.DefaultTable+" (token varchar(64) PRIMARY KEY, applied boolean NOT NULL, created timestamptz NOT NULL DEFAULT now());"+
		"LOCK TABLE pg_catalog.pg_namespace")
	testkit.Must(l, err)
	done := l.insert(ctx, db, 1)
	for waiting := false; !waiting && len(done) == 0; {
		testkit.Must(l, other.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND pid IN (SELECT pid FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend'))").Scan(&waiting))
	}
	_, err = other.Exec(ctx, "COMMIT")
	testkit.Must(l, err)
	testkit.Must(l, <-done)
	l.expectOnce(l.primary, 1, 1)
}
