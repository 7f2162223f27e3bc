// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package postgres_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestDeadServersAreReported(t *testing.T) {
	l := newLab(t)
	p := l.Primary
	l.discover(p)
	l.expect("no-replicas p")
	p.Kill()
	l.expect("dead-primary-without-replicas p")
	p.Start()

	s1, s2 := l.Standby("s1", p), l.Standby("s2", p)
	c1 := l.Standby("c1", s1)
	l.discover(c1)
	l.expect()
	s1.Freeze()
	l.expect("unreachable-intermediate s1")
	s1.Kill()
	l.expect("dead-intermediate s1", "inactive-slot p")
	s2.Kill()
	l.expect("dead-intermediate s1", "dead-replica s2", "no-replica-replicating p", "inactive-slot p")
	p.Kill()
	l.expect("dead-intermediate s1", "dead-replica s2", "dead-primary-and-replicas p")
	s1.Start()
	l.expect("dead-replica s2", "dead-primary-and-some-replicas p")
	s2.Start()
	l.expect("dead-primary p")

	// Even without a previous snapshot, discovery finds the primary through the standbys'
	// configuration.
	l.discover(c1)
	l.expect("dead-primary p")
}

func TestSilentPrimaryIsDeadOnlyWhenReplicasAgree(t *testing.T) {
	l := newLab(t, "wal_receiver_timeout = 1h")
	p, s1, s2 := l.Primary, l.Standby("s1", l.Primary), l.Standby("s2", l.Primary)
	l.discover(p)
	l.expect()
	p.Freeze()
	l.expect("unreachable-primary p")
	s1.Set("wal_receiver_timeout", "1s")
	s1.Await("SELECT count(*) FROM pg_stat_wal_receiver WHERE status = 'streaming'", "0")
	l.expect("unreachable-primary p", "replica-not-receiving s1")
	s2.Set("wal_receiver_timeout", "1s")
	l.expect("dead-primary p")

	s1.SQL("SELECT pg_promote()")
	l.expect("dead-former-primary p", "replica-not-receiving s2")
}

func TestReplicationProblemsAreReported(t *testing.T) {
	l := newLab(t)
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	c1 := l.Standby("c1", s1)
	l.discover(p)
	l.expect()

	c1.SQL("SELECT pg_wal_replay_pause()")
	l.expect("replica-not-applying c1")
	c1.SQL("SELECT pg_wal_replay_resume()")
	c1.Set("primary_slot_name", "missing")
	l.expect("replica-not-receiving c1", "broken-cascade s1", "inactive-slot s1")
	c1.Set("primary_slot_name", "c1")

	// A query that holds a lock blocks replay.
	c1.Set("max_standby_streaming_delay", "-1")
	reader, err := c1.Connect(l.ctx())
	testkit.Must(l.t, err)
	_, err = reader.Exec(l.ctx(), "BEGIN; SELECT * FROM t")
	testkit.Must(l.t, err)
	p.SQL("TRUNCATE t", "INSERT INTO t SELECT generate_series(1, 50000)")
	l.limits = topology.Thresholds{Lag: time.Millisecond}
	l.expect("replica-lagging c1", "replica-hindered c1")
	testkit.Must(l.t, reader.Close(l.ctx()))
	l.limits = topology.Thresholds{}

	p.SQL("ALTER ROLE postgres IN DATABASE template1 SET synchronous_commit = off")
	p.Set("synchronous_standby_names", "2 (s1, s2)")
	l.expect("commits-blocked p", "sync-not-strict p")
	p.Set("synchronous_standby_names", "")

	p.Set("default_transaction_read_only", "on")
	c1.Set("synchronous_commit", "local")
	l.expect("read-only-primary p", "configuration-drift c1")
	p.Set("default_transaction_read_only", "off")
	c1.Set("synchronous_commit", "on")

	s1.Set("primary_slot_name", "missing")
	l.expect("replica-not-receiving s1", "no-replica-replicating p", "inactive-slot p")
	p.Set("wal_keep_size", "0")
	p.SQL("SELECT pg_drop_replication_slot('s1')")
	for range 3 {
		p.SQL("INSERT INTO t VALUES (1)", "SELECT pg_switch_wal()", "CHECKPOINT")
	}
	l.expect("log-purged s1", "no-replica-replicating p")

	s1.Set("primary_conninfo", "")
	s1.Await("SHOW primary_conninfo", "")
	l.discover(c1)
	l.expect("no-primary "+l.Server(l.snapshot.Members[0].Address).Name, "replica-not-receiving s1")
}

