// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package command

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/internal/host/posix"
)

// Cmd is a program to run.
type Cmd struct {
	Path  string   // absolute
	Args  []string // without the program's name
	Dir   string   // working directory; empty is "/"
	Env   []string // the whole environment, as name=value
	Stdin []byte
	User  *User // nil is the user of this process
	// Output, if set, receives standard output and standard error, and Run does not return them.
	Output io.Writer
	// Progress, if set, is called with each line of standard error while Run waits. If it returns
	// true, the line is left out of the output.
	Progress func(line string) bool
}

// Output is what a program wrote.
type Output struct {
	Stdout, Stderr []byte
}

// ExitError describes how a program failed.
type ExitError struct {
	Name   string // the program's name
	Code   int    // exit status; -1 if killed by a signal
	Signal string // the signal's name, if any
}

// Error returns the program's name and exit status.
func (e *ExitError) Error() string {
	if e.Signal != "" {
		return fmt.Sprintf("%s: ended by signal %s", e.Name, e.Signal)
	}
	return fmt.Sprintf("%s: exit status %d", e.Name, e.Code)
}

// Run runs the program and waits for it to exit. When ctx is done, the program's whole process
// group is killed and the error wraps the context's error. If the program fails, Run returns its
// output and an *ExitError.
func (c Cmd) Run(ctx context.Context) (Output, error) {
	if err := posix.Require(); err != nil {
		return Output{}, err
	}
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, c.Path, c.Args...)
	cmd.Dir, cmd.Env = c.dir(), c.env()
	cmd.Stdin = bytes.NewReader(c.Stdin)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	if c.Progress != nil {
		cmd.Stderr = &lineFilter{kept: &stderr, consume: c.Progress}
	}
	if c.Output != nil {
		cmd.Stdout, cmd.Stderr = c.Output, c.Output
	}
	// Another user's program could type into this process's terminal.
	cmd.SysProcAttr = c.attributes(c.User != nil && hasTerminal())
	dieWithParent(cmd.SysProcAttr)
	cmd.Cancel = func() error {
		if err := posix.Kill(-cmd.Process.Pid, syscall.SIGKILL); err != nil {
			return cmd.Process.Kill()
		}
		return nil
	}
	// A descendant in another process group could keep the pipes open.
	cmd.WaitDelay = 2 * time.Second
	err := runOnThread(ctx, cmd.Run)
	if errors.Is(err, exec.ErrWaitDelay) {
		err = nil // the program succeeded, but started a server that keeps the output pipes open
	}
	out := Output{stdout.Bytes(), stderr.Bytes()}
	if ctx.Err() != nil && err != nil {
		return out, fmt.Errorf("%s: %w", filepath.Base(c.Path), context.Cause(ctx))
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return out, exitError(filepath.Base(c.Path), exit.Sys().(syscall.WaitStatus))
	}
	return out, err
}

func hasTerminal() bool {
	tty, err := os.OpenFile("/dev/tty", os.O_RDONLY|syscall.O_NONBLOCK, 0)
	return err == nil && tty.Close() == nil
}

// onThread calls f on a locked thread, so that no other goroutine can terminate that thread. The
// parent-death signal fires when the thread that started the child exits (PR_SET_PDEATHSIG in
// prctl(2)), and a goroutine that exits while locked terminates its thread.
func onThread(f func() error) error {
	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		done <- f()
	}()
	return <-done
}

// Detach starts the program in its own session, so that it can outlive this process, and returns
// the process ID without waiting. Output is appended to log, which the caller must close. Use Reap
// to collect the exit status later.
func (c Cmd) Detach(log *os.File) (int, error) {
	if err := posix.Require(); err != nil {
		return 0, err
	}
	null, err := os.Open(os.DevNull)
	if err != nil {
		return 0, err
	}
	defer null.Close()
	p, err := os.StartProcess(c.Path, append([]string{c.Path}, c.Args...), &os.ProcAttr{
		Dir: c.dir(), Env: c.env(), Files: []*os.File{null, log, log}, Sys: c.attributes(true),
	})
	if err != nil {
		return 0, err
	}
	pid := p.Pid
	return pid, p.Release()
}

func exitError(name string, status syscall.WaitStatus) *ExitError {
	if status.Signaled() {
		return &ExitError{Name: name, Code: -1, Signal: status.Signal().String()}
	}
	return &ExitError{Name: name, Code: status.ExitStatus()}
}

func (c Cmd) dir() string {
	if c.Dir == "" {
		return "/"
	}
	return c.Dir
}

// env returns a copy of c.Env with the last value of each variable. The copy is never nil, because a nil environment would make the
// program inherit the environment of this process.
func (c Cmd) env() []string {
	env := []string{}
	for _, variable := range c.Env {
		name, _, _ := strings.Cut(variable, "=")
		env = append(slices.DeleteFunc(env, func(v string) bool { return strings.HasPrefix(v, name+"=") }), variable)
	}
	return withUserDatabase(env)
}
