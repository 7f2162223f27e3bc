// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// lock opens a transaction and leaves it open.
func (m *member) lock(ctx context.Context, t testing.TB, tables string) *pgx.Conn {
	t.Helper()
	conn, err := m.connect(ctx)
	testkit.Must(t, err)
	_, err = conn.Exec(ctx, "BEGIN; LOCK TABLE "+tables+" IN ACCESS EXCLUSIVE MODE")
	testkit.Must(t, err)
	return conn
}

// TestEnvironmentFaultDoesNotTriggerACopy covers the case in which a standby fails to start for a
// reason unrelated to its data.
func TestEnvironmentFaultDoesNotTriggerACopy(t *testing.T) {
	ctx, primary, standby := newPair(t)
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopKill))
	own := filepath.Join(standby.cfg.DataDir, "own")
	testkit.Must(t, os.WriteFile(own, nil, 0o600))
	standby.addLine(t, "postgresql.conf", "shared_preload_libraries = 'not_installed'")
	spec := ha.RejoinSpec{Upstream: primary.Upstream()}
	if err := standby.engine.Rejoin(ctx, spec); err == nil || !strings.Contains(err.Error(), "not_installed") {
		t.Errorf("rejoin without a library: %v; want an error with \"not_installed\"", err)
	}
	standby.addLine(t, "postgresql.conf", "shared_preload_libraries = ''")
	testkit.Must(t, standby.engine.Rejoin(ctx, spec))
	standby.streams(ctx, t)
	if _, err := os.Stat(own); err != nil {
		t.Errorf("the data were copied: %v", err)
	}
}

// TestRewindWaitsForAFreeConnection covers a rewind after a failover, when all clients reconnect at
// once and pg_rewind competes with them for a connection. In addition, the database named postgres
// does not exist.
func TestRewindWaitsForAFreeConnection(t *testing.T) {
	ctx := testContext(t)
	old, heir := crashedPair(ctx, t)
	own := filepath.Join(old.cfg.DataDir, "base", "own")
	testkit.Must(t, os.WriteFile(own, nil, 0o600))
	old.certify(t)
	heir.certify(t)
	heir.execIn(ctx, t, "template1", "CREATE DATABASE app")
	var clients []*pgx.Conn
	for {
		conn, err := pgx.Connect(ctx, heir.engine.ConnString("app"))
		if err != nil {
			break
		}
		clients = append(clients, conn)
	}
	spec := ha.RejoinSpec{Upstream: heir.Upstream()}
	if err := old.engine.Rejoin(ctx, spec); err == nil || !strings.Contains(err.Error(), "SQLSTATE 53300") {
		t.Errorf("rejoin without a place for pg_rewind: %v", err)
	}
	if _, err := os.Stat(own); err != nil {
		t.Errorf("the data were copied: %v", err)
	}
	for _, conn := range clients {
		testkit.Must(t, conn.Close(ctx))
	}
	eventually(ctx, t, func() bool {
		conn, err := pgx.Connect(ctx, heir.engine.ConnString("template1"))
		if err != nil {
			return false
		}
		defer conn.Close(ctx)
		_, err = conn.Exec(ctx, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'postgres'")
		if err == nil { // WITH (FORCE) requires PostgreSQL 13 or later
			_, err = conn.Exec(ctx, "DROP DATABASE IF EXISTS postgres")
		}
		return err == nil
	})
	spec.NoCopy = true
	testkit.Must(t, old.engine.Rejoin(ctx, spec))
	old.streams(ctx, t)
	old.certified(t)
}

// TestInvalidConfigurationLine covers a misspelled setting, which makes the server ignore all its
// configuration files.
func TestInvalidConfigurationLine(t *testing.T) {
	ctx, a, b := newPair(t)
	for _, m := range []*member{a, b} {
		m.addLine(t, "postgresql.conf", "max_conections = 300")
		m.addLine(t, "postgresql.conf", "work_mem 8MB 'twice'")
	}
	testkit.Must(t, a.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
	testkit.Must(t, a.Write(ctx, "x"))
	testkit.Must(t, a.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, b.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	a.addLine(t, "postgresql.conf", "include 'site.conf'")
	a.addLine(t, "postgresql.conf", "max_conections = 400")
	a.follow(ctx, t, b)
	text, err := os.ReadFile(filepath.Join(a.cfg.DataDir, "postgresql.conf"))
	testkit.Must(t, err)
	if n := strings.Count(string(text), "# left out by the member's manager"); n != 4 {
		t.Errorf("%d lines are left out, want 4:\n%s", n, text)
	}
}

// TestAlterSystemOnAStandby covers ALTER SYSTEM on a standby, which overrides the engine's files.
func TestAlterSystemOnAStandby(t *testing.T) {
	ctx, a, b := newPair(t)
	if release() < 13 {
		t.Skip("primary_conninfo does not change while a server of PostgreSQL 12 runs")
	}
	b.exec(ctx, t, "ALTER SYSTEM SET primary_conninfo = 'host=nowhere'", "ALTER SYSTEM SET synchronous_standby_names = ''", "SELECT pg_reload_conf()")
	eventually(ctx, t, func() bool { return !b.observe(ctx, t).Streaming })
	testkit.Must(t, b.engine.Follow(ctx, a.Upstream()))
	b.streams(ctx, t)
	b.exec(ctx, t, "ALTER SYSTEM SET synchronous_standby_names = ''", "SELECT pg_reload_conf()")
	testkit.Must(t, b.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Sync: ha.SyncSet{K: 1, Members: []ha.MemberID{"m3"}}}))
	if o := b.observe(ctx, t); !o.Writable || o.Sync.K != 1 {
		t.Errorf("promoted: %+v; want a writable server that waits for one standby", o)
	}
}

// TestAlterSystemOnAPrimary covers the case in which an operator disables synchronous replication
// although the cluster requires it. The engine restores the synchronous set on the running server.
// Starting the server also removes the operator's override.
func TestAlterSystemOnAPrimary(t *testing.T) {
	ctx, m := newPrimary(t)
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}
	testkit.Must(t, m.engine.SetSync(ctx, set))
	m.exec(ctx, t, "ALTER SYSTEM SET synchronous_standby_names = ''", "SELECT pg_reload_conf()")
	eventually(ctx, t, func() bool { return m.observe(ctx, t).Unconfirmed })
	eventually(ctx, t, func() bool { return m.observe(ctx, t).Sync.Equal(set) })
	m.exec(ctx, t, "ALTER SYSTEM SET synchronous_standby_names = 'mine'")
	testkit.Must(t, m.engine.Stop(ctx, ha.StopImmediate))
	m.start(ctx, t) // the start discards the operator's override
	if o := m.observe(ctx, t); o.Sync.K != 0 || o.PendingRestart {
		t.Errorf("started: %+v; want no synchronous standby, and no pending restart", o)
	}
	testkit.Must(t, m.Write(ctx, "a"))
}

