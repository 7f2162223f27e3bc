// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// guardMemory ends the largest session when the container is about to reach its memory limit. The kernel would kill
// that process instead, which restarts the server, and with cgroup v2 also the manager and the store node.
func guardMemory(ctx context.Context) {
	const growth = 2 << 20 // bytes per millisecond that the sessions are assumed to allocate at most
	cgroup, proc := os.DirFS("/sys/fs/cgroup"), os.DirFS("/proc")
	for ended := 0; ctx.Err() == nil; {
		used, limit := containerMemory(cgroup)
		reserve, pause := min(limit/8, 512<<20), int64(1000)
		switch {
		case limit == 0:
		case limit-used > reserve:
			pause = min(max((limit-used-reserve)/growth, 10), pause)
		default:
			// SIGINT could acknowledge a commit that waits for a standby. Ending a small session would not help.
			if pid, size := largestSession(proc); size >= reserve && pid != ended && terminate(pid) {
				slog.Warn("ended a session, because the container is almost out of memory", "pid", pid, "sessionMiB", size>>20, "usedMiB", used>>20, "limitMiB", limit>>20)
				ended = pid
			}
			pause = 100
		}
		time.Sleep(time.Duration(pause) * time.Millisecond)
	}
}

// containerMemory returns the bytes that the kernel cannot reclaim, and their limit, which is 0 or huge if there is none.
func containerMemory(cgroup fs.FS) (used, limit int64) {
	if text, err := fs.ReadFile(cgroup, "memory.max"); err == nil { // cgroup v2
		limit, _ = strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64) // 0 for "max"
		stat := readCounters(cgroup, "memory.stat")
		return stat["anon"] + stat["shmem"] + stat["pagetables"] + stat["slab_unreclaimable"], limit
	}
	stat := readCounters(cgroup, "memory/memory.stat")
	return stat["rss"] + stat["shmem"], stat["hierarchical_memory_limit"]
}

// readCounters reads the lines of a file that begin with a name and a number.
func readCounters(dir fs.FS, name string) map[string]int64 {
	text, _ := fs.ReadFile(dir, name) // a process can end at any time
	counters := map[string]int64{}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 1 {
			counters[words[0]], _ = strconv.ParseInt(words[1], 10, 64) // 0 for text
		}
	}
	return counters
}

// sessionTitle matches the processes whose end the server survives: those with a client, and their workers.
var sessionTitle = regexp.MustCompile(`^postgres: .*( \[local\]| \S+\(\d+\)|(parallel|autovacuum) worker)`) // read-only

// largestSession returns the session with the most private memory, in bytes.
func largestSession(proc fs.FS) (pid int, size int64) {
	names, _ := fs.Glob(proc, "[1-9]*") // the pattern is valid
	for _, name := range names {
		if title, err := fs.ReadFile(proc, name+"/cmdline"); err != nil || !sessionTitle.Match(title) {
			continue
		}
		own := readCounters(proc, name+"/status")["RssAnon:"] << 10
		if number, err := strconv.Atoi(name); err == nil && own > size {
			pid, size = number, own
		}
	}
	return pid, size
}

func terminate(pid int) bool {
	process, err := os.FindProcess(pid)
	return err == nil && errors.Join(process.Signal(syscall.SIGTERM), process.Release()) == nil
}
