// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package dcflog_test

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dcf/dcflog"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// ledger records the outcome of each write, keyed by its text.
type ledger struct {
	mu    sync.Mutex
	acked map[string]uint64
	lost  map[string]bool // reported as not in the log
	next  atomic.Int64    // counter for unique texts
}

func (l *ledger) record(text string, o Outcome) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch o.Kind {
	case "":
		l.acked[text] = o.Index
	case "lost", "not leader":
		l.lost[text] = true
	}
}

func (l *ledger) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.acked)
}

// check compares the ledger with the entries delivered to a node.
func (l *ledger) check(t testing.TB, who string, entries []dcflog.Entry) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	seen := map[string]uint64{}
	for _, e := range entries {
		if at, twice := seen[string(e.Data)]; twice {
			t.Errorf("%s: %s is at %d and at %d", who, e.Data, at, e.Index)
		}
		seen[string(e.Data)] = e.Index
		if l.lost[string(e.Data)] {
			t.Errorf("%s: %s is at %d, and was said not to be in the log", who, e.Data, e.Index)
		}
	}
	for text, index := range l.acked {
		if seen[text] != index {
			t.Errorf("%s: %s was acknowledged at %d, and is at %d", who, text, index, seen[text])
		}
	}
}

// writers starts goroutines that write to the current leader until stop is closed. Each text is
// written once.
func (l *ledger) writers(list []*process, n int, stop <-chan struct{}) *sync.WaitGroup {
	var all sync.WaitGroup
	for w := range n {
		all.Go(func() {
			for i := w; ; {
				select {
				case <-stop:
					return
				default:
				}
				p := list[i%len(list)]
				text := fmt.Sprintf("entry %d, node %d", l.next.Add(1), p.id)
				o := p.write(text, 3*time.Second)
				l.record(text, o)
				if o.Kind != "" {
					i++ // another node may be the leader
					<-time.After(time.Millisecond)
				}
			}
		})
	}
	return &all
}

// leader waits until one of the processes accepts writes.
func leader(t testing.TB, list []*process) *process {
	t.Helper()
	found := make(chan *process, len(list))
	for _, p := range list {
		go func() {
			if p.Call("Member.AwaitWritable", Order{Limit: patience}, new(int)) == nil {
				found <- p
			}
		}()
	}
	select {
	case p := <-found:
		return p
	case <-time.After(patience):
		t.Fatal("timed out waiting for a leader")
		return nil
	}
}

func without(list []*process, p *process) []*process {
	var rest []*process
	for _, q := range list {
		if q != p {
			rest = append(rest, q)
		}
	}
	return rest
}

// awaitCount waits until n writes are acknowledged.
func (l *ledger) awaitCount(t testing.TB, n int) {
	t.Helper()
	if !testkit.Poll(patience, func() bool { return l.count() >= n }) {
		t.Fatalf("%d writes are acknowledged, want %d", l.count(), n)
	}
}