// TestServerThatWaitsForItsLastClient covers a server that receives SIGTERM from the kill command
// or from a supervisor.
func TestServerThatWaitsForItsLastClient(t *testing.T) {
	ctx, a, b := newPair(t)
	for _, m := range []*member{a, b} {
		m.observe(ctx, t)
		pid, err := m.pid()
		testkit.Must(t, err)
		testkit.Must(t, syscall.Kill(pid, syscall.SIGTERM))
	}
	eventually(ctx, t, func() bool { return !a.observe(ctx, t).Writable && b.observe(ctx, t).Unfit != "" })
	if o := a.observe(ctx, t); o.Answers || !o.Running || o.Role != ha.RolePrimary || !strings.Contains(o.Problem, "smart shutdown") {
		t.Errorf("primary = %+v, want it running without accepting sessions, with a problem about the smart shutdown", o)
	}
	if o := b.observe(ctx, t); !o.NeedsRestart {
		t.Errorf("standby that accepts no sessions = %+v, want NeedsRestart", o)
	}
	testkit.Must(t, a.engine.Stop(ctx, ha.StopFast))
	a.start(ctx, t)
	testkit.Must(t, b.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: a.Upstream(), NoCopy: true}))
	b.streams(ctx, t)
}

// TestHealthyServerThatSeemsToHang covers a server that rejects new sessions while its existing
// sessions still work.
func TestHealthyServerThatSeemsToHang(t *testing.T) {
	ctx, m := newPrimary(t)
	m.observe(ctx, t)
	conn := m.lock(ctx, t, "pg_catalog.pg_authid, pg_catalog.pg_database")
	if o := m.observe(ctx, t); !o.Answers || !o.Writable {
		t.Errorf("with a lock on shared catalogs: %+v", o)
	}
	testkit.Must(t, conn.Close(ctx))

	info, err := os.Stat(m.cfg.DataDir)
	testkit.Must(t, err)
	pid, err := m.pid()
	testkit.Must(t, err)
	limit := exec.Command("prlimit", "--nproc=1", "--pid", strconv.Itoa(pid))
	if os.Getuid() == 0 {
		limit.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(ownerOf(info)), Gid: info.Sys().(*syscall.Stat_t).Gid}}
	}
	if out, err := limit.CombinedOutput(); err != nil {
		t.Skipf("cannot limit processes here: %v: %s", err, out)
	}
	m.replaceEngine() // a restarted manager has no session yet
	if o := m.observe(ctx, t); !o.Answers || !o.Writable || !strings.Contains(o.Problem, "could not fork") {
		t.Errorf("without a process for a session: %+v", o)
	}
}

