// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package command

import "context"

type threadSetupKey struct{}

// WithThreadSetup returns a context with which [Cmd.Run] first calls setup on the thread that starts the program.
// The program inherits what setup changes for that thread, such as its namespaces, and the thread is not
// used again. If setup fails, the program does not run.
func WithThreadSetup(ctx context.Context, setup func() error) context.Context {
	return context.WithValue(ctx, threadSetupKey{}, setup)
}

// runOnThread calls run on a thread that is set up as ctx demands.
func runOnThread(ctx context.Context, run func() error) error {
	setup, ok := ctx.Value(threadSetupKey{}).(func() error)
	if !ok {
		return onThread(run)
	}
	return onOwnThread(func() error {
		if err := setup(); err != nil {
			return err
		}
		return run()
	})
}
