// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// divergedBy returns a crashed primary with n commits that its promoted standby lacks. The commits
// span a WAL segment switch. They are interleaved with aborted transactions and with transactions
// that span two segments.
func divergedBy(ctx context.Context, t *testing.T, n int) (old, next *member) {
	t.Helper()
	needPostgres(t)
	base := tempDir(t)
	old, next = newCopy(t, base, "m1"), newCopy(t, base, "m2")
	old.start(ctx, t)
	next.follow(ctx, t, old)
	old.commitRows(ctx, t, "shared", 3)
	end := old.observe(ctx, t).LSN
	eventually(ctx, t, func() bool { return next.observe(ctx, t).Applied >= end })
	testkit.Must(t, next.engine.Detach(ctx))
	old.exec(ctx, t, "BEGIN", "INSERT INTO rows VALUES ('aborted')", "ROLLBACK", "SELECT pg_switch_wal()")
	old.commitRows(ctx, t, "lost", n-1)
	old.exec(ctx, t, "SELECT pg_logical_emit_message(true, 'large', repeat('x', 1500000))", "SELECT pg_switch_wal()")
	testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, next.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	return old, next
}

func (m *member) onlySavedWAL(ctx context.Context, t *testing.T) ha.SavedWAL {
	t.Helper()
	sets, err := m.engine.SavedWAL(ctx)
	if testkit.Must(t, err); len(sets) != 1 {
		t.Fatalf("saved WAL: %+v, want one set", sets)
	}
	return sets[0]
}

// refusing is a WALReviewer that never allows a rejoin to discard WAL.
type refusing struct{ ha.WALReviewer }

func (refusing) Review(context.Context, ha.SavedWAL) error { return ha.ErrDataAtRisk }

// TestRewindSavesWAL verifies the number of commits reported for the saved WAL. It compares that
// number with the output of the documented pg_waldump command.
func TestRewindSavesWAL(t *testing.T) {
	ctx := testContext(t)
	old, next := divergedBy(ctx, t, 25)
	for range 2 {
		if err := old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream(), Reviewer: refusing{}}); !errors.Is(err, ha.ErrDataAtRisk) {
			t.Fatalf("refused rejoin: %v; want ErrDataAtRisk", err)
		}
		if has, err := old.Has(ctx, "lost0"); err != nil || !has {
			t.Fatalf("the data of a refused rejoin has changed: %v, %v", has, err)
		}
	}
	old.replaceEngine()
	reportsHold := func() bool {
		_, held := old.observe(ctx, t).Warnings.Get(ha.AlarmRejoinHeld)
		return held
	}
	if !reportsHold() {
		t.Error("a restarted manager does not report the hold")
	}
	testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream(), NoCopy: true}))
	if reportsHold() {
		t.Error("the hold is reported after the rewind")
	}
	s := old.onlySavedWAL(ctx, t)
	if s.Commits != 25 || s.Problem != "" || s.Fork != next.observe(ctx, t).TimelineStart {
		t.Errorf("saved %+v, want 25 commits from the start of the new timeline", s)
	}
	out, _ := exec.CommandContext(ctx, filepath.Join(old.engine.Binaries().Dir, "pg_waldump"),
		"--path", s.Path, "--timeline", "1", "--start", s.Fork.String(), "--rmgr", "Transaction").CombinedOutput() // fails at the end of the WAL
	if n := strings.Count(string(out), "desc: COMMIT"); n != 25 {
		t.Errorf("pg_waldump finds %d commits:\n%s", n, out)
	}

	eventually(ctx, t, func() bool { return old.observe(ctx, t).Streaming })
	testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream(), Copy: true, Reviewer: refusing{}}))
	old.onlySavedWAL(ctx, t) // a standby has no diverged WAL
}

// TestCopySavesWALOfDamagedData verifies that a requested copy succeeds and saves as much WAL as
// possible, whichever part of the data is damaged.
func TestCopySavesWALOfDamagedData(t *testing.T) {
	for name, c := range map[string]struct {
		damage  func(t *testing.T, m *member, fork ha.LSN)
		commits ha.CommitCount
	}{
		"control file": {func(t *testing.T, m *member, _ ha.LSN) {
			testkit.Must(t, os.WriteFile(filepath.Join(m.cfg.DataDir, "global", "pg_control"), make([]byte, 8192), 0o600))
		}, 200},
		"WAL": {func(t *testing.T, m *member, fork ha.LSN) { m.zeroWAL(t, 1, fork>>20<<20+1<<20+9000) }, ha.CommitsUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			old, next := divergedBy(ctx, t, 200)
			c.damage(t, old, next.observe(ctx, t).TimelineStart)
			testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream(), Copy: true}))
			if s := old.onlySavedWAL(ctx, t); s.Commits != c.commits || s.Size < 3*ha.MiB {
				t.Errorf("saved %+v, want %v commits", s, c.commits)
			}
		})
	}
}

