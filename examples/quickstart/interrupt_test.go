// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// program is a quickstart process with its own directory for temporary files.
type program struct {
	t    *testing.T
	dir  string
	cmd  *exec.Cmd
	out  *bufio.Reader
	pipe io.Closer // read end of the process's output pipe
	errs bytes.Buffer
	said []string // most recent output lines, for failure messages
}

func startProgram(t *testing.T, args ...string) *program {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	p := &program{t: t, dir: shortTempDir(t), cmd: exec.Command(self, args...)}
	p.cmd.Env = append(os.Environ(), programVariable+"=1", "TMPDIR="+p.dir)
	p.cmd.Stderr = &p.errs
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p.out, p.pipe = bufio.NewReader(out), out
	t.Cleanup(func() { _ = p.cmd.Process.Kill() }) // already exited unless the test failed
	return p
}

// line reads the next line.
func (p *program) line() (string, error) {
	line, err := p.out.ReadString('\n')
	const most = 12
	p.said = append(p.said[max(len(p.said)-most, 0):], line)
	return line, err
}

// told returns the program's most recent output.
func (p *program) told() string {
	return fmt.Sprintf("stderr: %s; output:\n%s", p.errs.String(), strings.Join(p.said, ""))
}

// lines waits until the program has printed n lines or its output ends.
func (p *program) lines(n int) {
	for range n {
		if _, err := p.line(); err != nil {
			return
		}
	}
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

// checkNothingLeft fails if dir contains files, or if a process has dir in its command line or
// environment.
func checkNothingLeft(t *testing.T, dir string) {
	t.Helper()
	if left := leftovers(t, dir); left != "" {
		t.Errorf("left behind: %s", left)
	}
}

func leftovers(t *testing.T, dir string) string {
	t.Helper()
	var left []string
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		left = append(left, filepath.Join(dir, e.Name()))
	}
	if runtime.GOOS != "linux" {
		return strings.Join(left, ", ")
	}
	processes, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range processes {
		if filepath.Base(p) == "self" || p == "/proc/"+pidText() || isKilled(p) {
			continue
		}
		for _, file := range []string{"cmdline", "environ"} {
			text, err := os.ReadFile(filepath.Join(p, file))
			if err == nil && bytes.Contains(text, []byte(dir+"/")) || err == nil && bytes.Contains(text, []byte("TMPDIR="+dir+"\x00")) {
				cmdline, _ := os.ReadFile(filepath.Join(p, "cmdline")) // empty if the process has exited
				left = append(left, p+": "+strings.ReplaceAll(string(cmdline), "\x00", " "))
			}
		}
	}
	return strings.Join(left, ", ")
}

// isKilled reports whether a process has a pending SIGKILL, and so exits as soon as it is
// scheduled.
func isKilled(process string) bool {
	const sigkill = 1 << (9 - 1)                               // bit in the signal masks of proc(5)
	status, _ := os.ReadFile(filepath.Join(process, "status")) // empty if the process has exited
	for _, line := range strings.Split(string(status), "\n") {
		name, value, _ := strings.Cut(line, ":")
		if name != "SigPnd" && name != "ShdPnd" {
			continue
		}
		if mask, err := strconv.ParseUint(strings.TrimSpace(value), 16, 64); err == nil && mask&sigkill != 0 {
			return true
		}
	}
	return false
}

func pidText() string { return filepath.Base(must(os.Readlink("/proc/self"))) }

// must discards the error. Use it only where an error cannot cause a check to pass incorrectly.
func must(s string, _ error) string { return s }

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
	longtest.Skip(t, "runs the program many times")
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
	longtest.Skip(t, "runs the program many times")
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

// TestOutputPipeIsClosed covers the case "quickstart | head".
func TestOutputPipeIsClosed(t *testing.T) {
	t.Parallel()
	p := startProgram(t, "-engine=sim", "-ttl=1s")
	p.lines(8)
	if err := p.pipe.Close(); err != nil {
		t.Fatal(err)
	}
	// The program must exit with an error code, not die from a signal.
	_ = p.cmd.Wait() // ProcessState is checked below
	if code := p.cmd.ProcessState.ExitCode(); code != exitBad {
		t.Errorf("%v, want exit status %d; stderr: %s", p.cmd.ProcessState, exitBad, p.errs.String())
	}
	checkNothingLeft(t, p.dir)
}
