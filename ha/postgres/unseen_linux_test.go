// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// lookEnv is the environment variable that tells a test subprocess to inspect a server that another
// test process started.
const lookEnv = "GAUSSKIT_TEST_LOOK"

// TestServerThatCannotBeInspected covers a server process that the engine cannot inspect. The
// kernel reveals a process's working directory only to the same user and group, or with
// CAP_SYS_PTRACE, which root lacks in a container. The server is still detected, and can be stopped
// and started.
func TestServerThatCannotBeInspected(t *testing.T) {
	needPostgres(t)
	if os.Getuid() != 0 {
		t.Skip("needs root to run as a user that cannot inspect the server")
	}
	me, err := os.Executable()
	testkit.Must(t, err)
	program := filepath.Join(tempDir(t), "look")
	testkit.Must(t, exec.Command("install", "-m", "0755", me, program).Run()) // the server's user cannot enter the directory of the original test binary
	for name, run := range map[string]func(*testing.T, *exec.Cmd, os.FileInfo) error{
		"root in a container": func(t *testing.T, cmd *exec.Cmd, _ os.FileInfo) error { return runWithoutTrace(cmd) },
		"another group": func(t *testing.T, cmd *exec.Cmd, data os.FileInfo) error {
			const other = 65534
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(ownerOf(data)), Gid: other}}
			return cmd.Run()
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			m := newCopy(t, tempDir(t), "m1")
			m.start(ctx, t)
			pid, err := m.pid()
			testkit.Must(t, err)
			data, err := os.Stat(m.cfg.DataDir)
			testkit.Must(t, err)
			cmd := exec.CommandContext(ctx, program, "-test.run=^TestServerOfAnotherUser$", "-test.v")
			cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%d:%s", lookEnv, m.cfg.Port, m.cfg.DataDir))
			cmd.Dir = "/"
			log, err := os.CreateTemp(t.TempDir(), "log")
			testkit.Must(t, err)
			defer log.Close()
			cmd.Stdout, cmd.Stderr = log, log
			if err := run(t, cmd, data); err != nil {
				text, _ := os.ReadFile(log.Name())
				t.Errorf("the subprocess of the other user failed: %v\n%s", err, text)
			}
			if postmaster.Alive(pid) {
				t.Error("the server lives after it was stopped")
			}
			if o := m.observe(ctx, t); !o.Writable {
				t.Errorf("the server that was started: %+v", o)
			}
		})
	}
}

// runWithoutTrace runs a program as root without CAP_SYS_PTRACE. It starts the program from a
// dedicated thread that drops the capability and exits afterwards.
func runWithoutTrace(cmd *exec.Cmd) error {
	const dropFromBounding, tracing = 24, 19 // PR_CAPBSET_DROP, CAP_SYS_PTRACE
	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		if _, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, dropFromBounding, tracing, 0); errno != 0 {
			done <- errno
			return
		}
		done <- cmd.Run()
	}()
	return <-done
}

// TestServerOfAnotherUser is the part of TestServerThatCannotBeInspected that runs as another user.
func TestServerOfAnotherUser(t *testing.T) {
	told := os.Getenv(lookEnv)
	if told == "" {
		t.Skip("runs only as a subprocess of another test")
	}
	ctx := testContext(t)
	number, dir, _ := strings.Cut(told, ":")
	port, err := strconv.Atoi(number)
	testkit.Must(t, err)
	m := &member{t: t, cfg: config("m1", dir, port)}
	m.engine = m.newEngine()
	pid, err := m.pid()
	testkit.Must(t, err)
	if _, err := os.Stat(fmt.Sprintf("/proc/%d/cwd", pid)); !os.IsPermission(err) {
		t.Fatalf("the server can be looked at: %v", err)
	}
	if o := m.observe(ctx, t); !o.Running || !o.Writable {
		t.Errorf("observed: %+v; want a writable server", o)
	}
	// Another test may be starting a server that this user cannot inspect. Until that server writes
	// its lock file, its data directory is unknown and the engine refuses to act. Retry, as a manager
	// would.
	retry := func(action func() error) {
		t.Helper()
		var err error
		eventually(ctx, t, func() bool { err = action(); return !errors.Is(err, postmaster.ErrUnseen) })
		testkit.Must(t, err)
	}
	retry(func() error { return m.engine.Stop(ctx, ha.StopFast) })
	if postmaster.Alive(pid) {
		t.Error("stopped, and the server lives")
	}
	retry(func() error { return m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}) })
	testkit.Must(t, m.Write(ctx, "written"))
}