// TestUnexplainedCommitsWaitForAnOperator covers the case in which a cluster in synchronous mode
// was started on stale data, and the member with the newer data joins later.
func TestUnexplainedCommitsWaitForAnOperator(t *testing.T) {
	ctx := testContext(t)
	old, next := divergedBy(ctx, t, 25)
	store := memory.New()
	admin := ha.NewAdmin(store, "c1", "test")
	set := patient(ha.Durability{K: 1})
	status := func() ha.ClusterStatus {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		return s
	}
	held := func(a ha.Alarm) bool { return a.Code == ha.AlarmRejoinHeld }
	next.manageWith(ctx, t, store, set)
	eventually(ctx, t, func() bool { return status().Reign.Promoted })
	old.manageWith(ctx, t, store, set)
	var alarms []ha.Alarm
	eventually(ctx, t, func() bool { alarms = status().ActiveAlarms(); return slices.ContainsFunc(alarms, held) })
	s, text := old.onlySavedWAL(ctx, t), alarms[slices.IndexFunc(alarms, held)].Text
	for _, r := range status().Advice {
		text += "\n" + r.Text
	}
	for _, want := range []string{"gausskit reinit", "25 committed transactions", s.Path} {
		if !strings.Contains(text, want) {
			t.Errorf("the alarm and its remedies lack %q: %s", want, text)
		}
	}
	eventually(ctx, t, func() bool { has, err := old.Has(ctx, "lost0"); return err == nil && has })

	_, err := admin.Reinit(ctx, "m1", true)
	testkit.Must(t, err)
	eventually(ctx, t, func() bool { return !slices.ContainsFunc(status().ActiveAlarms(), held) })
	testkit.Must(t, next.Write(ctx, "confirmed by m1"))
	history, err := admin.History(ctx)
	testkit.Must(t, err)
	if saved := history[len(history)-1].SavedWAL; len(saved) != 1 || saved[0].Commits != 25 || saved[0].Path != s.Path {
		t.Errorf("the history has %+v, want %+v", saved, s)
	}
}

// TestUnacknowledgedCommitsDoNotWait verifies that the former primary rejoins automatically after a
// failover that lost no acknowledged write.
func TestUnacknowledgedCommitsDoNotWait(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base, store := tempDir(t), memory.New()
	admin := ha.NewAdmin(store, "c1", "test")
	set := patient(ha.Durability{K: 1})
	old, next := newCopy(t, base, "m1"), newMember(t, base, "m2")
	node, err := ha.Start(ctx, ha.Config{Cluster: "c1", Name: "m1", Address: old.Upstream().Address, Engine: old.engine, Store: store, Settings: set})
	testkit.Must(t, err)
	next.manageWith(ctx, t, store, set)
	eventually(ctx, t, func() bool {
		s, err := admin.Status(ctx)
		return err == nil && len(s.Rules) == 1 && slices.Equal(s.Rules[0].Members, []ha.MemberID{"m2"}) && next.observe(ctx, t).Streaming
	})
	testkit.Must(t, old.Write(ctx, "acknowledged"))
	// No more WAL reaches the standby, and the primary commits locally before it crashes.
	sender, err := strconv.Atoi(old.ask(ctx, t, "SELECT pid::text FROM pg_stat_replication"))
	testkit.Must(t, err)
	testkit.Must(t, syscall.Kill(sender, syscall.SIGSTOP))
	old.exec(ctx, t, "SET synchronous_commit = local", "INSERT INTO rows VALUES ('a')", "INSERT INTO rows VALUES ('b')")
	old.crashWith(ctx, t, node)
	eventually(ctx, t, func() bool { return next.observe(ctx, t).Writable })
	old.manageWith(ctx, t, store, set)

	testkit.Must(t, next.Write(ctx, "confirmed by m1"))
	history, err := admin.History(ctx)
	testkit.Must(t, err)
	if last := history[len(history)-1]; last.Loss.Kind != ha.LossSafe || len(last.SavedWAL) != 1 || last.SavedWAL[0].Commits != 2 {
		t.Errorf("want a safe term without 2 commits of m1: %+v", last)
	}
}
