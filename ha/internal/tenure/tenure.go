// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package tenure provides contexts that last only while a member holds a role.
package tenure

import (
	"context"
	"sync"
)

// Tenure tracks whether a role is held. In the zero value, it is not.
type Tenure struct {
	mu struct {
		sync.Mutex
		held context.Context // nil while the role is not held
		end  context.CancelFunc
	}
}

// Set records whether the role is held.
func (t *Tenure) Set(held bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case held && t.mu.held == nil:
		t.mu.held, t.mu.end = context.WithCancel(context.Background())
	case !held && t.mu.held != nil:
		t.mu.end()
		t.mu.held = nil
	}
}

// Context returns a context that ends with parent, or with the given cause when the role is lost. It
// is already cancelled if the role is not held.
func (t *Tenure) Context(parent context.Context, cause error) (context.Context, context.CancelFunc) {
	t.mu.Lock()
	defer t.mu.Unlock()
	ctx, cancel := context.WithCancelCause(parent)
	if t.mu.held == nil {
		cancel(cause)
		return ctx, func() {}
	}
	stop := context.AfterFunc(t.mu.held, func() { cancel(cause) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}
