// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gausskit/gausskit/ha/proxy"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/routetest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// reconnect makes clients wait in a proxy until a real server becomes the primary. It returns the sorted
// times from then until each client has committed.
func reconnect(t testing.TB, server *pgtest.Server, clients int, sslmode string) []time.Duration {
	manager := routetest.New(t, "p")
	p, err := proxy.New(proxy.Config{Route: route.Config{Members: []route.Member{{Address: server.Address, Manager: manager.URL}}}})
	testkit.Must(t, err)
	defer p.Close()
	registry := prometheus.NewRegistry()
	testkit.Must(t, registry.Register(p))
	listener := listen(t)
	var workers, serving sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	defer serving.Wait()
	defer cancel()
	serving.Go(func() { _ = p.Serve(ctx, listener, route.Write) }) // the clients report a failure
	cfg, err := pgconn.ParseConfig(fmt.Sprintf("postgres://%s@%s/postgres?sslmode=%s", pgtest.User, listener.Addr(), sslmode))
	testkit.Must(t, err)
	cfg.Password = pgtest.Password
	committed := make([]time.Time, clients)
	for i := range committed {
		workers.Go(func() {
			conn, err := pgconn.ConnectConfig(ctx, cfg.Copy())
			if err == nil {
				err = conn.Exec(ctx, "SELECT txid_current()").Close()
				t.Cleanup(func() { _ = conn.Close(ctx) })
			}
			if committed[i] = time.Now(); err != nil {
				t.Errorf("client %d failed: %v", i, err)
			}
		})
	}
	awaitMetric(t, registry, "waiting_connections", float64(clients))
	start := time.Now()
	manager.Set(1, "p")
	workers.Wait()
	var times []time.Duration
	for _, at := range committed {
		times = append(times, at.Sub(start))
	}
	slices.Sort(times)
	return times
}

func TestWaitingClientsAllLogIn(t *testing.T) {
	t.Parallel()
	server := pgtest.New(t, "max_connections = 100").Primary
	for _, sslmode := range []string{"disable", "prefer"} {
		reconnect(t, server, 30, sslmode)
	}
}

// BenchmarkReconnect prints when the first, the median and the last of 500 waiting clients commit.
func BenchmarkReconnect(b *testing.B) {
	server := pgtest.New(b, "max_connections = 1100").Primary
	for _, sslmode := range []string{"disable", "prefer"} {
		b.Run(sslmode, func(b *testing.B) {
			times := reconnect(b, server, 500, sslmode)
			for unit, i := range map[string]int{"ms/first": 0, "ms/median": 250, "ms/last": 499} {
				b.ReportMetric(float64(times[i].Milliseconds()), unit)
			}
		})
	}
}
