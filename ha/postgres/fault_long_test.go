// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// crashedPair returns a crashed primary and its promoted standby. The old primary has a row that
// the standby lacks.
func crashedPair(ctx context.Context, t testing.TB) (old, heir *member) {
	t.Helper()
	_, old, heir = newPair(t)
	testkit.Must(t, heir.engine.Detach(ctx))
	testkit.Must(t, old.Write(ctx, "lost"))
	testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, heir.Write(ctx, "new"))
	return old, heir
}

// TestPromotedServerHasTheSlots verifies that a newly promoted primary already has a replication
// slot for its synchronous standby, because the first commit waits for that standby.
func TestPromotedServerHasTheSlots(t *testing.T) {
	ctx, a, b := newPair(t)
	testkit.Must(t, a.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, b.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Sync: ha.SyncSet{K: 1, Members: []ha.MemberID{"m1", "m-3"}}}))
	const slots = "SELECT string_agg(slot_name, ' ' ORDER BY slot_name COLLATE \"C\") FROM pg_replication_slots WHERE restart_lsn IS NOT NULL"
	if got := b.ask(ctx, t, slots); got != "gausskit_m1 gausskit_m_d3" {
		t.Errorf("slots %q; want \"gausskit_m1 gausskit_m_d3\"", got)
	}
	if o := b.observe(ctx, t); !o.Writable || o.Sync.K != 1 || !o.Sync.Has("m1") || o.Upstream != "" {
		t.Errorf("after the promotion: %+v", o)
	}
}

func TestStalePidFileIsIgnored(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	m, other := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	other.start(ctx, t)
	otherPid, err := other.pid()
	testkit.Must(t, err)
	m.start(ctx, t)
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	for name, text := range map[string]string{
		"dead process":     "4194303\n" + m.cfg.DataDir + "\n1700000000\n5432\n",
		"reused by us":     strconv.Itoa(os.Getpid()) + "\n" + m.cfg.DataDir + "\n1700000000\n5432\n",
		"another server":   strconv.Itoa(otherPid) + "\n" + m.cfg.DataDir + "\n1700000000\n5432\n\n\n\nready\n",
		"copied with it":   strconv.Itoa(otherPid) + "\n" + other.cfg.DataDir + "\n1700000000\n5432\n\n\n\nready\n",
		"not a number":     "hello\n",
		"empty":            "",
		"single user":      "-4194303\n" + m.cfg.DataDir + "\n",
		"the first of all": "1\n" + m.cfg.DataDir + "\n1700000000\n5432\n",
	} {
		t.Run(name, func(t *testing.T) {
			testkit.Must(t, os.WriteFile(filepath.Join(m.cfg.DataDir, "postmaster.pid"), []byte(text), 0o600))
			lock := filepath.Join(m.cfg.DataDir+".run", fmt.Sprintf(".s.PGSQL.%d.lock", m.cfg.Port))
			testkit.Must(t, os.WriteFile(lock, []byte(strings.ReplaceAll(text, other.cfg.DataDir, m.cfg.DataDir)), 0o600))
			if o := m.observe(ctx, t); o.Running || o.Role != ha.RolePrimary {
				t.Errorf("with a stale pid file: %+v", o)
			}
			m.start(ctx, t)
			testkit.Must(t, m.engine.Stop(ctx, ha.StopImmediate))
		})
	}
	if o := other.observe(ctx, t); !o.Writable {
		t.Errorf("the other server: %+v", o)
	}
}