// TestNoAcknowledgedWriteIsLost kills the leader and then its successor, runs the last node in
// minority mode, restarts the others, and returns to normal mode, all under concurrent writes.
func TestNoAcknowledgedWriteIsLost(t *testing.T) {
	l := &ledger{acked: map[string]uint64{}, lost: map[string]bool{}}
	all := processes(t, groupOf(t, 3))
	launchAll(t, all)
	first := leader(t, all)

	stop := make(chan struct{})
	running := l.writers(all, 8, stop)
	l.awaitCount(t, 500)
	first.kill()
	second := leader(t, without(all, first))
	l.awaitCount(t, l.count()+500)
	close(stop)
	running.Wait()

	// The majority is lost, so the survivor cannot commit.
	last := without(without(all, first), second)[0]
	second.kill()
	if o := last.write("without a majority", 2*time.Second); o.Kind != "not leader" {
		t.Errorf("the survivor of a lost majority: %+v", o)
	}
	last.call("SetRunMode", Order{Mode: dcf.RunMinority, Node: 1}, new(int))
	if got := leader(t, []*process{last}); got != last {
		t.Fatal("the survivor does not lead")
	}
	stop = make(chan struct{})
	running = l.writers([]*process{last}, 4, stop)
	l.awaitCount(t, l.count()+200)

	// Restart the other nodes and let them catch up, one at a time. If they started together, they
	// would form a majority and elect their own leader.
	for _, p := range []*process{first, second} {
		launchAll(t, []*process{p})
		awaitAll(t, last, []*process{p})
	}
	last.call("SetRunMode", Order{Mode: dcf.RunNormal}, new(int))
	l.awaitCount(t, l.count()+200)
	close(stop)
	running.Wait()
	last.kill()
	writeSomewhere(t, []*process{first, second}, "at the end")
	for _, p := range []*process{first, second} {
		entries := p.awaitText(t, "at the end")
		l.check(t, fmt.Sprintf("node %d", p.id), entries)
	}
	t.Logf("%d writes were acknowledged, %d refused", len(l.acked), len(l.lost))
}

// writeSomewhere writes a text to the current leader, possibly more than once, and returns the node
// that acknowledged it.
func writeSomewhere(t testing.TB, list []*process, text string) *process {
	t.Helper()
	for end := time.Now().Add(patience); ; {
		p := leader(t, list)
		o := p.write(text, patience)
		if o.Kind == "" {
			return p
		}
		if o.Kind != "not leader" && o.Kind != "lost" || time.Now().After(end) {
			t.Fatalf("write of %q = %+v, want a leader to accept it before the deadline", text, o)
		}
	}
}

// awaitAll waits until the leader reports that the listed nodes have the whole log.
func awaitAll(t testing.TB, leader *process, list []*process) {
	t.Helper()
	err := testkit.Retry(patience, 50*time.Millisecond, func() error {
		info := leader.info()
		for _, p := range list {
			if n, ok := info.Node(p.id); !ok || n.Match == nil || *n.Match+1000 < info.Last {
				return fmt.Errorf("node %d does not catch up: %v", p.id, info)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// awaitText waits until a text is delivered to a node, and returns all entries delivered so far.
func (p *process) awaitText(t testing.TB, text string) (entries []dcflog.Entry) {
	t.Helper()
	testkit.Await(t, patience, fmt.Sprintf("the entry %q on node %d", text, p.id), func() bool {
		entries = nil
		p.call("Entries", 0, &entries)
		return slices.ContainsFunc(entries, func(e dcflog.Entry) bool { return string(e.Data) == text })
	})
	return entries
}

// TestWriteFailsWithFrozenFollowers writes to a leader whose followers are frozen. The write must
// fail with ErrUncertain or ErrNotLeader. After ErrUncertain, the entry may be committed at most
// once. After ErrNotLeader, it must never be committed.
func TestWriteFailsWithFrozenFollowers(t *testing.T) {
	all := processes(t, groupOf(t, 3))
	launchAll(t, all)
	first := writeSomewhere(t, all, "before")
	for _, p := range without(all, first) {
		testkit.Freeze(t, p.cmd.Process.Pid)
	}
	o := first.write("in between", time.Second)
	if o.Kind != "uncertain" && o.Kind != "not leader" {
		t.Errorf("write with frozen followers = %+v, want \"uncertain\" or \"not leader\"", o)
	}
	for _, p := range without(all, first) {
		p.signal(syscall.SIGCONT)
	}
	writeSomewhere(t, all, "after")
	for _, p := range all {
		texts := map[string]int{}
		for _, e := range p.awaitText(t, "after") {
			texts[string(e.Data)]++
		}
		if texts["before"] != 1 || texts["in between"] > 1 || o.Kind == "not leader" && texts["in between"] > 0 {
			t.Errorf("node %d: %v; want the earlier entry once, and the one in between at most once", p.id, texts)
		}
	}
}
