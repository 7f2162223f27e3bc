// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// PIDFile is the content of postmaster.pid, one value per line (miscinit.cpp: CreateLockFile,
// AddToDataDirLockFile). The server writes the first lines before it opens its sockets and the rest
// later, so everything but the process ID may be missing. The file remains after a server is
// killed.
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

// ParsePIDFile parses the file's text. Errors wrap [ErrFormat].
func ParsePIDFile(text string) (PIDFile, error) {
	lines := strings.Split(text, "\n")
	line := func(i int) string {
		if i < len(lines) {
			return strings.TrimSpace(lines[i])
		}
		return ""
	}
	bad := func(i int, want string) (PIDFile, error) {
		return PIDFile{}, fmt.Errorf("%w: %s: line %d is %q, want %s", ErrFormat, gsdata.PIDFile, i+1, line(i), want)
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

// serverProgram is the name of the server's process.
const serverProgram = "gaussdb"

// server describes the processes running on a data directory, regardless of who started them.
type server struct {
	pid    int     // the server's PID; 0 if there is none
	file   PIDFile // the content of postmaster.pid, if it refers to this server
	others []int   // server processes that are not in the pid file
	astray bool    // running in a directory that is no longer the data directory
	blind  error   // why the data directory cannot be inspected; otherwise nil
}

func worksIn(pid int, dir os.FileInfo) bool { return postmaster.WorksIn(pid, dir, serverProgram) }

// runs reports whether any server process still exists and could write to the data directory.
func (s server) runs() bool { return s.pid != 0 || len(s.others) > 0 }

// findServer finds the processes of a data directory. Pid files go stale and process IDs are
// reused, so it trusts the file only if the process is a live gaussdb running in this directory. If
// a process cannot be inspected, findServer returns an error rather than reporting that no server
// is running.
func findServer(dataDir string) (server, error) {
	dir, err := os.Stat(dataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return server{}, nil
	}
	if err != nil {
		return server{}, err
	}
	file, err := readPIDFile(dataDir)
	if err == nil && file.PID > 0 {
		switch postmaster.Where(file.PID, dir, serverProgram) {
		case postmaster.Here:
			return server{pid: file.PID, file: file}, nil
		case postmaster.Unseen:
			return server{}, fmt.Errorf("process %d of %s: %w", file.PID, gsdata.PIDFile, postmaster.ErrUnseen)
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrFormat) { // the file may be partly written
		return server{}, err
	}
	others, err := postmaster.ProcessesIn(dir, serverProgram)
	return server{others: others}, err
}

func readPIDFile(dataDir string) (PIDFile, error) {
	text, err := os.ReadFile(filepath.Join(dataDir, gsdata.PIDFile))
	if err != nil {
		return PIDFile{}, err
	}
	return ParsePIDFile(string(text))
}
