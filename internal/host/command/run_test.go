// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package command_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const timeout = 20 * time.Second

const sh = "/bin/sh"

// TestMain also acts as the parent process that dies in TestProgramsDieWithTheirParent.
func TestMain(m *testing.M) {
	if file := os.Getenv("COMMAND_TEST_CHILD"); file != "" {
		_, err := command.Cmd{Path: sh, Args: []string{"-c", "echo $$ > " + file + "; exec sleep 600"}}.Run(context.Background())
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

func TestRunInheritsNothing(t *testing.T) {
	t.Setenv("PGPASSWORD", "secret")
	out, err := command.Cmd{Path: sh, Args: []string{"-c", "echo $A-$PGPASSWORD; pwd; cat; echo oops >&2"}, Env: []string{"A=b"}, Stdin: []byte("in\n")}.Run(t.Context())
	if err != nil || string(out.Stdout) != "b-\n/\nin\n" || string(out.Stderr) != "oops\n" {
		t.Errorf("Run printed %q and %q, %v; want only the given variable, directory / and the input, and \"oops\" on stderr", out.Stdout, out.Stderr, err)
	}
}

func TestRunReportsTheStatus(t *testing.T) {
	for script, want := range map[string]command.ExitError{
		"exit 3":      {Name: "sh", Code: 3},
		"kill -15 $$": {Name: "sh", Code: -1, Signal: "terminated"},
	} {
		_, err := command.Cmd{Path: sh, Args: []string{"-c", script}}.Run(t.Context())
		var exit *command.ExitError
		if !errors.As(err, &exit) || *exit != want {
			t.Errorf("Run(%q) = %v, want %+v", script, err, want)
		}
	}
	if _, err := (command.Cmd{Path: "/nonexistent"}).Run(t.Context()); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing program: %v; want ErrNotExist", err)
	}
}

// TestCancelKillsTheProcessGroup verifies that cancellation also kills the program's children.
func TestCancelKillsTheProcessGroup(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pid")
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		_, err := command.Cmd{Path: sh, Args: []string{"-c", "sleep 600 & echo $! > " + file + "; wait"}, Env: []string{"PATH=" + os.Getenv("PATH")}}.Run(ctx)
		done <- err
	}()
	pid := awaitPid(t, file)
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Errorf("canceled Run = %v, want context.Canceled", err)
	}
	awaitGone(t, pid)
}

func TestProgramsDieWithTheirParent(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pid")
	me, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	parent, err := command.Cmd{Path: me, Env: []string{"COMMAND_TEST_CHILD=" + file, "PATH=" + os.Getenv("PATH")}}.Detach(log)
	if err != nil {
		t.Fatal(err)
	}
	pid := awaitPid(t, file)
	if err := syscall.Kill(parent, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	testkit.Await(t, timeout, "the killed parent to exit", func() bool {
		ended, err := command.Reap("test", parent)
		var exit *command.ExitError
		return ended && errors.As(err, &exit) && exit.Signal == "killed"
	})
	awaitGone(t, pid)
}

// TestProgramsOutliveThreads verifies that a child program is tied to this process, not to the
// thread that started it. A thread exits when a goroutine that is locked to it returns.
func TestProgramsOutliveThreads(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var churn, all sync.WaitGroup
	for range 4 {
		churn.Go(func() {
			for ctx.Err() == nil {
				ended := make(chan struct{})
				go func() {
					runtime.LockOSThread() // deliberately never unlocked
					close(ended)
				}()
				<-ended
			}
		})
	}
	for range 40 {
		all.Go(func() {
			if _, err := (command.Cmd{Path: sh, Args: []string{"-c", "sleep 0.3"}, Env: []string{"PATH=" + os.Getenv("PATH")}}).Run(ctx); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	cancel()
	churn.Wait()
}

// TestProgramThatLeavesAServerBehind verifies that the exit status decides success, even if a
// server started by the program still holds its output open.
func TestProgramThatLeavesAServerBehind(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pid")
	for script, want := range map[string]bool{"echo started": true, "echo started; exit 3": false} {
		script = "setsid sleep 600 & echo $! > " + file + "; " + script
		out, err := command.Cmd{Path: sh, Args: []string{"-c", script}, Env: []string{"PATH=" + os.Getenv("PATH")}}.Run(t.Context())
		if (err == nil) != want || string(out.Stdout) != "started\n" {
			t.Errorf("Run(%q) = %q, %v; want \"started\" and success: %v", script, out.Stdout, err, want)
		}
		if err := syscall.Kill(awaitPid(t, file), syscall.SIGKILL); err != nil {
			t.Error(err)
		}
	}
}

func TestDetachedProgramsAreReaped(t *testing.T) {
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	pid, err := command.Cmd{Path: sh, Args: []string{"-c", "echo hello; exit 4"}}.Detach(log)
	if err != nil {
		t.Fatal(err)
	}
	var exit *command.ExitError
	testkit.Await(t, timeout, "the detached program to exit", func() bool {
		ended, err := command.Reap("sh", pid)
		return ended && errors.As(err, &exit)
	})
	if exit.Code != 4 {
		t.Errorf("Reap = %v, want exit status 4", exit)
	}
	if ended, err := command.Reap("sh", pid); !ended || err != nil {
		t.Errorf("reaped twice: %v, %v", ended, err)
	}
	if text, err := os.ReadFile(log.Name()); err != nil || string(text) != "hello\n" {
		t.Errorf("log of the program = %q, %v; want \"hello\"", text, err)
	}
}

func awaitPid(t *testing.T, file string) (pid int) {
	t.Helper()
	testkit.Await(t, timeout, "the PID file", func() bool {
		text, err := os.ReadFile(file)
		if err != nil || !strings.HasSuffix(string(text), "\n") {
			return false
		}
		pid, err = strconv.Atoi(strings.TrimSpace(string(text)))
		return err == nil
	})
	return pid
}

// awaitGone waits until a process no longer exists or is a zombie.
func awaitGone(t *testing.T, pid int) {
	t.Helper()
	testkit.Await(t, timeout, "the process to exit", func() bool {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		return err != nil || strings.Contains(string(stat), ") Z ")
	})
}
