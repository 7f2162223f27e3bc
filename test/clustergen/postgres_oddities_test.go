// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package clustergen_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

// onPostgres adapts a function to [oddity.apply].
func onPostgres(apply func(c *postgresCluster, s *pgtest.Server) func() error) func(cluster, int) func() error {
	return func(c cluster, i int) func() error {
		return apply(c.(*postgresCluster), c.(*postgresCluster).Servers[i])
	}
}

// doPostgres is like onPostgres for an oddity without a check.
func doPostgres(apply func(c *postgresCluster, s *pgtest.Server)) func(cluster, int) func() error {
	return onPostgres(func(c *postgresCluster, s *pgtest.Server) func() error { apply(c, s); return nil })
}

// setEverywhere returns the function that sets a parameter in postgresql.conf on all servers.
func setEverywhere(setting string) func(cluster, int) func() error {
	return doPostgres(func(c *postgresCluster, _ *pgtest.Server) {
		for _, s := range c.Servers {
			s.Configure(setting)
			s.SQL("SELECT pg_reload_conf()")
		}
	})
}

func postgresOddities() []oddity {
	return slices.Concat(ruleOddities(), postgresSyncOddities(), postgresClusterOddities(), postgresStandbyOddities(), postgresReplayOddities())
}

// ruleOddities are the forms of synchronous_standby_names. They exclude the combinations in which commits would block from the start.
func ruleOddities() []oddity {
	const rules = "asynchronous unnamed priority-sync one-sync-standby two-acknowledgements stale-name"
	const absent = " dead-replica removed-wal wrong-password restarted-delayed remote-apply"
	return []oddity{
		{name: "asynchronous", lossy: true, excludes: strings.Fields(rules + " command-line-sync")},
		{name: "unnamed", excludes: strings.Fields(rules + " patroni-leftovers")},
		{name: "priority-sync", excludes: strings.Fields(rules + " remote-apply command-line-sync")},
		{name: "one-sync-standby", excludes: strings.Fields(rules + absent + " command-line-sync")},
		{name: "two-acknowledgements", blocks: true, excludes: strings.Fields(rules + absent + " command-line-sync")},
		{name: "stale-name", blocks: true, excludes: strings.Fields(rules)},
	}
}

func postgresSyncOddities() []oddity {
	return []oddity{
		{name: "command-line-sync", excludes: []string{"patroni-leftovers"}},
		{name: "remote-apply", excludes: []string{"dead-replica", "removed-wal", "wrong-password"}, apply: setEverywhere("synchronous_commit = remote_apply")},
		{name: "remote-write", excludes: []string{"remote-apply"}, apply: setEverywhere("synchronous_commit = remote_write")},
		{name: "asynchronous-role", lossy: true, apply: doPostgres(func(c *postgresCluster, p *pgtest.Server) {
			p.SQL("CREATE ROLE batch; ALTER ROLE batch SET synchronous_commit = off")
		})},
	}
}

// postgresClusterOddities need all standbys to be streaming, so they come before the standbys' own.
func postgresClusterOddities() []oddity {
	return []oddity{
		{name: "tablespace"},
		{name: "wal-link"},
		{name: "cascade", excludes: []string{"dead-replica", "removed-wal", "wrong-password", "restarted-delayed", "fixed-timeline"}},
		{name: "client-certificates", apply: doPostgres(func(c *postgresCluster, _ *pgtest.Server) { c.requireCertificates() })},
		{name: "patroni-leftovers", apply: doPostgres(leavePatroniFiles)},
		// With a setting that takes effect from Patroni's file, Patroni may merely be paused.
		{name: "patroni-settings", blocks: true, excludes: []string{"patroni-leftovers"}, apply: doPostgres(func(c *postgresCluster, p *pgtest.Server) {
			testkit.Must(c.t, os.WriteFile(p.DataDir+"/postgresql.base.conf", []byte("wal_receiver_timeout = 50s\n"), 0o644))
			p.Configure("include 'postgresql.base.conf'")
			p.SQL("SELECT pg_reload_conf()")
			p.Await("SHOW wal_receiver_timeout", "50s")
		})},
		{name: "repmgr-leftovers", apply: doPostgres(leaveRepmgrObjects)},
		// A server does not remove WAL that it has not archived.
		{name: "failing-archive", excludes: []string{"removed-wal"}, apply: doPostgres(func(c *postgresCluster, p *pgtest.Server) {
			c.restartWith(p, "archive_mode = on", "archive_command = 'false'")
			c.insert("SELECT pg_switch_wal()")
			p.Await("SELECT count(*) > 1 FROM pg_stat_replication WHERE state = 'streaming'", "t")
		})},
		{name: "slow-retries", apply: setEverywhere("wal_retrieve_retry_interval = 5s")},
		{name: "open-transactions", apply: doPostgres(func(c *postgresCluster, p *pgtest.Server) {
			p.SQL("BEGIN; INSERT INTO ledger VALUES (-1000); PREPARE TRANSACTION 'forgotten'")
			c.hold(p, "BEGIN; INSERT INTO ledger VALUES (-1001)")
		})},
		{name: "exhausted-primary", late: true, apply: exhaust},
	}
}

