// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/test/testbed"
)

// Exit codes.
const (
	exitGood        = 0
	exitBad         = 1
	exitUsage       = 2
	exitInterrupted = 130
)

// walkLimit is the timeout for the whole run, in case it loops forever. A step that hangs times out
// sooner.
const walkLimit = 30 * time.Minute

func main() {
	if testbed.IsManager() {
		os.Exit(testbed.ManagerMain(os.Stdin, os.Stdout, os.Stderr))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	// A closed output pipe (quickstart | head) should end the run with a write error, not kill the
	// program with a signal.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

// errInterrupted ends the run when the caller's context is done.
var errInterrupted = errors.New("interrupted")

// run implements main. It returns once everything has been cleaned up.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	opts, err := parseOptions(args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return exitGood
	}
	if err != nil {
		fmt.Fprintln(stderr, "quickstart:", err)
		return exitUsage
	}
	limited, cancel := context.WithTimeoutCause(ctx, walkLimit, fmt.Errorf("not done within %v", walkLimit))
	defer cancel()
	limited, fail := context.WithCancelCause(limited)
	defer fail(nil)
	t := newTimeline(stdout, opts.json, fail)
	result, err := show(limited, opts, t)
	if ctx.Err() != nil {
		err = errInterrupted
	}
	result.judge(err)
	t.result(result)
	switch {
	case errors.Is(err, errInterrupted):
		fmt.Fprintln(stderr, "quickstart: interrupted; "+result.left())
		return exitInterrupted
	case !result.Good:
		return exitBad
	}
	return exitGood
}

// show starts the demo cluster, runs the steps and always cleans up, even after a panic.
func show(ctx context.Context, opts options, t *timeline) (r *result, err error) {
	r = newResult(opts)
	s := newStage(ctx, opts, t)
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
		if cerr := s.close(); cerr != nil {
			err = errors.Join(err, fmt.Errorf("cannot clean up: %w", cerr))
		}
		r.Seconds = t.now().Seconds()
		r.Engine = s.engine
		r.Dir = s.dir
	}()
	if err := s.open(); err != nil {
		if s.ctx.Err() != nil {
			err = context.Cause(s.ctx) // report the underlying cause
		}
		return r, err
	}
	return r, walk(s, r)
}
