// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// ErrObservationHangs means that an observation is blocked in a system call.
var ErrObservationHangs = errors.New("reading the data directory, the run directory or the process table hangs, as with an unresponsive disk or network mount")

// observationGrace is how long an observation may outlast its context. One that has only waited for the server
// still has a result, for which it reads files.
const observationGrace = 5 * time.Second

// Observer bounds observations, whose system calls no context can interrupt. Otherwise the manager would keep
// reporting its last observation. The zero value is ready to use.
type Observer struct {
	hung atomic.Pointer[chan struct{}] // closed when the last abandoned observation returns
}

// Observe returns the result of observe, or [ErrObservationHangs]. It starts no observation while an abandoned one
// is running, because each occupies a thread.
func (b *Observer) Observe(ctx context.Context, observe func(context.Context) (ha.Observation, error)) (ha.Observation, error) {
	if hung := b.hung.Load(); hung != nil {
		select {
		case <-*hung:
			b.hung.CompareAndSwap(hung, nil)
		case <-ctx.Done():
			return ha.Observation{}, ErrObservationHangs
		}
	}
	var o ha.Observation
	var err error
	done := make(chan struct{})
	go func() { // ends when the file system responds
		defer close(done)
		o, err = observe(ctx)
	}()
	select {
	case <-done:
		return o, err
	case <-ctx.Done():
	}
	select {
	case <-done:
		return o, err
	case <-time.After(observationGrace):
		b.hung.Store(&done)
		return ha.Observation{}, ErrObservationHangs
	}
}
