// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// mailboxes creates both ends of a channel in one process, so that the race detector sees both.
func mailboxes(t *testing.T, most int32) (*mailbox, *os.File) {
	t.Helper()
	bell, end, err := socketPair(syscall.SOCK_STREAM)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { bell.Close() })
	memory := sharedMemory(t)
	a, b := newMailbox(memory, false, bell, &spinners{limit: most}), newMailbox(memory, true, end, &spinners{limit: most})
	served := make(chan struct{})
	t.Cleanup(func() { bell.Close(); <-served; end.Close() })
	go func() {
		defer close(served)
		for n := 0; ; n++ {
			if !b.watch() && b.sleep() != nil {
				return
			}
			got := b.take()
			if n%7 == 0 {
				runtime.Gosched()
			}
			if b.send(append(append(b.room(), "re: "...), got...)) != nil {
				return
			}
		}
	}()
	return &a, bell
}

// sharedMemory maps the same kind of memory that a program shares with its helper process. The race
// detector handles atomic operations on such memory differently from those on Go memory.
func sharedMemory(t *testing.T) []byte {
	t.Helper()
	f, memory, err := newMemory(2 * boxBytes)
	if err != nil {
		t.Fatal(err)
	}
	f.Close()
	t.Cleanup(func() {
		if err := syscall.Munmap(memory); err != nil {
			t.Error(err)
		}
	})
	return memory
}

// TestMessageWakesASleepingReader sends replies during the few microseconds in which the reader
// goes to sleep. If the mailbox used a plain memory store there, one wakeup in 50,000 would be lost
// under the race detector.
func TestMessageWakesASleepingReader(t *testing.T) {
	bell, end, err := socketPair(syscall.SOCK_STREAM)
	if err != nil {
		t.Fatal(err)
	}
	memory := sharedMemory(t)
	ours, theirs := newMailbox(memory, false, bell, &spinners{}), newMailbox(memory, true, end, &spinners{})
	const messages = 30000
	var over atomic.Bool
	var other sync.WaitGroup
	defer func() {
		over.Store(true)
		other.Wait()
		bell.Close()
		end.Close()
	}()
	other.Go(func() {
		for i := range messages {
			for !theirs.hasMessage() {
				if over.Load() {
					return
				}
				runtime.Gosched()
			}
			theirs.take()
			for range i * 7 % 400 { // delay of up to 8 us
				_ = theirs.hasMessage()
			}
			if err := theirs.send(append(theirs.room(), 'a')); err != nil {
				t.Error(err)
				return
			}
		}
	})
	for i := range messages {
		if err := ours.send(append(ours.room(), 'q')); err != nil {
			t.Fatal(err)
		}
		if !sleepUntil(t, &ours, bell, time.Now().Add(20*time.Second)) {
			t.Fatalf("answer %d has come, and its reader sleeps", i)
		}
		ours.take()
	}
}

// TestMailbox verifies that every message arrives exactly once, whether the reader is awake, asleep
// or about to sleep, and also when its sleep is interrupted and resumed.
func TestMailbox(t *testing.T) {
	for _, limit := range []int32{0, 1} {
		ours, bell := mailboxes(t, limit)
		cuts := 0
		for i := range 5000 {
			text := fmt.Sprint(i)
			if err := ours.send(append(ours.room(), text...)); err != nil {
				t.Fatal(err)
			}
			there := ours.watch()
			if !there && i%3 == 0 { // the deadline expires immediately
				there = sleepUntil(t, ours, bell, time.Unix(1, 0))
				cuts++
			}
			if !there && !sleepUntil(t, ours, bell, time.Now().Add(20*time.Second)) {
				t.Fatalf("no answer to %d", i)
			}
			if got := string(ours.take()); got != "re: "+text {
				t.Fatalf("answer to %s: %q", text, got)
			}
			if !ours.wasTaken() {
				t.Fatalf("%s was answered and not taken", text)
			}
		}
		if cuts == 0 {
			t.Error("no sleep was cut off")
		}
	}
}

// sleepUntil waits for a message until the given deadline and reports whether one arrived.
func sleepUntil(t *testing.T, m *mailbox, bell *os.File, limit time.Time) bool {
	t.Helper()
	err := bell.SetReadDeadline(limit)
	if err == nil {
		err = m.sleep()
	}
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal(err)
	}
	return err == nil
}

// TestSpinningLeavesProcessorsForWork verifies that the number of spinning waiters is limited.
func TestSpinningLeavesProcessorsForWork(t *testing.T) {
	v := &spinners{limit: 2}
	for i, want := range []bool{true, true, false, false} {
		if got := v.enter(); got != want {
			t.Errorf("number %d waits awake: %v, want %v", i+1, got, want)
		}
	}
	v.leave()
	if !v.enter() {
		t.Error("the place of one that left is not free")
	}
}
