// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package clustergen_test

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

func TestPostgreSQLRegressions(t *testing.T) { regressions(t, postgresEngine()) }

func postgresEngine() engine {
	return engine{
		name: "postgresql", oddities: postgresOddities(),
		start: func(t *testing.T, l layout) cluster { return startPostgres(t, l) },
		cases: []string{
			"replicas=1 asynchronous wrong-password@1 crash",
			"replicas=3 wrong-password@3 reboot",
			"patroni-settings crash",
			"replicas=3 delayed@1 freeze",
			"paused@2 stall",
			"removed-wal@2 reboot",
			"blocked-replay@1 crash",
			"blocked-replay@1 never@2 crash",
			"one-sync-standby fixed-timeline@1 preferred@2 switchover",
			"command-line-sync tablespace switchover",
			"replicas=3 unnamed client-certificates removed-wal@1 reboot",
		},
	}
}

// postgresCluster is a cluster of PostgreSQL servers, each with its own replication login.
type postgresCluster struct {
	*pgtest.Cluster
	t *testing.T
	*application
	lastID int
}

func startPostgres(t *testing.T, l layout) *postgresCluster {
	c := &postgresCluster{t: t, Cluster: pgtest.New(t, "max_prepared_transactions = 2")}
	p := c.Primary
	p.SQL("CREATE ROLE app LOGIN PASSWORD $$"+pgtest.Password+"$$", "CREATE TABLE ledger (id bigint PRIMARY KEY); CREATE TABLE other (); GRANT ALL ON ledger TO app")
	if l.has("tablespace") {
		p.Tablespace()
		p.SQL("ALTER TABLE ledger SET TABLESPACE space")
	}
	var names []string
	for i := 1; i <= l.replicas; i++ {
		names = append(names, c.addStandby(l, fmt.Sprint("s", i), p))
	}
	if l.has("cascade") {
		c.addStandby(l, "c1", c.Servers[1])
	}
	c.application = newApplication(t, len(c.Servers), c.connect)
	setting := syncSetting(l, names)
	for _, s := range c.Servers {
		if l.has("unnamed") {
			c.restartWith(s, "cluster_name = ''")
		}
		if l.has("command-line-sync") {
			s.Options = "-c synchronous_standby_names='" + setting + "'"
			c.restartWith(s)
		}
	}
	p.Set("synchronous_standby_names", setting)
	c.awaitStreams()
	return c
}

func (c *postgresCluster) addStandby(l layout, name string, parent *pgtest.Server) string {
	user := "repl_" + name
	c.Primary.SQL("CREATE ROLE " + user + " LOGIN REPLICATION PASSWORD $$" + pgtest.Password + "$$")
	parent.Await("SELECT count(*) FROM pg_roles WHERE rolname = '"+user+"'", "1")
	options := []string{"-U", user}
	if l.has("wal-link") {
		options = append(options, "--waldir", c.Primary.DataDir+"-wal-"+name)
	}
	c.StandbyWith(name, parent, options)
	return name
}

func syncSetting(l layout, names []string) string {
	list := strings.Join(names, ", ")
	switch {
	case l.has("asynchronous"):
		return ""
	case l.has("unnamed"):
		return "ANY 1 (*)"
	case l.has("priority-sync"):
		return "FIRST 1 (" + list + ")"
	case l.has("one-sync-standby"):
		return names[0]
	case l.has("two-acknowledgements"):
		return "ANY 2 (" + list + ")"
	case l.has("stale-name"):
		return "ANY 1 (retired, " + list + ")"
	}
	return "ANY 1 (p, " + list + ")"
}

func (c *postgresCluster) awaitStreams() {
	for _, s := range c.Servers[1:] {
		s.Await("SELECT status FROM pg_stat_wal_receiver", "streaming")
	}
}

func (c *postgresCluster) restartWith(s *pgtest.Server, settings ...string) {
	s.Stop()
	s.Configure(settings...)
	s.Start()
}

// relink appends options to a standby's primary_conninfo, and waits until it streams with them.
func (c *postgresCluster) relink(s *pgtest.Server, options string) {
	old := s.SQL("SELECT coalesce(max(pid), 0) FROM pg_stat_wal_receiver")
	s.Set("primary_conninfo", s.SQL("SHOW primary_conninfo")+" "+options)
	s.Await("SELECT status FROM pg_stat_wal_receiver WHERE pid <> "+old, "streaming")
}

