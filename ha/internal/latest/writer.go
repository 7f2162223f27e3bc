// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package latest

import (
	"sync"
	"time"
)

// Writer writes the latest value in the background, so that a slow disk delays no caller. The zero value
// is ready to use.
type Writer[T comparable] struct {
	done sync.WaitGroup

	mu              sync.Mutex
	latest, written T
	busy            bool
	retryAt         time.Time
}

// Init records a value that is already written.
func (w *Writer[T]) Init(v T) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.latest, w.written = v, v
}

// Set replaces the value to write; see [Writer.Flush].
func (w *Writer[T]) Set(v T) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.latest = v
}

// Get returns the latest value, which may not be written yet.
func (w *Writer[T]) Get() T {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.latest
}

// Begin reports whether a write is due: the latest value is not written, no write is in progress, and the
// delay after a failure has passed. If so, the caller must call [Writer.Flush].
func (w *Writer[T]) Begin() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	due := !w.busy && w.latest != w.written && !time.Now().Before(w.retryAt)
	w.busy = w.busy || due
	return due
}

// Flush calls write on a new goroutine, until the latest value is written or a call fails. After a
// failure, no write is due for the given delay.
func (w *Writer[T]) Flush(write func(T) error, delay time.Duration) {
	v := w.Get()
	w.done.Go(func() {
		for more := true; more; {
			err := write(v)
			w.mu.Lock()
			if err != nil {
				w.retryAt = time.Now().Add(delay)
			} else {
				w.written = v
			}
			more = err == nil && w.latest != v
			v, w.busy = w.latest, more
			w.mu.Unlock()
		}
	})
}

// Wait returns when no write is in progress.
func (w *Writer[T]) Wait() { w.done.Wait() }
