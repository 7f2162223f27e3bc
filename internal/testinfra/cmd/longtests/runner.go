// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"slices"
)

// runner decides when each batch runs.
type runner struct {
	*options
	root, scratch string
	programs      map[*suite]string
	report        *report
}

// runAll runs the batches side by side, and then those that need the whole machine one at a time.
func (r *runner) runAll(ctx context.Context, all []batch) {
	type result struct {
		serial string
		next   []batch
	}
	done := make(chan result)
	var queue, postponed []batch
	enqueue := func(batches []batch) {
		for _, b := range slices.Backward(batches) {
			if b.alone {
				postponed = slices.Insert(postponed, 0, b)
			} else {
				queue = slices.Insert(queue, 0, b)
			}
		}
	}
	enqueue(all)
	var running []string // the serial part of each running batch, or ""
	for len(running) > 0 || (len(queue) > 0 && ctx.Err() == nil) {
		if i := firstReady(queue, running); i >= 0 && len(running) < r.workers && ctx.Err() == nil {
			b := queue[i]
			queue = slices.Delete(queue, i, i+1)
			running = append(running, b.serial())
			go func() { done <- result{b.serial(), r.runBatch(ctx, b)} }()
			continue
		}
		ended := <-done
		enqueue(ended.next)
		i := slices.Index(running, ended.serial)
		running = slices.Delete(running, i, i+1)
	}
	for len(postponed) > 0 && ctx.Err() == nil {
		postponed = append(r.runBatch(ctx, postponed[0]), postponed[1:]...)
	}
}

// firstReady returns the index of the first batch that can run beside the batches of the running parts, or -1.
func firstReady(queue []batch, running []string) int {
	return slices.IndexFunc(queue, func(b batch) bool { return b.serial() == "" || !slices.Contains(running, b.serial()) })
}
