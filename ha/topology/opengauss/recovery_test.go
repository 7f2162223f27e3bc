// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/testinfra/gausstest"
	"github.com/gausskit/gausskit/internal/testinfra/recoverytest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestMonitorRecovers(t *testing.T) {
	recoverytest.Accept(t, monitored(t, "p", "s1", "s2", "s3"))
}

// After this failover, only the former cascade standby can acknowledge commits.
func TestMonitorPromotesTheOnlyStandby(t *testing.T) {
	l := recoverytest.New(t, monitored(t, "p", "s1", "c1"))
	l.LosePrimary(l.Kill, l.Start)
	l.Settle()
}

func monitored(t *testing.T, names ...string) recoverytest.Cluster {
	l := newLab(t, names...)
	l.expect()
	var sessions sync.Map // by address
	t.Cleanup(func() {
		for _, conn := range sessions.Range {
			conn.(*pgx.Conn).Close(context.Background())
		}
	})
	modes := map[string]string{} // server mode of each killed server
	signal := func(name string) func(string) {
		return func(address string) { l.Sh("kill -%s $(head -n 1 %s/postmaster.pid)", name, l.Name(address)) }
	}
	c := recoverytest.Cluster{
		Driver: l.driver, Freeze: signal("STOP"), Thaw: signal("CONT"),
		Kill: func(address string) {
			mode, err := gausstest.Query(l.ctx(), address, "SELECT lower(replace(local_role, ' ', '_')) FROM pg_stat_get_stream_replications()")
			testkit.Must(l.t, err)
			modes[address] = mode
			l.Kill(address)
		},
		Start: func(address string) { l.Start(l.Name(address), modes[address]) },
		Write: func(ctx context.Context, address string, id int64) error {
			conn, ok := sessions.Load(address)
			if !ok || conn.(*pgx.Conn).IsClosed() {
				fresh, err := gausstest.Connect(ctx, address)
				if err != nil {
					return err
				}
				conn = fresh
				sessions.Store(address, conn)
			}
			_, err := conn.(*pgx.Conn).Exec(ctx, fmt.Sprintf("INSERT INTO app.t VALUES (%d)", id))
			return err
		},
		Rows: func(ctx context.Context, address string) (ids []int64, err error) {
			conn, err := gausstest.Connect(ctx, address)
			if err != nil {
				return nil, err
			}
			defer conn.Close(ctx)
			err = conn.QueryRow(ctx, "SELECT array_agg(n) FROM app.t").Scan(&ids)
			return ids, err
		},
		Tune: recoverytest.Overloaded,
	}
	for _, name := range l.Names {
		c.Addresses = append(c.Addresses, l.Address(name))
	}
	return c
}
