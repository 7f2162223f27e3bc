// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestInterruptedWaitForStandbys verifies two claims in docs/start/data-loss.md about a commit that waits for
// standbys. statement_timeout does not end the wait, and a canceled commit returns as if a standby
// had confirmed it.
func TestInterruptedWaitForStandbys(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1, Sync: ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}}))
	cfg, err := pgx.ParseConfig(m.engine.ConnString("postgres"))
	testkit.Must(t, err)
	var warned []string
	cfg.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { warned = append(warned, n.Message) }
	conn, err := pgx.ConnectConfig(ctx, cfg)
	testkit.Must(t, err)
	defer conn.Close(ctx)
	if _, err := conn.Exec(ctx, "SET statement_timeout = '50ms'"); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() {
		_, err := conn.Exec(ctx, "INSERT INTO rows VALUES ('cancelled')")
		done <- err
	}()
	eventually(ctx, t, func() bool {
		return m.ask(ctx, t, "SELECT (count(*) > 0)::text FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND clock_timestamp() - query_start > '500ms'") == "true"
	})
	if len(done) > 0 {
		t.Fatalf("the statement's timeout ended the wait: %v", <-done)
	}
	m.ask(ctx, t, "SELECT pg_cancel_backend(pid)::text FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
	if err := <-done; err != nil || len(warned) != 1 || !strings.Contains(warned[0], "canceling wait for synchronous replication") {
		t.Errorf("a cancelled commit is answered with %v, and warnings %q", err, warned)
	}
}
