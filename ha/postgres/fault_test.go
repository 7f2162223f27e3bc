// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func testContext(t testing.TB) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*limit)
	t.Cleanup(cancel)
	return ctx
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (m *member) start(ctx context.Context, t testing.TB) {
	t.Helper()
	must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
}

func (m *member) follow(ctx context.Context, t testing.TB, up *member) {
	t.Helper()
	must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up.Upstream()}))
	m.streams(ctx, t)
	eventually(ctx, t, func() bool { // the primary reports this a moment later
		o := up.observe(ctx, t)
		return o.Role != ha.RolePrimary || slices.ContainsFunc(o.Receivers, func(r ha.Receiver) bool { return r.Member == m.cfg.Member && r.Streaming })
	})
}

func (m *member) streams(ctx context.Context, t testing.TB) {
	t.Helper()
	eventually(ctx, t, func() bool { return m.observe(ctx, t).Streaming })
}

func (m *member) observe(ctx context.Context, t testing.TB) ha.Observation {
	t.Helper()
	o, err := m.engine.Observe(ctx)
	must(t, err)
	return o
}

func eventually(ctx context.Context, t testing.TB, ok func() bool) {
	t.Helper()
	for began := time.Now(); !ok(); {
		select {
		case <-time.After(testkit.Backoff(began, 5*time.Millisecond)):
		case <-ctx.Done():
			longtest.TimedOut(t, "timed out waiting for the condition")
		}
	}
}

func (m *member) ask(ctx context.Context, t testing.TB, sql string) string {
	t.Helper()
	conn, err := m.connect(ctx)
	must(t, err)
	defer conn.Close(ctx)
	var answer string
	must(t, conn.QueryRow(ctx, sql).Scan(&answer))
	return answer
}

// newPrimary starts one server that accepts writes.
func newPrimary(t testing.TB) (context.Context, *member) {
	t.Helper()
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	m.start(ctx, t)
	return ctx, m
}

// newPair starts a primary and a standby that streams from it.
func newPair(t testing.TB) (ctx context.Context, primary, standby *member) {
	t.Helper()
	needPostgres(t)
	ctx = testContext(t)
	base := tempDir(t)
	primary, standby = newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	return ctx, primary, standby
}

// crashedPair returns a crashed primary and its promoted standby. The old primary has a row that
// the standby lacks.
func crashedPair(ctx context.Context, t testing.TB) (old, heir *member) {
	t.Helper()
	_, old, heir = newPair(t)
	must(t, heir.engine.Detach(ctx))
	must(t, old.Write(ctx, "lost"))
	must(t, old.engine.Stop(ctx, ha.StopKill))
	must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	must(t, heir.Write(ctx, "new"))
	return old, heir
}

// TestPromotedServerHasTheSlots verifies that a newly promoted primary already has a replication
// slot for its synchronous standby, because the first commit waits for that standby.
func TestPromotedServerHasTheSlots(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	ctx, a, b := newPair(t)
	must(t, a.engine.Stop(ctx, ha.StopFast))
	must(t, b.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Sync: ha.SyncSet{K: 1, Members: []ha.MemberID{"m1", "m-3"}}}))
	const slots = "SELECT string_agg(slot_name, ' ' ORDER BY slot_name COLLATE \"C\") FROM pg_replication_slots WHERE restart_lsn IS NOT NULL"
	if got := b.ask(ctx, t, slots); got != "gausskit_m1 gausskit_m_d3" {
		t.Errorf("slots %q", got)
	}
	if o := b.observe(ctx, t); !o.Writable || o.Sync.K != 1 || !o.Sync.Has("m1") || o.Upstream != "" {
		t.Errorf("after the promotion: %+v", o)
	}
}

func TestManagerThatRestartsTakesOver(t *testing.T) {
	ctx, m := newPrimary(t)
	pid, err := m.pid()
	must(t, err)
	must(t, m.engine.Close())
	m.replaceEngine()
	if o := m.observe(ctx, t); !o.Writable {
		t.Errorf("after the manager's restart: %+v", o)
	}
	m.start(ctx, t)
	if now, err := m.pid(); err != nil || now != pid {
		t.Errorf("pid %d, then %d, %v", pid, now, err)
	}
}

