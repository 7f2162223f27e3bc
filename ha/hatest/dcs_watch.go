// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"runtime"
	"strconv"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// watchCases are the tests of Watch. In addition, every snapshot in any test must be sorted, within
// the prefix, and no older than the previous one.
func watchCases() []storeCase {
	return []storeCase{
		{"a watch begins with what is there", func(t storeTest) {
			t.put("a/1", "x")
			t.put("b/1", "y")
			first := t.watch(t.Context(), "a/").until("the first snapshot", func(dcs.Snapshot) bool { return true })
			t.same(first.Entries, t.load("a/").Entries)
		}},
		{"a watch of nothing begins with nothing", func(t storeTest) {
			first := t.watch(t.Context(), "a/").until("the first snapshot", func(dcs.Snapshot) bool { return true })
			if len(first.Entries) != 0 {
				t.Errorf("entries: %s", showEntries(first.Entries))
			}
		}},
		{"a watch sees puts, deletes and revocations", checkWatchKinds},
		{"a watch delivers what Load would", checkWatchEqualsLoad},
		{"a watch sees only its prefix", func(t storeTest) {
			w := t.watch(t.Context(), "a/")
			for n := range 10 {
				t.put("b/"+strconv.Itoa(n), "other")
				t.put("a", "shorter")
			}
			t.put("a/1", "mine") // the until method checks that no snapshot contains other keys
			w.until("the entry", holds("a/1", "mine"))
		}},
		{"a slow receiver gets the last value", checkSlowReceiver},
		{"a slow receiver does not delay others", func(t storeTest) {
			t.store.Watch(t.bounded(), "") // this watch's channel is never read
			w := t.watch(t.Context(), "")
			for n := range 200 {
				t.put("a", strconv.Itoa(n))
			}
			w.until("the last value", holds("a", "199"))
		}},
		{"a watch ends with its context and not before", checkWatchEnds},
		{"watches are independent of each other", func(t storeTest) {
			ctx, cancel := context.WithCancel(t.Context())
			ended := t.store.Watch(ctx, "")
			w := t.watch(t.Context(), "")
			cancel()
			for range ended {
			}
			t.put("a", "1")
			w.until("the entry", holds("a", "1"))
		}},
	}
}

func checkWatchKinds(t storeTest) {
	w := t.watch(t.Context(), "")
	t.put("a", "1")
	w.until("a put", holds("a", "1"))
	t.put("a", "2")
	w.until("a second put", holds("a", "2"))
	t.commit(dcs.Txn{Then: []dcs.Op{opDelete("a")}})
	w.until("a delete", lacks("a"))
	id := t.grant(time.Hour)
	t.commit(dcs.Txn{Then: []dcs.Op{{Key: "b", Lease: id}}})
	w.until("a put with a lease", holds("b", ""))
	t.revoke(id)
	w.until("a revocation", lacks("b"))
}

// checkWatchEqualsLoad checks after every change that Watch and Load return the same snapshot for
// that revision.
func checkWatchEqualsLoad(t storeTest) {
	w := t.watch(t.Context(), "m/")
	id := t.grant(time.Hour)
	for n := range 20 {
		op := dcs.Op{Key: "m/" + strconv.Itoa(n%7), Value: []byte(strconv.Itoa(n)), Lease: id * dcs.LeaseID(n%2)}
		if n%5 == 4 {
			op = opDelete("m/" + strconv.Itoa((n-1)%7))
		}
		rev := t.commit(dcs.Txn{Then: []dcs.Op{op, opPut("marker", "")}})
		got := w.until("revision "+strconv.FormatInt(int64(rev), 10), func(s dcs.Snapshot) bool { return s.Revision >= rev })
		t.same(got.Entries, t.load("m/").Entries)
	}
}

// checkSlowReceiver checks that a watch delivers the latest values after many unread changes. It
// uses a second watch, which it reads first, to tell when the store has sent its notifications.
func checkSlowReceiver(t storeTest) {
	const rounds, last = 5, 40
	slow, quick := t.watch(t.Context(), ""), t.watch(t.Context(), "")
	for round := range rounds {
		value := func(n int) string { return strconv.Itoa(round) + "." + strconv.Itoa(n) }
		var wg sync.WaitGroup
		for writer := range 2 {
			wg.Go(func() {
				for n := range last {
					op := opPut("k"+strconv.Itoa(writer), value(n))
					if _, err := t.store.Commit(t.bounded(), dcs.Txn{Then: []dcs.Op{op}}); err != nil {
						t.Errorf("Commit: %v", err)
						return
					}
				}
			})
		}
		wg.Wait()
		both := func(s dcs.Snapshot) bool {
			return holds("k0", value(last-1))(s) && holds("k1", value(last-1))(s)
		}
		quick.until("both last values, quickly", both)
		for range 20 { // let the slow watch queue its updates before reading it, even on a busy machine
			runtime.Gosched()
		}
		slow.until("both last values, slowly", both)
	}
}

func checkWatchEnds(t storeTest) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	w := t.watch(ctx, "")
	t.put("a", "1")
	w.until("the entry", holds("a", "1"))
	cancel()
	patience := t.bounded()
	for {
		select {
		case _, ok := <-w.updates:
			if !ok {
				return
			}
		case <-patience.Done():
			t.Fatal("watch is still open after its context ended")
		}
	}
}
