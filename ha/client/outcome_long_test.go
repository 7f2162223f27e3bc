// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package client_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestCopySourceIsNotReadTwice(t *testing.T) {
	l, ctx := newLab(t), t.Context()
	db, rows := l.open(client.Options{}), [][]any{{1}, {2}, {3}}
	outside, nested := pgx.CopyFromRows(rows), pgx.CopyFromRows(rows)
	load := func(tx pgx.Tx, source pgx.CopyFromSource) error {
		_, err := tx.CopyFrom(ctx, pgx.Identifier{"t"}, []string{"n"}, source)
		return err
	}
	for _, c := range []struct {
		name, want string
		fn         func(pgx.Tx) error
	}{
		{"created outside", "other error 0", func(tx pgx.Tx) error { return load(tx, outside) }},
		{"in a savepoint, error ignored", "other error 0", func(tx pgx.Tx) error {
			_ = pgx.BeginFunc(ctx, tx, func(tx pgx.Tx) error { return load(tx, nested) })
			return nil
		}},
		{"created inside", "<nil> 3", func(tx pgx.Tx) error { return load(tx, pgx.CopyFromRows(rows)) }},
	} {
		runs := 0
		err := db.InTx(ctx, func(tx pgx.Tx) error {
			err := c.fn(tx)
			if runs++; runs == 1 {
				_, err = tx.Exec(ctx, terminate)
			}
			return err
		})
		if got := kind(err) + " " + l.primary.SQL("SELECT count(*) FROM t"); got != c.want || runs != 2 {
			t.Errorf("%s: error and rows are %q after %d runs (%v), want %q after 2", c.name, got, runs, err, c.want)
		}
	}
}

func TestAttemptsAreLimitedAndReported(t *testing.T) {
	l, ctx := newLab(t), t.Context()
	var retries []string
	db := l.open(client.Options{MaxAttempts: 3, OnRetry: func(_ context.Context, attempt int, cause error) {
		retries = append(retries, fmt.Sprint(attempt, " ", kind(cause)))
	}})
	runs := 0
	err := db.InTx(ctx, func(tx pgx.Tx) error { runs++; _, err := tx.Exec(ctx, terminate); return err })
	if want := []string{"2 57P01", "3 57P01"}; kind(err) != "57P01" || runs != 3 || !slices.Equal(retries, want) {
		t.Errorf("got %v after %d runs and the retries %q, want 57P01 after 3 runs and %q", err, runs, retries, want)
	}
}

func TestReplacedTokenTable(t *testing.T) {
	l, ctx := newLab(t), t.Context()
	db := l.open(client.Options{}, func(cfg *pgxpool.Config) { cfg.MaxConns = 1 })
	const create = "CREATE TABLE gausskit_commits (token varchar(64) PRIMARY KEY, applied boolean NOT NULL, created timestamptz NOT NULL DEFAULT now())"
	for n, change := range []string{"SELECT 1", "ALTER TABLE gausskit_commits RENAME TO old; " + create, "DROP TABLE gausskit_commits"} {
		l.primary.SQL(change)
		testkit.Must(l, <-l.insert(ctx, db, 2*n))
		l.commits <- responseLost
		testkit.Must(l, <-l.insert(ctx, db, 2*n+1))
	}
	if got := l.primary.SQL("SELECT string_agg(n::text, '' ORDER BY n) FROM t"); got != "012345" {
		t.Errorf("the rows are %s, want 012345", got)
	}
}

func TestMissingPrivilegeSuggestsAGrant(t *testing.T) {
	l, ctx := newLab(t), t.Context()
	l.primary.SQL(`CREATE ROLE "second role" LOGIN PASSWORD 'x'`, "GRANT ALL ON t TO PUBLIC")
	testkit.Must(l, <-l.insert(ctx, l.open(client.Options{}), 1))
	db := l.open(client.Options{}, login("second role", "x"))
	err := <-l.insert(ctx, db, 2)
	_, advice, _ := strings.Cut(fmt.Sprint(err), "run ")
	grant, _, found := strings.Cut(advice, ", or give")
	if kind(err) != "42501" || !found || l.runs.Load() != 0 {
		t.Fatalf("got %v after %d runs, want error 42501 with a GRANT before the first run", err, l.runs.Load())
	}
	l.primary.SQL(grant)
	testkit.Must(l, <-l.insert(ctx, db, 2))
}

