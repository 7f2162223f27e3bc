// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/format/walfile/waltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func scanDir(t *testing.T, s *walfile.TimeScan, path string, format walfile.Format) {
	t.Helper()
	dir, err := walfile.Open(path, format)
	testkit.Must(t, err)
	testkit.Must(t, s.Read(t.Context(), dir.Log(1, nil)))
}

// TestTimeScanStopsAtTheFirstLaterTransaction reads random WAL segment by segment. The times are not in order.
func TestTimeScanStopsAtTheFirstLaterTransaction(t *testing.T) {
	target := time.Date(2026, 3, 14, 9, 30, 0, 0, time.UTC)
	for seed := range uint64(200) {
		random, format := rand.New(rand.NewPCG(seed, 1)), walfile.Format(seed%2)
		b := waltest.New(format)
		ends := []func(time.Time) wal.LSN{b.CommitAt, b.CommitPreparedAt, b.RollbackAt, b.RollbackPreparedAt}
		var want walfile.TimeScan
		for range 20 {
			b.Change(random.IntN(waltest.SegmentSize / 3))
			if disturb := []func(){func() { b.Switch() }, b.Abandon}; random.IntN(8) == 0 {
				disturb[random.IntN(2)]()
			}
			before, kind, at := b.Last(), random.IntN(len(ends)), target.Add(time.Duration(1-random.IntN(12))*time.Microsecond)
			ends[kind](at)
			switch {
			case want.Found():
			case at.After(target):
				want.Last.Start, want.Stop = before, walfile.Stop{Mark: walfile.Mark{Start: b.Last()}, Time: at, Prepared: kind%2 == 1}
			case kind < 2:
				want.LastCommit = walfile.Commit{Start: b.Last(), Time: at}
			}
		}
		all, fetched := t.TempDir(), t.TempDir()
		got := walfile.TimeScan{Target: target, End: waltest.SegmentSize}
		for _, name := range b.Write(t, all) {
			testkit.Must(t, os.Rename(filepath.Join(all, name), filepath.Join(fetched, name)))
			scanDir(t, &got, fetched, format)
		}
		got.Stop.Checksum = 0
		if got.Stop != want.Stop || got.LastCommit != want.LastCommit || (got.Found() && got.Last.Start != want.Last.Start) {
			t.Fatalf("seed %d: the scan has found %+v, want %+v", seed, got, want)
		}
	}
}

func TestTimeScanOfOpenGaussStopsAtALaterPrepare(t *testing.T) {
	target := time.Date(2026, 3, 14, 9, 30, 0, 0, time.UTC)
	b, dir := waltest.New(walfile.OpenGauss), t.TempDir()
	b.PrepareAt(target)
	b.PrepareAt(target.Add(time.Microsecond))
	want := b.Last()
	b.CommitAt(target.Add(time.Second))
	b.Write(t, dir)
	s := walfile.TimeScan{Target: target, End: waltest.SegmentSize}
	if scanDir(t, &s, dir, walfile.OpenGauss); s.Stop.Start != want || !s.Stop.Prepared {
		t.Errorf("the scan has found %+v, want the second PREPARE at %s", s.Stop, want)
	}
}

func TestTimeScanPassesNoDamage(t *testing.T) {
	target := time.Date(2026, 3, 14, 9, 30, 0, 0, time.UTC)
	for name, damage := range map[string]func(*waltest.Builder){
		"wrong checksum": func(b *waltest.Builder) { b.Flip(b.Change(100) - 20) },
		"stale record":   (*waltest.Builder).Stale,
	} {
		b, dir := waltest.New(walfile.OpenGauss), t.TempDir()
		end := b.CommitAt(target)
		damage(b)
		b.Change(waltest.SegmentSize)
		b.CommitAt(target.Add(time.Second))
		b.Write(t, dir)
		s := walfile.TimeScan{Target: target, End: waltest.SegmentSize}
		if scanDir(t, &s, dir, walfile.OpenGauss); s.Found() || s.End != end {
			t.Errorf("%s: the scan has found %+v, want it to end at %s", name, s, end)
		}
		s.SkipTo(2 * waltest.SegmentSize)
		if scanDir(t, &s, dir, walfile.OpenGauss); s.Stop.Start != b.Last() {
			t.Errorf("%s: from the next segment, the scan has found %+v, want the stop at %s", name, s, b.Last())
		}
	}
}

func FuzzTimeScan(f *testing.F) {
	f.Add(uint16(48), []byte{1})
	f.Add(uint16(waltest.PageSize), []byte{0x74, 0xD0, 1, 0})
	f.Fuzz(func(t *testing.T, offset uint16, patch []byte) {
		target := time.Date(2026, 3, 14, 9, 30, 0, 0, time.UTC)
		b, dir := waltest.New(walfile.OpenGauss), t.TempDir()
		b.RollbackPreparedAt(target)
		b.Change(2 * waltest.PageSize)
		b.CommitPreparedAt(target.Add(time.Second))
		path := filepath.Join(dir, b.Write(t, dir)[0])
		content, err := os.ReadFile(path)
		testkit.Must(t, err)
		copy(content[int(offset)%len(content):], patch)
		testkit.Must(t, os.WriteFile(path, content, 0o600))
		s := walfile.TimeScan{Target: target, End: waltest.SegmentSize}
		if scanDir(t, &s, dir, walfile.OpenGauss); s.Found() && !s.Stop.Time.After(target) {
			t.Errorf("the scan has stopped at %+v, which is not after the target", s.Stop)
		}
	})
}
