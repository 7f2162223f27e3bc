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

// Operations runs operations on a server one at a time. A request to stop the server cancels the
// operation in progress.
type Operations struct {
	sem chan struct{} // holds a token while an operation is in progress
	mu  struct {
		sync.Mutex
		stops  uint64                  // number of stops requested
		cancel context.CancelCauseFunc // cancels the operation in progress
	}
}

// NewOperations returns an idle Operations.
func NewOperations() *Operations { return &Operations{sem: make(chan struct{}, 1)} }

// Enter waits until no other operation is in progress. The returned context is canceled when a stop
// is requested. The caller must call leave when the operation is finished.
func (o *Operations) Enter(ctx context.Context) (_ context.Context, leave func(), err error) {
	o.mu.Lock()
	before := o.mu.stops
	o.mu.Unlock()
	if err := o.acquire(ctx); err != nil {
		return nil, nil, err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.mu.stops != before {
		o.release()
		return nil, nil, fmt.Errorf("%w: nothing was done", ErrSuperseded)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	o.mu.cancel = cancel
	return ctx, func() {
		o.mu.Lock()
		o.mu.cancel = nil
		o.mu.Unlock()
		cancel(nil)
		o.release()
	}, nil
}

// Do acquires the lock with [Operations.Enter], runs the operation, and releases the lock.
func (o *Operations) Do(ctx context.Context, operation func(context.Context) error) error {
	ctx, leave, err := o.Enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	return operation(ctx)
}

// EnterStop acquires the lock in order to stop the server. It cancels the operation in progress and
// waits for that operation to finish. Operations that are already queued fail with ErrSuperseded.
func (o *Operations) EnterStop(ctx context.Context) (leave func(), err error) {
	o.mu.Lock()
	o.mu.stops++
	if o.mu.cancel != nil {
		o.mu.cancel(ErrSuperseded)
	}
	o.mu.Unlock()
	if err := o.acquire(ctx); err != nil {
		return nil, err
	}
	return o.release, nil
}

func (o *Operations) acquire(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case o.sem <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("while waiting for another operation: %w", ctx.Err())
	}
}

func (o *Operations) release() { <-o.sem }
