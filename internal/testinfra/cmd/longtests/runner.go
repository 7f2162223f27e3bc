// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// runner runs each test in a process of its own, and builds each package's test program once.
type runner struct {
	root, scratch string

	mu         sync.Mutex
	out        io.Writer
	unfinished int
}

// runAll starts the tests in sequence until the budget is used up, and waits for them.
func (r *runner) runAll(ctx context.Context, queue []test, workers int, budget time.Duration) (started, failed int) {
	deadline := time.Now().Add(budget)
	programs := map[string]func() (string, error){}
	slots := make(chan struct{}, max(workers, 1))
	var running sync.WaitGroup
	for _, t := range queue {
		slots <- struct{}{}
		if ctx.Err() != nil || !time.Now().Before(deadline) {
			break
		}
		if programs[t.dir] == nil {
			programs[t.dir] = sync.OnceValues(func() (string, error) { return r.build(ctx, t.dir) })
		}
		program := programs[t.dir]
		started++
		running.Go(func() {
			defer func() { <-slots }()
			began := time.Now()
			output, err := r.runOne(ctx, program, t)
			r.mu.Lock()
			defer r.mu.Unlock()
			switch {
			case err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) && !strings.Contains(output, "--- FAIL"):
				r.unfinished++
				fmt.Fprintf(r.out, "unfinished %s %s after %.1fs\n", t.dir, t.name, time.Since(began).Seconds())
			case err != nil:
				failed++
				fmt.Fprintf(r.out, "%s\nFAIL %s %s: %v\n", output, t.dir, t.name, err)
			case strings.Contains(output, "\n--- SKIP: "+t.name+" "):
				fmt.Fprintf(r.out, "skip %s %s\n", t.dir, t.name)
			default:
				fmt.Fprintf(r.out, "ok   %s %s %.1fs\n", t.dir, t.name, time.Since(began).Seconds())
			}
		})
	}
	running.Wait()
	return started, failed
}

func (r *runner) build(ctx context.Context, dir string) (string, error) {
	program := filepath.Join(r.scratch, strings.ReplaceAll(dir, "/", "-")+".test")
	cmd := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-ldflags=-w", "-o", program, ".")
	cmd.Dir = filepath.Join(r.root, dir)
	if output, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the tests: %w: %s", err, output)
	}
	return program, nil
}

func (r *runner) runOne(ctx context.Context, build func() (string, error), t test) (string, error) {
	program, err := build()
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, program, "-test.v", "-test.timeout=10m", "-test.run=^"+t.name+"$")
	cmd.Dir = filepath.Join(r.root, t.dir)
	// An interrupt lets the test stop the servers that it started.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 20 * time.Second
	output, err := cmd.CombinedOutput()
	return string(output), err
}
