// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package wait provides a sleep and a polling loop that a context can interrupt. The callers decide
// which errors end an attempt, and how to report a timeout.
package wait

import (
	"context"
	"time"
)

// For waits for d. It returns false if ctx is done first.
func For(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// Backoff returns the delay before a retry. The delay grows with the number of consecutive
// failures, from a tenth of a heartbeat to four heartbeats.
func Backoff(fails int, heartbeat time.Duration) time.Duration {
	return min(heartbeat/10<<min(fails-1, 10), 4*heartbeat)
}
