// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// restart restarts a primary through the engine.
func (m *member) restart(ctx context.Context, t testing.TB) {
	t.Helper()
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	m.start(ctx, t)
}

// TestStandbyLimitsAreRaisedForItsWAL covers the case in which an operator raises max_connections
// on the primary but not in the standbys' files.
func TestStandbyLimitsAreRaisedForItsWAL(t *testing.T) {
	ctx, primary, standby := newPair(t)
	if o := standby.observe(ctx, t); o.Unfit != "" {
		t.Errorf("a standby that is well: %q", o.Unfit)
	}
	primary.exec(ctx, t, "ALTER SYSTEM SET max_connections = 60", "ALTER SYSTEM SET max_prepared_transactions = 7")
	primary.restart(ctx, t)
	testkit.Must(t, primary.Write(ctx, "more room"))
	ends := release() < 14 // later versions pause replay instead of exiting
	eventually(ctx, t, func() bool { o := standby.observe(ctx, t); return o.Unfit != "" || ends && !o.Running })
	o := standby.observe(ctx, t)
	if want := "max_connections 20 is below the 60 required to replay its WAL, max_prepared_transactions 0 is below the 7 required to replay its WAL"; !ends && (o.Unfit != want || !o.NeedsRestart || !o.Answers) {
		t.Errorf("unfit %q, want %q: %+v", o.Unfit, want, o)
	}
	// A rejoin raises the limits, and so does every start.
	testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), NoCopy: true}))
	standby.has(ctx, t, "more room")
	if o := standby.observe(ctx, t); o.Unfit != "" || o.NeedsRestart || o.PendingRestart {
		t.Errorf("after the rejoin: %+v", o)
	}
	primary.exec(ctx, t, "ALTER SYSTEM SET max_connections = 70")
	primary.restart(ctx, t)
	testkit.Must(t, primary.Write(ctx, "still more"))
	eventually(ctx, t, func() bool { o := standby.observe(ctx, t); return o.NeedsRestart || ends && !o.Running })
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
	standby.follow(ctx, t, primary)
	standby.has(ctx, t, "still more")
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, standby.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, standby.Write(ctx, "promoted"))
}

// TestBlockedReplay verifies that blocked replay is reported, whatever the cause.
func TestBlockedReplay(t *testing.T) {
	needPostgres(t)
	if release() < 13 {
		t.Skip("PostgreSQL 12 completes a replay delay even after the setting is removed")
	}
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby, late := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
	late.cfg.Parameters["recovery_min_apply_delay"] = "1h"
	late.replaceEngine()
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	late.follow(ctx, t, primary)
	standby.exec(ctx, t, "SELECT pg_wal_replay_pause()")
	if o := standby.observe(ctx, t); o.Unfit != "replay is paused manually" || o.NeedsRestart {
		t.Errorf("paused: %+v; want unfit because of the manual pause, without a restart", o)
	}
	standby.exec(ctx, t, "SELECT pg_wal_replay_resume()")
	if o := standby.observe(ctx, t); o.Unfit != "" {
		t.Errorf("resumed: %+v; want o.Unfit = \"\"", o)
	}
	if o := late.observe(ctx, t); o.Unfit != "recovery_min_apply_delay is 1h" || o.ProblemCode != cause.ReplayDelayed || !o.Streaming {
		t.Errorf("delayed: %+v; want a streaming standby that is unfit because of its delay", o)
	}
	// After a restart, the delayed standby first replays the WAL that it has received. The engine
	// need not intervene, and a rejoin must not mistake the replay position for the end of the WAL.
	testkit.Must(t, primary.Write(ctx, "later"))
	end := primary.observe(ctx, t).LSN
	eventually(ctx, t, func() bool { return late.observe(ctx, t).LSN >= end })
	testkit.Must(t, late.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, late.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
	eventually(ctx, t, func() bool { return late.observe(ctx, t).Answers })
	if o := late.observe(ctx, t); !o.Recovering || o.Streaming {
		t.Errorf("delayed, after a restart: %+v", o)
	}
	testkit.Must(t, late.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), NoCopy: true}))
	late.has(ctx, t, "later")
	late.streams(ctx, t)
	if got := late.ask(ctx, t, "SELECT current_setting('recovery_min_apply_delay')"); got != "1h" {
		t.Errorf("the delay is %s afterwards", got)
	}
}