func TestOrphanedProcessesAreKilled(t *testing.T) {
	ctx, m := newPrimary(t)
	busy := func() {
		conn, err := m.connect(ctx)
		testkit.Must(t, err)
		// A busy session keeps its process running for a while.
		_, err = conn.Exec(ctx, "CREATE TEMP TABLE IF NOT EXISTS x (y int)")
		testkit.Must(t, err)
		pid := strconv.Itoa(int(conn.PgConn().PID()))
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			conn.PgConn().Exec(ctx, "DO $$ BEGIN FOR i IN 1..2000000000 LOOP END LOOP; END $$").Close()
		}()
		t.Cleanup(func() {
			conn.PgConn().Conn().Close()
			<-ended
			conn.Close(ctx)
		})
		eventually(ctx, t, func() bool {
			return m.ask(ctx, t, "SELECT coalesce(max(state), '') FROM pg_stat_activity WHERE query LIKE 'DO%' AND pid = "+pid) == "active"
		})
	}
	busy()
	testkit.Must(t, m.Kill())
	m.start(ctx, t) // the session does not prevent the start
	busy()
	testkit.Must(t, m.Kill())
	eventually(ctx, t, func() bool { return !m.observe(ctx, t).Answers })
	if o := m.observe(ctx, t); !o.Running {
		t.Errorf("a session outlives its postmaster: %+v", o)
	}
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	if pids, err := m.processes(); err != nil || len(pids) > 0 {
		t.Errorf("processes %v are left, %v", pids, err)
	}
}

func TestManuallyPromotedStandbyAcknowledgesNothing(t *testing.T) {
	ctx, _, standby := newPair(t)
	if got := standby.ask(ctx, t, "SELECT pg_promote()::text"); got != "true" {
		t.Fatalf("pg_promote() = %s, want true", got)
	}
	short, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	if err := standby.Write(short, "x"); err == nil {
		t.Error("a write was acknowledged")
	}
	testkit.Must(t, standby.engine.SetSync(ctx, ha.SyncSet{}))
	testkit.Must(t, standby.Write(ctx, "y"))
}

func TestRejoinCopiesWhatCannotBeRewound(t *testing.T) {
	for _, inPlace := range []bool{false, true} {
		t.Run(fmt.Sprintf("in place %v", inPlace), func(t *testing.T) {
			ctx := testContext(t)
			old, heir := crashedPair(ctx, t)
			old.cfg.CopyInPlace = inPlace
			old.replaceEngine()
			wal, err := filepath.Glob(filepath.Join(old.cfg.DataDir, "pg_wal", "0*"))
			testkit.Must(t, err)
			for _, f := range wal {
				testkit.Must(t, os.Remove(f))
			}
			spec := ha.RejoinSpec{Upstream: heir.Upstream(), NoCopy: true}
			if err := old.engine.Rejoin(ctx, spec); !errors.Is(err, ha.ErrNeedsRejoin) {
				t.Errorf("without a copy: %v; want ErrNeedsRejoin", err)
			}
			spec.NoCopy = false
			testkit.Must(t, old.engine.Rejoin(ctx, spec))
			old.streams(ctx, t)
			if lost, err := old.Has(ctx, "lost"); err != nil || lost {
				t.Errorf("the row that was to be lost: %v, %v", lost, err)
			}
			if left, err := filepath.Glob(filepath.Join(old.cfg.DataDir+".run", "*")); err != nil || strings.Contains(strings.Join(left, " "), "old") {
				t.Errorf("left in the run directory: %v, %v", left, err)
			}
		})
	}
}