func postgresStandbyOddities() []oddity {
	return []oddity{
		{name: "exhausted-replica", onReplica: true, late: true, apply: exhaust},
		{name: "no-slot", onReplica: true, apply: onPostgres(func(c *postgresCluster, s *pgtest.Server) func() error {
			s.Set("primary_slot_name", "")
			s.Await("SELECT status || coalesce(slot_name, '') FROM pg_stat_wal_receiver", "streaming")
			return c.keeps(s, "SHOW primary_slot_name")
		})},
		{name: "several-hosts", onReplica: true, apply: doPostgres(func(c *postgresCluster, s *pgtest.Server) {
			c.relink(s, fmt.Sprintf("host=127.0.0.1,127.0.0.1 port=%d,%d target_session_attrs=read-write", s.Port, c.Primary.Port))
		})},
		{name: "read-only-default", onReplica: true, apply: doPostgres(func(_ *postgresCluster, s *pgtest.Server) {
			s.Set("default_transaction_read_only", "on")
		})},
		// Without OLDPGBIN, the standby is only restarted.
		{name: "older-minor-version", onReplica: true, apply: doPostgres(func(c *postgresCluster, s *pgtest.Server) {
			if older := os.Getenv("OLDPGBIN"); older != "" && untidy.Major(older) == untidy.Major(c.BinDir) {
				s.BinDir = older
			}
			c.restartWith(s)
			s.Await("SELECT status FROM pg_stat_wal_receiver", "streaming")
		})},
		{name: "fixed-timeline", onReplica: true, silent: true, apply: doPostgres(func(c *postgresCluster, s *pgtest.Server) {
			c.restartWith(s, "recovery_target_timeline = current")
			s.Await("SELECT status FROM pg_stat_wal_receiver", "streaming")
		})},
		{name: "wrong-password", onReplica: true, silent: true, withholds: true, apply: doPostgres(func(_ *postgresCluster, s *pgtest.Server) {
			s.Set("primary_conninfo", s.SQL("SHOW primary_conninfo")+" password=changed")
			s.Await("SELECT count(*) FROM pg_stat_wal_receiver WHERE status = 'streaming'", "0")
		})},
		{name: "removed-wal", onReplica: true, unfit: true, silent: true, apply: doPostgres(removeWAL)},
	}
}

// postgresReplayOddities come last, because the other oddities wait for replay.
func postgresReplayOddities() []oddity {
	const waitsFor = "SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'startup'"
	delay := func(c *postgresCluster, s *pgtest.Server) func() error {
		s.Set("recovery_min_apply_delay", "1h")
		writeUntil(c, s, waitsFor, "RecoveryApplyDelay")
		return c.keeps(s, "SELECT current_setting('recovery_min_apply_delay') || current_setting('wal_receiver_timeout') || count(*) FROM ledger")
	}
	return []oddity{
		{name: "delayed", onReplica: true, unfit: true, silent: true, apply: onPostgres(delay)},
		{name: "restarted-delayed", onReplica: true, unfit: true, silent: true, apply: onPostgres(func(c *postgresCluster, s *pgtest.Server) func() error {
			check := delay(c, s)
			c.restartWith(s)
			return check
		})},
		{name: "paused", onReplica: true, unfit: true, silent: true, apply: onPostgres(func(c *postgresCluster, s *pgtest.Server) func() error {
			s.SQL("SELECT pg_wal_replay_pause()")
			writeUntil(c, s, waitsFor, "RecoveryPause")
			return c.keeps(s, "SELECT pg_is_wal_replay_paused()")
		})},
		{name: "blocked-replay", onReplica: true, silent: true, withholds: true, apply: doPostgres(func(c *postgresCluster, s *pgtest.Server) {
			s.Set("max_standby_streaming_delay", "-1")
			c.hold(s, "BEGIN; SELECT FROM other")
			c.insert("TRUNCATE other")
			s.Await(waitsFor+" AND coalesce(clock_timestamp() - pg_last_xact_replay_timestamp() > '1s', true)", "relation")
		})},
	}
}

