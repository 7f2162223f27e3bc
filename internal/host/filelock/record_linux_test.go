// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package filelock_test

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/host/filelock"
)

// other is the environment variable that makes the test binary act as a second process, which tries
// F_SETLK as the openGauss programs do.
const other = "GAUSSKIT_TEST_SETLK"

func TestMain(m *testing.M) {
	if path := os.Getenv(other); path != "" {
		os.Exit(setlk(path))
	}
	os.Exit(m.Run())
}

// setlk locks a file with F_SETLK, prints a confirmation, and holds the lock until standard input
// is closed.
func setlk(path string) int {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return 2
	}
	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Len: 1024}
	if err := syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &lock); err != nil {
		return 1
	}
	if _, err := os.Stdout.WriteString("held\n"); err != nil {
		return 2
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
	return 0
}

func program(path string) *exec.Cmd {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), other+"="+path)
	return cmd
}

// holdElsewhere returns when another process has locked a file.
func holdElsewhere(t *testing.T, path string) (release func()) {
	t.Helper()
	holder := program(path)
	in, err := holder.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := holder.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	said := make([]byte, len("held\n"))
	if _, err := io.ReadFull(out, said); err != nil || !strings.HasPrefix(string(said), "held") {
		t.Fatalf("the lock holder printed %q, %v; want \"held\"", said, err)
	}
	return func() {
		if err := errors.Join(in.Close(), holder.Wait()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRecordLockOnAnOldKernel(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	first, second := open(t, path), open(t, path)
	defer first.Close()
	defer second.Close()
	release := holdElsewhere(t, path)
	if err := filelock.TryRecordOnOldKernel(first); !errors.Is(err, filelock.ErrHeld) {
		t.Errorf("of a lock that another process holds: %v", err)
	}
	release()
	if err := filelock.TryRecordOnOldKernel(second); err != nil {
		t.Fatalf("of a lock that became free: %v", err)
	}
	if err := filelock.TryRecordOnOldKernel(first); !errors.Is(err, filelock.ErrHeld) {
		t.Errorf("of a lock that another open file holds: %v", err)
	}
	var exit *exec.ExitError
	if out, err := program(path).Output(); !errors.As(err, &exit) || exit.ExitCode() != 1 {
		t.Errorf("another process got the lock: %q, %v", out, err)
	}
}

// TestRecordLockIsExclusive verifies that this package's lock and another program's F_SETLK lock
// exclude each other, even after this process has closed another descriptor of the file.
func TestRecordLockIsExclusive(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	first, second := open(t, path), open(t, path)
	if err := filelock.WaitRecord(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	if err := filelock.TryRecord(second); !errors.Is(err, filelock.ErrHeld) {
		t.Errorf("of a lock that another open file holds: %v", err)
	}
	if err := second.Close(); err != nil {
		t.Fatal(err)
	}
	var exit *exec.ExitError
	if out, err := program(path).Output(); !errors.As(err, &exit) || exit.ExitCode() != 1 {
		t.Errorf("another process got the lock: %q, %v", out, err)
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}

	release := holdElsewhere(t, path)
	third := open(t, path)
	if err := filelock.TryRecord(third); !errors.Is(err, filelock.ErrHeld) {
		t.Errorf("of a lock that another process holds: %v", err)
	}
	release()
	if err := filelock.WaitRecord(t.Context(), third); err != nil {
		t.Errorf("of a lock that became free: %v", err)
	}
	if err := third.Close(); err != nil {
		t.Fatal(err)
	}
	if err := filelock.TryRecord(third); err == nil || errors.Is(err, filelock.ErrHeld) {
		t.Errorf("of a closed file: %v", err)
	}
}
