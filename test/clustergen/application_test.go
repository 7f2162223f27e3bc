// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package clustergen_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// application has one session on each server of PostgreSQL or openGauss.
type application struct {
	test     *testing.T
	open     func(ctx context.Context, server int) (*pgx.Conn, error)
	sessions []session
}

type session struct {
	mu   sync.Mutex
	conn *pgx.Conn
}

func newApplication(t *testing.T, servers int, open func(context.Context, int) (*pgx.Conn, error)) *application {
	a := &application{test: t, open: open, sessions: make([]session, servers)}
	t.Cleanup(func() {
		for i := range a.sessions {
			if conn := a.sessions[i].conn; conn != nil {
				conn.Close(context.Background())
			}
		}
	})
	return a
}

// use calls a function with a server's session, which it opens if necessary.
func (a *application) use(ctx context.Context, server int, do func(*pgx.Conn) error) (err error) {
	s := &a.sessions[server]
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conn == nil || s.conn.IsClosed() {
		if s.conn, err = a.open(ctx, server); err != nil {
			return err
		}
	}
	return do(s.conn)
}

func (a *application) write(ctx context.Context, server int, id int64) error {
	return a.use(ctx, server, func(conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, fmt.Sprintf("INSERT INTO ledger VALUES (%d)", id))
		return err
	})
}

// takeConnections takes all ordinary connections of a server, after the application's own.
func (a *application) takeConnections(server int) {
	ctx := a.test.Context()
	testkit.Must(a.test, a.use(ctx, server, func(*pgx.Conn) error { return nil }))
	for {
		conn, err := a.open(ctx, server)
		if err != nil {
			return
		}
		a.test.Cleanup(func() { conn.Close(context.Background()) })
	}
}

// exhaust is an [oddity.apply] for the clusters that embed an application.
func exhaust(c cluster, server int) func() error {
	c.(interface{ takeConnections(int) }).takeConnections(server)
	return nil
}
