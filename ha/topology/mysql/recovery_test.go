// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysql_test

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/gausskit/gausskit/ha/topology/topologytest"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/recoverytest"
)

var (
	faults = flag.Duration("faults", 0, "duration of TestRandomFaults for each flavor; 0 skips it")
	slow   = flag.Bool("slow", false, "give TestRandomFaults the timeouts for an overloaded machine, instead of the defaults")
)

func TestConformance(t *testing.T) {
	eachLong(t, twoReplicasAndCascade(), func(b *bed) {
		lab, id := labOf(b.t, b.Cluster), int64(0)
		c := topologytest.Cluster{
			Driver: lab.Driver, Kill: lab.Kill, Parents: map[string]string{},
			Write: func(ctx context.Context, address string) error {
				id++
				return lab.Write(ctx, address, id)
			},
			Count: func(ctx context.Context, address string) (int, error) {
				rows, err := lab.Rows(ctx, address)
				return len(rows), err
			},
		}
		for _, m := range b.snapshot.Members {
			c.Parents[m.Address] = m.Parent
		}
		topologytest.TestDiscovery(b.t, c)
		topologytest.TestOperations(b.t, c)
	})
}

func labOf(t *testing.T, c *mysqltest.Cluster) recoverytest.Cluster {
	h, clients := &host{Cluster: c}, map[string]*sql.DB{}
	lab := recoverytest.Cluster{
		Driver: h.driver(t),
		Kill:   h.do((*mysqltest.Server).Kill), Freeze: h.do((*mysqltest.Server).Freeze), Thaw: h.do((*mysqltest.Server).Thaw),
		Start: h.do(func(s *mysqltest.Server) { s.Start() }),
		Write: func(ctx context.Context, address string, id int64) error {
			_, err := clients[address].ExecContext(ctx, fmt.Sprintf("INSERT INTO app.ledger VALUES (%d)", id))
			return err
		},
		Rows: func(ctx context.Context, address string) ([]int64, error) { return h.server(address).Rows(ctx) },
	}
	for _, s := range c.Servers {
		lab.Addresses, clients[s.Address] = append(lab.Addresses, s.Address), mysqltest.Open(t, s.Direct, mysqltest.Application)
	}
	return lab
}

// threeReplicas returns options that keep the default heartbeat settings, so the replicas take a
// minute to notice an unresponsive primary.
func threeReplicas() mysqltest.Options {
	return mysqltest.Options{Parents: []int{0, 0, 0}, SlowHeartbeat: true}
}

func TestMonitorRecovers(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, f mysqltest.Flavor) {
		recoverytest.Accept(t, labOf(t, mysqltest.NewCluster(t, f, threeReplicas())))
	})
}

func TestRandomFaults(t *testing.T) {
	if *faults == 0 {
		t.Skip("needs the flag -faults")
	}
	mysqltest.Each(t, func(t *testing.T, f mysqltest.Flavor) {
		lab := labOf(t, mysqltest.NewCluster(t, f, threeReplicas()))
		if *slow {
			lab.Tune = recoverytest.Overloaded
		}
		recoverytest.RandomFaults(t, lab, *faults)
	})
}

// TestMonitorKeepsPrimaryThatOnlyItCannotReach checks that there is no failover if the monitor
// cannot reach the primary but the replicas can still reconnect to it.
func TestMonitorKeepsPrimaryThatOnlyItCannotReach(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, f mysqltest.Flavor) {
		o := threeReplicas()
		o.Proxied = true
		c := mysqltest.NewCluster(t, f, o)
		lab, primary := labOf(t, c), c.Servers[0]
		var idle atomic.Bool
		write := lab.Write
		lab.Write = func(ctx context.Context, address string, id int64) error {
			if idle.Load() {
				return errors.New("idle")
			}
			return write(ctx, address, id)
		}
		l := recoverytest.New(t, lab)
		newest := primary.Value("SELECT MAX(id) FROM information_schema.processlist")
		idle.Store(true)
		primary.Cut(mysqltest.Clients)
		primary.Await("SELECT COUNT(*) FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%' AND time >= 2 AND id > "+newest, "3")
		primary.Cut(mysqltest.Nothing)
		idle.Store(false)
		if now := l.Settle().Primary; now != primary.Address {
			t.Errorf("the primary has changed to %s", now)
		}
	})
}

// TestMonitorAppliesRelayLogsBeforeWrites kills a primary whose last acknowledged writes exist only in
// relay logs.
func TestMonitorAppliesRelayLogsBeforeWrites(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, f mysqltest.Flavor) {
		c := mysqltest.NewCluster(t, f, threeReplicas())
		l, primary := recoverytest.New(t, labOf(t, c)), c.Servers[0]
		for _, s := range c.Servers[1:] {
			s.Exec("STOP REPLICA SQL_THREAD")
		}
		primary.Await("SELECT COUNT(*) > 50 + "+primary.Value(countRows)+" FROM app.ledger", "1")
		l.LosePrimary(l.Kill, l.Start)
		l.Settle()
	})
}
