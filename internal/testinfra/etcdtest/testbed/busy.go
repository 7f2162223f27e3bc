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

// Busy is how much time of a processor something has used.
type Busy struct {
	Manager time.Duration
	Server  time.Duration // all its processes, those that have ended included
}

// Busy reads what manager and server have used since they were started. It needs
// Linux.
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
		t, err := processTime(pid, i == 0) // the postmaster knows of its children that have ended
		if err != nil && i == 0 {
			return b, err
		}
		b.Server += t // 0 of one that has ended meanwhile
	}
	return b, nil
}

// processTime reads /proc/PID/stat: the fields utime and stime, and cutime and
// cstime of children that were waited for (proc(5)).
func processTime(pid int, children bool) (time.Duration, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(text), ") ") // the name of the program may have blanks
	fields := strings.Fields(rest)
	const first, perSecond = 11, 100 // utime is field 14, the state is 3; the kernel counts for all programs in these ticks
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
