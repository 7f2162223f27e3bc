// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"context"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

// TestSharedSentencesOnOpenGauss checks what the pages for both engines say about the server, where no procedure's test does.
func TestSharedSentencesOnOpenGauss(t *testing.T) {
	fixture.OnOpenGauss(t, newLabOn, func(l *lab) {
		l.writeMembers("settings:\n", "settings:\n  ttl: 30s\n  suspectAfter: 20s\n  hangLimit: 1m\n") // the servers are frozen for a while
		l.Boot(l.Hosts...)
		l.replicating(l.Hosts...)
		l.onSocket(l.primary(), "CREATE TABLE items (n int PRIMARY KEY, v int)")
		l.checkAdvisedStatements()
		l.checkParameterSentences()
		l.checkCommitsThatDoNotWait()
		l.checkUnloggedTables()
		l.checkPausedReplay()
		l.checkOwnValuesInACopy()
	})
}

// answers checks that the result or the error of statements contains a text.
func (l *lab) answers(h *host, statements, want string) {
	l.Helper()
	got, err := l.SQL(h)("orders", statements)
	if err != nil {
		got = err.Error()
	}
	if !strings.Contains(got, want) || (err != nil && !strings.HasPrefix(want, "ERROR")) {
		l.Errorf("%q on %s gives %q, want %q", statements, h, got, want)
	}
}

// checkAdvisedStatements covers docs/troubleshoot/alarms.md and docs/operate/replication.md.
func (l *lab) checkAdvisedStatements() {
	primary := l.awaitFullRedundancy()
	standby := l.Others(primary)[0]
	l.answers(primary, "SELECT 'slot ' || slot_name FROM pg_replication_slots", "slot "+standby.Name)
	l.answers(primary, "SELECT pg_create_physical_replication_slot('unused', false); SELECT pg_drop_replication_slot('unused')", "")
	l.answers(primary, "REINDEX INDEX items_pkey", "")
	l.answers(primary, "ALTER ROLE app RESET synchronous_commit; ALTER DATABASE orders RESET synchronous_commit", "")
	l.answers(primary, "SET synchronous_commit = local; ALTER ROLE app CONNECTION LIMIT 50", "")
	l.answers(primary, "INSERT INTO items VALUES (1, 1) ON DUPLICATE KEY UPDATE v = 2", "")
	l.answers(standby, "SHOW max_standby_streaming_delay", "s")
	l.answers(primary, "ALTER SYSTEM RESET work_mem", "ERROR:  syntax error")
	l.answers(primary, "ALTER SYSTEM SET work_mem = '8MB'", "ERROR:  unsupport parameter")

	l.succeed(primary, "edit-config", "--yes", "-p", "default_transaction_read_only=on")
	l.AwaitOutput(primary, 7, "default_transaction_read_only is on", "status", "--check")
	l.answers(primary, "DELETE FROM items", "ERROR:  cannot execute DELETE in a read-only transaction")
	l.answers(primary, "BEGIN READ WRITE; DELETE FROM items; COMMIT", "")
	l.succeed(primary, "edit-config", "--yes", "-p", "default_transaction_read_only=")
	l.replicating(l.Hosts...)
}

// checkParameterSentences covers docs/operate/parameters.md.
func (l *lab) checkParameterSentences() {
	primary := l.awaitFullRedundancy()
	const show = "SELECT current_setting('work_mem') || ' [' || current_setting('log_line_prefix') || ']'"
	before := l.onSocket(primary, show)
	l.succeed(primary, "edit-config", "--yes", "-p", "work_mem=33MB", "-p", "log_line_prefix=''")
	l.answers(primary, show, "33MB []")
	l.succeed(primary, "edit-config", "--yes", "-p", "work_mem=", "-p", "log_line_prefix=")
	l.answers(primary, show, before)
	l.Expect(primary, 3, "allowFromCluster", "edit-config", "--yes", "-p", "alarm_component=/bin/true")
}

