// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rowtest_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
)

func numbers(acks []rowtest.Ack) (out []int64) {
	for _, a := range acks {
		out = append(out, a.N)
	}
	return out
}

func TestBehindBacks(t *testing.T) {
	a := func(n int64, m ha.MemberID, run string, from, to time.Duration) rowtest.Ack {
		return rowtest.Ack{N: n, Member: m, Run: run, When: rowtest.Interval{From: from, To: to}}
	}
	for _, c := range []struct {
		name string
		acks []rowtest.Ack
		want []int64
	}{
		{"one after the other", []rowtest.Ack{a(1, "m1", "r", 1, 2), a(2, "m1", "r", 3, 4), a(3, "m2", "q", 5, 6)}, nil},
		{"back after a restart", []rowtest.Ack{a(1, "m1", "r", 1, 2), a(2, "m2", "q", 3, 4), a(3, "m1", "r2", 5, 6)}, nil},
		{"back without one", []rowtest.Ack{a(1, "m1", "r", 1, 2), a(2, "m2", "q", 3, 4), a(3, "m1", "r", 5, 6)}, []int64{3}},
		{"both at once", []rowtest.Ack{a(1, "m1", "r", 1, 2), a(2, "m2", "q", 3, 4), a(3, "m1", "r", 5, 6), a(4, "m2", "q", 7, 8), a(5, "m1", "r", 9, 10)}, []int64{3, 5}},
		{"both at once from the beginning", []rowtest.Ack{a(1, "m1", "r", 1, 3), a(2, "m2", "q", 2, 4), a(3, "m1", "r", 5, 6), a(4, "m2", "q", 7, 8), a(5, "m1", "r", 9, 10)}, []int64{4, 5}},
		{"the order is not certain", []rowtest.Ack{a(1, "m1", "r", 1, 2), a(2, "m2", "q", 3, 6), a(3, "m1", "r", 5, 8)}, nil},
		{"a standby before", []rowtest.Ack{a(1, "m2", "q", 1, 2), a(2, "m1", "r", 3, 4), a(3, "m1", "r", 5, 6)}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := numbers(rowtest.BehindBacks(c.acks)); !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}

func TestLedgerReportsEachLossOnce(t *testing.T) {
	l := rowtest.NewLedger()
	for _, c := range []struct {
		acked int64 // the next acknowledged row
		rows  []int64
		lost  []int64
	}{
		{1, []int64{1}, nil},
		{2, []int64{1, 2}, nil},
		{3, []int64{1, 2, 3}, nil},
		{4, []int64{1, 3}, []int64{2, 4}},
		{5, []int64{1, 3, 5}, nil},
		{6, []int64{0, 3, 5, 6, 7}, []int64{1}}, // a row that was not acknowledged is not an error
		{7, nil, []int64{3, 5, 6, 7}},
	} {
		if n := l.Number(); n != c.acked {
			t.Fatalf("row %d, want %d", n, c.acked)
		}
		l.Acknowledged(rowtest.Ack{N: c.acked})
		if got := numbers(l.Compare(l.Snapshot(), c.rows)); !slices.Equal(got, c.lost) {
			t.Errorf("rows %v: lost %v, want %v", c.rows, got, c.lost)
		}
	}
}

func TestLedgerFindsRowsThatReappear(t *testing.T) {
	l := rowtest.NewLedger()
	for n := range int64(4) {
		l.Acknowledged(rowtest.Ack{N: n})
	}
	l.Compare(l.Snapshot(), []int64{0, 3})
	if again := l.Compare(l.Snapshot(), []int64{0, 2, 3}); len(again) != 0 {
		t.Errorf("second Compare = %v, want no repeated report", again)
	}
	if gone := numbers(l.Missing()); !slices.Equal(gone, []int64{1}) {
		t.Errorf("lost for good: %v, want row 1", gone)
	}
}