// writeUntil writes on the primary until a query on a standby returns want.
func writeUntil(c *postgresCluster, s *pgtest.Server, query, want string) {
	testkit.Eventually(c.t, func() error {
		c.insert()
		if got := s.SQL(query); got != want {
			return fmt.Errorf("%s on %s returns %q, want %q", query, s.Name, got, want)
		}
		return nil
	})
}

// removeWAL makes all other servers remove the WAL that a standby needs.
func removeWAL(c *postgresCluster, s *pgtest.Server) {
	s.Stop()
	others := slices.DeleteFunc(slices.Clone(c.Servers), func(other *pgtest.Server) bool { return other == s })
	for _, other := range others {
		other.Set("wal_keep_size", "0")
		other.Set("max_slot_wal_keep_size", "2MB")
	}
	for range 5 {
		c.insert("SELECT pg_switch_wal()", "CHECKPOINT")
		end := c.Primary.SQL("SELECT checkpoint_lsn FROM pg_control_checkpoint()")
		for _, other := range others[1:] {
			other.Await("SELECT pg_last_wal_replay_lsn() > '"+end+"'", "t")
			other.SQL("CHECKPOINT")
		}
	}
	for _, other := range others {
		other.Set("wal_keep_size", "32MB")
		other.Set("max_slot_wal_keep_size", "-1")
	}
	s.Start()
}

// leavePatroniFiles arranges the configuration as Patroni does: a renamed postgresql.conf, a password
// file, and parameters on the command line.
func leavePatroniFiles(c *postgresCluster, _ *pgtest.Server) {
	for i, s := range c.Servers {
		base, passFile := s.DataDir+"/postgresql.base.conf", s.DataDir+".pgpass"
		testkit.Must(c.t, errors.Join(
			os.WriteFile(base, []byte("work_mem = 5MB\n"), 0o644), os.WriteFile(s.DataDir+"/patroni.dynamic.json", []byte("{}"), 0o644),
			os.WriteFile(passFile, []byte("*:*:*:*:"+strings.ReplaceAll(pgtest.Password, `\`, `\\`)+"\n"), 0o600),
		))
		for _, path := range []string{base, s.DataDir + "/patroni.dynamic.json", passFile} {
			c.Chown(path)
		}
		s.Options = fmt.Sprintf("--config-file=%s/postgresql.conf --port=%d --cluster_name=scope --hot_standby=on --wal_log_hints=on", s.DataDir, s.Port)
		if i == 0 {
			s.Options = strings.Replace(s.Options, "scope", s.Name, 1) // the primary's name is in synchronous_standby_names
		} else {
			c.relink(s, "password='' passfile="+passFile+" application_name="+s.Name)
		}
		c.restartWith(s, "include 'postgresql.base.conf'", "recovery_target = ''", "recovery_target_timeline = 'latest'")
		c.awaitStreams()
	}
}

// leaveRepmgrObjects creates repmgr's table, its connection options, and the slot of a removed node.
func leaveRepmgrObjects(c *postgresCluster, p *pgtest.Server) {
	p.SQL("CREATE SCHEMA repmgr; CREATE TABLE repmgr.nodes (node_id int, node_name text, type text); INSERT INTO repmgr.nodes VALUES (9, 'gone', 'primary')",
		"SELECT pg_create_physical_replication_slot('repmgr_slot_9', true)")
	for i, s := range c.Servers[1:] {
		slot := fmt.Sprint("repmgr_slot_", i+2)
		c.relink(s, "connect_timeout=2 application_name="+s.Name)
		c.Server("127.0.0.1:" + s.SQL("SELECT sender_port FROM pg_stat_wal_receiver")).SQL("SELECT pg_create_physical_replication_slot('" + slot + "', true)")
		s.Set("primary_slot_name", slot)
		s.Await("SELECT slot_name FROM pg_stat_wal_receiver WHERE status = 'streaming'", slot)
	}
}
