// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/reuse"
)

// runBatch runs one process and reports its tests. It returns the tests that need another process.
func (r *runner) runBatch(ctx context.Context, b batch) (next []batch) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	open, anyFailed := slices.Clone(b.tests), false
	transcript := &longtest.Transcript{}
	isRunning := func(t test) bool {
		return transcript.Tests[t.name] != nil && transcript.Tests[t.name].State == longtest.Running
	}
	var last test // the test that failed last
	transcript.OnEnd = func(name string, result *longtest.Test) {
		t := test{b.suite, name}
		if result.State == longtest.Failed {
			last, anyFailed = t, true
		}
		open = slices.DeleteFunc(open, func(other test) bool { return other == t })
		next = append(next, r.judge(b.with(t), result)...)
		if !r.mayStart(ctx) && len(open) > 0 && !slices.ContainsFunc(open, isRunning) {
			cancel()
		}
	}
	err := r.execute(ctx, b, transcript)
	ending := append(transcript.Other, fmt.Sprintf("the test program ended: %v", err))
	if anyFailed && len(transcript.Other) > 0 {
		r.report.addLog(last, ending) // a panic is printed after the test's result
	}
	var unstarted []test
	for _, t := range open {
		switch result := transcript.Tests[t.name]; {
		case !isRunning(t):
			unstarted = append(unstarted, t)
		case ctx.Err() != nil && !result.HasFailure():
			r.report.fail(t, stopped, time.Since(result.Began), result.Log)
		default:
			anyFailed = true
			r.report.fail(t, failed, time.Since(result.Began), slices.Concat(result.Log, ending))
		}
	}
	switch {
	case ctx.Err() != nil:
	case !anyFailed && (err != nil || len(unstarted) > 0):
		r.report.fail(test{b.suite, "TestMain"}, failed, 0, ending)
	case len(unstarted) > 0 && len(unstarted) < len(b.tests):
		next = append(next, b.with(unstarted...))
	}
	return next
}

// judge reports the result of the only test of b, and returns a batch if the test has to run again.
func (r *runner) judge(b batch, result *longtest.Test) []batch {
	t, took := b.tests[0], time.Since(result.Began)
	switch {
	case result.OnlyTimedOut() && r.retry && !b.isRetry:
		r.report.fail(t, timedOut, took, result.Log)
		b.isRetry = true
		return []batch{b}
	case result.State == longtest.Failed:
		r.report.fail(t, failed, took, result.Log)
	case result.NeedsNewer() && !b.newer && os.Getenv("PGBIN") != "":
		b.newer = true
		return []batch{b}
	case result.State == longtest.Skipped:
		r.report.skip(t, strings.TrimSpace(result.Last))
	default:
		r.report.pass(t, took)
	}
	return nil
}

// execute runs the test program with a temporary directory of its own, and removes what it leaves.
func (r *runner) execute(ctx context.Context, b batch, transcript *longtest.Transcript) error {
	temp, err := publicDir(reuse.TempDir())
	if err != nil {
		return err
	}
	args := r.arguments(b)
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir = filepath.Join(r.root, b.dir)
	cmd.Env = append(cmd.Environ(), "TMPDIR="+temp, reuse.Variable+"="+r.scratch, fmt.Sprint("GAUSSKIT_TORTURE_SEED=", r.seed))
	if b.newer {
		cmd.Env = append(cmd.Env, "PATH="+os.Getenv("PGBIN")+":"+os.Getenv("PATH"))
	}
	cmd.Stdout, cmd.Stderr = transcript, transcript
	// Linux divides the processors among sessions first. In a common session, the managers of one
	// batch, which raise their priority, would starve the other batches.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 2 * time.Second
	if err := cmd.Start(); err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	if err = cmd.Wait(); errors.Is(err, exec.ErrWaitDelay) {
		err = nil // the tests have passed, and a server still holds their output open
	}
	_ = cmd.Cancel() // the process group is usually empty
	killServers(temp)
	if err != nil && ctx.Err() == nil {
		_ = os.Remove(temp) // fails if a failed test has kept its files
	} else {
		_ = os.RemoveAll(temp) // a stopped test may have left a mount point
	}
	return err
}

func (r *runner) arguments(b batch) []string {
	var names []string
	for _, t := range b.tests {
		names = append(names, t.name)
	}
	args := []string{r.programs[b.suite], longtest.Framed, "-test.paniconexit0", "-test.run=^(" + strings.Join(names, "|") + ")$"}
	if b.hasSeed {
		args = append(args, fmt.Sprint("-seed=", r.seed))
	}
	if b.kind() == computing {
		return append(args, "-test.timeout=0") // its duration depends on the load; -limit still applies
	}
	return append(args, fmt.Sprint("-test.timeout=", 10*time.Minute+3*b.expected))
}

// killServers kills the processes whose program or working directory is in a batch's temporary
// directory. Servers leave the process group, so they survive a test program that crashes.
func killServers(temp string) {
	processes, _ := os.ReadDir("/proc") // exists only on Linux
	for _, p := range processes {
		pid, err := strconv.Atoi(p.Name())
		if err != nil {
			continue
		}
		for _, link := range []string{"exe", "cwd"} {
			if target, err := os.Readlink(filepath.Join("/proc", p.Name(), link)); err == nil && strings.HasPrefix(target, temp+"/") {
				_ = syscall.Kill(pid, syscall.SIGKILL) // it may have exited
			}
		}
	}
}
