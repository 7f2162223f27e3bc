// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"io/fs"
	"slices"
	"testing"
	"testing/fstest"
)

// tree returns files from pairs of a name and its content.
func tree(pairs ...string) fstest.MapFS {
	files := fstest.MapFS{}
	for pair := range slices.Chunk(pairs, 2) {
		files[pair[0]] = &fstest.MapFile{Data: []byte(pair[1])}
	}
	return files
}

func TestContainerMemory(t *testing.T) {
	const stat = "anon 100\nfile 800\npagetables 3\nshmem 20\n"
	for name, c := range map[string]struct {
		files       fs.FS
		used, limit int64
	}{
		"cgroup v2": {tree("memory.max", "1000\n", "memory.stat", stat), 123, 1000},
		"no limit":  {tree("memory.max", "max\n", "memory.stat", stat), 123, 0},
		"cgroup v1": {tree("memory/memory.stat", "cache 800\nrss 100\nshmem 20\nhierarchical_memory_limit 1000\n"), 120, 1000},
		"no cgroup": {tree(), 0, 0},
	} {
		if used, limit := containerMemory(c.files); used != c.used || limit != c.limit {
			t.Errorf("%s: containerMemory = %d, %d, want %d, %d", name, used, limit, c.used, c.limit)
		}
	}
}

func TestOnlySessionsAreEnded(t *testing.T) {
	for title, want := range map[string]int{
		"postgres: a-1: app app fd00::1(4711) SELECT": 8, "postgres: parallel worker for PID 7": 8,
		"postgres: a-1: startup recovering 000000010000000000000003": 7, "postgres: checkpointer": 7, "gausskit\x00member": 7,
	} {
		proc := tree("7/cmdline", "postgres: app app [local] idle", "7/status", "RssAnon:\t 1 kB\nRssShmem:\t 9 kB\n", "8/cmdline", title, "8/status", "RssAnon:\t 2 kB\n")
		if got, _ := largestSession(proc); got != want {
			t.Errorf("beside %q, largestSession = %d, want %d", title, got, want)
		}
	}
}
