// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package pgtest

import (
	"context"
	"errors"

	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/plan"
)

// As is a [plan.Executor] that ignores the host name and runs every command locally as the given
// user.
type As struct{ User *command.User }

// Run implements [plan.Executor].
func (a As) Run(ctx context.Context, _ string, c plan.Command) (plan.Result, error) {
	env := append([]string{"PATH=/usr/bin:/bin"}, c.Env...)
	out, err := command.Cmd{Path: "/usr/bin/env", Args: c.Args, Env: env, Stdin: c.Stdin, User: a.User}.Run(ctx)
	result := plan.Result{Stdout: out.Stdout, Stderr: out.Stderr}
	if exit, ok := errors.AsType[*command.ExitError](err); ok && ctx.Err() == nil {
		result.Exit, err = exit.Code, nil
	}
	return result, err
}
