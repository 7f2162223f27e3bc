// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package clustergen_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gausstest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestOpenGaussRegressions(t *testing.T) { regressions(t, openGaussEngine()) }

func openGaussEngine() engine {
	return engine{
		name: "opengauss", oddities: slices.Concat(ruleOddities(), openGaussOddities()),
		start: func(t *testing.T, l layout) cluster { return startOpenGauss(t, l) },
		cases: []string{
			"most-available tablespace crash",
			"delayed@1 open-transactions reboot",
			"priority-sync cascade switchover",
			"read-only-default@2 never@1 freeze",
			"ustore stall",
			"delayed-synchronous@2 crash",
			"replicas=3 delayed@3 switchover",
		},
	}
}

func openGaussOddities() []oddity {
	do := func(apply func(c *openGaussCluster, server int)) func(cluster, int) func() error {
		return func(c cluster, server int) func() error {
			apply(c.(*openGaussCluster), server)
			return nil
		}
	}
	onPrimary := func(statements ...string) func(cluster, int) func() error {
		return do(func(c *openGaussCluster, _ int) {
			for _, s := range statements {
				c.SQL("p", s)
			}
		})
	}
	delay := do(func(c *openGaussCluster, server int) { c.set(server, "recovery_min_apply_delay", "1h") })
	return []oddity{
		{name: "most-available", lossy: true},
		{name: "remote-apply", excludes: []string{"dead-replica", "delayed", "delayed-synchronous"}},
		{name: "cascade", excludes: []string{"dead-replica"}},
		{name: "failing-archive"},
		{name: "asynchronous-role", lossy: true, apply: onPrimary("ALTER ROLE viewer SET synchronous_commit = off")},
		{name: "ustore"},
		{name: "tablespace", apply: onPrimary("CREATE TABLESPACE space RELATIVE LOCATION 'space'", "ALTER TABLE app.ledger SET TABLESPACE space")},
		{name: "open-transactions", apply: onPrimary("BEGIN; INSERT INTO app.t VALUES (1); PREPARE TRANSACTION 'forgotten'")},
		{name: "exhausted-primary", late: true, apply: exhaust},
		{name: "exhausted-replica", onReplica: true, late: true, apply: exhaust},
		{name: "read-only-default", onReplica: true, apply: do(func(c *openGaussCluster, server int) { c.set(server, "default_transaction_read_only", "on") })},
		{name: "delayed", onReplica: true, unfit: true, silent: true, excludes: []string{"unnamed", "two-acknowledgements"}, apply: delay},
		{name: "delayed-synchronous", onReplica: true, unfit: true, silent: true, blocks: true, apply: delay},
	}
}

// openGaussCluster is a cluster of real openGauss servers.
type openGaussCluster struct {
	*gausstest.Cluster
	*application
	t *testing.T
}

func startOpenGauss(t *testing.T, l layout) *openGaussCluster {
	names := []string{"p"}
	for i := 1; i <= l.replicas; i++ {
		names = append(names, fmt.Sprint("s", i))
	}
	synchronous := slices.Clone(names[1:])
	if server, ok := l.on("delayed"); ok {
		synchronous = slices.Delete(synchronous, server-1, server)
	}
	settings := []string{
		"synchronous_standby_names = '" + syncSetting(l, synchronous) + "'", "wal_receiver_timeout = 6s", "max_prepared_transactions = 2",
		"sync_config_strategy = none_node", // otherwise the primary's file would replace the oddities of the standbys
	}
	for name, lines := range map[string]string{
		"most-available": "most_available_sync = on", "remote-apply": "synchronous_commit = remote_apply", "failing-archive": "archive_mode = on\narchive_command = '/bin/false %p %f'",
	} {
		if l.has(name) {
			settings = append(settings, strings.Split(lines, "\n")...)
		}
	}
	if l.has("cascade") {
		names = append(names, "c1")
	}
	c := &openGaussCluster{t: t, Cluster: gausstest.New(t, settings, names...)}
	c.application = newApplication(t, len(names), c.connect)
	storage := map[bool]string{false: "astore", true: "ustore"}[l.has("ustore")]
	c.SQL("p", "CREATE TABLE app.ledger (id bigint PRIMARY KEY) WITH (storage_type = "+storage+"); GRANT ALL ON app.ledger TO app")
	for server := range names {
		c.await(server, "SELECT count(*) FROM ledger", "0")
	}
	return c
}

func (c *openGaussCluster) await(server int, query, want string) {
	testkit.Eventually(c.t, func() error {
		if got, err := gausstest.Query(c.t.Context(), c.addresses()[server], query); got != want {
			return fmt.Errorf("%s on %s returns %q (%w), want %q", query, c.Names[server], got, err, want)
		}
		return nil
	})
}

func (c *openGaussCluster) set(server int, name, value string) {
	c.Sh(`gs_guc reload -D %s/%s -c "%s='%s'"`, c.Dir, c.Names[server], name, value)
	c.await(server, "SHOW "+name, value)
}

func (c *openGaussCluster) addresses() (all []string) {
	for _, name := range c.Names {
		all = append(all, c.Address(name))
	}
	return all
}

func (c *openGaussCluster) driver() topology.Driver {
	d := opengauss.New(opengauss.Config{Credentials: topology.Credentials{User: "dba", Password: gausstest.Password}, Hosts: c.Hosts})
	c.t.Cleanup(func() { _ = d.Close() }) // cannot fail
	return d
}

func (c *openGaussCluster) connect(ctx context.Context, server int) (*pgx.Conn, error) {
	return gausstest.Connect(ctx, c.addresses()[server])
}

func (c *openGaussCluster) rows(ctx context.Context, server int) (ids []int64, err error) {
	err = c.use(ctx, server, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, "SELECT array_agg(id) FROM ledger").Scan(&ids) })
	return ids, err
}

func (c *openGaussCluster) kill(server int) { c.Kill(c.addresses()[server]) }

func (c *openGaussCluster) restart(server int) {
	c.Start(c.Names[server], gausstest.Mode(c.Names[server]))
}

func (c *openGaussCluster) freeze(server int) {
	c.Sh("kill -STOP $(head -n 1 %s/postmaster.pid)", c.Names[server])
}

func (c *openGaussCluster) thaw(server int) {
	c.Sh("kill -CONT $(head -n 1 %s/postmaster.pid)", c.Names[server])
}

// stall suspends the whole standby, because its WAL receiver is a thread.
func (c *openGaussCluster) stall(server int) (resume func()) {
	c.freeze(server)
	return func() { c.thaw(server) }
}
