// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// awaitRehearsal waits until a rehearsal has only the given warning, or none if the code is empty.
func (m *member) awaitRehearsal(ctx context.Context, t *testing.T, peer ha.Upstream, code ha.AlarmCode, part string) {
	t.Helper()
	var last ha.Warnings
	eventually(ctx, t, func() bool {
		if found := m.engine.Rehearse(ctx, []ha.Upstream{peer}); found != last {
			last = found
			t.Logf("rehearsal: %v", last.List())
		}
		w, _ := last.Get(code)
		return strings.Contains(w.Text, part) && last.With(code, "").IsZero()
	})
}

// mountReadOnly makes a directory read-only for new accesses by its path.
func mountReadOnly(t *testing.T, dir string) (undo func()) {
	t.Helper()
	if err := syscall.Mount(dir, dir, "", syscall.MS_BIND, ""); err != nil {
		t.Skipf("cannot mount here: %v", err)
	}
	testkit.Must(t, syscall.Mount("", dir, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
	return func() { testkit.Must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) }
}

func TestFailoverWithoutARunDirectory(t *testing.T) {
	needPostgres(t)
	for fault, warning := range map[string]string{"full": "no space left", "read-only": "read-only", "removed": "was deleted"} {
		t.Run(fault, func(t *testing.T) {
			ctx, base := testContext(t), tempDir(t)
			m1, m2, m3 := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
			m1.start(ctx, t)
			for _, m := range []*member{m2, m3} {
				run := m.cfg.DataDir + ".run"
				if fault == "full" {
					data, err := os.Stat(m.cfg.DataDir)
					testkit.Must(t, errors.Join(err, os.MkdirAll(run, 0o700)))
					if err := syscall.Mount("tmpfs", run, "tmpfs", 0, "size=1m,mode=700"); err != nil {
						t.Skipf("cannot mount here: %v", err)
					}
					defer func() { testkit.Must(t, syscall.Unmount(run, syscall.MNT_DETACH)) }()
					testkit.Must(t, os.Chown(run, ownerOf(data), -1))
				}
				m.follow(ctx, t, m1)
				if fault == "read-only" {
					defer mountReadOnly(t, run)()
				}
				eventually(ctx, t, func() bool { // the engine writes and removes files too
					switch fault {
					case "full":
						_ = os.WriteFile(filepath.Join(run, rowKey()), make([]byte, 1<<20), 0o600) // fails when the volume is full
					case "removed":
						_ = os.RemoveAll(run)
					}
					w, _ := m.engine.Rehearse(ctx, nil).Get(readiness.RejoinBlocked)
					return strings.Contains(w.Text, warning)
				})
			}
			testkit.Must(t, m1.engine.Stop(ctx, ha.StopFast))
			testkit.Must(t, errors.Join(m2.engine.Detach(ctx), m3.engine.Detach(ctx)))
			testkit.Must(t, m2.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Sync: ha.SyncSet{K: 1, Members: []ha.MemberID{"m3"}}}))
			testkit.Must(t, m3.engine.Follow(ctx, m2.Upstream()))
			conn, err := m2.engine.ConnectDatabase(ctx, "postgres")
			testkit.Must(t, err)
			defer conn.Close(ctx)
			_, err = conn.Exec(ctx, "BEGIN READ WRITE; SET LOCAL synchronous_commit = on; INSERT INTO public.rows VALUES ('confirmed'); COMMIT")
			testkit.Must(t, err)
			if got := m3.observe(ctx, t).NeedsRestart; got != (fault == "removed") {
				t.Errorf("NeedsRestart = %v, want a restart only for a deleted socket", got)
			}
			testkit.Must(t, m3.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: m2.Upstream(), Term: 2, NoCopy: true}))
			m3.receives(ctx, t, "confirmed")
		})
	}
}

