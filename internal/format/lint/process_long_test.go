// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package lint_test

import (
	"bufio"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// process is a program whose output a test reads.
type process struct {
	cmd   *exec.Cmd
	lines chan string // closed when the program has exited
	read  []string    // the lines that have left the channel
}

func start(t *testing.T, cmd *exec.Cmd) *process {
	t.Helper()
	out, err := cmd.StdoutPipe()
	testkit.Must(t, err)
	cmd.Stderr = cmd.Stdout
	testkit.Must(t, cmd.Start())
	p := &process{cmd: cmd, lines: make(chan string, 100_000)}
	go func() {
		defer close(p.lines)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			p.lines <- lines.Text()
		}
	}()
	return p
}

// logs reports whether the program has written a line with the text, or does before it exits or the timeout expires.
func (p *process) logs(text string, timeout time.Duration) bool {
	if slices.ContainsFunc(p.read, func(line string) bool { return strings.Contains(line, text) }) {
		return true
	}
	expired := time.After(timeout)
	for {
		select {
		case line, open := <-p.lines:
			p.read = append(p.read, line)
			if !open || strings.Contains(line, text) {
				return open
			}
		case <-expired:
			return false
		}
	}
}

// forget discards the output so far.
func (p *process) forget() {
	for range len(p.lines) {
		<-p.lines
	}
	p.read = nil
}

// failure returns the last error that the program has logged.
func (p *process) failure() string {
	for _, line := range slices.Backward(p.read) {
		if strings.Contains(line, "FATAL") || strings.Contains(line, "ERROR") || strings.Contains(line, "PANIC") {
			return line
		}
	}
	return "no error"
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have exited
	for line := range p.lines {
		p.read = append(p.read, line)
	}
	_ = p.cmd.Wait() // killed
}
