// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package prewarm

import (
	"context"
	"errors"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// ErrNotStreaming is the error of a Pacer whose GoOn has returned false.
var ErrNotStreaming = errors.New("the server has stopped streaming")

// Pacer limits a rate of bytes. Time in which nothing was taken gives no credit for later.
type Pacer struct {
	Rate float64 // per second
	GoOn func() bool
	due  time.Time // when the bytes taken so far are paid for
}

// Take waits until n more bytes are allowed. It waits rarely and long, to save wake-ups.
func (p *Pacer) Take(ctx context.Context, n int64) error {
	const burst = 100 * time.Millisecond
	now := time.Now()
	if p.due.Before(now) {
		p.due = now
	}
	p.due = p.due.Add(time.Duration(float64(n) / p.Rate * float64(time.Second)))
	if ahead := p.due.Sub(now); ahead > burst {
		wait.For(ctx, ahead)
	}
	if ctx.Err() == nil && !p.GoOn() {
		return ErrNotStreaming
	}
	return ctx.Err()
}
