// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package logqueue

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// writeTimeout is how long a caller waits for its line, so that the last lines before a crash are not lost.
	writeTimeout = 20 * time.Millisecond
	// syncTimeout is how long Sync waits for the queue.
	syncTimeout = time.Second
	maxQueued   = 1 << 20 // bytes
)

// Writer writes lines in order. While the destination is slow, it queues them without waiting. It drops the lines
// that do not fit into the queue or that the destination rejects. It is safe for concurrent use.
type Writer struct {
	Out io.Writer
	// Notice, if set, returns the line that reports a number of dropped lines.
	Notice func(dropped int) []byte

	mu      sync.Mutex
	queue   [][]byte
	queued  int // bytes
	dropped int
	idle    chan struct{} // closed when the queue is empty; nil unless drain is running
	slowAt  time.Time     // when a caller last timed out
	stalled bool          // a caller has timed out since drain began
}

// Write queues a line. It never fails.
func (w *Writer) Write(line []byte) (int, error) {
	w.mu.Lock()
	if w.queued >= maxQueued {
		w.dropped++
	} else {
		w.queue, w.queued = append(w.queue, bytes.Clone(line)), w.queued+len(line)
	}
	if w.idle == nil {
		w.idle, w.stalled = make(chan struct{}), false
		go w.drain() // ends when the queue is empty
	}
	slow := w.stalled || time.Since(w.slowAt) < time.Second
	w.mu.Unlock()
	if !slow && !w.await(writeTimeout) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.slowAt, w.stalled = time.Now(), true
	}
	return len(line), nil
}

// Sync waits up to a second for the queued lines. It never fails.
func (w *Writer) Sync() error {
	w.await(syncTimeout)
	return nil
}

// await reports whether the queue became empty in time.
func (w *Writer) await(timeout time.Duration) bool {
	w.mu.Lock()
	idle := w.idle
	w.mu.Unlock()
	if idle == nil {
		return true
	}
	select {
	case <-idle:
		return true
	case <-time.After(timeout):
		return false
	}
}

func (w *Writer) drain() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.queue) > 0 {
		lines, dropped := w.queue, w.dropped
		w.queue = nil
		w.queued = 0
		w.dropped = 0
		w.mu.Unlock()
		dropped = w.write(lines, dropped)
		w.mu.Lock()
		w.dropped += dropped
	}
	close(w.idle)
	w.idle = nil
}

// write returns the number of dropped lines that it could not report.
func (w *Writer) write(lines [][]byte, dropped int) int {
	for _, line := range lines {
		if _, err := w.Out.Write(line); err != nil {
			dropped++
		}
	}
	if dropped > 0 && w.Notice != nil {
		if _, err := w.Out.Write(w.Notice(dropped)); err != nil {
			return dropped
		}
	}
	return 0
}
