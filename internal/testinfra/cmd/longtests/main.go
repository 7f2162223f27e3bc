// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command longtests runs the tests of all modules without -short, as fast as the machine allows.
//
// Usage, in the root of the repository:
//
//	go run ./internal/testinfra/cmd/longtests [flags]
//
// It builds each test program once, and runs the tests in batches, longest first. It starts more
// batches while the processors are idle. A test that failed only through longtest.TimedOut runs once
// more, alone, and is reported even if it passes then.
//
// The tests in the file of -passed do not run, and each test that passes is added to it. With the
// file from "testall -passed", only the long tests remain, and a second run resumes the first.
//
// The exit status is 1 if a test failed or the run was interrupted, and 2 if the run could not begin.
// Tests that are left when the time has expired are listed, and count as skipped.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/reuse"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code, err := run(ctx, ".", os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "longtests:", err)
	}
	os.Exit(code)
}

type options struct {
	run, skip           regexp.Regexp
	passed, logs        string
	seed                uint64
	budget, limit       time.Duration
	minWorkers, workers int
	soak, retry, update bool
}

func parseOptions(args []string) (*options, error) {
	var o options
	flags := flag.NewFlagSet("longtests", flag.ContinueOnError)
	flags.TextVar(&o.run, "run", regexp.MustCompile(""), "run the tests that match this `regexp`; it is applied to texts such as \"ha/postgres TestStart\"")
	flags.TextVar(&o.skip, "skip", regexp.MustCompile("^$"), "omit the tests that match this `regexp`")
	flags.StringVar(&o.passed, "passed", os.DevNull, "omit the tests in this `file`, and add those that pass")
	flags.StringVar(&o.logs, "logs", "dist/failed", "`directory` for the logs of failed tests")
	flags.Uint64Var(&o.seed, "seed", 1, "seed of the random tests; also selects half of the soak tests")
	flags.DurationVar(&o.budget, "budget", 24*time.Hour, "start no test after this time")
	flags.DurationVar(&o.limit, "limit", 24*time.Hour, "stop the tests that are still running after this time")
	flags.IntVar(&o.minWorkers, "min-workers", runtime.NumCPU()+1, "number of batches that run together even if the processors are busy")
	flags.IntVar(&o.workers, "workers", 4*runtime.NumCPU(), "largest number of batches that run together")
	flags.BoolVar(&o.soak, "soak", false, "run all soak tests")
	flags.BoolVar(&o.retry, "retry", true, "run a test that timed out once more, alone")
	flags.BoolVar(&o.update, "update", false, "save the measured durations in "+durationsFile)
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if flags.NArg() > 0 {
		return nil, fmt.Errorf("unexpected argument %q; select tests with -run", flags.Arg(0))
	}
	return &o, nil
}

func run(ctx context.Context, root string, args []string, out io.Writer) (int, error) {
	o, err := parseOptions(args)
	if err != nil {
		return 2, err
	}
	all, err := findTests(root)
	if err != nil {
		return 2, err
	}
	tests := slices.DeleteFunc(slices.Clone(all), func(t test) bool { return !o.run.MatchString(t.String()) || o.skip.MatchString(t.String()) })
	if len(tests) == 0 {
		return 2, errors.New("no test matches -run and -skip")
	}
	known, err := readDurations(filepath.Join(root, durationsFile))
	if err != nil {
		return 2, err
	}
	rep, tests, err := newReport(out, o, tests)
	if err != nil {
		return 2, err
	}
	defer rep.passedFile.Close()
	scratch, err := publicDir(reuse.TempDir())
	if err != nil {
		return 2, err
	}
	defer os.RemoveAll(scratch)

	r := runner{options: o, root: root, scratch: scratch, report: rep, lastStart: time.Now().Add(o.budget)}
	limited, cancel := context.WithTimeout(ctx, o.limit)
	defer cancel()
	var due []test
	for _, t := range tests {
		if o.soak || hasTurn(t, o.seed) {
			due = append(due, t)
		} else {
			rep.skip(t, "soak tests take turns")
		}
	}
	r.runAll(limited, shuffleShort(batches(r.build(limited, due), known), o.seed))
	if o.update {
		err = known.update(filepath.Join(root, durationsFile), all, rep.measured)
	}
	if failed := rep.summary(); failed > 0 || err != nil || ctx.Err() != nil {
		return 1, errors.Join(err, ctx.Err())
	}
	return 0, nil
}

// publicDir creates a directory that the servers' user can use like /tmp. Its name is short, because
// the path of a Unix socket is limited to about 100 bytes.
func publicDir(parent string) (string, error) {
	for {
		dir := filepath.Join(parent, "gk"+rand.Text()[:4])
		if err := os.Mkdir(dir, 0o700); err == nil {
			return dir, os.Chmod(dir, 0o777|os.ModeSticky)
		} else if !errors.Is(err, os.ErrExist) {
			return "", err
		}
	}
}
