// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package dcflog_test

import (
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dcf/dcflog"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestLateResponsesAreNotMisattributed abandons requests to a frozen leader. The library numbers
// requests from 0 to 255 and can mistake a late response for the response to a later request. Even
// then, an entry that is in the log must not be reported as lost, and Barrier must return an index
// that covers all previously acknowledged entries.
func TestLateResponsesAreNotMisattributed(t *testing.T) {
	list := processes(t, groupOf(t, 3))
	launchAll(t, list)
	old := leader(t, list)
	asks := without(list, old)[0]
	book := &ledger{acked: map[string]uint64{}, lost: map[string]bool{}}
	book.record("first", old.write("first", patience))
	testkit.Freeze(t, old.cmd.Process.Pid)
	forward := func(text string) {
		var o Outcome
		if err := asks.Call("Member.Forward", Order{Text: text, Limit: patience}, &o); err != nil {
			t.Error(err)
		}
		book.record(text, o)
	}
	var given sync.WaitGroup
	for i := range 5 {
		given.Go(func() { _ = asks.Call("Member.Barrier", Order{Limit: time.Second}, &Outcome{}) })
		given.Go(func() { forward(fmt.Sprintf("to a frozen leader, %d", i)) })
	}
	given.Wait()
	old.signal(syscall.SIGCONT)

	leads := leader(t, list)
	var all sync.WaitGroup
	for worker := range 50 {
		all.Go(func() {
			for i := range 6 {
				text := fmt.Sprintf("entry %d of %d", i, worker)
				o := leads.write(text, patience)
				book.record(text, o)
				var b Outcome
				if err := asks.Call("Member.Barrier", Order{Limit: patience}, &b); err != nil || b.Kind == "" && b.Index < o.Index {
					t.Errorf("a barrier at %d, after entry %d was acknowledged: %v", b.Index, o.Index, err)
				}
				forward(text + ", forwarded")
			}
		})
	}
	all.Wait()
	last := leader(t, list).write("last", patience)
	book.record("last", last)
	var entries []dcflog.Entry
	for len(entries) == 0 || entries[len(entries)-1].Index < last.Index {
		asks.call("Entries", 0, &entries)
	}
	book.check(t, "the log", entries)
	if book.count() < 580 { // some forwarded writes may be uncertain
		t.Errorf("%d entries were acknowledged", book.count())
	}
}
