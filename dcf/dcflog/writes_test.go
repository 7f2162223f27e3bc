// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/dcf/dcflog"
)

// TestWriteOutcomesMatchTheLog replays random logs. They contain entries from this node and from
// others, entries delivered before and after their index is known, and indexes that are never
// delivered. At the end no write may be pending, and every outcome must match the log.
func TestWriteOutcomesMatchTheLog(t *testing.T) {
	for seed := range uint64(2000) {
		r := rand.New(rand.NewPCG(seed, 1))
		ws := dcflog.NewWrites()
		type mine struct {
			w     *dcflog.Write
			index uint64
			in    bool // the entry is in the log
			known bool // the write's index was reported
		}
		var all []*mine
		const places = 40
		for index := uint64(1); index <= places; index++ {
			if r.IntN(3) == 0 {
				m := &mine{w: ws.Begin(), index: index}
				all = append(all, m)
				if r.IntN(2) == 0 {
					ws.Placed(m.w, index)
					m.known = true
				}
				if m.in = r.IntN(3) > 0; m.in {
					ws.Told(index, m.w.Key())
					continue
				}
			}
			switch r.IntN(3) { // simulate another leader's entry; case 0 is its first entry, which is never delivered
			case 0:
			default:
				ws.Told(index, 1<<60+index)
			}
		}
		ws.Told(places+1, 1<<60)
		for _, m := range all {
			if !m.known {
				ws.Placed(m.w, m.index)
			}
			what, index := m.w.Outcome()
			if want := map[bool]string{true: "committed", false: "lost"}[m.in]; what != want || index != m.index {
				t.Fatalf("seed %d: the write at %d is %q at %d, want %q", seed, m.index, what, index, want)
			}
		}
		if ws.Left() != 0 {
			t.Fatalf("seed %d: %d writes are left", seed, ws.Left())
		}
	}
}

func TestAbandonedWritesCompleteOnlyOnce(t *testing.T) {
	ws := dcflog.NewWrites()
	a, b := ws.Begin(), ws.Begin()
	ws.Placed(a, 1)
	ws.Forget(a)
	ws.Forget(b)
	ws.Placed(b, 2)
	ws.Told(1, a.Key())
	ws.Told(3, 99)
	ws.Forget(a)
	for _, w := range []*dcflog.Write{a, b} {
		if what, _ := w.Outcome(); what != "" || ws.Left() != 0 {
			t.Errorf("%q, %d left; want what = \"\" and ws.Left() = 0", what, ws.Left())
		}
	}
}

// TestQueueKeepsItsLimit verifies that the queue returns all entries, but drops the data of those
// that exceed the limit.
func TestQueueKeepsItsLimit(t *testing.T) {
	q := dcflog.NewQueue(100)
	for i := range uint64(5) {
		q.Put(i+1, strings.Repeat("x", 40))
	}
	q.Put(6, "") // an empty entry has non-nil data
	for i := range uint64(6) {
		e, ok := q.Take()
		if has := e.Data != nil; !ok || e.Index != i+1 || has != (i < 2 || i == 5) {
			t.Errorf("Take() = %+v, %v; want index %d, with data only at indexes 1, 2 and 6", e, ok, i+1)
		}
	}
	q.Put(7, strings.Repeat("x", 1000)) // a single entry may exceed the limit
	if e, ok := q.Take(); !ok || len(e.Data) != 1000 {
		t.Errorf("Take() = %+v, %v; want the entry of 1000 bytes", e, ok)
	}
	q.Put(8, "x")
	q.Close()
	if e, ok := q.Take(); ok {
		t.Errorf("%+v after the end", e)
	}
}
