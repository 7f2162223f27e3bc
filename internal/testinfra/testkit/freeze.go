// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package testkit

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
)

// Freeze suspends a process with SIGSTOP and waits until all its threads have stopped. Threads on
// other cores keep running briefly after the signal.
func Freeze(t testing.TB, pid int) {
	t.Helper()
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	for runtime.GOOS == "linux" && !isFrozen(t, pid) {
		runtime.Gosched()
	}
}

func isFrozen(t testing.TB, pid int) bool {
	t.Helper()
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	if err != nil || len(threads) == 0 {
		t.Fatalf("threads of %d: %v", pid, err)
	}
	for _, path := range threads {
		if b, err := os.ReadFile(path); err != nil || !bytes.Contains(b, []byte(") T ")) {
			return false
		}
	}
	return true
}
