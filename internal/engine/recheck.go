// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/message/cause"
)

// Recheck repeats a slow check of a server in the background, so that a problem ends soon after its
// cause. The zero value is ready to use.
type Recheck[T any] struct {
	mu      sync.Mutex
	pid     int
	next    time.Time
	running bool
	result  T
}

// Latest returns the last successful result for the server with the process ID pid. If a check is due, it
// passes that to run, which must execute it in the background. The check receives its previous result, which
// is the zero value for a new server.
func (r *Recheck[T]) Latest(pid int, run func(func(context.Context)), check func(context.Context, T) (T, error)) T {
	const firstDelay, timeout = time.Second, time.Minute // a server that has just started is busy with its role
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pid != pid {
		var none T
		r.pid = pid
		r.result = none
		r.next = time.Now().Add(firstDelay)
	}
	last := r.result
	if r.running || time.Now().Before(r.next) {
		return last
	}
	r.running = true
	run(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		found, err := check(ctx, last)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.running = false
		if r.pid != pid {
			return
		}
		r.next = time.Now().Add(cause.Recheck)
		if err == nil {
			r.result = found
		}
	})
	return last
}
