// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile_test

import (
	"math/rand/v2"
	"testing"

	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/format/walfile/waltest"
)

func listed(t *testing.T, b *waltest.Builder) *walfile.Dir {
	t.Helper()
	dir := t.TempDir()
	b.Write(t, dir)
	d, err := walfile.Open(dir, walfile.PostgreSQL)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestMarksChangeOnlyAfterAFork(t *testing.T) {
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 0))
		b, records := randomWAL(r, walfile.PostgreSQL)
		other := b.Clone()
		b.Change(r.IntN(waltest.SegmentSize))
		end := b.Commit(7)
		if other.Change(1 + waltest.SegmentSize*r.IntN(2)); seed%2 == 0 {
			other.Switch()
		}
		for other.Change(8+r.IntN(500)) <= end {
		}
		mine, theirs := listed(t, b), listed(t, other)
		for _, rec := range records {
			m := mine.LastMark(t.Context(), 1, rec.end)
			if _, inside := theirs.MarkAt(1, rec.end); inside || m.Start == 0 || theirs.Replaced(m) {
				t.Fatalf("seed %d: the shared record %+v that ends at %v is missing or replaced, or its end is inside a record (%t)", seed, m, rec.end, inside)
			}
		}
		last := mine.LastMark(t.Context(), 1, end)
		if mine.Replaced(last) || !theirs.Replaced(last) {
			t.Errorf("seed %d: Replaced(%+v) = %t on its own side and %t on the other, want false and true", seed, last, mine.Replaced(last), theirs.Replaced(last))
		}
		if b.Flip(last.Start + 20); listed(t, b).Replaced(last) {
			t.Errorf("seed %d: a damaged record counts as replaced", seed)
		}
	}
}