func TestStalePidFileIsIgnored(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	m, other := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	other.start(ctx, t)
	otherPid, err := other.pid()
	must(t, err)
	m.start(ctx, t)
	must(t, m.engine.Stop(ctx, ha.StopFast))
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
			must(t, os.WriteFile(filepath.Join(m.cfg.DataDir, "postmaster.pid"), []byte(text), 0o600))
			lock := filepath.Join(m.cfg.DataDir+".run", fmt.Sprintf(".s.PGSQL.%d.lock", m.cfg.Port))
			must(t, os.WriteFile(lock, []byte(strings.ReplaceAll(text, other.cfg.DataDir, m.cfg.DataDir)), 0o600))
			if o := m.observe(ctx, t); o.Running || o.Role != ha.RolePrimary {
				t.Errorf("with a stale pid file: %+v", o)
			}
			m.start(ctx, t)
			must(t, m.engine.Stop(ctx, ha.StopImmediate))
		})
	}
	if o := other.observe(ctx, t); !o.Writable {
		t.Errorf("the other server: %+v", o)
	}
}

func TestOrphanedProcessesAreKilled(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	ctx, m := newPrimary(t)
	busy := func() {
		conn, err := m.connect(ctx)
		must(t, err)
		// A busy session keeps its process running for a while.
		_, err = conn.Exec(ctx, "CREATE TEMP TABLE IF NOT EXISTS x (y int)")
		must(t, err)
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
	must(t, m.Kill())
	m.start(ctx, t) // the session does not prevent the start
	busy()
	must(t, m.Kill())
	eventually(ctx, t, func() bool { return !m.observe(ctx, t).Answers })
	if o := m.observe(ctx, t); !o.Running {
		t.Errorf("a session outlives its postmaster: %+v", o)
	}
	must(t, m.engine.Stop(ctx, ha.StopFast))
	if pids, err := m.processes(); err != nil || len(pids) > 0 {
		t.Errorf("processes %v are left, %v", pids, err)
	}
}

func TestManuallyPromotedStandbyAcknowledgesNothing(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	ctx, _, standby := newPair(t)
	if got := standby.ask(ctx, t, "SELECT pg_promote()::text"); got != "true" {
		t.Fatalf("pg_promote() = %s, want true", got)
	}
	short, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	if err := standby.Write(short, "x"); err == nil {
		t.Error("a write was acknowledged")
	}
	must(t, standby.engine.SetSync(ctx, ha.SyncSet{}))
	must(t, standby.Write(ctx, "y"))
}

func TestRejoinCopiesWhatCannotBeRewound(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	for _, inPlace := range []bool{false, true} {
		t.Run(fmt.Sprintf("in place %v", inPlace), func(t *testing.T) {
			ctx := testContext(t)
			old, heir := crashedPair(ctx, t)
			old.cfg.CopyInPlace = inPlace
			old.replaceEngine()
			wal, err := filepath.Glob(filepath.Join(old.cfg.DataDir, "pg_wal", "0*"))
			must(t, err)
			for _, f := range wal {
				must(t, os.Remove(f))
			}
			spec := ha.RejoinSpec{Upstream: heir.Upstream(), NoCopy: true}
			if err := old.engine.Rejoin(ctx, spec); !errors.Is(err, ha.ErrNeedsRejoin) {
				t.Errorf("without a copy: %v", err)
			}
			spec.NoCopy = false
			must(t, old.engine.Rejoin(ctx, spec))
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
	longtest.Skip(t, "starts real servers")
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
		must(t, empty.engine.Stop(ctx, ha.StopImmediate)) // the copy finished too quickly; retry
		must(t, empty.Wipe())
	}
	if o := empty.observe(ctx, t); o.Data != ha.DataBroken || o.Running {
		t.Errorf("after an interrupted copy: %+v", o)
	}
	if err := empty.engine.Init(ctx); !errors.Is(err, ha.ErrDataExists) {
		t.Errorf("init over a broken copy: %v", err)
	}
	must(t, empty.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
	empty.streams(ctx, t)
}

// TestOlderReleasesRestartToFollow tests the PostgreSQL 12 procedure, which restarts to change
// primary_conninfo, on any server version.
func TestOlderReleasesRestartToFollow(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	must(t, standby.engine.AsRelease(12))
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	before, err := standby.pid()
	must(t, err)
	must(t, standby.engine.Detach(ctx))
	if o := standby.observe(ctx, t); o.Upstream != "" || o.Streaming {
		t.Errorf("detached: %+v", o)
	}
	must(t, standby.engine.Follow(ctx, primary.Upstream()))
	standby.streams(ctx, t)
	if after, err := standby.pid(); err != nil || after == before {
		t.Errorf("pid %d, then %d, %v", before, after, err)
	}
}

// TestSeparatePromotionsGetDistinctTimelines verifies that two independently promoted members do not
// write different WAL on the same timeline. Otherwise the second could follow the first, and the
// divergence would go unnoticed.
func TestSeparatePromotionsGetDistinctTimelines(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b, c := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
	a.start(ctx, t)
	b.follow(ctx, t, a)
	c.follow(ctx, t, a)
	must(t, b.engine.Detach(ctx))
	must(t, c.engine.Detach(ctx))
	must(t, a.engine.Stop(ctx, ha.StopKill))
	must(t, b.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Timeline: 3}))
	must(t, b.Write(ctx, "lost"))
	must(t, b.engine.Stop(ctx, ha.StopKill))
	must(t, c.engine.Promote(ctx, ha.PromoteSpec{Term: 5, Timeline: 6}))
	must(t, c.Write(ctx, "kept"))
	if o := c.observe(ctx, t); o.Timeline != 6 {
		t.Errorf("timeline %d, want 6", o.Timeline)
	}
	for _, m := range []*member{a, b} {
		must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c.Upstream(), Term: 5}))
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
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b, c := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
	a.start(ctx, t)
	b.follow(ctx, t, a)
	c.follow(ctx, t, a)
	must(t, a.Write(ctx, "first"))
	must(t, a.engine.Stop(ctx, ha.StopFast))
	must(t, b.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Timeline: 3}))
	for _, name := range []string{"00000002.history", "00000003.history"} { // copy the files as the WAL receiver would
		text, err := os.ReadFile(filepath.Join(b.cfg.DataDir, "pg_wal", name))
		must(t, err)
		must(t, os.WriteFile(filepath.Join(c.cfg.DataDir, "pg_wal", name), text, 0o644)) // the server runs as another user
	}
	eventually(ctx, t, func() bool {
		text, err := os.ReadFile(c.engine.LogFile())
		must(t, err)
		return strings.Contains(string(text), "new target timeline is 3")
	})
	must(t, b.engine.Stop(ctx, ha.StopKill))
	must(t, a.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
	must(t, a.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 4}))
	must(t, a.Write(ctx, "kept"))
	must(t, c.engine.Follow(ctx, a.Upstream())) // Follow succeeds, but the standby cannot stream
	must(t, c.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: a.Upstream(), Term: 3}))
	c.streams(ctx, t)
	eventually(ctx, t, func() bool {
		kept, err := c.Has(ctx, "kept")
		return err == nil && kept
	})
}

