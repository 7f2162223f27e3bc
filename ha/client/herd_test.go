// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package client_test

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// load is a number of goroutines that insert distinct rows with InTx.
type load struct {
	commits atomic.Int64
	stop    func() // waits for the transactions in progress
}

func (l *lab) startLoad(db *client.Cluster, goroutines int) *load {
	var workers sync.WaitGroup
	var stopped atomic.Bool
	var next atomic.Int64
	running := &load{stop: func() { stopped.Store(true); workers.Wait() }}
	l.Cleanup(running.stop)
	for range goroutines {
		workers.Go(func() {
			for !stopped.Load() {
				n := next.Add(1)
				err := db.InTx(l.Context(), func(tx pgx.Tx) error {
					_, err := tx.Exec(l.Context(), "INSERT INTO t VALUES ($1)", n)
					return err
				})
				if err != nil {
					l.Errorf("transaction %d failed: %v", n, err)
					return
				}
				running.commits.Add(1)
			}
		})
	}
	return running
}

// awaitCommits waits for n more commits.
func (l *lab) awaitCommits(of *load, n int64) {
	l.Helper()
	want := of.commits.Load() + n
	testkit.Must(l, testkit.Retry(time.Minute, time.Millisecond, testkit.Check(func() bool { return of.commits.Load() >= want })))
}

func TestSwitchoverWithALargePool(t *testing.T) {
	const size = 500
	l := newLab(t, "max_connections = 600", "wal_keep_size = 256MB")
	db := l.open(client.Options{}, func(cfg *pgxpool.Config) { cfg.MaxConns = size })
	running := l.startLoad(db, size)
	testkit.Await(t, time.Minute, "a full pool", func() bool { s := db.Primary().Stat(); return s.TotalConns()-s.ConstructingConns() > size*9/10 })
	l.primary.Stop() // the managers still report it, so the pool tries to reconnect
	l.standby.SQL("SELECT pg_promote()")
	start := time.Now()
	l.managers[1].Set(2, "s")
	l.awaitCommits(running, 1)
	t.Logf("the first commit took %v", time.Since(start))
	running.stop()
	t.Logf("all goroutines had committed after %v", time.Since(start))
	if got, want := l.standby.SQL("SELECT count(*) || ' ' || count(DISTINCT n) FROM t"), fmt.Sprintf("%d %[1]d", running.commits.Load()); got != want {
		t.Errorf("the numbers of rows and of distinct rows are %s, want %s", got, want)
	}
}

func TestFewConnectionsProbeADeadPrimary(t *testing.T) {
	const size, probes = 100, 120
	l := newLab(t)
	l.primary.Stop()
	var dials atomic.Int64
	db := l.open(client.Options{}, func(cfg *pgxpool.Config) {
		cfg.MaxConns = size
		cfg.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			dials.Add(1)
			return new(net.Dialer).DialContext(ctx, network, address)
		}
	})
	ctx, cancel := context.WithCancel(t.Context())
	var callers sync.WaitGroup
	defer callers.Wait()
	defer cancel()
	start := time.Now()
	for range size {
		callers.Go(func() { _ = db.Primary().Ping(ctx) }) // fails when it is canceled
	}
	testkit.Await(t, time.Minute, "attempts to connect", func() bool { return dials.Load() >= probes })
	// Four attempts run every 20 ms. A busy machine only lowers the rate.
	if n, elapsed := dials.Load(), time.Since(start); n > 4+int64(elapsed/(5*time.Millisecond)) {
		t.Errorf("the pool made %d attempts in %v, want at most 200 per second", n, elapsed)
	}
}

func TestTokenTableStaysBounded(t *testing.T) {
	const size, rounds = 30, 5
	l := newLab(t, "max_connections = 100", "wal_keep_size = 256MB")
	db := l.open(client.Options{}, func(cfg *pgxpool.Config) { cfg.MaxConns = size })
	running := l.startLoad(db, 4*size) // the deletion has to compete for a connection
	for range rounds {
		l.awaitCommits(running, 500)
		l.primary.SQL("SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()")
		// The tokens of all commits so far must disappear while the load continues.
		l.primary.Await("SELECT count(*) FROM gausskit_commits WHERE applied AND created < '"+l.primary.SQL("SELECT now()::text")+"'", "0")
	}
	running.stop()
	db.Close()
	// Only the token of a commit that got no response and was rolled back remains.
	left, err := strconv.Atoi(l.primary.SQL("SELECT count(*) FROM gausskit_commits"))
	testkit.Must(l, err)
	t.Logf("%d tokens remain of %d commits", left, running.commits.Load())
	if applied := l.primary.SQL("SELECT count(*) FROM gausskit_commits WHERE applied"); applied != "0" || left > size*rounds {
		t.Errorf("%d tokens remain, %s of them committed; want at most %d, and none committed", left, applied, size*rounds)
	}
}
