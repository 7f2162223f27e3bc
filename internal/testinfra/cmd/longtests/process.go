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
	"regexp"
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
	open := slices.Clone(b.tests)
	var lastFailed *test
	transcript := &longtest.Transcript{}
	transcript.OnEnd = func(name string, result *longtest.Test) {
		i := slices.IndexFunc(open, func(t test) bool { return t.name == name })
		if i < 0 {
			return
		}
		t := open[i]
		open = slices.Delete(open, i, i+1)
		if result.State == longtest.Failed {
			lastFailed = &t
		}
		next = append(next, r.judge(b.with(t), transcript)...)
	}
	err := r.execute(ctx, b, transcript)
	ending := append(transcript.Other, fmt.Sprintf("the test program ended: %v", err))
	anyFailed := lastFailed != nil
	if anyFailed && len(transcript.Other) > 0 {
		r.report.addLog(*lastFailed, ending) // a panic is printed after the test's result
	}
	var unstarted []test
	for _, t := range open {
		result := transcript.Tests[t.name]
		if result == nil || result.State != longtest.Running || ctx.Err() != nil { // an interrupted test has not failed
			unstarted = append(unstarted, t)
			continue
		}
		anyFailed = true
		r.report.fail(t, time.Since(result.Began), slices.Concat(result.Log, ending))
	}
	switch {
	case ctx.Err() != nil:
	case !anyFailed && (err != nil || len(unstarted) > 0):
		r.report.fail(test{suite: b.suite, name: "TestMain"}, 0, ending)
	case len(unstarted) > 0 && len(unstarted) < len(b.tests):
		next = append(next, b.with(unstarted...))
	}
	return next
}

// judge reports the result of the only test of b. It returns a batch if the test has requested other conditions.
func (r *runner) judge(b batch, transcript *longtest.Transcript) []batch {
	t := b.tests[0]
	result := transcript.Tests[t.name]
	named := transcript.Tests[t.fullName()]
	took := time.Since(result.Began)
	if b.alone {
		r.report.measure(t, took)
	} else {
		r.report.measure(t, took/time.Duration(r.workers))
	}
	switch {
	case result.State == longtest.Failed:
		r.report.fail(t, took, result.Log)
	case result.IsTimed() && !b.alone:
		b.alone = true
		return []batch{b}
	case result.NeedsNewer() && !b.newer && os.Getenv("PGBIN") != "":
		b.newer = true
		return []batch{b}
	case named != nil && named.Ran():
		r.report.pass(t, took)
	case t.required:
		r.report.fail(t, took, append(result.Log, "longtests: this test is required, but it did not run"))
	default:
		r.report.skip(t, result.WhySkipped())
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
	cmd.Env = append(cmd.Env, "GAUSSKIT_DISK_ALARMS=off") // no test may depend on the free space of this machine
	if !b.alone && r.workers > 1 {
		cmd.Env = append(cmd.Env, longtest.BusyVariable+"=1")
	}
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
	selection := "^(" + strings.Join(names, "|") + ")$"
	first := b.tests[0]
	if first.subtest != "" {
		selection += "/^" + strings.ReplaceAll(regexp.QuoteMeta(first.subtest), "/", "$/^") + "$"
	}
	args := []string{r.programs[b.suite], longtest.Framed, "-test.paniconexit0", "-test.run=" + selection, fmt.Sprint("-test.timeout=", r.timeout)}
	if b.hasSeed {
		args = append(args, fmt.Sprint("-seed=", r.seed))
	}
	return append(args, strings.Fields(first.flags)...)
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
