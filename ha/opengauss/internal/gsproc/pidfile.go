// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsproc

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
)

// PIDFile is the content of postmaster.pid. Package opengauss exports a type with the same fields.
type PIDFile struct {
	PID       int    // process id; negative for a server in single-user mode
	DataDir   string // the data directory, as passed to the server
	Started   int64  // Unix time in seconds
	Port      int
	SocketDir string
	Listen    string // first address that is neither localhost nor *
	// ShmKey and ShmID identify the server's shared memory, once it has been created.
	ShmKey, ShmID uint64
}

// ParsePIDFile parses the file's text. Errors wrap [gsdata.ErrFormat].
func ParsePIDFile(text string) (PIDFile, error) {
	lines := strings.Split(text, "\n")
	line := func(i int) string {
		if i < len(lines) {
			return strings.TrimSpace(lines[i])
		}
		return ""
	}
	bad := func(i int, want string) (PIDFile, error) {
		return PIDFile{}, fmt.Errorf("%w: %s: line %d is %q, want %s", gsdata.ErrFormat, gsdata.PIDFile, i+1, line(i), want)
	}
	pid, err := strconv.ParseInt(line(0), 10, 32)
	if err != nil || pid == 0 {
		return bad(0, "a process id")
	}
	p := PIDFile{PID: int(pid), DataDir: line(1), SocketDir: line(4), Listen: line(5)}
	if s := line(2); s != "" {
		if p.Started, err = strconv.ParseInt(s, 10, 64); err != nil {
			return bad(2, "a time")
		}
	}
	if s := line(3); s != "" {
		port, err := strconv.ParseUint(s, 10, 16)
		if err != nil {
			return bad(3, "a port")
		}
		p.Port = int(port)
	}
	if s := line(6); s != "" {
		key, id, _ := strings.Cut(s, " ")
		var err, ierr error
		p.ShmKey, err = strconv.ParseUint(key, 10, 64)
		p.ShmID, ierr = strconv.ParseUint(strings.TrimSpace(id), 10, 64)
		if err != nil || ierr != nil {
			return bad(6, "the key and id of a shared memory segment")
		}
	}
	return p, nil
}

// String formats the file as the server does (sysv_shmem.cpp for the last line).
func (p PIDFile) String() string {
	text := fmt.Sprintf("%d\n%s\n%d\n%d\n%s\n%s\n", p.PID, p.DataDir, p.Started, p.Port, p.SocketDir, p.Listen)
	if p.ShmKey != 0 || p.ShmID != 0 {
		text += fmt.Sprintf("%9d %9d\n", p.ShmKey, p.ShmID)
	}
	return text
}

func readPIDFile(dataDir string) (PIDFile, error) {
	text, err := os.ReadFile(filepath.Join(dataDir, gsdata.PIDFile))
	if err != nil {
		return PIDFile{}, err
	}
	return ParsePIDFile(string(text))
}
