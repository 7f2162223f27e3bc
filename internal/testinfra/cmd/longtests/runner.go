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

// runAll runs the batches side by side, and then the tests that timed out, one at a time.
func (r *runner) runAll(ctx context.Context, queue []batch) {
	type ended struct {
		kind kind
		next []batch
	}
	done := make(chan ended)
	running, total := map[kind]int{}, 0
	start := func(k kind) bool {
		i := slices.IndexFunc(queue, func(b batch) bool { return !b.isRetry && b.kind() == k })
		blocked := total >= max(r.workers, 1) || (k != computing && running[timed] > 0)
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
		if running[ordinary] < max(r.minWorkers, 1) && start(ordinary) {
			continue
		}
		if total < r.minWorkers && running[ordinary]+running[timed] == 0 && start(computing) {
			continue
		}
		if total == 0 {
			break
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
	for len(queue) > 0 && r.mayStart(ctx) {
		queue = append(r.runBatch(ctx, queue[0]), queue[1:]...)
	}
}
