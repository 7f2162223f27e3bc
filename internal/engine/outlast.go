// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import "context"

// Outlast runs question in the background through start and returns its result, or the error of ctx
// if that is done first. In that case the query keeps running, and the next user of the session
// must wait for it.
//
// Canceling the query would close the session. On a busy machine, opening a new session takes
// longer than answering a query, so every later query would time out too until the load drops.
func Outlast[T any](ctx context.Context, start func(func()), question func() (T, error)) (T, error) {
	type answer struct {
		value T
		err   error
	}
	got := make(chan answer, 1)
	start(func() {
		value, err := question()
		got <- answer{value, err}
	})
	select {
	case a := <-got:
		return a.value, a.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}