// checkCommitsThatDoNotWait covers that section of docs/start/data-loss.md, while no standby confirms anything.
func (l *lab) checkCommitsThatDoNotWait() {
	primary := l.awaitFullRedundancy()
	signal := func(sig syscall.Signal) {
		for _, h := range l.Others(primary) {
			l.SignalServer(sig, h)
		}
	}
	signal(syscall.SIGSTOP)
	l.answers(primary, "SET synchronous_commit = local; INSERT INTO items VALUES (2, 0)", "")
	l.answers(primary, "SET application_name = gs_rewind; INSERT INTO items VALUES (3, 0)", "")
	returned := make(chan error, 1)
	stop := l.Go(func(context.Context) {
		_, err := l.SQL(primary)("orders", "SET application_name = waiter; SET statement_timeout = 1000; INSERT INTO items VALUES (4, 0)")
		returned <- err
	})
	const waiter = " FROM pg_stat_activity WHERE application_name = 'waiter' AND query_start < now() - interval "
	waitsFor := func(age string) func() bool {
		return func() bool { return len(returned) > 0 || l.onSocket(primary, "SELECT count(*)"+waiter+age) == "1" }
	}
	l.Until("the statement's timeout", waitsFor("'2 s'"))
	l.answers(primary, "SELECT pg_cancel_backend(pid)"+waiter+"'2 s'", "t")
	l.Until("the effect of the cancellation", waitsFor("'4 s'"))
	if len(returned) > 0 {
		l.Errorf("the commit has returned %v without a standby, want it to keep waiting", <-returned)
	}
	l.answers(primary, "SELECT pg_terminate_backend(pid)"+waiter+"'2 s'", "t")
	stop()
	l.answers(primary, "SELECT 'rows: ' || count(*) FROM items WHERE n = 4", "rows: 1")
	signal(syscall.SIGCONT)
	l.replicating(l.Hosts...)
}

// checkUnloggedTables covers that section of docs/start/data-loss.md. The next switchover empties the table.
func (l *lab) checkUnloggedTables() {
	primary := l.awaitFullRedundancy()
	l.onSocket(primary, "CREATE UNLOGGED TABLE scratch AS SELECT 1 AS n")
	l.succeed(primary, "restart", primary.Name, "--primary", "--yes")
	l.answers(l.awaitFullRedundancy(), "SELECT 'after a restart: ' || count(*) FROM scratch", ": 1")
	l.succeed(primary, "stop", "--yes")
	l.succeed(primary, "start", "--yes")
	l.answers(l.awaitFullRedundancy(), "SELECT 'after a stop: ' || count(*) FROM scratch", ": 1")
	l.replicating(l.Hosts...)
}

// checkPausedReplay promotes a standby whose replay an operator has paused (docs/reference/failover.md).
func (l *lab) checkPausedReplay() {
	primary := l.awaitFullRedundancy()
	standby := l.Others(primary)[0]
	l.answers(standby, "SELECT pg_xlog_replay_pause()", "")
	l.onSocket(primary, "INSERT INTO items VALUES (5, 0)")
	l.onSocket(primary, "INSERT INTO items VALUES (6, 0)")
	l.answers(standby, "SELECT 'paused: ' || count(*) FROM items WHERE n = 6", ": 0")
	began := l.Now()
	l.Expect(primary, 0, standby.Name+" is the primary", "switchover", standby.Name, "--yes")
	if took := l.Now() - began; took > 30*time.Second {
		l.Errorf("the switchover took %v, want it not to wait for a timeout", took)
	}
	l.answers(standby, "SELECT 'promoted: ' || count(*) FROM items WHERE n = 6", ": 1")
	l.answers(standby, "SELECT 'after a switchover: ' || count(*) FROM scratch", ": 0")
	l.replicating(l.Hosts...)
}

// checkOwnValuesInACopy covers "Override a value on one member" in docs/operate/parameters.md.
func (l *lab) checkOwnValuesInACopy() {
	primary := l.awaitFullRedundancy()
	standby := l.Others(primary)[0]
	l.answers(standby, "ALTER SYSTEM SET autovacuum_naptime = 77", "")
	l.succeed(primary, "reinit", standby.Name, "--yes")
	l.answers(standby, "SHOW autovacuum_naptime", "77s")
}
