// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// uncertainError marks a failed action that may still have taken effect.
type uncertainError struct{ error }

// Unwrap returns the marked error.
func (e uncertainError) Unwrap() error { return e.error }

// Uncertain returns true.
func (e uncertainError) Uncertain() bool { return true }

// Uncertain marks a non-nil err as coming from an action that may have taken effect; see
// ha.Uncertain.
func Uncertain(err error) error {
	if err == nil {
		return nil
	}
	return uncertainError{err}
}

// Ended returns the error of ctx, annotated with what was being waited for.
func Ended(ctx context.Context, waiting string) error {
	cause := context.Cause(ctx)
	if !errors.Is(cause, ctx.Err()) {
		cause = fmt.Errorf("%w (%w)", cause, ctx.Err())
	}
	return Uncertain(fmt.Errorf("while waiting for %s: %w", waiting, cause))
}

// Poll calls done at the given interval until it returns true or an error, or until ctx is done.
func Poll(ctx context.Context, pause time.Duration, waiting string, done func() (bool, error)) error {
	for range wait.Attempts(ctx, wait.Every(pause)) {
		if ok, err := done(); ok || err != nil {
			return err
		}
	}
	return Ended(ctx, waiting)
}
