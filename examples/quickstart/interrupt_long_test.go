// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// told returns the program's most recent output.
func (p *program) told() string {
	return fmt.Sprintf("stderr: %s; output:\n%s", p.errs.String(), strings.Join(p.said, ""))
}

// linesUntil waits until the program prints a line that contains text.
func (p *program) linesUntil(text string) {
	p.t.Helper()
	for {
		line, err := p.line()
		if err != nil {
			_ = p.cmd.Wait() // standard error is complete only after Wait
			p.t.Fatalf("no line with %q: %v; %s", text, err, p.told())
		}
		if strings.Contains(line, text) {
			return
		}
	}
}

// end reads the remaining output and returns the program's exit state.
func (p *program) end() *os.ProcessState {
	p.t.Helper()
	for {
		if _, err := p.line(); err != nil {
			if err != io.EOF {
				p.t.Error(err)
			}
			break
		}
	}
	_ = p.cmd.Wait() // the caller checks ProcessState
	return p.cmd.ProcessState
}

// interruptAfter interrupts the program after n lines, and checks that it exits cleanly and leaves
// nothing behind.
func interruptAfter(t *testing.T, sig os.Signal, n int, args ...string) {
	t.Helper()
	p := startProgram(t, args...)
	p.lines(n)
	p.interrupt(sig, fmt.Sprintf("line %d", n))
}

func (p *program) interrupt(sig os.Signal, after string) {
	p.t.Helper()
	if err := p.cmd.Process.Signal(sig); err != nil {
		p.t.Fatal(err)
	}
	if state := p.end(); state.ExitCode() != exitInterrupted {
		p.t.Errorf("after %s: %v, want exit status %d; %s", after, state, exitInterrupted, p.told())
	}
	checkNothingLeft(p.t, p.dir)
}

// moments returns the points at which to interrupt the program, as numbers of output lines. It
// includes the first few lines, when resources are still being created, and some random ones.
func moments(random int) []int {
	out := []int{1, 3}
	for range random {
		out = append(out, 4+rand.IntN(60))
	}
	return out
}

func TestInterruptLeavesNothingSimulated(t *testing.T) {
	t.Parallel()
	for _, n := range moments(4) {
		interruptAfter(t, os.Interrupt, n, "-engine=sim", "-ttl=1s")
	}
	interruptAfter(t, syscall.SIGTERM, 10, "-engine=sim", "-ttl=1s", "-json")
}

func TestInterruptLeavesNothingPostgres(t *testing.T) {
	needPostgres(t)
	t.Parallel()
	for _, n := range moments(2) {
		interruptAfter(t, os.Interrupt, n, "-engine=postgres", "-ttl=2s")
	}
}

// TestKilledLeavesNothing verifies that no server, manager or file remains even after kill -9 of
// quickstart itself, because each manager detects that quickstart has exited.
func TestKilledLeavesNothing(t *testing.T) {
	needPostgres(t)
	t.Parallel()
	p := startProgram(t, "-engine=postgres", "-ttl=2s")
	p.lines(12 + rand.IntN(10))
	if err := p.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	p.end()
	p.awaitNothingLeft()
}

func (p *program) awaitNothingLeft() {
	p.t.Helper()
	if !testkit.Poll(20*time.Second, func() bool { return leftovers(p.t, p.dir) == "" }) {
		p.t.Fatalf("left behind: %s", leftovers(p.t, p.dir))
	}
}

// TestKilledWithAFrozenManager verifies that a manager stopped with SIGSTOP still cleans up after
// quickstart is killed. The kernel resumes the manager when it becomes an orphan.
func TestKilledWithAFrozenManager(t *testing.T) {
	needPostgres(t)
	t.Parallel()
	p := startProgram(t, "-engine=postgres", "-ttl=2s")
	p.linesUntil("SIGSTOP of the manager")
	if err := p.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	p.end()
	p.awaitNothingLeft()
}

// TestInterruptWithAFrozenManager interrupts the program while a manager is frozen, and while etcd
// is unreachable.
func TestInterruptWithAFrozenManager(t *testing.T) {
	for _, engine := range []string{engineSim, enginePostgres} {
		for _, at := range []string{"SIGSTOP of the manager", "etcd has been unreachable since"} {
			t.Run(engine+" "+at, func(t *testing.T) {
				t.Parallel()
				if engine == enginePostgres {
					needPostgres(t)
				}
				p := startProgram(t, "-engine="+engine, "-ttl=2s")
				p.linesUntil(at)
				p.interrupt(os.Interrupt, at)
			})
		}
	}
}
