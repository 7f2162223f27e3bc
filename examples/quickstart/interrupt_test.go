// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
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

// lines waits until the program has printed n lines or its output ends.
func (p *program) lines(n int) {
	for range n {
		if _, err := p.line(); err != nil {
			return
		}
	}
}

// checkNothingLeft fails if dir contains files, or if a process has dir in its command line or
// environment.
func checkNothingLeft(t *testing.T, dir string) {
	t.Helper()
	if left := leftovers(t, dir); left != "" {
		t.Errorf("left behind: %s; want \"\"", left)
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