// TestRejoinWaitsForTheReplay covers the case in which a former primary has crashed with much WAL
// to replay. Partway through, its position looks like that of a member that has not diverged.
func TestRejoinWaitsForTheReplay(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	old, heir := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	for _, m := range []*member{old, heir} {
		m.cfg.Parameters["max_wal_size"], m.cfg.Parameters["checkpoint_timeout"] = "4GB", "1h"
		m.replaceEngine()
	}
	old.start(ctx, t)
	heir.follow(ctx, t, old)
	old.exec(ctx, t, "CREATE TABLE big (k int PRIMARY KEY, v text)", "CREATE INDEX ON big (v)",
		"INSERT INTO big SELECT i, md5(i::text) FROM generate_series(1, 150000) i", "UPDATE big SET v = md5(v)")
	end := old.observe(ctx, t).LSN
	eventually(ctx, t, func() bool { return heir.observe(ctx, t).Applied >= end })
	testkit.Must(t, heir.engine.Detach(ctx))
	testkit.Must(t, old.Write(ctx, "lost"))
	testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
	eventually(ctx, t, func() bool { return heir.observe(ctx, t).Answers }) // PostgreSQL 12 restarts in order to detach
	testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, heir.Write(ctx, "new"))
	testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: heir.Upstream(), NoCopy: true}))
	old.has(ctx, t, "new")
	if lost, err := old.Has(ctx, "lost"); err != nil || lost {
		t.Errorf("Has of the diverged row = %v, %v; want false", lost, err)
	}
}

// TestRemovedWALCausesACopy covers the case in which the upstream has removed the WAL that a
// standby needs next.
func TestRemovedWALCausesACopy(t *testing.T) {
	needPostgres(t)
	if release() < 13 {
		t.Skip("max_slot_wal_keep_size needs PostgreSQL 13 or later")
	}
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	for k, v := range map[string]string{"max_slot_wal_keep_size": "2MB", "wal_keep_size": "0", "max_wal_size": "2MB"} {
		primary.cfg.Parameters[k] = v
	}
	primary.replaceEngine()
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
	for range 12 {
		primary.exec(ctx, t, "SELECT pg_logical_emit_message(false, 'x', repeat('x', 100000))", "SELECT pg_switch_wal()", "CHECKPOINT")
	}
	testkit.Must(t, primary.Write(ctx, "after"))
	const lost = "SELECT coalesce(max(wal_status), 'none') FROM pg_replication_slots"
	if got := primary.ask(ctx, t, lost); got != "lost" {
		t.Fatalf("the slot is %s; want \"lost\"", got)
	}
	testkit.Must(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
	spec := ha.RejoinSpec{Upstream: primary.Upstream(), NoCopy: true}
	if err := standby.engine.Rejoin(ctx, spec); err == nil || !strings.Contains(err.Error(), "has already been removed") {
		t.Errorf("without a copy: %v; want an error with \"has already been removed\"", err)
	}
	spec.NoCopy = false
	testkit.Must(t, standby.engine.Rejoin(ctx, spec))
	standby.has(ctx, t, "after")
	standby.streams(ctx, t)
	// The slot cannot be checked earlier, because a receiver that requests removed WAL moves its new
	// slot back to that position.
	if got := primary.ask(ctx, t, lost); got == "lost" {
		t.Error("a slot without its log is kept")
	}
}

// TestResetUpstreamIsNotCopied runs pg_resetwal on a crashed primary. That loses a row which only the
// standby still has.
func TestResetUpstreamIsNotCopied(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	testkit.Must(t, primary.Write(ctx, "acknowledged"))
	standby.has(ctx, t, "acknowledged")
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopImmediate))
	if out, err := primary.command(ctx, t, "pg_resetwal", "--force", primary.cfg.DataDir).CombinedOutput(); err != nil {
		t.Fatalf("pg_resetwal: %v: %s", err, out)
	}
	if err := primary.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err == nil {
		t.Fatal("Start succeeded after pg_resetwal, want a refusal")
	}
	for _, action := range []string{"start", "stop"} {
		if out, err := primary.command(ctx, t, "pg_ctl", action, "-D", primary.cfg.DataDir, "-l", os.DevNull).CombinedOutput(); err != nil {
			t.Fatalf("pg_ctl %s: %v: %s", action, err, out)
		}
	}
	testkit.Must(t, primary.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	for range 3 { // the evidence must outlast checkpoints
		primary.exec(ctx, t, "SELECT pg_logical_emit_message(false, 'x', 'x')", "SELECT pg_switch_wal()", "CHECKPOINT")
	}

	spec := ha.RejoinSpec{Upstream: primary.Upstream()}
	if err := standby.engine.Rejoin(ctx, spec); !errors.Is(err, ha.ErrDataAtRisk) {
		t.Fatalf("Rejoin = %v, want ErrDataAtRisk", err)
	}
	standby.has(ctx, t, "acknowledged")
	standby.replaceEngine()
	if _, held := standby.observe(ctx, t).Warnings.Get(ha.AlarmRejoinHeld); !held {
		t.Error("a restarted manager does not report the hold")
	}
	spec.Copy = true
	testkit.Must(t, standby.engine.Rejoin(ctx, spec))
	standby.streams(ctx, t)
}

