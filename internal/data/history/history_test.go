// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package history_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/data/history"
)

// of returns the history with the given pairs of a timeline and its end.
func of(pairs ...int) (h history.History) {
	for pair := range slices.Chunk(pairs, 2) {
		h = append(h, history.Span{Timeline: uint32(pair[0]), End: wal.LSN(pair[1])})
	}
	return h
}

func TestCompare(t *testing.T) {
	theirs := of(1, 100, 3, 200, 4, 300)
	for name, c := range map[string]struct {
		mine     history.History
		relation history.Relation
		timeline uint32
		end      wal.LSN
		next     uint32
	}{
		"equal":                          {theirs, history.Contained, 4, 300, 0},
		"behind":                         {of(1, 100, 3, 150), history.Contained, 3, 150, 4},
		"at a switch, without ancestors": {history.At(3, 200), history.Contained, 3, 200, 4},
		"former primary":                 {of(1, 101), history.Forked, 1, 100, 3},
		"ahead":                          {of(4, 301), history.Ahead, 4, 300, 0},
		"promoted at their end":          {of(1, 100, 3, 200, 4, 300, 5, 400), history.Ahead, 4, 300, 0},
		"promoted before their end":      {of(1, 100, 3, 200, 4, 250, 5, 260), history.Forked, 4, 250, 0},
		"abandoned timeline":             {of(1, 100, 2, 150), history.Forked, 1, 100, 3},
		"reused number":                  {of(1, 90, 3, 150), history.Forked, 1, 90, 3},
		"unknown timeline":               {mine: of(2, 150)},
		"other first timeline":           {mine: of(3, 200, 4, 300)},
		"empty":                          {},
	} {
		want := history.Result{Relation: c.relation, Timeline: c.timeline, End: c.end, Next: c.next}
		if got := history.Compare(c.mine, theirs); got != want {
			t.Errorf("%s: Compare = %+v, want %+v", name, got, want)
		}
	}
}

func TestBranchAbandonsLaterWAL(t *testing.T) {
	if got, want := of(1, 10, 2, 100, 3, 200).Branch(4, 50), of(1, 10, 2, 50, 3, 50, 4, -1); !slices.Equal(got, want) {
		t.Errorf("Branch = %v, want %v", got, want)
	}
}

// The model names the writer of each byte. Promotions reuse numbers, but not at the same position.
func TestCompareAgreesWithTheBytes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	grow := func() (h history.History, writers []string) {
		for timeline := uint32(1); timeline == 1 || random.IntN(3) > 0; timeline += 1 + random.Uint32N(2) {
			writers = append(writers, slices.Repeat([]string{fmt.Sprint(h, timeline)}, 1+random.IntN(2))...)
			h = append(h, history.Span{Timeline: timeline, End: wal.LSN(len(writers))})
		}
		return h, writers
	}
	for range 3000 {
		mine, a := grow()
		theirs, b := grow()
		shared, want := 0, history.Forked
		for shared < min(len(a), len(b)) && a[shared] == b[shared] {
			shared++
		}
		switch shared {
		case len(a):
			want = history.Contained
		case len(b):
			want = history.Ahead
		}
		if got := history.Compare(mine, theirs); got.Relation != want || got.End != wal.LSN(shared) {
			t.Fatalf("Compare(%v, %v) = %+v, want relation %d and end %d", mine, theirs, got, want, shared)
		}
	}
}