// TestStopDoesNotWaitForTheArchive verifies that a planned stop completes when a hanging WAL
// archiver is the only thing that delays it.
func TestStopDoesNotWaitForTheArchive(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	m := newCopy(t, base, "m1")
	m.cfg.Parameters["archive_mode"], m.cfg.Parameters["archive_command"] = "on", "touch "+base+"/m1.run/asked; sleep 600"
	m.replaceEngine()
	m.start(ctx, t)
	m.exec(ctx, t, "SELECT pg_switch_wal()")
	eventually(ctx, t, func() bool {
		_, err := os.Stat(base + "/m1.run/asked")
		return err == nil
	})
	short, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	testkit.Must(t, m.engine.Stop(short, ha.StopFast))
	if o := m.observe(ctx, t); !o.Clean {
		t.Errorf("stopped: %+v; want a clean shutdown", o)
	}
	waiting, err := filepath.Glob(filepath.Join(m.cfg.DataDir, "pg_wal/archive_status/*.ready"))
	if testkit.Must(t, err); len(waiting) == 0 {
		t.Error("nothing waits for the archive any more")
	}
}

// TestPromotionDoesNotWaitForTheArchive verifies that a standby is promoted even if the object
// store that holds the WAL archive failed together with the primary.
func TestPromotionDoesNotWaitForTheArchive(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	b.cfg.Parameters["restore_command"] = "test -e " + base + "/away && touch " + base + "/m2.run/asked && sleep 600; false"
	b.replaceEngine()
	a.start(ctx, t)
	b.follow(ctx, t, a)
	testkit.Must(t, a.Write(ctx, "kept"))
	testkit.Must(t, os.WriteFile(base+"/away", nil, 0o644))
	testkit.Must(t, a.engine.Stop(ctx, ha.StopFast))
	eventually(ctx, t, func() bool {
		_, err := os.Stat(base + "/m2.run/asked")
		return err == nil
	})
	short, cancel := context.WithTimeout(ctx, 60*time.Second)
	defer cancel()
	testkit.Must(t, b.engine.Promote(short, ha.PromoteSpec{Term: 2, Timeline: 3}))
	if kept, err := b.Has(ctx, "kept"); err != nil || !kept {
		t.Errorf("kept: %v, %v; want the row", kept, err)
	}
}

// TestUpstreamWithoutAFreeSlot covers the case in which other programs use all replication slots of
// the primary. The standby streams without a slot. Its data must not be discarded, because a new
// copy would fail.
func TestUpstreamWithoutAFreeSlot(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	a.cfg.Parameters["max_replication_slots"] = "1"
	b.cfg.CopyInPlace = true
	a.replaceEngine()
	b.replaceEngine()
	a.start(ctx, t)
	a.exec(ctx, t, "SELECT pg_create_physical_replication_slot('other')")
	b.follow(ctx, t, a)
	err := b.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: a.Upstream(), Copy: true})
	if err == nil || !strings.Contains(err.Error(), "all replication slots are in use") {
		t.Errorf("a copy without a place for its slot: %v", err)
	}
	if o := b.observe(ctx, t); o.Data != ha.DataPresent {
		t.Errorf("the data: %+v; want o.Data = DataPresent", o)
	}
}

// TestCopyPreservesTheMembersCertificate verifies that a member keeps its own certificate when its
// data is copied again. If the data directory is a symbolic link, the link must keep its target.
func TestCopyPreservesTheMembersCertificate(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	place := filepath.Join(base, "large", "m2")
	testkit.Must(t, os.Mkdir(filepath.Dir(place), 0o755))
	testkit.Must(t, os.Rename(b.cfg.DataDir, place))
	testkit.Must(t, os.Symlink(place, b.cfg.DataDir))
	for _, m := range []*member{a, b} {
		m.certify(t)
	}
	a.start(ctx, t)
	testkit.Must(t, b.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: a.Upstream(), Copy: true}))
	b.streams(ctx, t)
	if to, err := os.Readlink(b.cfg.DataDir); err != nil || to != place {
		t.Errorf("the data directory is linked to %q, %v", to, err)
	}
	b.certified(t)
}

// certify installs a member-specific file as the server's certificate.
func (m *member) certify(t testing.TB) {
	t.Helper()
	testkit.Must(t, os.WriteFile(filepath.Join(m.cfg.DataDir, "server.crt"), []byte(m.cfg.Member), 0o644))
}

func (m *member) certified(t testing.TB) {
	t.Helper()
	if got, err := os.ReadFile(filepath.Join(m.cfg.DataDir, "server.crt")); err != nil || string(got) != string(m.cfg.Member) {
		t.Errorf("%s has the certificate of %q, %v", m.cfg.Member, got, err)
	}
}