// TestInterruptedCopyLeavesAMarker cancels the context while pg_basebackup runs, without killing
// any process.
func TestInterruptedCopyLeavesAMarker(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, empty := newCopy(t, base, "m1"), newMember(t, base, "m2")
	primary.start(ctx, t)
	for done := make(chan error, 1); ; {
		short, cancel := context.WithCancel(ctx)
		go func() { done <- empty.engine.Rejoin(short, ha.RejoinSpec{Upstream: primary.Upstream()}) }()
		eventually(ctx, t, func() bool { return len(done) > 0 || empty.observe(ctx, t).Data == ha.DataBroken })
		cancel()
		if err := <-done; err != nil {
			if !ha.Uncertain(err) {
				t.Errorf("interrupted copy: %v", err)
			}
			break
		}
		testkit.Must(t, empty.engine.Stop(ctx, ha.StopImmediate)) // the copy finished too quickly; retry
		testkit.Must(t, empty.Wipe())
	}
	if o := empty.observe(ctx, t); o.Data != ha.DataBroken || o.Running {
		t.Errorf("after an interrupted copy: %+v", o)
	}
	if err := empty.engine.Init(ctx); !errors.Is(err, ha.ErrDataExists) {
		t.Errorf("init over a broken copy: %v", err)
	}
	testkit.Must(t, empty.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
	empty.streams(ctx, t)
}

// TestOlderReleasesRestartToFollow tests the PostgreSQL 12 procedure, which restarts to change
// primary_conninfo, on any server version.
func TestOlderReleasesRestartToFollow(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	testkit.Must(t, standby.engine.AsRelease(12))
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	before, err := standby.pid()
	testkit.Must(t, err)
	testkit.Must(t, standby.engine.Detach(ctx))
	if o := standby.observe(ctx, t); o.Upstream != "" || o.Streaming {
		t.Errorf("detached: %+v; want no upstream and no stream", o)
	}
	testkit.Must(t, standby.engine.Follow(ctx, primary.Upstream()))
	standby.streams(ctx, t)
	if after, err := standby.pid(); err != nil || after == before {
		t.Errorf("pid %d, then %d, %v", before, after, err)
	}
}

// TestSeparatePromotionsGetDistinctTimelines verifies that two independently promoted members do not
// write different WAL on the same timeline. Otherwise the second could follow the first, and the
// divergence would go unnoticed.
func TestSeparatePromotionsGetDistinctTimelines(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b, c := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
	a.start(ctx, t)
	b.follow(ctx, t, a)
	c.follow(ctx, t, a)
	testkit.Must(t, b.engine.Detach(ctx))
	testkit.Must(t, c.engine.Detach(ctx))
	testkit.Must(t, a.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, b.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Timeline: 3}))
	testkit.Must(t, b.Write(ctx, "lost"))
	testkit.Must(t, b.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, c.engine.Promote(ctx, ha.PromoteSpec{Term: 5, Timeline: 6}))
	testkit.Must(t, c.Write(ctx, "kept"))
	if o := c.observe(ctx, t); o.Timeline != 6 {
		t.Errorf("timeline %d, want 6", o.Timeline)
	}
	for _, m := range []*member{a, b} {
		testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c.Upstream(), Term: 5}))
		m.streams(ctx, t)
		eventually(ctx, t, func() bool {
			kept, err := m.Has(ctx, "kept")
			return err == nil && kept
		})
		if lost, err := m.Has(ctx, "lost"); err != nil || lost {
			t.Errorf("a row of the other timeline: %v, %v", lost, err)
		}
		if o := m.observe(ctx, t); o.Timeline != 6 {
			t.Errorf("timeline %d after the rejoin, want 6", o.Timeline)
		}
	}
}

// TestRejoinAfterAnAbandonedPromotion covers a standby that has received the history file of a new
// timeline, but no WAL from that timeline. The next primary then starts another timeline at the
// same position.
func TestRejoinAfterAnAbandonedPromotion(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b, c := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
	a.start(ctx, t)
	b.follow(ctx, t, a)
	c.follow(ctx, t, a)
	testkit.Must(t, a.Write(ctx, "first"))
	testkit.Must(t, a.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, b.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Timeline: 3}))
	for _, name := range []string{"00000002.history", "00000003.history"} { // copy the files as the WAL receiver would
		text, err := os.ReadFile(filepath.Join(b.cfg.DataDir, "pg_wal", name))
		testkit.Must(t, err)
		testkit.Must(t, os.WriteFile(filepath.Join(c.cfg.DataDir, "pg_wal", name), text, 0o644)) // the server runs as another user
	}
	eventually(ctx, t, func() bool {
		text, err := os.ReadFile(c.engine.LogFile())
		testkit.Must(t, err)
		return strings.Contains(string(text), "new target timeline is 3")
	})
	testkit.Must(t, b.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, a.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
	testkit.Must(t, a.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 4}))
	testkit.Must(t, a.Write(ctx, "kept"))
	testkit.Must(t, c.engine.Follow(ctx, a.Upstream())) // Follow succeeds, but the standby cannot stream
	testkit.Must(t, c.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: a.Upstream(), Term: 3}))
	c.streams(ctx, t)
	eventually(ctx, t, func() bool {
		kept, err := c.Has(ctx, "kept")
		return err == nil && kept
	})
}

