// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestKilledSubscriberConfirmsNothing kills a server whose subscription is waiting for a standby.
func TestKilledSubscriberConfirmsNothing(t *testing.T) {
	ctx, m := newPrimary(t)
	publisher := newPublisher(ctx, t)
	publisher.exec(ctx, t, "CREATE TABLE feed (id int)", "CREATE PUBLICATION feed FOR TABLE feed")
	m.exec(ctx, t, "CREATE TABLE feed (id int)")
	m.subscribe(ctx, t, publisher, "feed", "PUBLICATION feed WITH (synchronous_commit = on)")
	testkit.Must(t, m.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"absent"}}))
	publisher.exec(ctx, t, "INSERT INTO feed VALUES (1)")
	end := publisher.ask(ctx, t, "SELECT pg_current_wal_insert_lsn()::text")
	publisher.exec(ctx, t, "INSERT INTO feed VALUES (2)")
	eventually(ctx, t, func() bool {
		return m.ask(ctx, t, "SELECT count(*)::text FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND backend_type LIKE 'logical%'") == "1"
	})

	testkit.Must(t, m.engine.Stop(ctx, ha.StopKill))
	eventually(ctx, t, func() bool { return publisher.ask(ctx, t, "SELECT active::text FROM pg_replication_slots") == "false" })
	if publisher.ask(ctx, t, "SELECT (confirmed_flush_lsn >= '"+end+"')::text FROM pg_replication_slots") != "false" {
		t.Error("the subscription has confirmed a row that no standby has")
	}
}

// TestCrashedSubscriberHasNoRecoveryTime checks the condition under which the manager tries a restart first.
func TestCrashedSubscriberHasNoRecoveryTime(t *testing.T) {
	for _, subscribes := range []bool{false, true} {
		ctx, m := newPrimary(t)
		m.exec(ctx, t, "CREATE SUBSCRIPTION s CONNECTION 'host="+m.cfg.DataDir+"' PUBLICATION p WITH (connect = false)")
		if subscribes {
			m.exec(ctx, t, "ALTER SUBSCRIPTION s ENABLE")
		}
		eventually(ctx, t, func() bool { return m.observe(ctx, t).RecoveryTime != 0 && m.engine.LoggedIn() })
		testkit.Must(t, m.engine.Stop(ctx, ha.StopKill))
		if got := m.observe(ctx, t).RecoveryTime; (got == 0) != subscribes {
			t.Errorf("with an enabled subscription = %v: got the recovery time %v", subscribes, got)
		}
	}
}
