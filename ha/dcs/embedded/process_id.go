// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import "github.com/prometheus/procfs"

// processID identifies a process across an exec, and even if its PID is used again.
type processID struct {
	pid     int
	started uint64 // in clock ticks since the boot
}

func identify(pid int) processID {
	stat, _ := statOf(pid) // the process may have exited
	return processID{pid: pid, started: stat.Starttime}
}

// isAlive reports whether the process has not exited. During an exec, the main thread can be a zombie while another thread runs.
func (p processID) isAlive() bool {
	stat, err := statOf(p.pid)
	return err == nil && stat.Starttime == p.started && (stat.State != "Z" || stat.NumThreads > 1)
}

func statOf(pid int) (procfs.ProcStat, error) {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return procfs.ProcStat{}, err
	}
	return process.Stat()
}
