// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package wait provides a sleep that a context can interrupt, for the pause between two attempts.
// Each caller keeps its own loop, because intervals and errors differ.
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
