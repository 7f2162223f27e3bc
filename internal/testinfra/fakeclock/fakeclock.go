// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package fakeclock shifts the wall clock of the processes that a test starts, and leaves the machine's alone.
//
// It preloads a library, so it needs Linux, a C compiler and dynamically linked programs. A Go program is one
// if it was built with cgo. Monotonic clocks and file times are not shifted. Of the absolute timeouts, only those that openGauss uses are.
package fakeclock

import (
	_ "embed"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/cc"
)

//go:embed testdata/shift.c
var source []byte // read-only

// Clock is the wall clock of one simulated host.
type Clock struct {
	t       testing.TB
	library string
	offset  *os.File
}

// New returns a clock that shows the real time.
func New(t testing.TB) *Clock {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("a simulated clock needs Linux")
	}
	check := func(err error) {
		t.Helper()
		if errors.Is(err, cc.ErrMissing) && os.Getenv("CI") == "" {
			t.Skip(err)
		} else if err != nil {
			t.Fatalf("cannot create a simulated clock: %v", err)
		}
	}
	dir, err := os.MkdirTemp("", "clock") // other users cannot enter the test's own directory
	check(err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	check(os.Chmod(dir, 0o755))
	c := &Clock{t: t, library: filepath.Join(dir, "shift.so")}
	check(os.WriteFile(filepath.Join(dir, "shift.c"), source, 0o644))
	check(cc.Compile(t.Context(), "-shared", "-fPIC", "-Wl,-z,now", "-o", c.library, filepath.Join(dir, "shift.c"), "-ldl"))
	check(os.Chmod(c.library, 0o755))
	c.offset, err = os.Create(filepath.Join(dir, "offset"))
	check(err)
	t.Cleanup(func() { c.offset.Close() })
	check(c.offset.Chmod(0o644))
	c.Set(0)
	return c
}

// Env returns the variables that give a process this clock. A database server and its tools get them from server.env.
func (c *Clock) Env() []string {
	return []string{"LD_PRELOAD=" + c.library, "GAUSSKIT_FAKE_CLOCK=" + c.offset.Name()}
}

// Set puts the clock ahead of the real time, in whole seconds. Running processes see that at once.
func (c *Clock) Set(offset time.Duration) {
	c.t.Helper()
	if _, err := c.offset.WriteAt(binary.NativeEndian.AppendUint64(nil, uint64(offset/time.Second)), 0); err != nil {
		c.t.Errorf("cannot set a simulated clock: %v", err)
	}
}