func TestSlotsAreCreatedAndDropped(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b, c := newCopy(t, base, "m-1"), newCopy(t, base, "m-2"), newCopy(t, base, "m-3")
	const slots = "SELECT coalesce(string_agg(slot_name, ',' ORDER BY slot_name), '') FROM pg_replication_slots"
	// The upstream is down when the standby is told to follow it, so the slot is created later.
	must(t, c.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: a.Upstream()}))
	a.start(ctx, t)
	b.follow(ctx, t, a)
	// A WAL receiver briefly shows as streaming even if its slot is missing, so wait for the slots
	// themselves.
	eventually(ctx, t, func() bool { return a.ask(ctx, t, slots) == "gausskit_m_d2,gausskit_m_d3" })
	c.streams(ctx, t)
	must(t, c.engine.Follow(ctx, b.Upstream()))
	c.streams(ctx, t)
	eventually(ctx, t, func() bool { return a.ask(ctx, t, slots) == "gausskit_m_d2" })
	// If the former upstream is down, the slot is dropped when that server returns.
	must(t, b.engine.Stop(ctx, ha.StopFast))
	must(t, c.engine.Follow(ctx, a.Upstream()))
	c.streams(ctx, t)
	b.follow(ctx, t, a)
	eventually(ctx, t, func() bool {
		return b.ask(ctx, t, slots) == "" && a.ask(ctx, t, slots) == "gausskit_m_d2,gausskit_m_d3"
	})
	must(t, c.engine.Follow(ctx, b.Upstream()))
	c.streams(ctx, t)
	eventually(ctx, t, func() bool { return b.ask(ctx, t, slots) == "gausskit_m_d3" && a.ask(ctx, t, slots) == "gausskit_m_d2" })
	// In a switchover, the old primary drops the slots of its standbys.
	must(t, a.engine.Stop(ctx, ha.StopFast))
	must(t, b.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	a.follow(ctx, t, b)
	if got := a.ask(ctx, t, slots); got != "" {
		t.Errorf("slots of the former primary: %s", got)
	}
	if got := b.ask(ctx, t, slots); got != "gausskit_m_d1,gausskit_m_d3" {
		t.Errorf("slots of the new primary: %s", got)
	}
}