func TestArchiveAndUnavailableServers(t *testing.T) {
	l := newLab(t, "archive_mode = on", "archive_command = 'false'", "superuser_reserved_connections = 0")
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	p.SQL("INSERT INTO t VALUES (1)", "SELECT pg_switch_wal()")
	l.discover(p)
	l.expect("archive-failing p")

	s1.Stop()
	s1.Configure("hot_standby = off")
	s1.Start()
	l.expect("archive-failing p", "unavailable-member s1")

	// A smart shutdown rejects new connections while it waits for this session to end.
	session, err := p.Connect(l.ctx())
	testkit.Must(l.t, err)
	defer session.Close(l.ctx())
	testkit.Must(l.t, l.driver.Close())
	l.Run("pg_ctl", "stop", "-D", p.DataDir, "-m", "smart", "-W")
	l.expect("unavailable-primary p", "unavailable-member s1")
}

func TestAccessProblemsAreReported(t *testing.T) {
	l := newLab(t)
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	p.SQL("CREATE ROLE viewer LOGIN PASSWORD 'v'")
	s1.Await("SELECT count(*) FROM pg_roles WHERE rolname = 'viewer'", "1")

	l.login(topology.Credentials{User: "viewer", Password: "wrong"})
	if _, err := l.driver.Probe(l.ctx(), p.Address); topology.FailureOf(err) != topology.Denied || strings.Contains(err.Error(), "wrong") {
		t.Errorf("wrong password: %s: %v", topology.FailureOf(err), err)
	}
	l.login(topology.Credentials{User: "viewer", Password: "v"})
	for _, s := range []*pgtest.Server{p, s1} {
		l.discover(s)
		if evidence := l.expect("missing-rights " + s.Name)[0].Evidence; !strings.Contains(evidence, `GRANT pg_monitor TO "viewer"`) {
			t.Errorf("evidence: %s; want the grant of pg_monitor", evidence)
		}
	}
	p.SQL("GRANT pg_monitor TO viewer")
	l.expect()
	if len(l.snapshot.Members) != 2 {
		t.Errorf("pg_monitor finds %d members", len(l.snapshot.Members))
	}
	if _, err := l.driver.Detach(l.ctx(), l.member(s1)); err == nil || !strings.Contains(err.Error(), "not a superuser") {
		t.Errorf("Detach without rights: %v; want an error with \"not a superuser\"", err)
	}

	p.SQL("ALTER ROLE viewer PASSWORD 'changed'")
	testkit.Must(l.t, l.driver.Close())
	l.expect("login-denied p", "login-denied s1")
	l.login(l.Credentials())

	discover := func(c *topology.Collector, addresses ...string) {
		var err error
		c.Drivers, c.Timeout = []topology.Driver{l.driver}, time.Minute
		l.collector = c
		l.snapshot, err = c.Discover(l.ctx(), addresses...)
		testkit.Must(l.t, err)
	}
	discover(&topology.Collector{Networks: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}}, s1.Address)
	l.expect("address-not-allowed p")
	discover(&topology.Collector{}, p.Address)
	l.expect("replica-not-found p")
	unknown := strings.Repeat("x", 64) + ".invalid:5432" // too long for DNS, so no query is sent
	discover(&topology.Collector{}, s1.Address, unknown)
	l.expect("unresolved-host " + unknown)
	other := pgtest.New(t).Primary
	discover(&topology.Collector{}, s1.Address, other.Address)
	l.expect("foreign-server " + other.Address)

	// A server that is reachable at two addresses must appear as a single member.
	alias := strings.Replace(p.Address, "127.0.0.1", "LocalHost", 1)
	discover(&topology.Collector{}, alias, s1.Address)
	l.expect()
	if m := l.member(p); len(l.snapshot.Members) != 2 || m.Address != p.Address || len(m.Aliases) != 1 {
		t.Errorf("members: %+v; want two, and one alias of the primary", l.snapshot.Members)
	}
}

// TestManagersAreRecognized runs no real HA managers. It reproduces the traces that each one leaves
// on a server.
func TestManagersAreRecognized(t *testing.T) {
	l := newLab(t)
	for name, want := range map[string]topology.Manager{"Patroni heartbeat": topology.Patroni, "gausskit:manager": topology.Gausskit, "psql": ""} {
		session, err := l.Primary.Connect(l.ctx())
		testkit.Must(l.t, err)
		_, err = session.Exec(l.ctx(), "SET application_name = '"+name+"'")
		testkit.Must(l.t, err)
		if l.discover(l.Primary); l.snapshot.Manager != want {
			t.Errorf("with session %q the manager is %q, want %q", name, l.snapshot.Manager, want)
		}
		testkit.Must(l.t, session.Close(l.ctx()))
		l.Primary.Await("SELECT count(*) FROM pg_stat_activity WHERE application_name = '"+name+"'", "0")
	}
}
