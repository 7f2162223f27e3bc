// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// Busy is the CPU time that a member has used.
type Busy struct {
	Manager time.Duration
	Server  time.Duration // all server processes, including those that have exited
}

// Busy returns the CPU time of the manager and the server since they started. It needs Linux.
func (m *Real) Busy() (b Busy, err error) {
	if m.manager == nil {
		return b, fmt.Errorf("the manager of %s does not run", m.Name())
	}
	if b.Manager, err = processTime(m.manager.cmd.Process.Pid, false); err != nil {
		return b, err
	}
	pids, err := m.Server.processes()
	if err != nil {
		return b, err
	}
	for i, pid := range pids {
		t, err := processTime(pid, i == 0) // for the postmaster, include the CPU time of its exited children
		if err != nil && i == 0 {
			return b, err
		}
		b.Server += t // 0 for a process that has just exited
	}
	return b, nil
}

// processTime returns the CPU time of a process (utime and stime in /proc/PID/stat). It optionally
// adds the time of reaped children (cutime and cstime); see proc(5).
func processTime(pid int, children bool) (time.Duration, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(text), ") ") // the program name may contain spaces
	fields := strings.Fields(rest)
	const first, perSecond = 11, 100 // index of utime (field 14) counted from field 3; clock ticks per second
	n := 2
	if children {
		n = 4
	}
	if len(fields) < first+n {
		return 0, fmt.Errorf("/proc/%d/stat: %q", pid, text)
	}
	var ticks int64
	for _, f := range fields[first : first+n] {
		v, err := strconv.ParseInt(f, 10, 64)
		if err != nil {
			return 0, fmt.Errorf("/proc/%d/stat: %w", pid, err)
		}
		ticks += v
	}
	return time.Duration(ticks) * time.Second / perSecond, nil
}
