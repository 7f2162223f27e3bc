// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package lint_test

import (
	"bufio"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// process is a program whose output a test reads.
type process struct {
	cmd   *exec.Cmd
	lines chan string // closed when the program has exited
}

func start(t *testing.T, cmd *exec.Cmd) *process {
	t.Helper()
	out, err := cmd.StdoutPipe()
	testkit.Must(t, err)
	cmd.Stderr = cmd.Stdout
	testkit.Must(t, cmd.Start())
	p := &process{cmd, make(chan string, 100_000)}
	go func() {
		defer close(p.lines)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			p.lines <- lines.Text()
		}
	}()
	return p
}

// logs reports whether the program writes a line with the text before it exits or the timeout expires.
func (p *process) logs(text string, timeout time.Duration) bool {
	expired := time.After(timeout)
	for {
		select {
		case line, open := <-p.lines:
			if !open || strings.Contains(line, text) {
				return open
			}
		case <-expired:
			return false
		}
	}
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have exited
	for range p.lines {
		continue
	}
	_ = p.cmd.Wait() // killed
}
