// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestSharedSentencesWithARepository continues TestSharedSentencesOnOpenGauss, on a cluster from gausskit init that has backups.
func TestSharedSentencesWithARepository(t *testing.T) {
	fixture.OnOpenGauss(t, newNewcomer, func(n *newcomer) {
		n.startEmptyWithRepository("", "server: {parameters: {wal_level: logical, enable_slot_log: on}}\nlog: {server: true}\n")
		n.awaitFullRedundancy()
		n.awaitEndOfBackups(1)
		n.query("ALTER USER app PASSWORD '" + appPassword + "'")
		n.query("CREATE TABLE items (n int PRIMARY KEY, v int); INSERT INTO items VALUES (1, 1); GRANT ALL ON items TO app")
		n.checkGoClient()
		n.checkRetries()
		n.checkReadOnly()
		n.checkUnsafeSettings()
		n.checkReconcile()
		n.checkRestoredDatabase()
		n.checkPasswordChange()
		n.checkBlockedReplay()
	})
}

// checkGoClient covers docs/sdk/client.md.
func (n *newcomer) checkGoClient() {
	ctx, db := n.Context(), n.openPool()
	defer db.Close()
	n.Until("the standbys in the client's status", func() bool { return db.Standbys().Ping(ctx) == nil })
	for want := range 50 {
		n.Must(db.InTx(ctx, func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, "UPDATE items SET v = $1", want)
			return err
		}))
		conn, err := db.AcquireCaughtUp(ctx)
		n.Must(err)
		var got int
		err = conn.QueryRow(ctx, "SELECT v FROM items WHERE pg_is_in_recovery()").Scan(&got)
		conn.Release()
		if err != nil || got != want {
			n.Errorf("a standby that has caught up returns %d, %v, want %d", got, err, want)
		}
	}
	_, err := stdlib.OpenDBFromPool(db.Primary()).ExecContext(ctx, "UPDATE items SET v = $1", 1)
	n.Must(err)

	primary := n.awaitFullRedundancy()
	url := n.withTLS(fixture.AppURL(appPassword, 30, append(n.Others(primary), primary)...))
	pool, err := gausspgx.NewPool(ctx, n.Replace(url, "read-write", "primary"))
	n.Must(err)
	defer pool.Close()
	_, err = pool.Exec(ctx, "UPDATE items SET v = 1")
	n.Must(err)
}

// checkRetries covers the retries in docs/start/data-loss.md, while no standby confirms anything.
func (n *newcomer) checkRetries() {
	primary := n.awaitFullRedundancy()
	signal := func(sig syscall.Signal) {
		for _, h := range n.Others(primary) {
			n.SignalServer(sig, h)
		}
	}
	signal(syscall.SIGSTOP)
	returned := make(chan error, 1)
	stop := n.Go(func(context.Context) {
		_, err := n.SQL(primary)("orders", "SET application_name = waiter; INSERT INTO items VALUES (1, 1) ON DUPLICATE KEY UPDATE v = 1")
		returned <- err
	})
	defer stop()
	const waiters = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'waiter' AND query_start < now() - interval '1 s'"
	n.Until("the retry", func() bool { return len(returned) > 0 || n.onSocket(primary, waiters) == "1" })
	if len(returned) > 0 {
		n.Errorf("a retry that writes the same value has returned without a standby, want it to wait")
	}
	signal(syscall.SIGCONT)
	n.Must(<-returned)
	n.replicating(n.Hosts...)
}

// checkReadOnly covers writes-blocked and disk-full in docs/troubleshoot/alarms.md.
func (n *newcomer) checkReadOnly() {
	primary := n.awaitFullRedundancy()
	n.query("ALTER DATABASE orders SET default_transaction_read_only = on")
	n.AwaitOutput(primary, 7, "default_transaction_read_only is on", "status", "--check")
	n.answers(primary, "VACUUM items", "ERROR:  cannot execute VACUUM in a read-only transaction")
	n.sees(primary, `printf 'SET default_transaction_read_only = off;\nVACUUM items;\n' | gausskit sql -d orders -- -v ON_ERROR_STOP=1`, "VACUUM")
	_, err := n.SQL(primary)("postgres", "ALTER ROLE app SET default_transaction_read_only = off")
	n.Must(err)
	n.execOnce(n.connTo(primary), "UPDATE items SET v = 1")
	_, err = n.SQL(primary)("postgres", "ALTER DATABASE orders RESET default_transaction_read_only")
	n.Must(err)
	n.replicating(n.Hosts...)
}

// checkUnsafeSettings covers unsafe-setting and unconfirmed-commits in docs/troubleshoot/alarms.md.
func (n *newcomer) checkUnsafeSettings() {
	primary := n.awaitFullRedundancy()
	n.succeed(primary, "edit-config", "--yes", "-p", "fsync=off")
	n.AwaitOutput(primary, 7, "[unsafe-setting", "status", "--check")
	n.succeed(primary, "edit-config", "--yes", "-p", "fsync=")
	n.query("ALTER SYSTEM SET synchronous_standby_names = ''")
	n.AwaitOutput(primary, 0, "[sync-restored", "status")
	n.answers(primary, "SHOW synchronous_standby_names", n.Others(primary)[0].Name)
	n.replicating(n.Hosts...)
}