func TestSlotsAreCreatedAndDropped(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b, c := newCopy(t, base, "m-1"), newCopy(t, base, "m-2"), newCopy(t, base, "m-3")
	const slots = "SELECT coalesce(string_agg(slot_name, ',' ORDER BY slot_name), '') FROM pg_replication_slots"
	// The upstream is down when the standby is told to follow it, so the slot is created later.
	testkit.Must(t, c.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: a.Upstream()}))
	a.start(ctx, t)
	b.follow(ctx, t, a)
	// A WAL receiver briefly shows as streaming even if its slot is missing, so wait for the slots
	// themselves.
	eventually(ctx, t, func() bool { return a.ask(ctx, t, slots) == "gausskit_m_d2,gausskit_m_d3" })
	c.streams(ctx, t)
	testkit.Must(t, c.engine.Follow(ctx, b.Upstream()))
	c.streams(ctx, t)
	eventually(ctx, t, func() bool { return a.ask(ctx, t, slots) == "gausskit_m_d2" })
	// If the former upstream is down, the slot is dropped when that server returns.
	testkit.Must(t, b.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, c.engine.Follow(ctx, a.Upstream()))
	c.streams(ctx, t)
	b.follow(ctx, t, a)
	eventually(ctx, t, func() bool {
		return b.ask(ctx, t, slots) == "" && a.ask(ctx, t, slots) == "gausskit_m_d2,gausskit_m_d3"
	})
	testkit.Must(t, c.engine.Follow(ctx, b.Upstream()))
	c.streams(ctx, t)
	eventually(ctx, t, func() bool { return b.ask(ctx, t, slots) == "gausskit_m_d3" && a.ask(ctx, t, slots) == "gausskit_m_d2" })
	// In a switchover, the old primary drops the slots of its standbys.
	testkit.Must(t, a.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, b.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	a.follow(ctx, t, b)
	if got := a.ask(ctx, t, slots); got != "" {
		t.Errorf("slots of the former primary: %s", got)
	}
	if got := b.ask(ctx, t, slots); got != "gausskit_m_d1,gausskit_m_d3" {
		t.Errorf("slots of the new primary: %s", got)
	}
}

func TestPendingRestartIsReported(t *testing.T) {
	ctx, m := newPrimary(t)
	m.exec(ctx, t, "ALTER SYSTEM SET max_locks_per_transaction = 128", "SELECT pg_reload_conf()")
	eventually(ctx, t, func() bool { return m.observe(ctx, t).PendingRestart })
}

// TestFrozenUpstreamDoesNotBlockOperations verifies that every request to an upstream is limited by
// its context.
func TestFrozenUpstreamDoesNotBlockOperations(t *testing.T) {
	ctx := testContext(t)
	old, heir := crashedPair(ctx, t)
	testkit.Must(t, heir.Freeze())
	defer func() { testkit.Must(t, heir.Thaw()) }()
	short, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	if err := old.engine.Rejoin(short, ha.RejoinSpec{Upstream: heir.Upstream()}); !ha.Uncertain(err) {
		t.Errorf("rejoin with a frozen upstream: %v", err)
	}
	if o := old.observe(ctx, t); o.Data != ha.DataPresent || o.Running {
		t.Errorf("after a rejoin that did nothing: %+v", o)
	}
}

// TestFastStopOfAFrozenServerIsUncertain verifies that a fast stop gives up when its context
// expires, and reports an uncertain outcome.
func TestFastStopOfAFrozenServerIsUncertain(t *testing.T) {
	ctx, m := newPrimary(t)
	testkit.Must(t, m.Freeze())
	short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	if err := m.engine.Stop(short, ha.StopFast); !ha.Uncertain(err) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("fast stop of a frozen server: %v", err)
	}
	glance, cancelGlance := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancelGlance()
	if o := m.observe(glance, t); !o.Running || o.Answers {
		t.Errorf("observed: %+v; want a running server that does not respond", o)
	}
	testkit.Must(t, m.Thaw()) // the shutdown signal is still pending
	eventually(ctx, t, func() bool { return !m.observe(ctx, t).Running })
}