// Only the engines can resolve the name in this test, so the server and pg_rewind must get its address from them.
func TestFailoverWithoutANameService(t *testing.T) {
	needPostgres(t)
	for _, fault := range []string{"failing", "hanging"} {
		t.Run(fault, func(t *testing.T) {
			ctx, base := testContext(t), tempDir(t)
			m1, m2, m3 := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
			m1.cfg.Listen = "localhost"
			m1.replaceEngine()
			var down atomic.Bool
			for _, m := range []*member{m1, m3} {
				m.engine.ResolveWith(func(ctx context.Context, _ string) ([]string, error) {
					if !down.Load() {
						return []string{"127.0.0.1"}, nil
					}
					if fault == "hanging" {
						<-ctx.Done()
					}
					return nil, &net.DNSError{Err: "server misbehaving"}
				})
			}
			named := m2.Upstream()
			named.Address = strings.Replace(named.Address, "127.0.0.1", "m2.invalid", 1)
			m1.start(ctx, t)
			m2.follow(ctx, t, m1)
			m3.follow(ctx, t, m1)
			m1.awaitRehearsal(ctx, t, named, "", "")
			m3.awaitRehearsal(ctx, t, named, "", "")

			down.Store(true)
			testkit.Must(t, errors.Join(m3.engine.Detach(ctx), m1.Write(ctx, "kept")))
			m2.receives(ctx, t, "kept")
			testkit.Must(t, errors.Join(m2.engine.Detach(ctx), m1.Write(ctx, "lost"), m1.engine.Stop(ctx, ha.StopImmediate)))
			testkit.Must(t, m2.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Sync: ha.SyncSet{K: 1, Members: []ha.MemberID{"m3"}}}))
			testkit.Must(t, m3.engine.Follow(ctx, named))
			testkit.Must(t, m2.Write(ctx, "confirmed"))
			testkit.Must(t, m1.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: named, Term: 2, NoCopy: true}))
			m1.receives(ctx, t, "confirmed")
			if got := m1.ask(ctx, t, "SHOW listen_addresses"); got != "127.0.0.1" {
				t.Errorf("listen_addresses = %q, want the last address of the name", got)
			}
			if fault == "failing" {
				m3.awaitRehearsal(ctx, t, named, readiness.RejoinBlocked, "name service")
			}
		})
	}
}

func TestRehearsalReportsEachFaultUntilItEnds(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	m1, m2, m3 := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
	programs, err := filepath.Glob(m2.engine.Binaries().Dir + "/*")
	testkit.Must(t, err)
	m2.cfg.BinDir = tempDir(t)
	for _, path := range programs {
		testkit.Must(t, os.Symlink(path, filepath.Join(m2.cfg.BinDir, filepath.Base(path))))
	}
	m2.replaceEngine()
	m1.start(ctx, t)
	m2.follow(ctx, t, m1)
	m3.follow(ctx, t, m1)
	hide := func(path string) func() {
		testkit.Must(t, os.Rename(path, path+".hidden"))
		return func() { testkit.Must(t, os.Rename(path+".hidden", path)) }
	}
	reject := func(database string) func() {
		path := filepath.Join(m3.cfg.DataDir, "pg_hba.conf")
		rules, err := os.ReadFile(path)
		testkit.Must(t, err)
		write := func(first string) {
			testkit.Must(t, os.WriteFile(path, append([]byte(first), rules...), 0o600))
			m3.exec(ctx, t, "SELECT pg_reload_conf()")
		}
		write("host " + database + " all all reject\n")
		return func() { write("") }
	}
	for _, c := range []struct {
		code  ha.AlarmCode
		part  string
		fault func() (undo func())
	}{
		{readiness.RejoinBlocked, "pg_rewind", func() func() { return hide(filepath.Join(m2.cfg.BinDir, "pg_rewind")) }},
		{readiness.RejoinBlocked, "cannot replicate from m3", func() func() { return reject("replication") }},
		{readiness.RejoinBlocked, "pg_rewind could not log in", func() func() { return reject("postgres") }},
		{readiness.RejoinBlocked, "cannot replicate from m3", func() func() { testkit.Must(t, m3.Freeze()); return func() { testkit.Must(t, m3.Thaw()) } }},
		{readiness.DetachBlocked, "postgresql.conf", func() func() { return hide(filepath.Join(m2.cfg.DataDir, "postgresql.conf")) }},
		{readiness.DetachBlocked, "cannot write to the data directory", func() func() { return mountReadOnly(t, m2.cfg.DataDir) }},
	} {
		func() {
			defer c.fault()()
			m2.awaitRehearsal(ctx, t, m3.Upstream(), c.code, c.part)
			if c.code == readiness.DetachBlocked && m2.engine.Detach(ctx) == nil {
				t.Errorf("Detach succeeded, but the rehearsal predicted a failure with %q", c.part)
			}
		}()
		m2.awaitRehearsal(ctx, t, m3.Upstream(), "", "")
	}
}

