// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// TestLastKnowsAServerByItsProcess verifies that a server is found after its directory was moved,
// even by a manager that has only the saved record. A server that has exited is not found, even if
// its PID was reused.
func TestLastKnowsAServerByItsProcess(t *testing.T) {
	if !postmaster.CanScan {
		t.Skip("this system does not support scanning processes")
	}
	dir := filepath.Join(t.TempDir(), "data")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	info := stat(t, dir)
	cmd := exec.Command("sleep", "600")
	cmd.Dir = dir
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	pid := cmd.Process.Pid
	for !postmaster.WorksIn(pid, info, "sleep") && t.Context().Err() == nil {
		continue // wait for exec
	}
	var first, next postmaster.Last
	first.Saw(pid, info)
	record := first.Record()
	expect := func(when string, l *postmaster.Last, now os.FileInfo, want ...int) {
		t.Helper()
		if got, err := l.Astray(now, "sleep"); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %v, %v, want %v", when, got, err, want)
		}
	}
	expect("in its place", &first, info)
	if err := os.Rename(dir, dir+".old"); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	expect("no directory", &first, nil, pid)
	expect("another directory", &first, stat(t, dir), pid)
	next.Recall(record)
	expect("the next manager", &next, stat(t, dir), pid)
	expect("the next manager, moved back", &next, stat(t, dir+".old"))
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // killed
	expect("ended", &first, nil)
	expect("ended, for the next manager", &next, nil)
	var late postmaster.Last
	for _, text := range []string{record, "", "1", "1 2 another-boot\n", "what\n"} {
		late.Recall(text)
		expect("record "+text, &late, nil)
	}
}

func stat(t *testing.T, path string) os.FileInfo {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info
}