// TestLogIsRotatedWhileItIsWritten verifies that the log is rotated while the server runs, because
// a server may run for years.
func TestLogIsRotatedWhileItIsWritten(t *testing.T) {
	ctx, m := newPrimary(t)
	say := func(word string) {
		m.exec(ctx, t, "DO $$ BEGIN RAISE WARNING '"+word+"'; END $$")
	}
	say("first")
	testkit.Must(t, m.engine.TurnLog(1<<20))
	testkit.Must(t, m.engine.TurnLog(10))
	say("second")
	for file, want := range map[string][2]bool{m.engine.LogFile(): {false, true}, m.engine.LogFile() + ".1": {true, false}} {
		text, err := os.ReadFile(file)
		testkit.Must(t, err)
		if got := [2]bool{strings.Contains(string(text), "first"), strings.Contains(string(text), "second")}; got != want || strings.ContainsRune(string(text), 0) {
			t.Errorf("%s: %v, want %v:\n%q", file, got, want, text)
		}
	}
}

// TestCollationVersionMismatch covers the case in which the operating system of one member was
// upgraded.
func TestCollationVersionMismatch(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	if m.engine.Binaries().Major < 15 {
		t.Skip("collation versions of databases need PostgreSQL 15 or later")
	}
	m.start(ctx, t)
	m.exec(ctx, t, "CREATE DATABASE shop TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en'", "UPDATE pg_database SET datcollversion = '1.1' WHERE datname = 'shop'",
		`CREATE TABLE names (name text COLLATE "de-x-icu" UNIQUE)`, "UPDATE pg_collation SET collversion = '1.2' WHERE collname IN ('de-x-icu', 'da-x-icu')")
	m.replaceEngine()
	eventually(ctx, t, func() bool {
		o := m.observe(ctx, t)
		indexed := strings.Contains(o.Problem, `postgres (collation "de-x-icu", version 1.2, here `) && !strings.Contains(o.Problem, "da-x-icu")
		return o.Writable && indexed && strings.Contains(o.Problem, "shop (version 1.1, here ") && o.ProblemCode == cause.Collation
	})
	m.exec(ctx, t, "REINDEX TABLE names", `ALTER COLLATION "de-x-icu" REFRESH VERSION`, "ALTER DATABASE shop REFRESH COLLATION VERSION")
	eventually(ctx, t, func() bool { return m.observe(ctx, t).Problem == "" })
}

// TestStandbyThatCouldNotReconnect covers the case in which the replication password was changed on
// the primary. Existing streams continue until the next failover.
func TestStandbyThatCouldNotReconnect(t *testing.T) {
	ctx, a, b := newPair(t)
	a.exec(ctx, t, "ALTER ROLE gausskit PASSWORD 'changed'")
	b.engine.Knock(ctx, a.Upstream())
	if o := b.observe(ctx, t); !o.Streaming || !strings.Contains(o.Problem, "a new connection would be rejected") || !strings.Contains(o.Problem, "password") {
		t.Errorf("with another password: %+v", o)
	}
	a.exec(ctx, t, "SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
	eventually(ctx, t, func() bool {
		o := b.observe(ctx, t)
		return !o.Streaming && o.ProblemCode == cause.ReplicationRejected && strings.Contains(o.Problem, "its replication connection is rejected by m1: ") && strings.Contains(o.Problem, "password")
	})
	a.exec(ctx, t, "ALTER ROLE gausskit PASSWORD '"+strings.ReplaceAll(string(testPassword), "'", "''")+"'")
	eventually(ctx, t, func() bool {
		o := b.observe(ctx, t)
		return o.Streaming && o.Problem == ""
	})
}

// TestMemberFromABackup covers the case in which an operator has restored a backup as a new
// member's data. The backup contains no WAL. The member must join without copying the data again.
func TestMemberFromABackup(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b := newCopy(t, base, "m1"), newMember(t, base, "m2")
	a.start(ctx, t)
	backup := exec.CommandContext(ctx, filepath.Join(a.engine.Binaries().Dir, "pg_basebackup"), "-c", "fast", "-X", "none", "-D", filepath.Join(base, "m1.run", "backup"), "-d", a.engine.ConnString("postgres"))
	if os.Getuid() == 0 {
		info, err := os.Stat(a.cfg.DataDir)
		testkit.Must(t, err)
		backup.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(ownerOf(info)), Gid: info.Sys().(*syscall.Stat_t).Gid}}
	}
	if out, err := backup.CombinedOutput(); err != nil {
		t.Fatalf("pg_basebackup: %v: %s", err, out)
	}
	testkit.Must(t, a.Write(ctx, "later"))
	testkit.Must(t, os.Rename(filepath.Join(base, "m1.run", "backup"), b.cfg.DataDir))
	testkit.Must(t, b.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: a.Upstream(), NoCopy: true}))
	b.streams(ctx, t)
	eventually(ctx, t, func() bool {
		has, err := b.Has(ctx, "later")
		return err == nil && has
	})
}
