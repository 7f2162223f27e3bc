// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"strconv"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// forked returns a standby that has received more WAL than its newly promoted upstream. Its
// receiver reaches the end of the timeline and then waits. The old primary is still running.
func forked(ctx context.Context, t *testing.T) (old, standby *member) {
	t.Helper()
	needPostgres(t)
	base := tempDir(t)
	old, standby = newCopy(t, base, "m1"), newCopy(t, base, "m2")
	heir := newCopy(t, base, "m3")
	old.start(ctx, t)
	heir.follow(ctx, t, old)
	standby.follow(ctx, t, old)
	testkit.Must(t, heir.engine.Detach(ctx))
	testkit.Must(t, old.Write(ctx, "beyond"))
	eventually(ctx, t, func() bool { return standby.observe(ctx, t).LSN >= old.observe(ctx, t).LSN })
	testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, standby.engine.Follow(ctx, heir.Upstream()))
	eventually(ctx, t, func() bool {
		return standby.ask(ctx, t, "SELECT coalesce(max(status), '') FROM pg_stat_wal_receiver") == "waiting"
	})
	return old, standby
}

func TestDetachTerminatesAnIdleReceiver(t *testing.T) {
	ctx := testContext(t)
	_, standby := forked(ctx, t)
	testkit.Must(t, standby.engine.Detach(ctx))
	if n := standby.ask(ctx, t, "SELECT count(*)::text FROM pg_stat_wal_receiver"); n != "0" {
		t.Errorf("%s receivers after a detach, want none", n)
	}
}

func TestFollowLeavesAnIdleUpstream(t *testing.T) {
	ctx := testContext(t)
	old, standby := forked(ctx, t)
	if release() < 13 {
		t.Skip("PostgreSQL 12 must restart to change its upstream, which fails on this data and causes a rewind")
	}
	testkit.Must(t, standby.engine.Follow(ctx, old.Upstream()))
	want := strconv.Itoa(old.cfg.Port)
	eventually(ctx, t, func() bool {
		return standby.ask(ctx, t, "SELECT coalesce(max(status || ' from ' || sender_port), '') FROM pg_stat_wal_receiver") == "streaming from "+want
	})
}
