// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/successor"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestCheckpointWaitsForTheSuccessor gives the successor a backlog that it replays only after a delay.
func TestCheckpointWaitsForTheSuccessor(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	primary, next := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	next.cfg.Parameters["recovery_min_apply_delay"] = "700ms"
	next.replaceEngine()
	primary.start(ctx, t)
	next.follow(ctx, t, primary)
	primary.exec(ctx, t, "INSERT INTO rows VALUES ('first')", "SELECT pg_logical_emit_message(true, 'x', repeat('x', 8000000))")
	testkit.Must(t, primary.engine.Checkpoint(successor.With(ctx, successor.Hint{Member: "m2"})))
	if has, err := next.Has(ctx, "first"); err != nil || !has {
		t.Errorf("after the checkpoint, the successor has replayed the row: %v, %v; want true", has, err)
	}
}

// TestHandoverWaitsOnlyForTheSuccessor stops a primary that has a hung standby and a WAL archive.
func TestHandoverWaitsOnlyForTheSuccessor(t *testing.T) {
	longtest.Timed(t)
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	primary, next, frozen := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
	archive := tempDir(t)
	testkit.Must(t, os.Chmod(archive, 0o777))
	primary.cfg.Parameters["archive_mode"], primary.cfg.Parameters["archive_command"] = "on", "cp %p "+archive+"/%f"
	primary.replaceEngine()
	primary.start(ctx, t)
	next.follow(ctx, t, primary)
	frozen.follow(ctx, t, primary)
	eventually(ctx, t, func() bool {
		return primary.ask(ctx, t, "SELECT count(replay_lsn)::text FROM pg_stat_replication") == "2"
	})
	testkit.Must(t, frozen.Freeze())
	testkit.Must(t, primary.Write(ctx, "last"))
	segment := filepath.Join(archive, primary.ask(ctx, t, "SELECT pg_walfile_name(pg_current_wal_lsn())"))

	short, cancel := context.WithTimeout(ctx, 4*time.Second) // any other stop waits 5 s for the standby
	defer cancel()
	err := primary.engine.Stop(successor.With(short, successor.Hint{Member: "m2"}), ha.StopFast)
	testkit.Must(t, frozen.Thaw())
	testkit.Must(t, err)
	if o, got := primary.observe(ctx, t), next.observe(ctx, t); !o.Clean || got.LSN < o.LSN {
		t.Errorf("the primary stopped at %v (clean: %v), and the successor has WAL up to %v; want all of it", o.LSN, o.Clean, got.LSN)
	}
	if _, err := os.Stat(segment); err == nil {
		t.Error("the shutdown waited until its last segment was archived")
	}

	testkit.Must(t, next.engine.Promote(ctx, ha.PromoteSpec{}))
	testkit.Must(t, frozen.engine.Follow(ctx, next.Upstream()))
	primary.follow(ctx, t, next)
	if _, err := os.Stat(segment); err != nil {
		t.Errorf("the former primary has not archived its last segment: %v", err)
	}
	testkit.Must(t, next.Write(ctx, "new"))
	frozen.has(ctx, t, "new")
}

// TestLargeCheckpointAfterPromotionWaitsForARewind checks that neither the promotion nor a change of the
// synchronous set hurries a large checkpoint, and that a member that must rewind does.
func TestLargeCheckpointAfterPromotionWaitsForARewind(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	old, next := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	for _, m := range []*member{old, next} {
		m.cfg.Parameters["max_wal_size"], m.cfg.Parameters["checkpoint_timeout"], m.cfg.Parameters["log_checkpoints"] = "4GB", "1h", "on"
		m.replaceEngine()
	}
	old.start(ctx, t)
	next.follow(ctx, t, old)
	old.exec(ctx, t, "SELECT pg_logical_emit_message(true, 'x', repeat('x', 70000000))",
		"CREATE TABLE dirty AS SELECT repeat('x', 1000) FROM generate_series(1, 5000)", "INSERT INTO rows VALUES ('shared')")
	next.has(ctx, t, "shared")
	testkit.Must(t, next.engine.Promote(ctx, ha.PromoteSpec{Sync: ha.SyncSet{K: 1, Members: []ha.MemberID{"m1", "m3"}}}))
	testkit.Must(t, next.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m1"}}))
	testkit.Must(t, old.Write(ctx, "diverged"))
	const polled = "SELECT coalesce(bool_or(query LIKE '%AND client_addr IS NOT NULL%' AND state = 'idle'), false)::text FROM pg_stat_activity WHERE pid <> pg_backend_pid()"
	eventually(ctx, t, func() bool { return next.ask(ctx, t, polled) == "true" })
	testkit.Must(t, old.engine.Stop(ctx, ha.StopImmediate))
	if got := next.ask(ctx, t, "SELECT timeline_id::text FROM pg_control_checkpoint()"); got != "1" {
		t.Errorf("the last checkpoint is on timeline %s, want 1 until a member rewinds", got)
	}

	next.replaceEngine() // the next manager takes over the duty
	testkit.Must(t, next.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream()}))
	testkit.Must(t, next.Write(ctx, "new"))
	old.has(ctx, t, "new")
	log, err := os.ReadFile(next.engine.LogFile())
	testkit.Must(t, err)
	if n := strings.Count(string(log), "checkpoint starting: immediate"); n != 1 {
		t.Errorf("the new primary wrote %d immediate checkpoints, want 1 for the rewind", n)
	}
}
