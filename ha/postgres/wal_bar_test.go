// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestRestartedStandbyDoesNotReplayTheOtherSide restarts a standby that has never compared its WAL.
func TestRestartedStandbyDoesNotReplayTheOtherSide(t *testing.T) {
	t.Run("without an upstream", func(t *testing.T) {
		ctx, primary, standby, fill := forkedArchive(t)
		testkit.Must(t, standby.engine.Stop(ctx, ha.StopKill))
		fill()
		testkit.Must(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
		standby.observeFor(ctx, t, 2*time.Second)
		standby.wantAnswer(ctx, t, lostAndNew, "25 0")
		standby.wantKept(ctx, t, primary.Upstream(), "m1 has different WAL")
		if saved := standby.onlySavedWAL(ctx, t); saved.Commits != 25 {
			t.Errorf("saved WAL: %+v, want 25 commits", saved)
		}
	})
	for name, wait := range map[string]time.Duration{"that is archived later": 7 * time.Second, "that is archived just before its promotion": 0} {
		t.Run(name, func(t *testing.T) {
			ctx, _, standby, fill := forkedArchive(t)
			testkit.Must(t, errors.Join(standby.engine.Stop(ctx, ha.StopKill), standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby})))
			standby.observeFor(ctx, t, 3*time.Second)
			fill()
			standby.observeFor(ctx, t, wait) // the server asks the archive every five seconds
			testkit.Must(t, standby.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
			standby.wantAnswer(ctx, t, lostAndNew, "25 0")
		})
	}
	t.Run("whose upstream has removed the WAL", func(t *testing.T) {
		ctx, primary, standby, fill := forkedArchive(t)
		testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
		primary.start(ctx, t)
		at := standby.ask(ctx, t, "SELECT pg_last_wal_replay_lsn()::text")
		testkit.Must(t, standby.engine.Stop(ctx, ha.StopKill))
		fill()
		primary.removeWALAt(ctx, t, at)
		if err := standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}); !errors.Is(err, ha.ErrNeedsRejoin) {
			t.Fatalf("Start: %v, want %v", err, ha.ErrNeedsRejoin)
		}
		standby.wantKept(ctx, t, primary.Upstream(), "m1 has different WAL")
		standby.wantReinit(ctx, t, primary.Upstream())
	})
	t.Run("from an archive that fails only the manager", func(t *testing.T) {
		ctx, _, standby, fill := forkedArchive(t)
		testkit.Must(t, standby.engine.Stop(ctx, ha.StopKill))
		fill()
		standby.restoreOnlyByServer()
		testkit.Must(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
		eventually(ctx, t, func() bool { return standby.observe(ctx, t).Answers })
		standby.observeFor(ctx, t, 2*time.Second)
		standby.wantAnswer(ctx, t, lostAndNew, "25 0")
	})
}

// TestRunningStandbyDoesNotRestoreTheOtherSide covers a standby that was never restarted, and has no upstream.
func TestRunningStandbyDoesNotRestoreTheOtherSide(t *testing.T) {
	ctx, _, standby, fill := forkedArchive(t)
	standby.observeFor(ctx, t, 3*time.Second)
	fill()
	standby.observeFor(ctx, t, 6*time.Second) // the server asks the archive every five seconds
	testkit.Must(t, standby.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	standby.wantAnswer(ctx, t, lostAndNew, "25 0")
}

// TestInterruptionExtendsAnEarlierBar covers a standby whose stream ended before the bar of its start was lifted.
func TestInterruptionExtendsAnEarlierBar(t *testing.T) {
	ctx, primary, standby, _ := forkedArchive(t)
	segment := primary.ask(ctx, t, "SELECT pg_walfile_name('"+standby.observe(ctx, t).LSN.String()+"')")
	bar := filepath.Join(standby.cfg.DataDir, "pgsql_tmp.barred-segments")
	standby.replaceEngine()
	testkit.Must(t, os.WriteFile(bar, []byte("000000010000000000000001\n0/100028"), 0o644))
	_, err := standby.engine.Claim(ctx)
	testkit.Must(t, err)
	testkit.Await(t, 20*time.Second, "a bar of "+segment, func() bool {
		standby.observe(ctx, t)
		text, _ := os.ReadFile(bar) // a missing file bars nothing
		return strings.Contains(string(text), segment)
	})
}

// restoreOnlyByServer makes the manager's own requests to the archive fail, until the file managerMayRestore exists.
func (m *member) restoreOnlyByServer() {
	m.cfg.Parameters["restore_command"] = "test %p = pg_wal/RECOVERYXLOG -o -e " + m.managerMayRestore() + " && " + m.cfg.Parameters["restore_command"]
	m.replaceEngine()
}

func (m *member) managerMayRestore() string { return m.cfg.DataDir + ".may-restore" }

// TestBarredStandbyCatchesUpFromTheArchive covers a standby whose last segment could not be compared at its start.
func TestBarredStandbyCatchesUpFromTheArchive(t *testing.T) {
	needPostgres(t)
	for name, mode := range map[string]ha.StartMode{"as a standby": ha.StartStandby, "before its promotion": ha.StartPrimary} {
		t.Run(name, func(t *testing.T) {
			ctx, base := testContext(t), tempDir(t)
			a, primary, standby := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
			a.use(primary, false)
			a.use(standby, true)
			standby.restoreOnlyByServer()
			primary.start(ctx, t)
			standby.follow(ctx, t, primary)
			testkit.Must(t, primary.Write(ctx, "streamed"))
			standby.has(ctx, t, "streamed")
			testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
			primary.fill(ctx, t, "archived", 2)
			testkit.Must(t, errors.Join(primary.engine.Stop(ctx, ha.StopFast), standby.engine.Start(ctx, ha.StartSpec{Mode: mode})))
			if mode == ha.StartStandby { // only a promotion does not wait for the comparison
				testkit.Must(t, os.WriteFile(standby.managerMayRestore(), nil, 0o600))
			}
			eventually(ctx, t, func() bool {
				writable := standby.observe(ctx, t).Writable
				found, _ := standby.Has(ctx, "archived1") // fails while the server starts
				return found || writable
			})
			standby.wantAnswer(ctx, t, "SELECT count(*)::text FROM rows WHERE key LIKE 'archived%'", "2")
			if _, err := os.Stat(filepath.Join(standby.cfg.DataDir, "pgsql_tmp.barred-segments")); err == nil {
				t.Error("the bar is still in place, want it lifted")
			}
		})
	}
}
