// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"bytes"
	"fmt"
	"os"

	"github.com/prometheus/procfs"
)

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

// recordExec names a process that is about to replace its program, and has no lock meanwhile; see launch.resume.
// The record is not synced, because it applies only to this boot.
func (d directory) recordExec(p processID) error {
	return os.WriteFile(d.execRecord(), fmt.Appendf(nil, "%d %d %s", p.pid, p.started, bootID()), 0o600)
}

// hasLiveExec reports whether the process that recordExec has named is still alive.
func (d directory) hasLiveExec() bool {
	text, _ := os.ReadFile(d.execRecord()) // most nodes have none
	var p processID
	var boot string
	_, err := fmt.Sscan(string(text), &p.pid, &p.started, &boot)
	return err == nil && boot == bootID() && p.isAlive()
}

func bootID() string {
	text, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // without it, no record is complete
	return string(bytes.TrimSpace(text))
}

func statOf(pid int) (procfs.ProcStat, error) {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return procfs.ProcStat{}, err
	}
	return process.Stat()
}