// TestPrimaryWithoutConfirmedWALDoesNotStart takes a position that a standby has replayed. The crashed
// primary starts if it has that WAL, also at the end of a segment, and not if it lacks it.
func TestPrimaryWithoutConfirmedWALDoesNotStart(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	for i, last := range []string{"SELECT 1", "SELECT pg_switch_wal()", "CHECKPOINT"} {
		key := strings.Repeat("k", i+1)
		testkit.Must(t, primary.Write(ctx, key))
		primary.exec(ctx, t, last)
		flushed := primary.ask(ctx, t, "SELECT pg_current_wal_flush_lsn()::text")
		eventually(ctx, t, func() bool {
			return standby.ask(ctx, t, "SELECT (pg_last_wal_replay_lsn() >= '"+flushed+"')::text") == "true"
		})
		replayed, err := ha.ParseLSN(standby.ask(ctx, t, "SELECT pg_last_wal_replay_lsn()::text"))
		testkit.Must(t, err)
		testkit.Must(t, primary.engine.Stop(ctx, ha.StopImmediate))
		if err := primary.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Confirmed: replayed + 1<<16}); !errors.Is(err, ha.ErrLostWAL) {
			t.Fatalf("after %s: Start without the confirmed WAL = %v, want ErrLostWAL", last, err)
		}
		testkit.Must(t, primary.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Confirmed: replayed}))
	}
}

// TestFormerPrimaryWithAGapInItsWALIsCopied damages a record that the successor has. The former primary
// has later commits, which it must not replay after streaming has replaced the damaged record.
func TestFormerPrimaryWithAGapInItsWALIsCopied(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	old, next := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	old.start(ctx, t)
	next.follow(ctx, t, old)
	old.exec(ctx, t, "CHECKPOINT")
	segment, offset, _ := strings.Cut(old.ask(ctx, t, "SELECT file_name || ' ' || file_offset FROM pg_walfile_name_offset(pg_current_wal_insert_lsn())"), " ")
	old.exec(ctx, t, "CREATE TABLE shared AS SELECT generate_series(1, 1000) n")
	eventually(ctx, t, func() bool { return next.ask(ctx, t, "SELECT (to_regclass('shared') IS NOT NULL)::text") == "true" })
	testkit.Must(t, next.engine.Detach(ctx))
	old.exec(ctx, t, "INSERT INTO shared SELECT generate_series(1, 5000)")
	testkit.Must(t, old.engine.Stop(ctx, ha.StopImmediate))
	testkit.Must(t, next.engine.Promote(ctx, ha.PromoteSpec{}))

	path := filepath.Join(old.cfg.DataDir, "pg_wal", segment)
	wal, err := os.ReadFile(path)
	testkit.Must(t, err)
	at, err := strconv.Atoi(offset)
	testkit.Must(t, err)
	copy(wal[at:], "a bad sector in the middle of the WAL")
	testkit.Must(t, os.WriteFile(path, wal, 0o600))

	testkit.Must(t, old.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
	if err := old.engine.Follow(ctx, next.Upstream()); !errors.Is(err, ha.ErrNeedsRejoin) {
		t.Fatalf("Follow = %v, want ErrNeedsRejoin", err)
	}
	testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream()}))
	next.exec(ctx, t, "INSERT INTO shared VALUES (0)")
	eventually(ctx, t, func() bool { return old.ask(ctx, t, "SELECT count(*)::text FROM shared") == "1001" })
}

