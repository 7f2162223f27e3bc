// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package monitor_test

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/postgres"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/monitortest"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/recoverytest"
)

var (
	faults = flag.Duration("faults", 0, "duration of TestRandomFaults; 0 skips it")
	slow   = flag.Bool("slow", false, "give TestRandomFaults the timeouts for an overloaded machine, instead of the defaults")
)

// postgresCluster starts a cluster with PostgreSQL's default timeouts, so its standbys take a
// minute to notice an unresponsive primary.
func postgresCluster(t *testing.T) (*pgtest.Cluster, recoverytest.Cluster) {
	c := pgtest.New(t, "wal_log_hints = on", "wal_keep_size = 256MB", "wal_retrieve_retry_interval = 5s")
	c.Primary.SQL("CREATE TABLE writes (id bigint PRIMARY KEY)")
	for _, name := range []string{"a", "b", "c"} {
		c.Standby(name, c.Primary)
	}
	c.Primary.Set("synchronous_standby_names", "ANY 1 (p, a, b, c)")
	c.Primary.Await("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'", "3")
	driver := postgres.New(postgres.Config{Credentials: c.Credentials(), Hosts: c.Hosts()})
	var sessions sync.Map // by address
	t.Cleanup(func() {
		for _, conn := range sessions.Range {
			conn.(*pgx.Conn).Close(context.Background())
		}
		driver.Close()
	})
	lab := recoverytest.Cluster{
		Driver: driver,
		Kill:   func(address string) { c.Server(address).Kill() },
		Start:  func(address string) { c.Server(address).Start() },
		Freeze: func(address string) { c.Server(address).Freeze() },
		Thaw:   func(address string) { c.Server(address).Thaw() },
		Write: func(ctx context.Context, address string, id int64) error {
			conn, ok := sessions.Load(address)
			if !ok || conn.(*pgx.Conn).IsClosed() {
				fresh, err := c.Server(address).Connect(ctx)
				if err != nil {
					return err
				}
				conn = fresh
				sessions.Store(address, conn)
			}
			_, err := conn.(*pgx.Conn).Exec(ctx, "INSERT INTO writes VALUES ($1)", id)
			return err
		},
		Rows: func(ctx context.Context, address string) (ids []int64, err error) {
			conn, err := c.Server(address).Connect(ctx)
			if err != nil {
				return nil, err
			}
			defer conn.Close(ctx)
			err = conn.QueryRow(ctx, "SELECT array_agg(id) FROM writes").Scan(&ids)
			return ids, err
		},
	}
	for _, s := range c.Servers {
		lab.Addresses = append(lab.Addresses, s.Address)
	}
	return c, lab
}

func TestRecoversPostgreSQL(t *testing.T) {
	_, lab := postgresCluster(t)
	lab.Tune = recoverytest.Overloaded
	recoverytest.Accept(t, lab)
}

// A supervisor restarts the old primary while no monitor is running, so only a stored fence can keep
// it from acknowledging writes.
func TestAsynchronousPostgreSQLPrimaryRestartsFenced(t *testing.T) {
	c := pgtest.New(t)
	p, s1 := c.Primary, c.Standby("s1", c.Primary)
	p.SQL("CREATE TABLE t (n int)")
	t.Run("failover", func(t *testing.T) {
		driver := postgres.New(postgres.Config{Credentials: c.Credentials(), Hosts: c.Hosts()})
		t.Cleanup(func() { _ = driver.Close() }) // only closes connections
		settings := monitor.Settings{Clusters: []monitor.ClusterSettings{{Name: "db", Seeds: []string{p.Address, s1.Address}, Recover: true}}}
		m := monitortest.Start(t, monitor.Config{Settings: settings, Drivers: []topology.Driver{driver}})
		monitortest.AwaitCluster(t, m, "db", "a prediction with a lasting fence", func(v monitor.Cluster) bool {
			return v.Up == 2 && v.Failover != nil && v.Failover.Refusal == "" && !v.Failover.Unfenced
		})
		p.Kill()
		monitortest.AwaitCluster(t, m, "db", "the failover", func(v monitor.Cluster) bool { return v.Primary == s1.Address && v.Running == nil })
	})
	p.Start()
	if _, err := p.Try(t.Context(), "INSERT INTO t VALUES (1)"); err == nil {
		t.Error("the former primary acknowledged a write after its restart")
	}
}

// The standby can no longer log in, and misses more than 2 MB of WAL.
func TestLossLimitOnPostgreSQL(t *testing.T) {
	c := pgtest.New(t)
	p, s1 := c.Primary, c.Standby("s1", c.Primary)
	p.SQL("CREATE TABLE t AS SELECT 1 AS n")
	s1.Await("SELECT count(*) FROM t", "1")
	driver := postgres.New(postgres.Config{Credentials: c.Credentials(), Hosts: c.Hosts()})
	t.Cleanup(func() { _ = driver.Close() }) // only closes connections
	m := monitortest.Start(t, monitor.Config{Drivers: []topology.Driver{driver}, Settings: monitor.Settings{Clusters: []monitor.ClusterSettings{
		{Name: "db", Seeds: []string{p.Address, s1.Address}, Recover: true, MaxLoss: recovery.LossLimit{Time: time.Hour}},
	}}})
	refusal := func(v monitor.Cluster) string { return cmp.Or(v.Failover, &recovery.Plan{Refusal: "no plan"}).Refusal }
	monitortest.AwaitCluster(t, m, "db", "a possible failover", func(v monitor.Cluster) bool { return v.Up == 2 && refusal(v) == "" })

	s1.Set("primary_conninfo", s1.SQL("SHOW primary_conninfo")+" password=changed")
	p.Await("SELECT count(*) FROM pg_stat_replication", "0")
	p.SQL("INSERT INTO t SELECT generate_series(1, 40000)")
	monitortest.AwaitCluster(t, m, "db", "the announcement of a refusal", func(v monitor.Cluster) bool {
		announced := slices.ContainsFunc(v.Problems, func(p topology.Problem) bool { return p.Code == topology.FailoverBlocked })
		return announced && strings.Contains(refusal(v), "maxLoss.bytes")
	})
	p.Kill()
	monitortest.AwaitCluster(t, m, "db", "the refusal", func(v monitor.Cluster) bool { return strings.Contains(v.Blocked, "maxLoss.bytes") })

	client, request := m.As("dba"), recovery.Request{Operation: recovery.Failover}
	if _, err := client.Start(t.Context(), "db", request, ""); !errors.Is(err, monitor.ErrRefused) {
		t.Fatalf("a failover without force returned %v, want a refusal", err)
	}
	if got := s1.SQL("SELECT pg_is_in_recovery()"); got != "t" {
		t.Fatal("the standby was promoted without force")
	}
	request.Force = true
	id, err := client.Start(t.Context(), "db", request, "")
	if err != nil {
		t.Fatal(err)
	}
	record, err := client.Await(t.Context(), id, nil)
	if err != nil || record.Outcome != recovery.Done || !strings.Contains(strings.Join(record.Plan.Risks, " "), "lacks at least") {
		t.Fatalf("the forced failover returned %+v (%v), want a success that states the loss", record, err)
	}
	s1.Await("SELECT count(*) FROM t WHERE NOT pg_is_in_recovery()", "1")
}

func TestRandomFaults(t *testing.T) {
	if *faults == 0 {
		t.Skip("needs the flag -faults")
	}
	_, lab := postgresCluster(t)
	if *slow {
		lab.Tune = recoverytest.Overloaded
	}
	recoverytest.RandomFaults(t, lab, *faults)
}
