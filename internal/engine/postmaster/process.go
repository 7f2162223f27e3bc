// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/posix"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Signal sends sig to a process. It is not an error if the process has exited.
func Signal(pid int, sig syscall.Signal) error {
	err := posix.Kill(pid, sig)
	if errors.Is(err, syscall.ESRCH) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot send signal %v to process %d: %w", sig, pid, err)
	}
	return nil
}

// Child is the most recently started postmaster. Its status is collected when it exits, so that it
// does not remain a zombie. No other process is reaped, because it may be a child of the embedding
// program. The zero Child has no process.
type Child struct {
	mu struct {
		sync.Mutex
		pid   int
		ended bool
		err   error // the child's failure, if any
	}
}

// Started records that process pid was started.
func (c *Child) Started(pid int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mu.pid = pid
	c.mu.ended = false
	c.mu.err = nil
}

// Reap reports whether the child has exited, and returns an error if the child failed.
func (c *Child) Reap(name string) (ended bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.mu.pid != 0 && !c.mu.ended {
		c.mu.ended, c.mu.err = command.Reap(name, c.mu.pid)
	}
	return c.mu.ended, c.mu.err
}

// pollInterval is the polling interval for a process whose exit the kernel cannot report.
const pollInterval = 50 * time.Millisecond

// pollGone implements WaitGone by polling.
func pollGone(ctx context.Context, every time.Duration, alive func() bool) error {
	for range wait.Attempts(ctx, wait.Every(every)) {
		if !alive() {
			return nil
		}
	}
	return ctx.Err()
}