// TestCrashedBackendStopsAPromotedServer checks that a primary does not recover without Start, which
// compares its WAL with the standbys' position.
func TestCrashedBackendStopsAPromotedServer(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	old, next := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	old.start(ctx, t)
	next.follow(ctx, t, old)
	testkit.Must(t, next.engine.Promote(ctx, ha.PromoteSpec{}))
	testkit.Must(t, syscall.Kill(next.background(ctx, t, "checkpointer"), syscall.SIGKILL))
	eventually(ctx, t, func() bool {
		o, err := next.engine.Observe(ctx)
		return err == nil && !o.Running
	})
}

// TestSlotThatWasIdleForTooLong covers PostgreSQL 18 and later, where the upstream can invalidate
// an idle slot and then rejects connections that use it. All WAL still exists, so nothing is
// copied.
func TestSlotThatWasIdleForTooLong(t *testing.T) {
	needPostgres(t)
	if release() < 18 {
		longtest.NeedsNewer(t, "idle_replication_slot_timeout needs PostgreSQL 18 or later")
	}
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.cfg.Parameters["idle_replication_slot_timeout"] = "1s"
	primary.replaceEngine()
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
	const reason = "SELECT coalesce(max(invalidation_reason), '') FROM pg_replication_slots"
	eventually(ctx, t, func() bool {
		primary.exec(ctx, t, "CHECKPOINT")
		return primary.ask(ctx, t, reason) == "idle_timeout"
	})
	testkit.Must(t, primary.Write(ctx, "meanwhile"))
	standby.follow(ctx, t, primary)
	standby.has(ctx, t, "meanwhile")
	if got := primary.ask(ctx, t, reason); got != "" {
		t.Errorf("the slot is still invalid: %s", got)
	}
}

// TestRemovedWALAfterARewind covers the case in which the old primary must be rewound, but its
// successor has removed the WAL from the point of divergence.
func TestRemovedWALAfterARewind(t *testing.T) {
	needPostgres(t)
	if release() < 13 {
		t.Skip("max_slot_wal_keep_size needs PostgreSQL 13 or later")
	}
	ctx := testContext(t)
	base := tempDir(t)
	old, next := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	for k, v := range map[string]string{"max_slot_wal_keep_size": "2MB", "wal_keep_size": "0", "max_wal_size": "2MB"} {
		next.cfg.Parameters[k] = v
	}
	next.replaceEngine()
	old.start(ctx, t)
	next.follow(ctx, t, old)
	testkit.Must(t, next.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, old.Write(ctx, "lost"))
	testkit.Must(t, old.engine.Stop(ctx, ha.StopFast))
	for range 12 {
		next.exec(ctx, t, "SELECT pg_logical_emit_message(false, 'x', repeat('x', 100000))", "SELECT pg_switch_wal()", "CHECKPOINT")
	}
	testkit.Must(t, next.Write(ctx, "after"))
	testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream()}))
	old.has(ctx, t, "after")
	old.streams(ctx, t)
}

// TestCopySurvivesAStalledDisk verifies that a base backup survives a stall. The upstream must
// allow a longer timeout for the backup's WAL connection than for a standby.
func TestCopySurvivesAStalledDisk(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, empty := newCopy(t, base, "m1"), newMember(t, base, "m2")
	primary.start(ctx, t)
	primary.exec(ctx, t, "CREATE TABLE big AS SELECT repeat(md5(i::text), 30) FROM generate_series(1, 60000) i")
	primary.exec(ctx, t, "ALTER SYSTEM SET wal_sender_timeout = '1s'", "SELECT pg_reload_conf()")
	done := make(chan error, 1)
	for receiver := 0; receiver == 0; {
		go func() { done <- empty.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true}) }()
		eventually(ctx, t, func() bool {
			receiver = logReceiver(t, empty.cfg.DataDir)
			return receiver != 0 || len(done) > 0
		})
		if receiver != 0 && freeze(receiver, 3*time.Second) != nil {
			receiver = 0 // it has just exited
		}
		testkit.Must(t, <-done) // retry if the copy finished before it could be stalled
	}
	empty.streams(ctx, t)
}

