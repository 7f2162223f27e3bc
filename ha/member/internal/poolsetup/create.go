// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package poolsetup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/plan"
)

// Create creates the instances at this host's address, and leaves them stopped. It saves its progress in a file, so
// that it continues after a crash. After an error it removes what it has created. Report receives the name of each step.
func (p *Pool) Create(ctx context.Context, own netip.Addr, progressFile string, report func(string)) error {
	steps, err := p.Plan(own)
	if err != nil {
		return err
	}
	r := plan.Runner{
		Plan: steps, Exec: executor{p.Account.User}, Store: plan.FileStore{Path: progressFile},
		// The initial user logs in only over the Unix socket, without a password.
		Secret: func(context.Context, string) (string, error) { return "Gk_1" + rand.Text(), nil },
		Report: func(e plan.Event) {
			if e.Kind == plan.EventBegun {
				report(e.Step)
			}
		},
	}
	saved, err := r.Store.Load(ctx)
	if err != nil {
		return err
	}
	begun := len(saved.Steps) > 0
	if begun && !saved.BelongsTo(steps) {
		return fmt.Errorf("%s records a run with other options; repeat those, or delete that file and what the run has created", progressFile)
	}
	if saved.Ended {
		return nil
	}
	// A dssserver in maintenance mode may have no port, so other hosts recognize this run by the database's.
	claim, err := new(net.ListenConfig).Listen(ctx, "tcp", p.local(own)[0].Address.String())
	if err != nil {
		return fmt.Errorf("cannot reserve the database's port: %w", err)
	}
	defer claim.Close()
	if err := p.checkHost(ctx, own, begun); err != nil {
		return err
	}
	if err := p.linkPrograms(ctx, own); err != nil {
		return err
	}
	return runOrUndo(ctx, &r)
}

// runOrUndo leaves no dssserver in maintenance mode behind, because that one writes without regard to the others.
func runOrUndo(ctx context.Context, r *plan.Runner) error {
	err := r.Run(ctx)
	if _, inStep := errors.AsType[*plan.StepError](err); !inStep {
		return err
	}
	if undoErr := r.Undo(context.WithoutCancel(ctx)); undoErr != nil {
		return errors.Join(err, fmt.Errorf("cannot undo the earlier steps: %w", undoErr))
	}
	return fmt.Errorf("%w; the earlier steps were undone", err)
}

// linkPrograms fills the [Home] of each local instance. It runs as the server's user, which controls the parent directory.
func (p *Pool) linkPrograms(ctx context.Context, own netip.Addr) error {
	const script = `mkdir -p "$2/bin" && ln -sf "$1"/bin/* "$2/bin" && rm -f "$2/bin/agent.socket" &&
for entry in "$1"/*; do [ "$entry" = "$1/bin" ] || ln -sfn "$entry" "$2/${entry##*/}" || exit; done`
	for _, i := range p.local(own) {
		cmd := command.Cmd{Path: "/bin/sh", Args: []string{"-c", script, "sh", p.Programs, Home(i.DataDir)}, Env: []string{systemPath}, User: p.Account.User}
		if _, err := cmd.Run(ctx); err != nil {
			return fmt.Errorf("cannot link the programs into %s: %w", Home(i.DataDir), err)
		}
	}
	return nil
}

func (p *Pool) local(own netip.Addr) (list []Instance) {
	for _, i := range p.Instances {
		if i.Address.Addr() == own {
			list = append(list, i)
		}
	}
	return list
}

const systemPath = "PATH=/usr/bin:/bin"

// executor runs a plan's programs on this host, as the server's user.
type executor struct{ user *command.User }

// Run implements [plan.Executor]. It uses env to search the step's PATH.
func (e executor) Run(ctx context.Context, _ string, c plan.Command) (plan.Result, error) {
	out, err := command.Cmd{Path: "/usr/bin/env", Args: c.Args, Env: append([]string{systemPath}, c.Env...), Stdin: c.Stdin, User: e.user}.Run(ctx)
	result := plan.Result{Stdout: out.Stdout, Stderr: out.Stderr}
	if exit, ok := errors.AsType[*command.ExitError](err); ok && ctx.Err() == nil && exit.Signal == "" {
		result.Exit, err = exit.Code, nil
	}
	return result, err
}
