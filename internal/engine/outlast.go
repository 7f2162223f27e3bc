// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import "context"

// Outlast runs a query in the background, through the start function, and returns its result. If
// ctx is done first, Outlast returns the context's error. In that case the query keeps running, and
// the next user of the session must wait for it.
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
