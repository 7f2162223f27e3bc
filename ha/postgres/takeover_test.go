// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestForeignSyncSetStaysUntilTheStandbyReconnects covers a take-over in which the standby's manager
// is late. Commits must not wait for a name that no standby uses yet.
func TestForeignSyncSetStaysUntilTheStandbyReconnects(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	primary := newMember(t, tempDir(t), "m1")
	primary.byInitdb(ctx, t, "CREATE TABLE rows (key text PRIMARY KEY)")
	primary.addLine(t, "postgresql.conf", "synchronous_standby_names = 'theirs'")
	primary.runByHand(ctx, t)
	standby := primary.clone(ctx, t)
	standby.addLine(t, "postgresql.auto.conf", fmt.Sprintf("primary_conninfo = 'host=127.0.0.1 port=%d user=postgres application_name=theirs'", primary.cfg.Port))
	standby.runByHand(ctx, t)
	testkit.Must(t, primary.Write(ctx, "a"))

	set := ha.SyncSet{K: 1, Members: []ha.MemberID{standby.cfg.Member}}
	if err := primary.engine.SetSync(ctx, set); err == nil || !strings.Contains(err.Error(), "keeping synchronous_standby_names") {
		t.Fatalf("before the standby reconnects: %v", err)
	}
	testkit.Must(t, primary.Write(ctx, "b"))
	testkit.Must(t, standby.engine.Follow(ctx, primary.Upstream()))
	testkit.Must(t, primary.engine.SetSync(ctx, set))
	testkit.Must(t, primary.Write(ctx, "c"))
}

// TestStandbyIsNotGatedForAskingBeforeItsAdmission covers a take-over in which the primary's manager is late.
// The standby cannot compare its WAL at first, and a gate would block commits.
func TestStandbyIsNotGatedForAskingBeforeItsAdmission(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	primary := newMember(t, tempDir(t), "m1")
	primary.byInitdb(ctx, t, "CREATE TABLE rows (key text PRIMARY KEY)")
	primary.addLine(t, "postgresql.conf", "logging_collector = on\nlog_directory = '.'\nlog_filename = 'logins'")
	primary.runByHand(ctx, t)
	standby := primary.clone(ctx, t)
	standby.addLine(t, "postgresql.auto.conf", fmt.Sprintf("primary_conninfo = 'host=127.0.0.1 port=%d user=postgres'", primary.cfg.Port))
	standby.runByHand(ctx, t)
	eventually(ctx, t, func() bool { return standby.observe(ctx, t).Streaming })

	followed := make(chan error, 1)
	go func() { followed <- standby.engine.Follow(ctx, primary.Upstream()) }()
	eventually(ctx, t, func() bool { return strings.Contains(primary.file(t, "logins"), `role "gausskit" does not exist`) })
	testkit.Must(t, primary.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{standby.cfg.Member}}))
	testkit.Must(t, <-followed)
	testkit.Must(t, primary.Write(ctx, "a"))
	if log := primary.file(t, "logins"); strings.Contains(log, pgconf.GateSlot) {
		t.Errorf("the standby requested the slot %s, want it to stream at once:\n%s", pgconf.GateSlot, log)
	}
}
