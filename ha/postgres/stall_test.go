// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// logReceiver finds the pg_basebackup that is copying into dir, and returns its WAL receiver child
// process.
func logReceiver(t testing.TB, dir string) int {
	t.Helper()
	stats, err := filepath.Glob("/proc/[0-9]*/stat")
	testkit.Must(t, err)
	copies := map[string]string{} // process IDs, keyed by the parent's ID
	for _, path := range stats {
		line, err := os.ReadFile(filepath.Join(filepath.Dir(path), "cmdline"))
		if err != nil || !strings.HasPrefix(filepath.Base(strings.Split(string(line), "\x00")[0]), "pg_basebackup") || !strings.Contains(string(line), dir) {
			continue
		}
		stat, err := os.ReadFile(path)
		if err != nil {
			continue
		}
		_, rest, _ := strings.Cut(string(stat), ") ")
		copies[strings.Fields(rest)[1]] = filepath.Base(filepath.Dir(path))
	}
	for parent, child := range copies {
		for _, other := range copies {
			if other == parent {
				pid, err := strconv.Atoi(child)
				testkit.Must(t, err)
				return pid
			}
		}
	}
	return 0
}

// freeze suspends a process for a while, to imitate a stalled disk.
func freeze(pid int, d time.Duration) error {
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		return err
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	<-timer.C
	return syscall.Kill(pid, syscall.SIGCONT)
}