// insert commits a row on the primary that the client does not use, without waiting for a standby.
func (c *postgresCluster) insert(further ...string) {
	c.lastID--
	c.Primary.SQL(append([]string{"SET synchronous_commit = local", fmt.Sprintf("INSERT INTO ledger VALUES (%d)", c.lastID)}, further...)...)
}

// hold runs a statement in a session that stays open.
func (c *postgresCluster) hold(s *pgtest.Server, statement string) {
	conn, err := s.Connect(c.t.Context())
	testkit.Must(c.t, err)
	c.t.Cleanup(func() { conn.Close(context.Background()) })
	_, err = conn.Exec(c.t.Context(), statement)
	testkit.Must(c.t, err)
}

// keeps returns a check that a query on a standby still has its present result.
func (c *postgresCluster) keeps(s *pgtest.Server, query string) func() error {
	want := s.SQL(query)
	return func() error {
		if got, err := s.Try(c.t.Context(), query); got != want {
			return fmt.Errorf("%s on %s returns %q (%w), want %q", query, s.Name, got, err, want)
		}
		return nil
	}
}

func (c *postgresCluster) requireCertificates() {
	dir := c.Primary.DataDir + "-tls"
	c.Mkdir(dir)
	untidy.NewTLS(c.t, dir, []string{"127.0.0.1"}, "repl")
	for _, s := range c.Servers {
		s.Configure("ssl = on", "ssl_ca_file = '"+dir+"/ca.crt'", "ssl_cert_file = '"+dir+"/server.crt'", "ssl_key_file = '"+dir+"/server.key'")
		const rules = "host all all 127.0.0.1/32 scram-sha-256\nhostssl replication all 127.0.0.1/32 scram-sha-256 clientcert=verify-ca\n"
		testkit.Must(c.t, os.WriteFile(s.DataDir+"/pg_hba.conf", []byte(rules), 0o600))
		s.SQL("SELECT pg_reload_conf()")
	}
	for _, s := range c.Servers[1:] {
		c.relink(s, fmt.Sprintf("sslmode=verify-full sslrootcert=%s/ca.crt sslcert=%[1]s/user-repl.crt sslkey=%[1]s/user-repl.key", dir))
	}
}

func (c *postgresCluster) addresses() (all []string) {
	for _, s := range c.Servers {
		all = append(all, s.Address)
	}
	return all
}

func (c *postgresCluster) driver() topology.Driver {
	d := postgres.New(postgres.Config{Credentials: c.Credentials(), Hosts: topology.Hosts{Executor: c.Hosts().Executor}})
	c.t.Cleanup(func() { _ = d.Close() }) // cannot fail
	return d
}

func (c *postgresCluster) connect(ctx context.Context, server int) (*pgx.Conn, error) {
	cfg, err := pgx.ParseConfig("postgres://app@" + c.Servers[server].Address + "/postgres?sslmode=disable")
	if err != nil {
		return nil, err
	}
	cfg.Password = pgtest.Password
	return pgx.ConnectConfig(ctx, cfg)
}

func (c *postgresCluster) rows(ctx context.Context, server int) (ids []int64, err error) {
	conn, err := c.Servers[server].Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	err = conn.QueryRow(ctx, "SELECT array_agg(id) FROM ledger").Scan(&ids)
	return ids, err
}

func (c *postgresCluster) kill(server int) { c.Servers[server].Kill() }

func (c *postgresCluster) restart(server int) { c.Servers[server].Start() }

func (c *postgresCluster) freeze(server int) { c.Servers[server].Freeze() }

func (c *postgresCluster) thaw(server int) { c.Servers[server].Thaw() }

// stall suspends the standby's WAL sender, which then dies with the primary.
func (c *postgresCluster) stall(server int) (resume func()) {
	pid, err := strconv.Atoi(c.Primary.SQL("SELECT pid FROM pg_stat_replication WHERE usename = 'repl_" + c.Servers[server].Name + "'"))
	testkit.Must(c.t, err)
	testkit.Eventually(c.t, func() error { // try again if the sender was holding a lock
		testkit.Freeze(c.t, pid)
		ctx, cancel := context.WithTimeout(c.t.Context(), time.Second)
		defer cancel()
		_, err := c.Primary.Try(ctx, "SELECT * FROM pg_stat_replication, pg_replication_slots")
		if err != nil {
			testkit.Must(c.t, syscall.Kill(pid, syscall.SIGCONT))
		}
		return err
	})
	return func() {}
}