func TestPendingRestartIsReported(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	ctx, m := newPrimary(t)
	m.exec(ctx, t, "ALTER SYSTEM SET max_locks_per_transaction = 128", "SELECT pg_reload_conf()")
	eventually(ctx, t, func() bool { return m.observe(ctx, t).PendingRestart })
}

// TestFrozenUpstreamDoesNotBlockOperations verifies that every request to an upstream is limited by
// its context.
func TestFrozenUpstreamDoesNotBlockOperations(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	ctx := testContext(t)
	old, heir := crashedPair(ctx, t)
	must(t, heir.Freeze())
	defer func() { must(t, heir.Thaw()) }()
	short, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	if err := old.engine.Rejoin(short, ha.RejoinSpec{Upstream: heir.Upstream()}); !ha.Uncertain(err) {
		t.Errorf("rejoin with a frozen upstream: %v", err)
	}
	if o := old.observe(ctx, t); o.Data != ha.DataPresent || o.Running {
		t.Errorf("after a rejoin that did nothing: %+v", o)
	}
}

// TestSecretsStaySecret searches for the password everywhere that other users could see it.
func TestSecretsStaySecret(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	first := newMember(t, base, "m1")
	must(t, first.engine.Init(ctx))
	first.start(ctx, t)
	second := newMember(t, base, "m2")
	must(t, second.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: first.Upstream()}))
	second.streams(ctx, t)
	secret := string(testPassword)
	for _, m := range []*member{first, second} {
		pids, err := m.processes()
		must(t, err)
		for _, pid := range pids {
			for _, file := range []string{"cmdline", "environ"} {
				if text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file)); err == nil && strings.Contains(string(text), secret) {
					t.Errorf("password in /proc/%d/%s", pid, file)
				}
			}
		}
		for _, file := range []string{m.engine.LogFile(), filepath.Join(m.cfg.DataDir, "gausskit.conf"), filepath.Join(m.cfg.DataDir, "pg_hba.conf")} {
			text, err := os.ReadFile(file)
			must(t, err)
			if strings.Contains(string(text), secret) {
				t.Errorf("password in %s", file)
			}
		}
		info, err := os.Stat(filepath.Join(m.cfg.DataDir+".run", "pass"))
		must(t, err)
		if info.Mode().Perm() != 0o600 {
			t.Errorf("password file has mode %v", info.Mode())
		}
	}
	for _, text := range []string{fmt.Sprint(first.cfg), fmt.Sprintf("%+v %#v", first.cfg, first.cfg), first.engine.ConnString("postgres")} {
		if strings.Contains(text, secret) || strings.Contains(text, strconv.Quote(secret)) {
			t.Error("password is printed: " + text)
		}
	}
	conn, err := pgx.Connect(ctx, second.engine.ConnString("postgres"))
	must(t, err)
	defer conn.Close(ctx)
	var conninfo string
	must(t, conn.QueryRow(ctx, "SELECT conninfo FROM pg_stat_wal_receiver").Scan(&conninfo))
	if strings.Contains(conninfo, secret) {
		t.Errorf("password in the receiver's connection string: %s", conninfo)
	}
}

func TestServerExitReportsTheCause(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	m.cfg.Parameters["shared_buffers"] = "1"
	m.replaceEngine()
	err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary})
	var failure *postgres.CommandError
	if !errors.As(err, &failure) || failure.Command != "postgres" || failure.ExitCode != 1 || !strings.Contains(failure.Line, "shared_buffers") {
		t.Errorf("start with a bad setting: %v", err)
	}
	if ha.Uncertain(err) {
		t.Error("the end of the server is certain")
	}
	if o := m.observe(ctx, t); o.Running {
		t.Errorf("observed: %+v", o)
	}
}

// TestFastStopOfAFrozenServerIsUncertain verifies that a fast stop gives up when its context
// expires, and reports an uncertain outcome.
func TestFastStopOfAFrozenServerIsUncertain(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	ctx, m := newPrimary(t)
	must(t, m.Freeze())
	short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	if err := m.engine.Stop(short, ha.StopFast); !ha.Uncertain(err) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("fast stop of a frozen server: %v", err)
	}
	glance, cancelGlance := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancelGlance()
	if o := m.observe(glance, t); !o.Running || o.Answers {
		t.Errorf("observed: %+v", o)
	}
	must(t, m.Thaw()) // the shutdown signal is still pending
	eventually(ctx, t, func() bool { return !m.observe(ctx, t).Running })
}
