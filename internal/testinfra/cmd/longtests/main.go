// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command longtests runs the tests of all modules with the build tag "long".
//
// Usage, in the root of the repository:
//
//	go run ./internal/testinfra/cmd/longtests [flags]
//
// It builds each test program once, and runs a fixed number of processes side by side. Tests that
// call longtest.Timed run last, one at a time. No test is retried.
//
// With -list, it runs only the tests in a file such as .ci/required.txt, and a skipped one fails.
// With -passed, a second run continues with the tests that have not passed.
//
// With -shard, it runs about 15 minutes of the tests that need the tag, and records them in the file -history.
// With -record, a run of all tests does that too.
//
// The exit status is 1 if a test failed or did not finish, and 2 if the run could not begin.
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
	"strings"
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
	run, skip      regexp.Regexp
	alone          regexp.Regexp
	record         bool
	list, parts    string
	passed, logs   string
	shard, history string
	seed           uint64
	workers        int
	timeout        time.Duration
}

func parseOptions(args []string) (*options, error) {
	var o options
	flags := flag.NewFlagSet("longtests", flag.ContinueOnError)
	flags.TextVar(&o.run, "run", regexp.MustCompile(""), "run the tests that match this `regexp`; it is applied to texts such as \"ha/postgres TestStart\"")
	flags.TextVar(&o.skip, "skip", regexp.MustCompile("^$"), "omit the tests that match this `regexp`")
	flags.TextVar(&o.alone, "alone", regexp.MustCompile("^test/kinds Test(Alarms|Kinds)$"), "run the tests that match this `regexp` last, one at a time")
	flags.BoolVar(&o.record, "record", false, "record the results in the history of the shards")
	flags.StringVar(&o.list, "list", "", "run only the tests in this `file`")
	flags.StringVar(&o.parts, "parts", "", "run only these `parts` of the list, separated by spaces")
	flags.StringVar(&o.passed, "passed", os.DevNull, "omit the tests in this `file`, and add those that pass")
	flags.StringVar(&o.shard, "shard", "", "run the shard with this `number`, or the one that has waited longest (next), or only show them (list)")
	flags.StringVar(&o.history, "history", ".ci/shards.txt", "`file` with the latest results of the shards")
	flags.StringVar(&o.logs, "logs", "dist/failed", "`directory` for the logs of failed tests")
	flags.Uint64Var(&o.seed, "seed", 1, "seed of the random tests")
	flags.IntVar(&o.workers, "workers", runtime.NumCPU()+1, "number of test processes that run side by side")
	flags.DurationVar(&o.timeout, "timeout", time.Hour, "timeout for each test process")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if flags.NArg() > 0 {
		return nil, fmt.Errorf("unexpected argument %q; select tests with -run", flags.Arg(0))
	}
	if o.workers < 1 {
		return nil, fmt.Errorf("-workers is %d, want at least 1", o.workers)
	}
	return &o, nil
}

// selectTests returns the tests that the options select.
func selectTests(root string, o *options) ([]test, error) {
	tests, err := findTests(root)
	if err != nil {
		return nil, err
	}
	if o.list != "" {
		tests, err = readList(o.list, strings.Fields(o.parts), tests)
		if err != nil {
			return nil, err
		}
	}
	tests = slices.DeleteFunc(tests, func(t test) bool { return !o.run.MatchString(t.String()) || o.skip.MatchString(t.String()) })
	if len(tests) == 0 {
		return nil, errors.New("no test matches -run and -skip")
	}
	return tests, nil
}

func run(ctx context.Context, root string, args []string, out io.Writer) (int, error) {
	o, err := parseOptions(args)
	if err != nil {
		return 2, err
	}
	tests, err := selectTests(root, o)
	if err != nil {
		return 2, err
	}
	if o.shard != "" {
		return runShard(ctx, root, o, tests, out)
	}
	rep, err := runTests(ctx, root, o, tests, out)
	if err != nil {
		return 2, err
	}
	if o.record {
		if _, err := updateHistory(root, o.history, rep); err != nil {
			return 2, err
		}
	}
	return exitStatus(ctx, rep)
}

// updateHistory adds the results of a run to the history in a file, and returns that history.
func updateHistory(root, file string, rep *report) (history, error) {
	h, err := readHistory(file)
	if err != nil {
		return nil, err
	}
	all, err := findTests(root)
	if err != nil {
		return nil, err
	}
	h.add(rep, time.Now())
	return h, h.write(file, onlyLong(all))
}

func onlyLong(tests []test) []test {
	return slices.DeleteFunc(tests, func(t test) bool { return !t.long })
}

func exitStatus(ctx context.Context, rep *report) (int, error) {
	if failures := rep.summary(); failures > 0 {
		return 1, ctx.Err()
	}
	return 0, nil
}

// runShard runs one shard of the long tests, and then shows all of them.
func runShard(ctx context.Context, root string, o *options, tests []test, out io.Writer) (int, error) {
	tests = onlyLong(tests)
	h, err := readHistory(o.history)
	if err != nil {
		return 2, err
	}
	if o.shard == "list" {
		return 0, printShards(out, shards(tests, h))
	}
	chosen, err := chooseShard(tests, h, o.shard)
	if err != nil {
		return 2, err
	}
	rep, err := runTests(ctx, root, o, chosen.tests, out)
	if err != nil {
		return 2, err
	}
	h, err = updateHistory(root, o.history, rep)
	if err != nil {
		return 2, err
	}
	if err := printShards(out, shards(tests, h)); err != nil {
		return 2, err
	}
	return exitStatus(ctx, rep)
}

func runTests(ctx context.Context, root string, o *options, tests []test, out io.Writer) (*report, error) {
	rep, tests, err := newReport(out, o, tests)
	if err != nil {
		return nil, err
	}
	defer rep.passedFile.Close()
	scratch, err := publicDir(reuse.TempDir())
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)

	r := runner{options: o, root: root, scratch: scratch, report: rep}
	built := r.build(ctx, tests)
	r.runAll(ctx, batches(built, &o.alone))
	return rep, nil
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
