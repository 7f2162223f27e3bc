// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import "context"

// runner decides when each batch runs.
type runner struct {
	*options
	root, scratch string
	programs      map[*suite]string
	report        *report
}

// runAll runs the batches side by side, and then the tests of time bounds one at a time.
func (r *runner) runAll(ctx context.Context, queue []batch) {
	done := make(chan []batch)
	var postponed []batch
	running := 0
	for running > 0 || (len(queue) > 0 && ctx.Err() == nil) {
		if len(queue) > 0 && running < r.workers && ctx.Err() == nil {
			b := queue[0]
			queue = queue[1:]
			running++
			go func() { done <- r.runBatch(ctx, b) }()
			continue
		}
		for _, next := range <-done {
			if next.alone {
				postponed = append(postponed, next)
			} else {
				queue = append([]batch{next}, queue...)
			}
		}
		running--
	}
	for len(postponed) > 0 && ctx.Err() == nil {
		postponed = append(r.runBatch(ctx, postponed[0]), postponed[1:]...)
	}
}
