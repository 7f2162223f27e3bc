// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"fmt"
	"strconv"
	"strings"
)

// pidFile is the content of postmaster.pid (src/include/utils/pidfile.h), which has one field per
// line. The server writes the first lines before it opens its sockets and the rest later, so any
// field except the PID and the directory may be missing.
type pidFile struct {
	PID     int    // process id of the postmaster
	DataDir string // as passed to the server
	Start   int64  // Unix time of its start, in seconds
	Port    int
	Socket  string // first directory with a Unix socket
	Listens bool   // on a TCP address, not only on the socket
	Status  string // "starting", "stopping", "ready", "standby"
}

// Values of the status line.
const (
	statusStarting = "starting"
	statusStopping = "stopping" // existing sessions continue during a smart shutdown
	statusReady    = "ready"
	statusStandby  = "standby" // running, but not accepting connections because hot_standby is off
)

// parsePidFile parses postmaster.pid. A negative PID indicates single-user mode and is returned
// unchanged.
func parsePidFile(text string) (pidFile, error) {
	lines := strings.Split(text, "\n")
	line := func(i int) string {
		if i < len(lines) {
			return strings.TrimSpace(lines[i])
		}
		return ""
	}
	pid, err := strconv.ParseInt(line(0), 10, 32)
	if err != nil || pid == 0 {
		return pidFile{}, fmt.Errorf("postmaster.pid: line 1 is %q, want a process id", line(0))
	}
	p := pidFile{PID: int(pid), DataDir: line(1), Socket: line(4), Listens: line(5) != "", Status: line(7)}
	if s := line(2); s != "" {
		if p.Start, err = strconv.ParseInt(s, 10, 64); err != nil {
			return pidFile{}, fmt.Errorf("postmaster.pid: line 3 is %q, want a time", s)
		}
	}
	if s := line(3); s != "" {
		if p.Port, err = strconv.Atoi(s); err != nil {
			return pidFile{}, fmt.Errorf("postmaster.pid: line 4 is %q, want a port", s)
		}
	}
	return p, nil
}

// shut reports whether the server refuses new connections.
func (p pidFile) shut() bool { return p.Status == statusStarting || p.Status == statusStopping }