func TestMisorderedManagersAreReported(t *testing.T) {
	l := newLab(t)
	db := l.open(client.Options{Wait: time.Second, Managers: []string{l.managers[1].URL, l.managers[0].URL}})
	testkit.Eventually(t, func() error {
		if err := <-l.insert(t.Context(), db, 1); !strings.Contains(fmt.Sprint(err), "Options.Managers") || !strings.Contains(err.Error(), l.managers[0].URL) {
			return fmt.Errorf("got %v, want an error that names the manager and the option", err)
		}
		return nil
	})
	if s := db.Status(); s.Primary != "" || !strings.Contains(s.Problem, l.standby.Address) {
		t.Errorf("the status is %+v, want no primary and a problem with %s", s, l.standby.Address)
	}
}

func TestStatementNamesTheChangeOfPrimary(t *testing.T) {
	l := newLab(t)
	utf8 := func(cfg *pgxpool.Config) { cfg.ConnConfig.RuntimeParams["client_encoding"] = "UTF8" } // for simple queries
	plainPgx := func(cfg *pgxpool.Config) {
		cfg.ConnConfig.AfterNetConnect, cfg.ConnConfig.BuildFrontend = nil, pgproto3.NewFrontend
	}
	const sleep = "SELECT pg_sleep(600)"
	statements := map[string]func(*pgxpool.Pool) error{
		"Exec":                func(p *pgxpool.Pool) error { _, err := p.Exec(t.Context(), sleep); return err },
		"Exec with arguments": func(p *pgxpool.Pool) error { _, err := p.Exec(t.Context(), "SELECT pg_sleep($1)", 600); return err },
		"QueryRow":            func(p *pgxpool.Pool) error { return p.QueryRow(t.Context(), sleep).Scan(nil) },
		"a simple query": func(p *pgxpool.Pool) error {
			return p.QueryRow(t.Context(), sleep, pgx.QueryExecModeSimpleProtocol).Scan(nil)
		},
		"a batch": func(p *pgxpool.Pool) error {
			return p.SendBatch(t.Context(), &pgx.Batch{QueuedQueries: []*pgx.QueuedQuery{{SQL: sleep}}}).Close()
		},
	}
	var running sync.WaitGroup
	defer running.Wait()
	defer l.managers[1].Set(2, "s")
	for name, run := range statements {
		for _, db := range []*client.Cluster{l.open(client.Options{}, utf8), l.open(client.Options{}, utf8, plainPgx)} {
			running.Go(func() {
				err := run(db.Primary())
				if !errors.Is(err, route.ErrMoved) || !errors.Is(err, net.ErrClosed) || !strings.Contains(err.Error(), l.primary.Address+" is no longer the primary") {
					t.Errorf("%s: got %v, want an error that names the former primary, and matches ErrMoved and net.ErrClosed", name, err)
				}
				if pgconn.SafeToRetry(err) || pgconn.Timeout(err) {
					t.Errorf("%s: the error %v is safe to retry or a timeout, want neither", name, err)
				}
			})
		}
	}
	l.primary.Await("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'", fmt.Sprint(2*len(statements)))
}

// countingConn counts the requests on a connection.
type countingConn struct {
	net.Conn
	writes *atomic.Int32
}

func (c countingConn) Write(b []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(b)
}

func TestTokenCostsNoRoundTripOrTransactionID(t *testing.T) {
	l, ctx := newLab(t, "autovacuum = off"), t.Context()
	var writes atomic.Int32
	db := l.open(client.Options{}, func(cfg *pgxpool.Config) {
		cfg.MaxConns = 1
		cfg.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, network, address)
			return countingConn{c, &writes}, err
		}
	})
	// The sweeper adds to some of the samples, so the smallest one counts.
	var trips, ids []int64
	for previous := int64(0); len(trips) < 20; {
		var id int64
		writes.Store(0)
		testkit.Must(l, db.InTx(ctx, func(tx pgx.Tx) error { return tx.QueryRow(ctx, "SELECT txid_current()").Scan(&id) }))
		trips, ids, previous = append(trips, int64(writes.Load())), append(ids, id-previous), id
	}
	if slices.Min(trips) != 3 || slices.Min(ids) != 1 {
		t.Errorf("transactions with one statement took %v round trips and %v IDs, want 3 and 1", trips, ids)
	}
}