func TestEnvironmentOfTheServerAndItsCommands(t *testing.T) {
	needPostgres(t)
	t.Setenv("MANAGER_SECRET", "leaked")
	t.Setenv("PG_OOM_ADJUST_FILE", "/proc/self/oom_score_adj")
	t.Setenv("PG_OOM_ADJUST_VALUE", "999")
	ctx, base := testContext(t), tempDir(t)
	a, m := newArchive(t, base), newCopy(t, base, "m1")
	m.cfg.Env = map[string]postgres.Secret{"WALG_PREFIX": "a 'b' $c", "PG_OOM_ADJUST_VALUE": "1000"}
	record := `echo "${HOME:+home},$WALG_PREFIX,$MANAGER_SECRET,$(command -v pg_rewind)" >` + a.dir
	m.cfg.Parameters["archive_mode"], m.cfg.Parameters["archive_command"] = "on", record+"/server"
	m.cfg.Parameters["restore_command"] = record + "/engine; false"
	m.replaceEngine()
	m.start(ctx, t)
	m.fill(ctx, t, "row", 1)
	for _, caller := range []string{"server", "engine"} {
		var got []byte
		eventually(ctx, t, func() bool { got, _ = os.ReadFile(filepath.Join(a.dir, caller)); return len(got) > 0 })
		if want := "home,a 'b' $c,," + m.engine.Binaries().Dir + "/pg_rewind\n"; string(got) != want {
			t.Errorf("environment of a command that the %s runs = %q, want %q", caller, got, want)
		}
	}
	if got := m.ask(ctx, t, "SELECT pg_read_file('/proc/self/oom_score_adj', 0, 4)"); got != "1000" {
		t.Errorf("OOM score adjustment of a session = %q, want 1000", got)
	}
}

// The conflict is in WAL of the old timeline that the standby receives only from the new primary.
func TestReaderDoesNotKeepAnAwaitedStandbyOnTheOldTimeline(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	m1, m2, m3 := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
	m1.start(ctx, t)
	m2.follow(ctx, t, m1)
	m3.follow(ctx, t, m1)
	m3.exec(ctx, t, "ALTER SYSTEM SET max_standby_streaming_delay = -1", "ALTER SYSTEM SET max_standby_archive_delay = -1", "SELECT pg_reload_conf()")
	testkit.Must(t, m3.engine.Detach(ctx))
	reader, err := m3.connect(ctx)
	testkit.Must(t, err)
	defer reader.Close(ctx)
	_, err = reader.Exec(ctx, "BEGIN; SELECT FROM rows")
	testkit.Must(t, err)
	m1.exec(ctx, t, "TRUNCATE rows")
	testkit.Must(t, m1.engine.Stop(ctx, ha.StopFast))
	up := m2.Upstream()
	up.Awaited = true
	testkit.Must(t, m3.engine.Follow(ctx, up))
	testkit.Must(t, m2.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Sync: ha.SyncSet{K: 1, Members: []ha.MemberID{"m3"}}}))
	testkit.Must(t, m2.Write(ctx, "confirmed"))
}

// hangRunDir puts a FIFO in place of a file in the run directory that every observation reads.
func (m *member) hangRunDir(t *testing.T) (release func()) {
	t.Helper()
	path := filepath.Join(m.cfg.DataDir+".run", "backups.json")
	testkit.Must(t, syscall.Mkfifo(path, 0o600))
	return func() {
		if f, err := os.OpenFile(path, os.O_RDWR, 0); err == nil { // absent at the second call
			testkit.Must(t, errors.Join(os.Remove(path), f.Close()))
		}
	}
}

func TestHangingRunDirectory(t *testing.T) {
	t.Parallel()
	c := newQuorumCluster(t, func(cfg *ha.Config) { cfg.Settings.HangLimit = 3 * time.Second })
	reported := func(h *host) bool {
		return slices.ContainsFunc(c.status().ActiveAlarms(), func(a ha.Alarm) bool {
			return a.Member == h.cfg.Member && a.Code != ha.AlarmUnsafeSetting
		})
	}
	release := c.standbys[0].hangRunDir(t)
	defer release()
	testkit.Await(t, 45*time.Second, "an alarm about the standby", func() bool { return reported(c.standbys[0]) })
	testkit.Must(t, c.primary.Write(c.ctx, "before"))
	release()
	eventually(c.ctx, t, func() bool { return !reported(c.standbys[0]) })

	release = c.primary.hangRunDir(t)
	defer release()
	next := c.hosts[c.failedOver().Primary]
	next.receives(c.ctx, t, "before")
	testkit.Must(t, next.Write(c.ctx, "after"))
	release()
	c.primary.receives(c.ctx, t, "after")
}
