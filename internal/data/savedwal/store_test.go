// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/format/walfile/waltest"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// tail returns WAL with the given number of commits after the fork point, each in a separate
// segment.
func tail(t *testing.T, commits int) savedwal.Tail {
	t.Helper()
	b, path := waltest.New(walfile.OpenGauss), t.TempDir()
	b.Commit(0)
	fork := b.Switch()
	for range commits {
		b.Commit(0)
		b.Switch()
	}
	b.Change(0)
	b.Write(t, path)
	dir, err := walfile.Open(path, walfile.OpenGauss)
	if err != nil {
		t.Fatal(err)
	}
	return savedwal.Tail{Dir: dir, Log: dir.Log(1, nil), Known: ha.SavedWAL{Timeline: 1, Fork: fork}}
}

type recorder struct {
	ha.WALReviewer
	last ha.SavedWAL
}

func (r *recorder) Review(_ context.Context, s ha.SavedWAL) error { r.last = s; return nil }

func preserve(t *testing.T, s savedwal.Store, tail savedwal.Tail, observed ...ha.Observation) ha.SavedWAL {
	t.Helper()
	g := gate.Gate{Ledger: custody.Ledger{Data: custody.Memory{}, Run: custody.Memory{}}}
	for _, o := range observed {
		var write func(context.Context)
		if new(savedwal.Confirmations).Note(&o, &g.Ledger, func(f func(context.Context)) { write = f }); write != nil {
			write(t.Context())
		}
	}
	var r recorder
	if err := s.Preserve(t.Context(), tail, g.Inquire(ha.RejoinSpec{Reviewer: &r})); err != nil {
		t.Fatal(err)
	}
	return r.last
}

func store(cfg ha.WALSaving, member ha.MemberID) savedwal.Store {
	return savedwal.New(cfg, member, "", atomicfile.Owner{}, zap.NewNop())
}

func TestSizeLimitKeepsTheBeginningAndCountsAll(t *testing.T) {
	core, logs := observer.New(zap.WarnLevel)
	s := savedwal.New(ha.WALSaving{MaxSize: 2*waltest.SegmentSize + 1}, "m1", t.TempDir(), atomicfile.Owner{}, zap.New(core))
	saved := preserve(t, s, tail(t, 4))
	files, _ := filepath.Glob(filepath.Join(saved.Path, "0*"))
	if saved.Commits != 4 || !strings.Contains(saved.Problem, "only 2 of 5 segments") || len(files) != 2 || !strings.HasSuffix(files[0], "02") {
		t.Errorf("%+v with %v; want four commits, two files, and a note that only 2 of 5 segments were saved", saved, files)
	}
	if fields := logs.All()[0].ContextMap(); fields["committedTransactions"] != "4" || fields["path"] != saved.Path {
		t.Errorf("logged %v; want four committed transactions and the path", fields)
	}
}

func TestRetentionPrefersCommitsAndSparesOtherFiles(t *testing.T) {
	cfg := ha.WALSaving{Dir: t.TempDir(), Keep: 2}
	other := preserve(t, store(cfg, "m1-b"), tail(t, 1))
	s := store(cfg, "m1")
	for _, step := range []struct {
		commits int
		kept    []ha.CommitCount
	}{{1, []ha.CommitCount{1}}, {0, []ha.CommitCount{1, 0}}, {2, []ha.CommitCount{1, 2}}, {3, []ha.CommitCount{2, 3}}} {
		next := tail(t, step.commits)
		if first, again := preserve(t, s, next), preserve(t, s, next); first != again {
			t.Errorf("saved twice: %+v and %+v", first, again)
		}
		sets, err := s.List()
		if err != nil || !slices.EqualFunc(sets, step.kept, func(s ha.SavedWAL, n ha.CommitCount) bool { return s.Commits == n }) {
			t.Fatalf("kept %+v, %v, want %v", sets, err, step.kept)
		}
	}
	if _, err := os.Stat(other.Path); err != nil {
		t.Errorf("the set of another member: %v", err)
	}
}

func TestFailureToSaveIsReported(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if saved := preserve(t, store(ha.WALSaving{Dir: file}, "m1"), tail(t, 2)); saved.Commits != 2 || saved.Path != "" || !strings.Contains(saved.Problem, file) {
		t.Errorf("saved WAL = %+v, want 2 commits, no path, and a problem that names %s", saved, file)
	}
}

func TestUnknownForkSavesTheNewest(t *testing.T) {
	unknown := tail(t, 2)
	unknown.Known.Fork = 0
	saved := preserve(t, store(ha.WALSaving{Dir: t.TempDir(), MaxSize: waltest.SegmentSize}, "m1"), unknown)
	if _, err := os.Stat(filepath.Join(saved.Path, "000000010000000000000004")); err != nil || saved.Commits != ha.CommitsUnknown {
		t.Errorf("saved WAL = %+v, and Stat of segment 4 returns %v; want that segment and CommitsUnknown", saved, err)
	}
}

func TestCommitThatStandbysFlushedIsConfirmed(t *testing.T) {
	wal := tail(t, 3)
	first := preserve(t, store(ha.WALSaving{Dir: t.TempDir()}, "m1"), wal)
	for name, c := range map[string]struct {
		k    int
		want bool
	}{"asynchronous": {0, false}, "one standby is enough": {1, true}, "the second one lags": {2, false}} {
		runDir := t.TempDir()
		o := ha.Observation{
			Writable: true, SystemID: strconv.FormatUint(wal.Dir.SystemID, 10), Timeline: first.Timeline,
			Sync:      ha.SyncSet{K: c.k, Members: []ha.MemberID{"m2", "m3"}},
			Receivers: []ha.Receiver{{Member: "m2", Streaming: true, Flushed: first.FirstCommit}, {Member: "m3", Streaming: true, Flushed: first.FirstCommit - 8}},
		}
		if got := preserve(t, savedwal.New(ha.WALSaving{}, "m1", runDir, atomicfile.Owner{}, zap.NewNop()), wal, o).Confirmed; got != c.want {
			t.Errorf("%s: Confirmed = %v, want %v", name, got, c.want)
		}
	}
}

func TestHoldKeepsItsFork(t *testing.T) {
	held := preserve(t, store(ha.WALSaving{Dir: t.TempDir()}, "m1"), tail(t, 2))
	const later = 1 << 40
	for commits, want := range map[int]ha.LSN{2: held.Fork, 3: later} {
		again := tail(t, commits)
		again.Known.Fork = later
		if got, err := again.WithHeldFork(t.Context(), custody.HeldWAL{Timeline: 1, Fork: held.Fork, End: held.End}); err != nil || got.Known.Fork != want {
			t.Errorf("with %d commits, the fork is %v (%v), want %v", commits, got.Known.Fork, err, want)
		}
	}
	uncompared := tail(t, 2)
	uncompared.Known.Fork = 0
	note := custody.HeldWAL{Timeline: 1, Fork: held.Fork, End: held.End}
	if got, err := uncompared.WithHeldFork(t.Context(), note); err != nil || got.Known.Fork != held.Fork {
		t.Errorf("without a comparison, the fork is %v (%v), want %v", got.Known.Fork, err, held.Fork)
	}
}
