// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// ErrSuperseded means that the operation was canceled by a request to stop the server.
var ErrSuperseded = errors.New("the operation was preempted by a request to stop the server")

// Gate runs operations on a server one at a time. A request to stop the server cancels the
// operation in progress.
type Gate struct {
	sem chan struct{} // holds a token while an operation is in progress
	mu  struct {
		sync.Mutex
		stops  uint64                  // number of stops requested
		cancel context.CancelCauseFunc // cancels the operation in progress
	}
}

// NewGate creates an open gate.
func NewGate() *Gate { return &Gate{sem: make(chan struct{}, 1)} }

// Enter waits until no other operation is in progress. The returned context is canceled when a stop
// is requested. The caller must call leave when the operation is finished.
func (g *Gate) Enter(ctx context.Context) (_ context.Context, leave func(), err error) {
	g.mu.Lock()
	before := g.mu.stops
	g.mu.Unlock()
	if err := g.acquire(ctx); err != nil {
		return nil, nil, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.mu.stops != before {
		g.release()
		return nil, nil, fmt.Errorf("%w: nothing was done", ErrSuperseded)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	g.mu.cancel = cancel
	return ctx, func() {
		g.mu.Lock()
		g.mu.cancel = nil
		g.mu.Unlock()
		cancel(nil)
		g.release()
	}, nil
}

// Do acquires the gate with [Gate.Enter], runs the operation, and releases the gate.
func (g *Gate) Do(ctx context.Context, operation func(context.Context) error) error {
	ctx, leave, err := g.Enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	return operation(ctx)
}

// EnterStop acquires the gate in order to stop the server. It cancels the operation in progress and
// waits for that operation to finish. Operations that are already queued fail with ErrSuperseded.
func (g *Gate) EnterStop(ctx context.Context) (leave func(), err error) {
	g.mu.Lock()
	g.mu.stops++
	if g.mu.cancel != nil {
		g.mu.cancel(ErrSuperseded)
	}
	g.mu.Unlock()
	if err := g.acquire(ctx); err != nil {
		return nil, err
	}
	return g.release, nil
}

func (g *Gate) acquire(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case g.sem <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("while waiting for another operation: %w", ctx.Err())
	}
}

func (g *Gate) release() { <-g.sem }