// checkReconcile covers "Keep roles and databases as listed" in docs/deploy/run-a-member.md.
func (n *newcomer) checkReconcile() {
	primary := n.awaitFullRedundancy()
	const role = "setup: {reconcile: true, roles: [{name: clerk, password: {file: /etc/gausskit/secrets/app-password}, %s}]}"
	const state = "SELECT rolcreatedb::text || ' ' || pg_has_role(rolname, 'app', 'member')::text FROM pg_roles WHERE rolname = 'clerk'"
	for _, step := range [][2]string{{"options: [login, createdb], memberOf: [app]", "true true"}, {"notMemberOf: [app]", "false false"}} {
		n.addKeys(fmt.Sprintf(role, step[0]))
		n.Signal(syscall.SIGHUP, n.Hosts...)
		n.Until("the role with "+step[0], func() bool { return n.onSocket(primary, state) == step[1] })
	}
}

// checkPasswordChange covers docs/deploy/rotate-secrets.md.
func (n *newcomer) checkPasswordChange() {
	primary := n.awaitFullRedundancy()
	const stored = "SELECT rolpassword FROM pg_authid WHERE rolname = 'gausskit'"
	first := n.secret("replication-password")
	passwords := []string{"Between_members2", first, "Between_members3"}
	for _, password := range passwords {
		before := n.onSocket(primary, stored)
		for _, h := range n.Hosts {
			n.WriteFile(h.Dir+"/etc/secrets/replication-password", password+"\n", 0o600)
		}
		n.Signal(syscall.SIGHUP, n.Hosts...)
		if password == first {
			n.AwaitOutput(primary, 7, "The password cannot be reused", "status", "--check")
		} else {
			n.Until("the new password", func() bool { return n.onSocket(primary, stored) != before })
		}
	}
	n.replicating(n.Hosts...)
	log := n.ReadFile(primary.Log)
	if !strings.Contains(log, "database system is ready") {
		n.Errorf("the manager's log lacks the lines of pg_log, want them with log.server")
	}
	for i, password := range append(passwords, n.secret("app-password")) {
		if strings.Contains(log, password) {
			n.Errorf("the logs of the manager and the server have password %d, want no secret", i)
		}
	}
}

// checkBlockedReplay promotes a standby whose replay waits for a query (docs/reference/failover.md).
func (n *newcomer) checkBlockedReplay() {
	primary := n.awaitFullRedundancy()
	standby := n.Others(primary)[0]
	returned := make(chan error, 1)
	stop := n.Go(func(context.Context) {
		_, err := n.SQL(standby)("orders", "SET application_name = report; SELECT pg_sleep(600) FROM items")
		returned <- err
	})
	defer stop()
	n.Until("the query", func() bool {
		return n.onSocket(standby, "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'report' AND state = 'active'") == "1"
	})
	n.onSocket(primary, "TRUNCATE items")
	began := n.Now()
	n.AwaitOutput(primary, 0, standby.Name+" is the primary", "switchover", standby.Name, "--yes")
	if took := n.Now() - began; took > 30*time.Second {
		n.Errorf("the switchover took %v, want it to wait only for max_standby_streaming_delay", took)
	}
	if err := <-returned; err == nil {
		n.Errorf("the query that blocked the replay has succeeded, want an error")
	}
	n.replicating(n.Hosts...)
}

// checkRestoredDatabase covers "How the restored database differs" in docs/operate/restore.md, and a target just before DROP DATABASE.
func (n *newcomer) checkRestoredDatabase() {
	primary := n.awaitFullRedundancy()
	n.query("CREATE DATABASE dropped")
	n.query("SELECT pg_create_logical_replication_slot('consumer', 'mppdb_decoding')")
	n.query("CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1 port=5431 dbname=orders' PUBLICATION p WITH (connect = false, synchronous_commit = on)")
	n.query("UPDATE pg_subscription SET subenabled = true, subslotname = 'feed'") // ENABLE would need a publisher
	n.query("UPDATE items SET v = 2")
	n.Until("the slot in the metrics", func() bool {
		return regexp.MustCompile(`gausskit_slot_retained_bytes{.*} [1-9]`).MatchString(n.metrics(primary))
	})
	target := n.query("SELECT now()")
	n.onSocket(primary, "DROP DATABASE dropped")
	n.query("DELETE FROM items")
	n.archiveAll("xlog")
	n.succeed(primary, "restore", "--yes", "--to", target)

	primary = n.awaitFullRedundancy()
	n.answers(primary, "SELECT 'rows: ' || count(*) FROM items", "rows: 1")
	_, err := n.SQL(primary)("dropped", "SELECT count(*) FROM pg_class")
	n.Must(err)
	n.answers(primary, "SELECT 'logical slots: ' || count(*) FROM pg_replication_slots WHERE slot_type = 'logical'", "slots: 0")
	n.answers(primary, "SELECT subenabled::text || ' ' || (subslotname IS NULL)::text FROM pg_subscription", "false true")
	n.answers(primary, "ALTER SUBSCRIPTION feed SET (slot_name = 'none')", "")
	n.answers(primary, "DROP SUBSCRIPTION feed", "")
	for line := range strings.Lines(n.ReadFile(primary.Data + ".run/restore.log")) {
		if strings.Contains(line, "apply worker") || strings.Contains(line, "job scheduler started") {
			n.Errorf("the server of the restore has logged %q, want it to run no subscription and no job", line)
		}
	}
	n.replicating(n.Hosts...)
}
