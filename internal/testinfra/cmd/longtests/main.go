// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command longtests runs as many long tests as fit into a time budget. Most of the time goes to the
// packages that changed, beginning with the tests on the subjects of the changed files. The other
// tests take turns, so that successive runs cover all of them.
//
// Usage, in the root of the repository:
//
//	go run ./internal/testinfra/cmd/longtests -list FILE -base COMMIT -turn N -budget 8m
//
// FILE comes from "testall -list-long". The same list, base and turn give the same sequence of
// tests. The exit status is 0 if all tests that finished passed, 1 if one failed, and 2 if the
// tests could not be selected.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	code, err := run(ctx, ".", os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "longtests:", err)
	}
	os.Exit(code)
}

func run(ctx context.Context, root string, args []string, out io.Writer) (int, error) {
	flags := flag.NewFlagSet("longtests", flag.ContinueOnError)
	list := flags.String("list", "", "`file` with the long tests, from testall -list-long")
	base := flags.String("base", "HEAD", "packages that differ from this `commit` count as changed")
	turn := flags.Uint("turn", 0, "selects the tests that run first")
	budget := flags.Duration("budget", 8*time.Minute, "start no test after this time")
	limit := flags.Duration("limit", time.Hour, "interrupt the tests that are still running after this time, and report them as unfinished")
	workers := flags.Int("workers", 2, "number of tests that run at the same time")
	skip := flags.String("skip", "^$", "skip the tests whose names match this `regexp`")
	if err := flags.Parse(args); err != nil {
		return 2, err
	}
	skipped, err := regexp.Compile(*skip)
	if err != nil {
		return 2, fmt.Errorf("-skip: %w", err)
	}
	text, err := os.ReadFile(*list)
	if err != nil {
		return 2, err
	}
	tests, err := parseList(string(text))
	if err != nil {
		return 2, fmt.Errorf("read %s: %w", *list, err)
	}
	tests = slices.DeleteFunc(tests, func(t test) bool { return skipped.MatchString(t.name) })

	diff := exec.CommandContext(ctx, "git", "diff", "-z", "--name-only", *base, "--")
	diff.Dir, diff.Stderr = root, out
	files, err := diff.Output()
	if err != nil {
		return 2, fmt.Errorf("list the files changed since %s: %w", *base, err)
	}
	if err := locate(root, tests); err != nil {
		return 2, err
	}
	relevant := relevance(tests, strings.Split(string(files), "\x00"))

	scratch, err := os.MkdirTemp("", "longtests")
	if err != nil {
		return 2, err
	}
	defer os.RemoveAll(scratch)
	// Test programs start themselves as the database's user.
	if err := os.Chmod(scratch, 0o755); err != nil {
		return 2, err
	}
	fmt.Fprintf(out, "long tests: turn %d, changes since %s, budget %s\n", *turn, *base, *budget)
	queue := sequence(tests, relevant, uint32(*turn))
	r := runner{root: root, scratch: scratch, out: out}
	ctx, cancel := context.WithTimeout(ctx, *limit)
	defer cancel()
	started, failed := r.runAll(ctx, queue, *workers, *budget)
	left := 0
	for _, t := range queue[started:] {
		if relevant[t] > 0 {
			left++
		}
	}
	fmt.Fprintf(out, "long tests: %d of %d ran, %d failed; related to the changes but not run: %d; unfinished: %d\n", started, len(queue), failed, left, r.unfinished)
	if failed > 0 {
		return 1, nil
	}
	return 0, nil
}
