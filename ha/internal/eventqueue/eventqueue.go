// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package eventqueue runs callbacks in order on a separate goroutine, and never blocks their sender.
package eventqueue

import "sync"

// backlog is the number of callbacks that can wait for a slow one.
const backlog = 256

// Queue is a queue of callbacks. Its methods must not be called concurrently.
type Queue struct {
	waiting chan func()
	done    sync.WaitGroup
	dropped func(n int)
	lost    int // callbacks that were dropped and not reported yet
}

// Start starts the goroutine. If dropped is not nil, it is called with the number of callbacks that
// did not fit into the queue, before the next one that does.
func (q *Queue) Start(dropped func(n int)) {
	q.waiting, q.dropped = make(chan func(), backlog), dropped
	q.done.Go(func() {
		for call := range q.waiting {
			call()
		}
	})
}

// Push queues a callback, or drops it if the queue is full.
func (q *Queue) Push(call func()) {
	if q.lost > 0 && q.dropped != nil {
		n := q.lost
		select {
		case q.waiting <- func() { q.dropped(n) }:
			q.lost = 0
		default:
			q.lost++
			return
		}
	}
	select {
	case q.waiting <- call:
	default:
		q.lost++
	}
}

// Close runs the queued callbacks and waits for the last one to return. It does nothing if the queue
// was never started.
func (q *Queue) Close() {
	if q.waiting != nil {
		close(q.waiting)
		q.done.Wait()
	}
}
