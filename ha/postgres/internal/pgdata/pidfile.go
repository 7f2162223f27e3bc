// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// PidFileName is the name of the lock file in the data directory.
const PidFileName = "postmaster.pid"

// PidFile is the content of postmaster.pid (src/include/utils/pidfile.h), which has one field per
// line. The server writes the first lines before it opens its sockets and the rest later, so any
// field except the PID and the directory may be missing.
type PidFile struct {
	PID     int    // process id of the postmaster
	DataDir string // as passed to the server
	Start   int64  // Unix time of the server's start, in seconds
	Port    int
	Socket  string // first directory with a Unix socket
	Listens bool   // the server listens on a TCP address, not only on the Unix socket
	Status  string // "starting", "stopping", "ready", "standby"
}

// Values of the status line.
const (
	statusStarting = "starting"
	StatusStopping = "stopping" // existing sessions continue during a smart shutdown
	StatusReady    = "ready"
	StatusStandby  = "standby" // running, but not accepting connections because hot_standby is off
)

// ParsePidFile parses postmaster.pid. A negative PID indicates single-user mode and is returned
// unchanged.
func ParsePidFile(text string) (PidFile, error) {
	lines := strings.Split(text, "\n")
	line := func(i int) string {
		if i < len(lines) {
			return strings.TrimSpace(lines[i])
		}
		return ""
	}
	pid, err := strconv.ParseInt(line(0), 10, 32)
	if err != nil || pid == 0 {
		return PidFile{}, fmt.Errorf("postmaster.pid: line 1 is %q, want a process id", line(0))
	}
	p := PidFile{PID: int(pid), DataDir: line(1), Socket: line(4), Listens: line(5) != "", Status: line(7)}
	if s := line(2); s != "" {
		if p.Start, err = strconv.ParseInt(s, 10, 64); err != nil {
			return PidFile{}, fmt.Errorf("postmaster.pid: line 3 is %q, want a time", s)
		}
	}
	if s := line(3); s != "" {
		if p.Port, err = strconv.Atoi(s); err != nil {
			return PidFile{}, fmt.Errorf("postmaster.pid: line 4 is %q, want a port", s)
		}
	}
	return p, nil
}

// Refuses reports whether the server refuses new connections.
func (p PidFile) Refuses() bool { return p.Status == statusStarting || p.Status == StatusStopping }

// ReadPidFile reads postmaster.pid. A malformed file counts as missing, because the server may be
// writing it.
func (d *Dir) ReadPidFile() (PidFile, error) {
	text, err := postmaster.ReadFile(d.Path(PidFileName))
	if err != nil {
		return PidFile{}, err
	}
	file, err := ParsePidFile(string(text))
	if err != nil {
		return PidFile{}, fs.ErrNotExist
	}
	return file, nil
}
