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

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// backup creates a base backup that needs WAL from the archive to be restored.
func (m *member) backup(ctx context.Context, t testing.TB, dir string, options ...string) string {
	t.Helper()
	bin, err := postgres.FindBinaries(ctx)
	testkit.Must(t, err)
	data, err := os.Stat(m.cfg.DataDir)
	testkit.Must(t, err)
	testkit.Must(t, os.Mkdir(dir, 0o700))
	testkit.Must(t, os.Chown(dir, ownerOf(data), -1))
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
	testkit.Must(t, err)
	run := r.cfg.DataDir + ".run"
	testkit.Must(t, os.Mkdir(run, 0o755))
	testkit.Must(t, os.Chown(run, ownerOf(data), -1))
	text := fmt.Sprintf("port = %d\nlisten_addresses = ''\nunix_socket_directories = '%s'\narchive_mode = off\n%s", r.cfg.Port, run, settings)
	for file, text := range map[string]string{"postgresql.auto.conf": text, "recovery.signal": ""} {
		path := filepath.Join(r.cfg.DataDir, file)
		testkit.Must(t, os.WriteFile(path, []byte(text), 0o600))
		testkit.Must(t, os.Chown(path, ownerOf(data), -1))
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
	testkit.Must(t, m.Write(ctx, "kept"))
	m.ask(ctx, t, "SELECT pg_create_restore_point('before')::text")
	conn, err := m.connect(ctx)
	testkit.Must(t, err)
	testkit.Must(t, run(ctx, conn, "DROP TABLE rows; SELECT pg_switch_wal()"))
	testkit.Must(t, conn.Close(ctx))
	eventually(ctx, t, func() bool { return len(m.waiting(t)) == 0 })
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))

	r := restored(t, base, "m2", backup, a.restore()+"recovery_target_name = 'before'\nrecovery_target_action = promote\n")
	signals := func(from, to string) {
		testkit.Must(t, os.Rename(filepath.Join(r.cfg.DataDir, from), filepath.Join(r.cfg.DataDir, to)))
	}
	for _, signal := range []string{"recovery.signal", "standby.signal"} { // some backup programs write standby.signal
		signals("recovery.signal", signal)
		for _, mode := range []ha.StartMode{ha.StartPrimary, ha.StartStandby} {
			if err := r.engine.Start(ctx, ha.StartSpec{Mode: mode, Term: 1}); !errors.Is(err, postgres.ErrUnfinishedRestore) || !strings.Contains(err.Error(), "'before'") {
				t.Errorf("%s, start as %v: %v; want ErrUnfinishedRestore and the text \"'before'\"", signal, mode, err)
			}
		}
		signals(signal, "recovery.signal")
	}
	// The start is also refused if the restore targets the backup's timeline and the members have
	// since moved to a newer one.
	auto := filepath.Join(r.cfg.DataDir, "postgresql.auto.conf")
	settings, err := os.ReadFile(auto)
	testkit.Must(t, err)
	r.addLine(t, "postgresql.auto.conf", "recovery_target_name = ''")
	r.addLine(t, "postgresql.auto.conf", "recovery_target_timeline = '1'")
	if err := r.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}); !errors.Is(err, postgres.ErrUnfinishedRestore) || !strings.Contains(err.Error(), "timeline = '1'") {
		t.Errorf("along an old timeline: %v", err)
	}
	testkit.Must(t, os.WriteFile(auto, settings, 0o600))
	r.byHand(ctx, t) // start the server manually, as the error advises
	eventually(ctx, t, func() bool { return r.observe(ctx, t).Writable })
	testkit.Must(t, r.engine.Stop(ctx, ha.StopFast))
	r.start(ctx, t)
	if has, err := r.Has(ctx, "kept"); err != nil || !has {
		t.Errorf("after the restore: %v, %v", has, err)
	}
}