// TestDataDirectoryIsAMountPoint verifies that a database can be created next to an empty
// lost+found, and that a non-empty lost+found is reported immediately.
func TestDataDirectoryIsAMountPoint(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby, found := newMember(t, base, "m1"), newMember(t, base, "m2"), newMember(t, base, "m3")
	for _, m := range []*member{primary, standby, found} {
		testkit.Must(t, os.MkdirAll(filepath.Join(m.cfg.DataDir, "lost+found"), 0o700))
		if m != found {
			if o := m.observe(ctx, t); o.Data != ha.DataNone {
				t.Errorf("%s with only lost+found: observation = %+v, want DataNone", m.cfg.Member, o)
			}
		}
	}
	testkit.Must(t, primary.engine.Init(ctx))
	primary.start(ctx, t)
	testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
	standby.streams(ctx, t)
	testkit.Must(t, os.WriteFile(filepath.Join(found.cfg.DataDir, "lost+found", "#17"), []byte("x"), 0o600))
	if o := found.observe(ctx, t); o.Data != ha.DataForeign || !strings.Contains(o.Problem, found.cfg.DataDir+" holds no PostgreSQL database but contains lost+found") {
		t.Errorf("something was found: %+v", o)
	}
	if err := found.engine.Init(ctx); err == nil {
		t.Error("a database was made around what fsck has found")
	}
}

// TestIdleSlotsAreBounded covers servers without a setting that limits the WAL retained by a slot,
// such as PostgreSQL 12.
func TestIdleSlotsAreBounded(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby, gone := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
	primary.start(ctx, t)
	for _, m := range []*member{standby, gone} {
		m.follow(ctx, t, primary)
	}
	testkit.Must(t, gone.engine.Stop(ctx, ha.StopFast))
	const slots = "SELECT string_agg(slot_name, ' ' ORDER BY slot_name) FROM pg_replication_slots"
	eventually(ctx, t, func() bool {
		return primary.ask(ctx, t, "SELECT count(*)::text FROM pg_replication_slots WHERE active") == "1"
	})
	primary.exec(ctx, t, "SELECT pg_logical_emit_message(false, 'x', repeat('x', 3000000))")
	testkit.Must(t, primary.engine.BoundSlots(ctx, 64<<20))
	if got := primary.ask(ctx, t, slots); got != "gausskit_m2 gausskit_m3" {
		t.Errorf("within the bound: %s; want \"gausskit_m2 gausskit_m3\"", got)
	}
	testkit.Must(t, primary.engine.BoundSlots(ctx, 2<<20))
	if got := primary.ask(ctx, t, slots); got != "gausskit_m2" {
		t.Errorf("above the bound: %s; want \"gausskit_m2\"", got)
	}
	testkit.Must(t, standby.engine.BoundSlots(ctx, 1))
}

// TestStandbyCanCopyLogicalSlots checks that a standby can log in to a database, which it must do
// in PostgreSQL 17 and later to synchronize logical slots.
func TestStandbyCanCopyLogicalSlots(t *testing.T) {
	needPostgres(t)
	if release() < 14 {
		t.Skip("servers before PostgreSQL 14 do not know all settings of release 17")
	}
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	testkit.Must(t, standby.engine.AsRelease(17))
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	if got := standby.ask(ctx, t, "SELECT current_setting('primary_conninfo')"); !strings.Contains(got, "dbname='postgres'") {
		t.Errorf("primary_conninfo: %s; want the text \"dbname='postgres'\"", got)
	}
	testkit.Must(t, standby.engine.Detach(ctx))
	testkit.Must(t, standby.engine.Follow(ctx, primary.Upstream()))
	standby.streams(ctx, t)
}
