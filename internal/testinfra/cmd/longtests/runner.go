// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"slices"
	"time"
)

// loadInterval is the time that a new batch gets to show its load before the next one is added.
const loadInterval = 3 * time.Second

// drainTime is the time allowed for the running batches to end before a test runs alone.
const drainTime = 3 * time.Minute

// runner decides when each batch runs.
type runner struct {
	*options
	root, scratch string
	lastStart     time.Time
	programs      map[*suite]string
	report        *report
}

func (r *runner) mayStart(ctx context.Context) bool {
	return ctx.Err() == nil && time.Now().Before(r.lastStart)
}

// retriesAreDue reports whether the tests that timed out need the time that is left.
func retriesAreDue(queue []batch, left time.Duration) bool {
	pending, needed := false, drainTime
	for _, b := range queue {
		if b.isRetry {
			pending, needed = true, needed+b.expected
		}
	}
	return pending && left < needed
}

// runAll runs the batches side by side, and the tests that timed out one at a time.
func (r *runner) runAll(ctx context.Context, queue []batch) {
	for len(queue) > 0 && r.mayStart(ctx) {
		if i := slices.IndexFunc(queue, func(b batch) bool { return b.isRetry }); i >= 0 {
			next := r.runBatch(ctx, queue[i])
			queue = slices.Replace(queue, i, i+1, next...)
		} else {
			queue = r.runTogether(ctx, queue)
		}
	}
}

// runTogether runs batches until only retries remain, or those are due. It returns the rest of the queue.
func (r *runner) runTogether(ctx context.Context, queue []batch) []batch {
	type ended struct {
		kind kind
		next []batch
	}
	done := make(chan ended)
	running, total := map[kind]int{}, 0
	start := func(k kind) bool {
		i := slices.IndexFunc(queue, func(b batch) bool { return !b.isRetry && b.kind() == k })
		blocked := total >= max(r.workers, 1) || running[timed] > 0 || retriesAreDue(queue, time.Until(r.lastStart))
		if i < 0 || blocked || !r.mayStart(ctx) {
			return false
		}
		b := queue[i]
		queue = slices.Delete(queue, i, i+1)
		running[k]++
		total++
		go func() { done <- ended{k, r.runBatch(ctx, b)} }()
		return true
	}
	ticker := time.NewTicker(loadInterval)
	defer ticker.Stop()
	var processors load
	for {
		start(timed)
		if running[computing] == 0 {
			start(computing)
		}
		if total < max(r.minWorkers, 1) && (start(ordinary) || start(computing)) {
			continue
		}
		if total == 0 {
			return queue
		}
		select {
		case e := <-done:
			running[e.kind]--
			total--
			queue = append(e.next, queue...)
		case <-ticker.C:
			if processors.hasRoom() {
				start(ordinary)
			}
		}
	}
}
