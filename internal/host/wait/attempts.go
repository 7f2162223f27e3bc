// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package wait

import (
	"context"
	"time"
)

// A Pace returns the pause before the next attempt. It has state, and serves one loop.
type Pace func() time.Duration

// Attempts yields once immediately, and again after each pause. It ends if ctx is done during a pause.
func Attempts(ctx context.Context, pace Pace) func(yield func() bool) {
	return func(yield func() bool) {
		for yield() {
			if !For(ctx, pace()) {
				return
			}
		}
	}
}

// Every starts attempts at a fixed rate, counted from now. Like a [time.Ticker], it repeats a slow
// attempt immediately, and drops any further attempts that were missed.
func Every(interval time.Duration) Pace {
	due := time.Now().Add(interval)
	return func() time.Duration {
		left := time.Until(due)
		missed := max(-left, 0).Truncate(interval)
		due = due.Add(missed + interval)
		return max(left, 0)
	}
}

// Doubling doubles the pause after each attempt, from first up to longest.
func Doubling(first, longest time.Duration) Pace {
	next := first
	return func() time.Duration {
		pause := next
		next = min(2*next, longest)
		return pause
	}
}
