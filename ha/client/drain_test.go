// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/tracelog"
	"golang.org/x/sync/errgroup"

	"github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestPoolTakesPartInAPlannedChange(t *testing.T) {
	const size = 32
	l, ctx := newLab(t, "max_connections = 60"), t.Context()
	traced := map[string]*atomic.Bool{"Acquire": {}, "Release": {}, "BatchClose": {}}
	pool := l.open(client.Options{}, func(cfg *pgxpool.Config) {
		cfg.MaxConns = size
		cfg.ConnConfig.Tracer = &tracelog.TraceLog{LogLevel: tracelog.LogLevelTrace, Logger: tracelog.LoggerFunc(func(_ context.Context, _ tracelog.LogLevel, event string, _ map[string]any) {
			if seen := traced[event]; seen != nil {
				seen.Store(true)
			}
		})}
	}).Primary()
	var open []pgx.Tx
	for range size {
		tx, err := pool.Begin(ctx)
		testkit.Must(l, err)
		open = append(open, tx)
	}
	for _, tx := range open[1:] {
		testkit.Must(l, tx.Commit(ctx))
	}
	write := func(ctx context.Context) error {
		var b pgx.Batch
		b.Queue("INSERT INTO t VALUES (1)")
		return pool.SendBatch(ctx, &b).Close()
	}

	l.managers[0].Announce(route.Change{ID: "a"})
	if n := pool.Stat().TotalConns(); n >= size {
		t.Errorf("the prepared pool still has %d connections", n)
	}
	var writers errgroup.Group
	for range 2 * size {
		writers.Go(func() error { return write(ctx) })
	}
	testkit.Must(l, writers.Wait())

	l.managers[0].Announce(route.Change{ID: "a", Hold: true})
	writers.Go(func() error { return write(ctx) })
	testkit.Must(l, open[0].Commit(ctx))
	soon, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	if err := write(soon); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a write during the hold: %v, want a timeout", err)
	}
	l.managers[0].Set(1, "p")
	testkit.Must(l, writers.Wait())
	for event, seen := range traced {
		if !seen.Load() {
			t.Errorf("the application's tracer missed %s", event)
		}
	}
}
