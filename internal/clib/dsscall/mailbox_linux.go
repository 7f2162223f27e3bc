// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import (
	"io"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// A box is a region of shared memory that carries messages in one direction. It holds the latest
// message, preceded by header fields at these byte offsets.
const (
	boxNumber = 4 * iota // sequence number of the message
	boxSize              // length of the message
	boxTaken             // sequence number of the last message that the reader received
	boxAsleep            // 1 if the reader is asleep and needs a wake-up
	boxHead   = 64
	boxBytes  = boxHead + maxMessage
)

type box []byte

func (b box) word(at int) *atomic.Uint32 { return (*atomic.Uint32)(unsafe.Pointer(&b[at])) }

// mailbox is one end of a channel. Requests and responses alternate.
type mailbox struct {
	in, out box
	wakeup  io.ReadWriter // a byte written here wakes a sleeping reader
	awake   *spinners
	taken   uint32 // sequence number of the last message received
	called  bool   // a wake-up was requested and has not arrived yet
	skip    int    // number of upcoming waits that will sleep without spinning first
	misses  int    // grows when spinning times out; determines the next value of the skip field
}

// newMailbox creates one end of a channel. The memory contains two message buffers (boxes): the
// first for requests and the second for responses.
func newMailbox(memory []byte, helper bool, bell io.ReadWriter, awake *spinners) mailbox {
	requests, answers := box(memory[:boxBytes]), box(memory[boxBytes:2*boxBytes])
	if helper {
		return mailbox{in: requests, out: answers, wakeup: bell, awake: awake}
	}
	return mailbox{in: answers, out: requests, wakeup: bell, awake: awake}
}

// room returns an empty slice to which the caller appends the next message.
func (m *mailbox) room() []byte { return m.out[boxHead:boxHead:boxBytes] }

// send publishes b, which must have been built by appending to the buffer from mailbox.room.
func (m *mailbox) send(b []byte) error {
	m.out.word(boxSize).Store(uint32(len(b)))
	m.out.word(boxNumber).Add(1)
	if m.out.word(boxAsleep).Swap(0) == 0 {
		return nil
	}
	_, err := m.wakeup.Write([]byte{1})
	return err
}

// wasTaken reports whether the other end has taken the last message.
func (m *mailbox) wasTaken() bool {
	return m.out.word(boxTaken).Load() == m.out.word(boxNumber).Load()
}

func (m *mailbox) hasMessage() bool { return m.in.word(boxNumber).Load() != m.taken }

// watch busy-waits briefly for a message. If this repeatedly times out, because calls are slow or
// all processors are busy, watch busy-waits less often, down to once every maxSkip calls.
func (m *mailbox) watch() bool {
	if m.hasMessage() {
		return true
	}
	if m.skip > 0 {
		m.skip--
		return false
	}
	if !m.awake.enter() {
		return false
	}
	defer m.awake.leave()
	for begin := time.Now(); time.Since(begin) < maxSpin; {
		for range 2000 { // a microsecond or two
			if m.hasMessage() {
				m.misses = 0
				return true
			}
		}
		// The other end may be waiting for this processor.
		_, _, _ = syscall.RawSyscall(syscall.SYS_SCHED_YIELD, 0, 0, 0)
	}
	m.misses = min(2*m.misses+1, maxSkip)
	m.skip = m.misses
	return false
}

// sleep blocks on the wake-up socket until a message arrives. It can be called again after the
// socket's deadline interrupts it, because each request produces exactly one wake-up. A wake-up can
// arrive late, for a message that has already been seen.
func (m *mailbox) sleep() error {
	asleep := m.in.word(boxAsleep)
	for {
		if !m.called {
			// Use Swap rather than Store: under the race detector a load may be reordered before a
			// store, and a message that has just arrived would never be noticed.
			asleep.Swap(1)
			if m.hasMessage() && asleep.CompareAndSwap(1, 0) {
				return nil
			}
			m.called = true
		}
		var b [1]byte
		if _, err := m.wakeup.Read(b[:]); err != nil {
			return err
		}
		m.called = false
		if m.hasMessage() {
			return nil
		}
	}
}

// take returns the message that watch or sleep detected. The slice points into shared memory and is
// valid until the next message is sent to this end.
func (m *mailbox) take() []byte {
	size := min(m.in.word(boxSize).Load(), maxMessage)
	m.taken++
	m.in.word(boxTaken).Store(m.taken)
	return m.in[boxHead : boxHead+size]
}

// maxSpin is the maximum time spent spinning. Sleeping and waking costs about 10 us, which adds less
// than 15% to a call that takes longer than maxSpin.
const maxSpin = 80 * time.Microsecond

const maxSkip = 63

// spinners counts the spinning threads of a process. They may occupy at most half of the processors,
// so that the threads they wait for can run.
type spinners struct {
	count atomic.Int32
	limit int32
}

func newSpinners() *spinners { return &spinners{limit: int32(runtime.GOMAXPROCS(0) / 2)} }

func (v *spinners) enter() bool {
	if v.count.Add(1) <= v.limit {
		return true
	}
	v.count.Add(-1)
	return false
}

func (v *spinners) leave() { v.count.Add(-1) }
