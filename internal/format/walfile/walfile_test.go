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
)

// The tests of ha/postgres check the same code against WAL that real servers have written.

func open(t testing.TB, dir string, format walfile.Format) *walfile.Log {
	t.Helper()
	d, err := walfile.Open(dir, format)
	if err != nil {
		t.Fatal(err)
	}
	return d.Log(1, nil)
}

// written describes a record in a randomly generated WAL.
type written struct {
	end    wal.LSN
	commit bool
}

func randomWAL(r *rand.Rand, format walfile.Format) (*waltest.Builder, []written) {
	b := waltest.New(format)
	var records []written
	for range 60 {
		size := r.IntN(300)
		if r.IntN(8) == 0 {
			size = r.IntN(3 * waltest.SegmentSize / 2)
		}
		switch r.IntN(12) {
		case 0:
			records = append(records, written{end: b.Switch()})
		case 1, 2, 3, 4:
			records = append(records, written{b.Commit(size), true})
		default:
			records = append(records, written{end: b.Change(size)})
		}
	}
	return b, append(records, written{b.Commit(2 * waltest.PageSize), true}, written{b.Commit(0), true})
}

func TestScanAndReachAgreeWithWhatWasWritten(t *testing.T) {
	for seed := range uint64(40) {
		r, format, dir := rand.New(rand.NewPCG(seed, 0)), walfile.Format(seed%2), t.TempDir()
		b, records := randomWAL(r, format)
		b.Write(t, dir)
		log := open(t, dir, format)
		first, last := r.IntN(len(records)-2), records[len(records)-1]
		from := records[first].end
		want := walfile.Summary{End: last.end}
		for _, rec := range records[first+1:] {
			if rec.commit {
				if want.Commits++; want.FirstCommit == 0 {
					want.FirstCommit = rec.end
				}
			}
		}
		if got, err := log.Scan(t.Context(), from); err != nil || got != want {
			t.Fatalf("seed %d: scan from %v: %+v, %v, want %+v", seed, from, got, err, want)
		}
		if got, err := log.Scan(t.Context(), last.end); err != nil || got != (walfile.Summary{}) {
			t.Fatalf("seed %d: scan from the end: %+v, %v", seed, got, err)
		}

		// Truncating the WAL at any byte leaves at most one incomplete record.
		to := from + wal.LSN(r.Uint64N(uint64(last.end-from)))
		if end, intact, err := log.Reach(t.Context(), from, to); err != nil || !intact || end < from {
			t.Fatalf("seed %d: reach from %v to %v: %v, %v, %v", seed, from, to, end, intact, err)
		}

		// A single flipped bit in the large, second-to-last commit record is detected.
		b.Flip(records[len(records)-2].end - 16 - waltest.PageSize/2)
		b.Commit(2 * waltest.PageSize)
		b.Commit(0)
		b.Write(t, dir)
		log, before := open(t, dir, format), records[len(records)-3].end
		if end, intact, _ := log.Reach(t.Context(), from, last.end); intact || end != before {
			t.Fatalf("seed %d: damage after %v: reach ends at %v, intact %v", seed, before, end, intact)
		}
		if got, _ := log.Scan(t.Context(), from); got.Gap != before {
			t.Fatalf("seed %d: damage after %v: %+v", seed, before, got)
		}
	}
}

func TestMissingAndRecycledSegments(t *testing.T) {
	dir, b := t.TempDir(), waltest.New(walfile.PostgreSQL)
	from := b.Commit(0)
	b.Switch()
	end := b.Commit(0)
	names := b.Write(t, dir)
	// A server recycles a segment by renaming it to a future segment.
	if err := os.Rename(filepath.Join(dir, names[0]), filepath.Join(dir, "0000000100000000000000F0")); err != nil {
		t.Fatal(err)
	}
	log := open(t, dir, walfile.PostgreSQL)
	if got, _ := log.Scan(t.Context(), from); got != (walfile.Summary{End: end, Commits: 1, FirstCommit: end, Gap: from}) || len(log.Segments) != 1 {
		t.Errorf("%+v in %+v; want one commit after a gap, in one segment", got, log.Segments)
	}
}

func TestRecordTruncatedByACrashIsNotDamage(t *testing.T) {
	dir, b := t.TempDir(), waltest.New(walfile.PostgreSQL)
	from := b.Commit(0)
	b.Abandon()
	end := b.Commit(0)
	b.Write(t, dir)
	if got, intact, _ := open(t, dir, walfile.PostgreSQL).Reach(t.Context(), from, end); got != end || !intact {
		t.Errorf("reach ends at %v, intact %v, want %v", got, intact, end)
	}
}

// FuzzScan verifies that no segment content makes the reader panic, loop forever, or report WAL
// outside the file.
func FuzzScan(f *testing.F) {
	dir, name := f.TempDir(), ""
	for _, format := range []walfile.Format{walfile.PostgreSQL, walfile.OpenGauss} {
		b := waltest.New(format)
		from := b.Commit(10)
		b.Change(waltest.PageSize)
		end := b.Commit(10)
		name = b.Write(f, dir)[0]
		segment, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(segment[:2*waltest.PageSize], uint64(from), uint64(end), format == walfile.OpenGauss)
	}
	f.Fuzz(func(t *testing.T, segment []byte, from, to uint64, gauss bool) {
		if err := os.WriteFile(filepath.Join(dir, name), segment, 0o600); err != nil {
			t.Fatal(err)
		}
		format := walfile.PostgreSQL
		if gauss {
			format = walfile.OpenGauss
		}
		log := open(t, dir, format)
		sum, err := log.Scan(t.Context(), wal.LSN(from))
		if err != nil || sum.Commits*24 > len(segment) || sum.FirstCommit > sum.End || (sum.End != 0 && sum.End <= wal.LSN(from)) {
			t.Fatalf("scan: %+v, %v; want a summary that is consistent with the input", sum, err)
		}
		if end, _, err := log.Reach(t.Context(), wal.LSN(from), wal.LSN(to)); err != nil || end < wal.LSN(from) {
			t.Fatalf("reach: %v, %v; want a position at or after the start", end, err)
		}
	})
}

func TestLastCommitTime(t *testing.T) {
	first := time.Date(2026, 3, 2, 2, 12, 45, 678000, time.UTC)
	second := first.Add(time.Minute)
	for _, format := range []walfile.Format{walfile.PostgreSQL, walfile.OpenGauss} {
		b, dir := waltest.New(format), t.TempDir()
		from := b.Change(10)
		plain, prepared := b.CommitAt(first), b.CommitPreparedAt(second)
		b.Write(t, dir)
		for to, want := range map[wal.LSN]time.Time{plain - 8: {}, plain: first, prepared: second} {
			if got, err := open(t, dir, format).LastCommitTime(t.Context(), from, to); err != nil || !got.Equal(want) {
				t.Errorf("format %d: LastCommitTime up to %v = %v, %v; want %v", format, to, got, err, want)
			}
		}
	}
}
