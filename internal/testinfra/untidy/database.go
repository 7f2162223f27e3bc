// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// Server is a database server that the workload or the oracle connects to.
type Server struct {
	Name string
	DSN  string // libpq keywords for a superuser's connection to the database
}

// Config describes where the database is.
type Config struct {
	// Servers lists every server that may become the primary. The workload writes to each one that
	// is not in recovery, so a second primary shows up as lost rows.
	Servers []Server
	// Tablespace is an empty directory that the server's user owns, under the same path on every
	// host. If it is empty, the database has no tablespace.
	Tablespace string
	// Collation holds the options of CREATE COLLATION; see [CollationFor]. The default needs ICU.
	Collation string
	// Publisher is the server that the database subscribes to. If it is nil, there is no subscription.
	Publisher *Publisher
	// SubscriptionOptions is the WITH list of CREATE SUBSCRIPTION. The default is
	// "synchronous_commit = on", without which a failover loses rows of the publisher.
	SubscriptionOptions string
	// Interval is the time between two writes to the cluster, and between two writes to the
	// publisher. The default is 100 ms.
	Interval time.Duration
}

// Database is the untidy database with the history of its writes. It is safe for concurrent use.
type Database struct {
	cfg       Config
	ledger    ledger
	nextID    atomic.Int64
	compared  atomic.Int64
	cluster   gate // stops the writes to the cluster
	feed      gate // stops the writes to the publisher
	twoPhase  gate // stops new prepared transactions
	orders    gate // stops the writes to the published tables
	documents queue
}

// Create creates the schema "untidy" and its objects on the primary, whose parameters must include
// [Parameters]. The database's encoding must not be SQL_ASCII.
func Create(ctx context.Context, cfg Config, primary Server) (*Database, error) {
	if cfg.Interval == 0 {
		cfg.Interval = 100 * time.Millisecond
	}
	if cfg.SubscriptionOptions == "" {
		cfg.SubscriptionOptions = "synchronous_commit = on"
	}
	d := &Database{cfg: cfg}
	if _, err := primary.Query(ctx, schema(cfg.Tablespace, cmp.Or(cfg.Collation, icuCollation))...); err != nil {
		return nil, fmt.Errorf("untidy: cannot create the schema: %w", err)
	}
	return d, d.Resubscribe(ctx, primary)
}

// Start runs the workload until stop is called or the context ends. stop waits for the clients.
func (d *Database) Start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var group sync.WaitGroup
	for _, s := range d.cfg.Servers {
		group.Go(func() { d.client(ctx, s, &d.cluster, d.writeCluster) })
	}
	if p := d.cfg.Publisher; p != nil {
		group.Go(func() { d.client(ctx, p.Server, &d.feed, d.writeFeed) })
	}
	return func() { cancel(); group.Wait() }
}

// Pause waits for the writes in progress, and stops further writes to the cluster and the publisher
// until resume is called. Pauses can be nested.
func (d *Database) Pause() (resume func()) {
	cluster, feed := d.cluster.close(), d.feed.close()
	return func() { cluster(); feed() }
}

// PausePublisher is like [Database.Pause], but stops only the writes to the publisher.
func (d *Database) PausePublisher() (resume func()) { return d.feed.close() }

// FinishPrepared finishes all prepared transactions, as pg_upgrade requires. The workload prepares no
// new ones until resume is called, which is necessary after an error too.
func (d *Database) FinishPrepared(ctx context.Context, primary Server) (resume func(), err error) {
	resume = d.twoPhase.close()
	defer d.cluster.close()()
	conn, err := primary.connect(ctx)
	if err != nil {
		return resume, err
	}
	defer conn.Close(ctx)
	return resume, d.finishTransfers(ctx, conn, primary, 0)
}

func (s Server) connect(ctx context.Context) (*pgconn.PgConn, error) {
	conn, err := pgconn.Connect(ctx, "connect_timeout=5 client_encoding=UTF8 application_name=untidy "+s.DSN)
	if err != nil {
		return nil, fmt.Errorf("cannot connect to %s: %w", s.Name, err)
	}
	return conn, nil
}

// Query runs statements one by one on a new connection, and returns the first value of the last
// result, or "" if it has no rows.
func (s Server) Query(ctx context.Context, statements ...string) (string, error) {
	conn, err := s.connect(ctx)
	if err != nil {
		return "", err
	}
	var rows [][]string
	for _, statement := range statements {
		if rows, err = query(ctx, conn, statement); err != nil {
			return "", errors.Join(fmt.Errorf("on %s: %w", s.Name, err), conn.Close(ctx))
		}
	}
	return first(rows), conn.Close(ctx)
}

// query sends SQL text in one message, and returns the rows of its last statement.
func query(ctx context.Context, conn *pgconn.PgConn, sql string) ([][]string, error) {
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil || len(results) == 0 {
		return nil, err
	}
	var rows [][]string
	for _, values := range results[len(results)-1].Rows {
		row := make([]string, len(values))
		for i, value := range values {
			row[i] = string(value)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func first(rows [][]string) string {
	if len(rows) == 0 {
		return ""
	}
	return rows[0][0]
}

// gate lets any number of callers stop an activity.
type gate struct {
	closed atomic.Int32
	active sync.RWMutex
}

// close waits for the calls of pass that are in progress.
func (g *gate) close() (open func()) {
	g.active.Lock()
	defer g.active.Unlock()
	g.closed.Add(1)
	return sync.OnceFunc(func() { g.closed.Add(-1) })
}

// pass runs f unless the gate is closed.
func (g *gate) pass(f func() error) error {
	g.active.RLock()
	defer g.active.RUnlock()
	if g.closed.Load() > 0 {
		return nil
	}
	return f()
}
