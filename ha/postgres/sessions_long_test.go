// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestFullServerCountsAsResponsive covers the case in which superuser clients have taken all
// connection slots.
func TestFullServerCountsAsResponsive(t *testing.T) {
	ctx, primary, standby := newPair(t)
	primary.replaceEngine() // a restarted manager has no session yet
	for {
		conn, err := primary.connect(ctx)
		if err != nil {
			if !strings.Contains(err.Error(), "53300") {
				t.Fatal(err)
			}
			break
		}
		defer conn.Close(ctx)
	}
	for range 3 {
		o := primary.observe(ctx, t)
		if !o.Answers || !o.Writable || o.Role != ha.RolePrimary || len(o.Receivers) != 1 || !o.Receivers[0].Streaming || o.LSN == 0 {
			t.Errorf("a full server: %+v", o)
		}
		if !strings.Contains(o.Problem, "too many clients") {
			t.Errorf("problem %q does not say why", o.Problem)
		}
	}
	testkit.Must(t, primary.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
	testkit.Must(t, standby.engine.AskPeer(ctx, primary.Upstream()))
}

// TestDatabasePostgresIsDropped covers the case in which the database postgres is dropped or
// rejects connections. The engine uses another database, and does not block other users of that
// database.
func TestDatabasePostgresIsDropped(t *testing.T) {
	for _, how := range []string{"DROP DATABASE postgres WITH (FORCE)", "ALTER DATABASE postgres ALLOW_CONNECTIONS false"} {
		t.Run(how, func(t *testing.T) {
			needPostgres(t)
			ctx := testContext(t)
			base := tempDir(t)
			primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
			primary.start(ctx, t)
			standby.follow(ctx, t, primary)
			primary.observe(ctx, t)
			primary.execIn(ctx, t, "template1", how, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'postgres'")
			o := primary.observe(ctx, t)
			if !o.Answers || !o.Writable || o.Role != ha.RolePrimary || len(o.Receivers) != 1 || o.LSN == 0 {
				t.Errorf("without the database: %+v", o)
			}
			if !strings.Contains(o.Problem, `database "postgres"`) {
				t.Errorf("problem %q does not name the database", o.Problem)
			}
			primary.execIn(ctx, t, "template1", "CREATE DATABASE other")
			testkit.Must(t, standby.engine.AskPeer(ctx, primary.Upstream()))
			if v, text := primary.engine.WriteProbe(postgres.WriteProbeConfig{Slow: limit}).Check(ctx); v != ha.ProbeHealthy {
				t.Errorf("write probe: %v %s; want ProbeHealthy", v, text)
			}
			testkit.Must(t, primary.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
			testkit.Must(t, primary.engine.Stop(ctx, ha.StopKill))
			testkit.Must(t, standby.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
			standby.execIn(ctx, t, "template1", "CREATE TABLE t (x int)")
			testkit.Must(t, primary.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: standby.Upstream(), NoCopy: true}))
			primary.streams(ctx, t)
		})
	}
}
