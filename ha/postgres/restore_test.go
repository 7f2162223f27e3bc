// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestArchiveRestoresToAnyMoment goes through a manager crash, a lost primary, an interrupted
// promotion and another role change. One backup and the archive must then be enough to restore the
// database to its final state, to a time between two failovers, and to a named point.
func TestArchiveRestoresToAnyMoment(t *testing.T) {
	for _, fetch := range []bool{true, false} { // whether the members have a restore_command
		t.Run(fmt.Sprintf("restore_command %v", fetch), func(t *testing.T) {
			if fetch {
				longtest.Skip(t, "starts real servers")
			}
			needPostgres(t)
			ctx := testContext(t)
			base := tempDir(t)
			a, m1, m2 := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
			a.use(m1, fetch)
			a.use(m2, fetch)
			m1.start(ctx, t)
			m2.follow(ctx, t, m1)
			backup := m1.backup(ctx, t, filepath.Join(base, "backup"))
			must(t, m1.Write(ctx, "a"))

			// Another manager takes over the server. This starts a new term but no new timeline.
			must(t, m1.engine.Close())
			m1.replaceEngine()
			must(t, m1.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 2}))
			must(t, m1.Write(ctx, "b"))

			// The primary's machine is lost, and comes back.
			m1.lose(ctx, t, m2)
			must(t, m2.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 4}))
			must(t, m2.Write(ctx, "c"))
			must(t, m1.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: m2.Upstream(), Term: 3}))
			m1.streams(ctx, t)
			between := m2.ask(ctx, t, "SELECT clock_timestamp()::text")
			must(t, m2.Write(ctx, "d"))

			// The second primary fails too, and its successor fails while being promoted.
			m2.lose(ctx, t, m1)
			must(t, m1.engine.Detach(ctx))
			must(t, syscall.Kill(m1.background(ctx, t, "startup"), syscall.SIGSTOP))
			short, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
			defer cancel()
			if err := m1.engine.Promote(short, ha.PromoteSpec{Term: 5, Timeline: 6}); err == nil {
				t.Fatal("the promotion was not cut short")
			}
			must(t, m1.engine.Stop(ctx, ha.StopKill))
			must(t, m1.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
			must(t, m1.engine.Promote(ctx, ha.PromoteSpec{Term: 6, Timeline: 7}))
			must(t, m1.Write(ctx, "e"))
			m1.ask(ctx, t, "SELECT pg_create_restore_point('here')::text")
			must(t, m1.Write(ctx, "f"))

			m1.ask(ctx, t, "SELECT pg_switch_wal()::text")
			names := []string{"00000002.history", "00000003.history", "00000004.history", "00000005.history", "00000006.history", "00000007.history"}
			eventually(ctx, t, func() bool { return a.has(names...) && len(m1.waiting(t)) == 0 })

			for name, c := range map[string]struct{ target, want string }{
				"latest": {"", "a b c d e f"},
				"time":   {"recovery_target_time = '" + between + "'", "a b c"},
				"point":  {"recovery_target_name = 'here'", "a b c d e"},
			} {
				r := restored(t, base, ha.MemberID("r-"+name), backup, a.restore()+c.target+"\nrecovery_target_action = promote\n")
				r.byHand(ctx, t)
				eventually(ctx, t, func() bool {
					conn, err := r.connect(ctx)
					if err != nil {
						return false
					}
					defer conn.Close(ctx)
					var recovers bool
					return conn.QueryRow(ctx, "SELECT pg_is_in_recovery()").Scan(&recovers) == nil && !recovers
				})
				if got := r.ask(ctx, t, "SELECT string_agg(key, ' ' ORDER BY key) FROM rows"); got != c.want {
					t.Errorf("restored to %s: rows %q, want %q", name, got, c.want)
				}
				must(t, r.engine.Stop(ctx, ha.StopImmediate))
			}
		})
	}
}

// lose kills a primary once its standby has all WAL.
func (m *member) lose(ctx context.Context, t testing.TB, heir *member) {
	t.Helper()
	end := m.observe(ctx, t).LSN
	eventually(ctx, t, func() bool { return heir.observe(ctx, t).Applied >= end })
	must(t, m.engine.Stop(ctx, ha.StopKill))
}

