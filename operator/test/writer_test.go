// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
)

// writer inserts a row every 10 ms, and measures the gaps between acknowledgements. A Service does not
// close connections to a lost node, so while no write succeeds, the writer opens another connection every 50 ms.
type writer struct {
	*rowtest.Group
	connect func(context.Context) (*pgx.Conn, error)
	table   string
	pace    time.Duration
	stop    func()

	leader  atomic.Pointer[pgx.Conn] // the connection that continues when several succeed
	refusal atomic.Pointer[error]    // of the latest failed login
}

func dial(dsn func() string, parallel int) func(context.Context) (*pgx.Conn, error) {
	// A lost node does not answer at all. Logins are limited, so that a slow machine is not flooded with them.
	logins := make(chan struct{}, parallel)
	return func(ctx context.Context) (*pgx.Conn, error) {
		cfg, err := pgx.ParseConfig(dsn())
		if err != nil {
			return nil, err
		}
		admitted := false
		cfg.ConnectTimeout, cfg.DialFunc = 0, func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := (&net.Dialer{Timeout: 200 * time.Millisecond}).DialContext(ctx, network, address)
			if err != nil || admitted {
				return conn, err
			}
			select {
			case logins <- struct{}{}:
				admitted = true
				return conn, nil
			default:
				return nil, errors.Join(errors.New("other logins are in progress"), conn.Close())
			}
		}
		defer func() {
			if admitted {
				<-logins
			}
		}()
		if err := gausspgx.Configure(&cfg.Config, gausspgx.Options{}); err != nil {
			return nil, err
		}
		return pgx.ConnectConfig(ctx, cfg)
	}
}

// write creates a table, and writes to it until the test ends or stop is called.
func (s *site) write(table string, dsn func() string) *writer {
	s.Helper()
	w := &writer{Group: rowtest.NewGroup(s.Context()), connect: dial(dsn, 3), table: table, pace: 10 * time.Millisecond}
	if s.slow || s.gentle {
		w.connect, w.pace = dial(dsn, 1), 200*time.Millisecond
	}
	s.await(time.Minute, func() error {
		_, err := ask(s.Context(), dsn(), "CREATE TABLE IF NOT EXISTS "+table+" (id bigint PRIMARY KEY)")
		return err
	})
	ctx, cancel := context.WithCancel(context.Background())
	var sessions sync.WaitGroup
	sessions.Go(func() {
		tick := time.NewTicker(5 * w.pace)
		defer tick.Stop()
		for ctx.Err() == nil {
			<-tick.C
			if w.Silence() > 10*w.pace {
				sessions.Go(func() { w.session(ctx) })
			}
		}
	})
	w.stop = func() {
		cancel()
		sessions.Wait()
		w.Stop()
	}
	s.Cleanup(w.stop)
	w.awaitWrite(s, time.Minute)
	w.Gap()
	return w
}

func (w *writer) session(ctx context.Context) {
	timeout := 3*time.Second + 20*w.pace
	limited, cancel := context.WithTimeout(ctx, timeout)
	conn, err := w.connect(limited)
	cancel()
	if err != nil {
		w.refusal.Store(&err)
		return
	}
	defer conn.Close(limited)
	defer w.leader.CompareAndSwap(conn, nil)
	insert := func(ctx context.Context, n int64) error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		_, err := conn.Exec(ctx, fmt.Sprintf("INSERT INTO %s VALUES (%d)", w.table, n))
		if err == nil && (w.leader.Load() == nil || w.Silence() > 10*w.pace) {
			w.leader.Store(conn)
		}
		return err
	}
	for pace := time.Tick(w.pace); ctx.Err() == nil; <-pace {
		err := w.Write(ctx, insert)
		if err != nil || w.leader.Load() != conn {
			return
		}
	}
}

// awaitWrite waits for a write that begins after the call.
func (w *writer) awaitWrite(s *site, timeout time.Duration) {
	s.Helper()
	after := w.Number()
	s.await(timeout, func() error {
		acks := w.Snapshot()
		if len(acks) > 0 && acks[len(acks)-1].N > after {
			return nil
		}
		if refusal := w.refusal.Load(); refusal != nil {
			return fmt.Errorf("no write to %s succeeds: %v; the latest failed login: %v", w.table, w.Err(), *refusal)
		}
		return fmt.Errorf("no write to %s succeeds: %v", w.table, w.Err())
	})
}

// lost returns an error if a server lacks one of the given rows.
func (w *writer) lost(ctx context.Context, dsn string, want []int64) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	conn, err := gausspgx.Connect(ctx, dsn)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	rows, _ := conn.Query(ctx, "SELECT id FROM "+w.table+" ORDER BY id") // CollectRows returns the error
	got, err := pgx.CollectRows(rows, pgx.RowTo[int64])
	missing := rowtest.Absent(want, got)
	if err == nil && len(missing) > 0 {
		err = fmt.Errorf("%s lacks %d of %d acknowledged rows, such as %d", conn.Config().Host, len(missing), len(want), missing[0])
	}
	return err
}

// ask runs a statement on a new connection, and returns its first value.
func ask(ctx context.Context, dsn, sql string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	conn, err := gausspgx.Connect(ctx, dsn)
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	results, err := conn.PgConn().Exec(ctx, sql).ReadAll()
	if err != nil || len(results[len(results)-1].Rows) == 0 {
		return "", err
	}
	return string(results[len(results)-1].Rows[0][0]), nil
}
