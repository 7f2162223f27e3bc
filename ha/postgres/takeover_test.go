// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestForeignSyncSetStaysUntilTheStandbyReconnects covers a take-over in which the standby's manager
// is late. Commits must not wait for a name that no standby uses yet.
func TestForeignSyncSetStaysUntilTheStandbyReconnects(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx := testContext(t)
	primary := newMember(t, tempDir(t), "m1")
	primary.byInitdb(ctx, t, "CREATE TABLE rows (key text PRIMARY KEY)")
	primary.addLine(t, "postgresql.conf", "synchronous_standby_names = 'theirs'")
	primary.runByHand(ctx, t)
	standby := primary.clone(ctx, t)
	standby.addLine(t, "postgresql.auto.conf", fmt.Sprintf("primary_conninfo = 'host=127.0.0.1 port=%d user=postgres application_name=theirs'", primary.cfg.Port))
	standby.runByHand(ctx, t)
	must(t, primary.Write(ctx, "a"))

	set := ha.SyncSet{K: 1, Members: []ha.MemberID{standby.cfg.Member}}
	if err := primary.engine.SetSync(ctx, set); err == nil || !strings.Contains(err.Error(), "keeping synchronous_standby_names") {
		t.Fatalf("before the standby reconnects: %v", err)
	}
	must(t, primary.Write(ctx, "b"))
	must(t, standby.engine.Follow(ctx, primary.Upstream()))
	must(t, primary.engine.SetSync(ctx, set))
	must(t, primary.Write(ctx, "c"))
}
