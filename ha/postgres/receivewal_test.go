// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// receive runs pg_receivewal to store the member's WAL in dir. The returned function stops it.
func (m *member) receive(ctx context.Context, t *testing.T, dir string) (pid int, end func()) {
	t.Helper()
	bin, err := postgres.FindBinaries(ctx)
	testkit.Must(t, err)
	cmd := exec.CommandContext(ctx, filepath.Join(bin.Dir, "pg_receivewal"), "-D", dir, "-d", m.engine.ConnString("postgres"), "--synchronous")
	cmd.Env, cmd.Dir = []string{"LC_ALL=C"}, "/"
	data, err := os.Stat(m.cfg.DataDir)
	testkit.Must(t, err)
	if st := data.Sys().(*syscall.Stat_t); int(st.Uid) != os.Getuid() {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: st.Uid, Gid: st.Gid}}
	}
	testkit.Must(t, cmd.Start())
	return cmd.Process.Pid, func() {
		_ = cmd.Process.Signal(syscall.SIGINT) // pg_receivewal may have exited when its server stopped
		_ = cmd.Wait()
	}
}

// TestArchiveByStreaming restores from an archive that pg_receivewal wrote. That program fetches the
// history file of each timeline that it follows, but none for skipped timelines. The restore works
// if the target timeline is specified or the missing files are supplied.
func TestArchiveByStreaming(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, m1, m2 := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
	m1.start(ctx, t)
	m2.follow(ctx, t, m1)
	_, end := m1.receive(ctx, t, a.dir)
	defer func() { end() }()
	eventually(ctx, t, func() bool {
		return m1.ask(ctx, t, "SELECT count(*)::text FROM pg_stat_replication WHERE application_name = 'pg_receivewal'") == "1"
	})
	m1.fill(ctx, t, "a", 1)
	backup := m1.backup(ctx, t, filepath.Join(base, "backup"))
	testkit.Must(t, m1.Write(ctx, "a1"))
	m1.lose(ctx, t, m2)
	end()
	testkit.Must(t, m2.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 4}))
	_, end = m2.receive(ctx, t, a.dir)
	m2.fill(ctx, t, "b", 1)
	testkit.Must(t, m2.Write(ctx, "b1"))
	file := m2.ask(ctx, t, "SELECT pg_walfile_name(pg_current_wal_lsn())")
	m2.ask(ctx, t, "SELECT pg_switch_wal()::text")
	eventually(ctx, t, func() bool { return a.has("00000004.history", file) })
	for name, settings := range map[string]string{"number": "recovery_target_timeline = '4'\n", "files": ""} {
		if name == "files" {
			for _, h := range []string{"00000002.history", "00000003.history"} {
				text, err := os.ReadFile(filepath.Join(m2.cfg.DataDir, "pg_wal", h))
				testkit.Must(t, err)
				testkit.Must(t, os.WriteFile(filepath.Join(a.dir, h), text, 0o644))
			}
		}
		r := restored(t, base, ha.MemberID("r-"+name), backup, a.restore()+settings+"recovery_target_action = promote\n")
		r.byHand(ctx, t)
		eventually(ctx, t, func() bool { return r.observe(ctx, t).Writable })
		if got := r.ask(ctx, t, "SELECT string_agg(key, ' ' ORDER BY key) FROM rows"); got != "a0 a1 b0 b1" {
			t.Errorf("restored by %s: %q; want \"a0 a1 b0 b1\"", name, got)
		}
		testkit.Must(t, r.engine.Stop(ctx, ha.StopImmediate))
	}
}

// TestReplicationTimeoutSparesOtherClients checks that the members' replication timeout does not
// apply to backups, subscribers or archivers. Such a client may read nothing for several seconds,
// because of a slow disk or a large transaction.
func TestReplicationTimeoutSparesOtherClients(t *testing.T) {
	ctx, primary, standby := newPair(t)
	a := newArchive(t, filepath.Dir(primary.cfg.DataDir))
	pid, end := primary.receive(ctx, t, a.dir)
	defer end()
	const sender = "SELECT coalesce(max(pid), 0)::text FROM pg_stat_replication WHERE application_name = 'pg_receivewal' AND state = 'streaming'"
	var before string
	eventually(ctx, t, func() bool { before = primary.ask(ctx, t, sender); return before != "0" })
	testkit.Must(t, standby.Freeze())
	testkit.Must(t, freeze(pid, 8*time.Second))
	if now := primary.ask(ctx, t, sender); now != before {
		t.Errorf("the sender was process %s, and is %s", before, now)
	}
	if o := primary.observe(ctx, t); slices.ContainsFunc(o.Receivers, func(r ha.Receiver) bool { return r.Member == "m2" }) {
		t.Errorf("a member that is frozen: %+v", o.Receivers)
	}
	testkit.Must(t, standby.Thaw())
	standby.streams(ctx, t)
}
