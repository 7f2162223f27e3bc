// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package periodic repeats a health check that may hang in the operating system.
package periodic

import (
	"context"
	"time"
)

// Check is a health check with results of type R.
type Check[R any] struct {
	Every   time.Duration // pause between two runs
	Timeout time.Duration // of one run
	Run     func(context.Context) R
	Report  func(R)
	// Hung is reported, at the interval Every, while a run outlasts its timeout. The next run does not
	// start until that one returns.
	Hung R
}

// Repeat runs the check until ctx is done. It then returns even if a run hangs.
func (c *Check[R]) Repeat(ctx context.Context) {
	pause := time.NewTimer(0)
	defer pause.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-pause.C:
		}
		c.once(ctx)
		pause.Reset(c.Every)
	}
}

func (c *Check[R]) once(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	done := make(chan R, 1)
	go func() { done <- c.Run(limited) }() // not waited for: a call into a dead disk may never return
	// Give a check that honours its context a moment to return its own result.
	late := time.NewTimer(c.Timeout + c.Timeout/10)
	defer late.Stop()
	for {
		select {
		case result := <-done:
			if ctx.Err() == nil {
				c.Report(result)
			}
			return
		case <-late.C:
			c.Report(c.Hung)
			late.Reset(c.Every)
		case <-ctx.Done():
			return
		}
	}
}
