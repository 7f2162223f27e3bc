// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/engine"
)

// tasks owns the engine's goroutines. Close cancels ctx and waits for them.
type tasks struct {
	ctx     context.Context
	cancel  context.CancelFunc
	workers sync.WaitGroup
}

// run runs f in the background until Close.
func (t *tasks) run(f func(ctx context.Context)) {
	if t.ctx.Err() != nil {
		return
	}
	t.workers.Go(func() { f(t.ctx) })
}

// pollInterval is the polling interval for changes that have no notification.
const pollInterval = 5 * time.Millisecond

// poll calls the done function every few milliseconds until it returns true or an error, or until
// ctx is done.
func poll(ctx context.Context, waiting string, done func() (bool, error)) error {
	return engine.Poll(ctx, pollInterval, waiting, done)
}