// backup creates a base backup that needs WAL from the archive to be restored.
func (m *member) backup(ctx context.Context, t testing.TB, dir string, options ...string) string {
	t.Helper()
	bin, err := postgres.FindBinaries(ctx)
	must(t, err)
	data, err := os.Stat(m.cfg.DataDir)
	must(t, err)
	must(t, os.Mkdir(dir, 0o700))
	must(t, os.Chown(dir, ownerOf(data), -1))
	cmd := exec.CommandContext(ctx, filepath.Join(bin.Dir, "pg_basebackup"), "-D", dir, "-d", m.engine.ConnString("postgres"), "-X", "none", "-c", "fast", "--no-sync")
	cmd.Args = append(cmd.Args, options...)
	cmd.Env = []string{"LC_ALL=C"}
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{}
	if ownerOf(data) != os.Getuid() {
		st := data.Sys().(*syscall.Stat_t)
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: st.Uid, Gid: st.Gid}
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("pg_basebackup: %v: %s", err, out)
	}
	return dir
}

// restore returns the settings for restoring from the archive.
func (a archive) restore() string { return fmt.Sprintf("restore_command = 'cp %s/%%f %%p'\n", a.dir) }

// restored returns a member whose data is restored from a backup, set up for recovery as an
// operator or backup tool would.
func restored(t testing.TB, base string, name ha.MemberID, backup, settings string) *member {
	t.Helper()
	r := newMember(t, base, name)
	if out, err := exec.Command("cp", "-a", backup, r.cfg.DataDir).CombinedOutput(); err != nil {
		t.Fatalf("cp: %v: %s", err, out)
	}
	data, err := os.Stat(r.cfg.DataDir)
	must(t, err)
	run := r.cfg.DataDir + ".run"
	must(t, os.Mkdir(run, 0o755))
	must(t, os.Chown(run, ownerOf(data), -1))
	text := fmt.Sprintf("port = %d\nlisten_addresses = ''\nunix_socket_directories = '%s'\narchive_mode = off\n%s", r.cfg.Port, run, settings)
	for file, text := range map[string]string{"postgresql.auto.conf": text, "recovery.signal": ""} {
		path := filepath.Join(r.cfg.DataDir, file)
		must(t, os.WriteFile(path, []byte(text), 0o600))
		must(t, os.Chown(path, ownerOf(data), -1))
	}
	return r
}

// TestRestoreKeepsItsTarget covers point-in-time recovery to just before an unwanted change.
// Starting the restored data as a member must not replay that change.
func TestRestoreKeepsItsTarget(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, m := newArchive(t, base), newCopy(t, base, "m1")
	a.use(m, false)
	m.start(ctx, t)
	backup := m.backup(ctx, t, filepath.Join(base, "backup"))
	must(t, m.Write(ctx, "kept"))
	m.ask(ctx, t, "SELECT pg_create_restore_point('before')::text")
	conn, err := m.connect(ctx)
	must(t, err)
	must(t, run(ctx, conn, "DROP TABLE rows; SELECT pg_switch_wal()"))
	must(t, conn.Close(ctx))
	eventually(ctx, t, func() bool { return len(m.waiting(t)) == 0 })
	must(t, m.engine.Stop(ctx, ha.StopFast))

	r := restored(t, base, "m2", backup, a.restore()+"recovery_target_name = 'before'\nrecovery_target_action = promote\n")
	signals := func(from, to string) {
		must(t, os.Rename(filepath.Join(r.cfg.DataDir, from), filepath.Join(r.cfg.DataDir, to)))
	}
	for _, signal := range []string{"recovery.signal", "standby.signal"} { // some backup programs write standby.signal
		signals("recovery.signal", signal)
		for _, mode := range []ha.StartMode{ha.StartPrimary, ha.StartStandby} {
			if err := r.engine.Start(ctx, ha.StartSpec{Mode: mode, Term: 1}); !errors.Is(err, postgres.ErrUnfinishedRestore) || !strings.Contains(err.Error(), "'before'") {
				t.Errorf("%s, start as %v: %v", signal, mode, err)
			}
		}
		signals(signal, "recovery.signal")
	}
	// The start is also refused if the restore targets the backup's timeline and the members have
	// since moved to a newer one.
	auto := filepath.Join(r.cfg.DataDir, "postgresql.auto.conf")
	settings, err := os.ReadFile(auto)
	must(t, err)
	r.addLine(t, "postgresql.auto.conf", "recovery_target_name = ''")
	r.addLine(t, "postgresql.auto.conf", "recovery_target_timeline = '1'")
	if err := r.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}); !errors.Is(err, postgres.ErrUnfinishedRestore) || !strings.Contains(err.Error(), "timeline = '1'") {
		t.Errorf("along an old timeline: %v", err)
	}
	must(t, os.WriteFile(auto, settings, 0o600))
	r.byHand(ctx, t) // start the server manually, as the error advises
	eventually(ctx, t, func() bool { return r.observe(ctx, t).Writable })
	must(t, r.engine.Stop(ctx, ha.StopFast))
	r.start(ctx, t)
	if has, err := r.Has(ctx, "kept"); err != nil || !has {
		t.Errorf("after the restore: %v, %v", has, err)
	}
}
