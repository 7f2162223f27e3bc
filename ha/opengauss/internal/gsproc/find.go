// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsproc

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// Program is the name of the server's process.
const Program = "gaussdb"

// Server describes the processes running on a data directory, whichever program started them.
type Server struct {
	PID    int     // 0 if there is no server
	File   PIDFile // the content of postmaster.pid, if it refers to this server
	Others []int   // server processes that are not in the pid file
	Astray bool    // running in a directory that is no longer the data directory
	DirErr error   // why the data directory cannot be inspected; otherwise nil
}

// Runs reports whether any server process still exists and could write to the data directory.
func (s Server) Runs() bool { return s.PID != 0 || len(s.Others) > 0 }

// WorksIn reports whether a process is a server that runs in the given directory.
func WorksIn(pid int, dir os.FileInfo) bool { return postmaster.WorksIn(pid, dir, Program) }

// Find finds the processes of a data directory. Pid files go stale and process IDs are
// reused, so it trusts the file only if the process is a live gaussdb running in this directory. If
// a process cannot be inspected, Find returns an error rather than reporting that no server
// is running.
func Find(dataDir string) (Server, error) {
	dir, err := os.Stat(dataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return Server{}, nil
	}
	if err != nil {
		return Server{}, err
	}
	file, err := readPIDFile(dataDir)
	if err == nil && file.PID > 0 {
		switch postmaster.Where(file.PID, dir, Program) {
		case postmaster.Here:
			return Server{PID: file.PID, File: file}, nil
		case postmaster.Unseen:
			return Server{}, fmt.Errorf("process %d of %s: %w", file.PID, gsdata.PIDFile, postmaster.ErrUnseen)
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, gsdata.ErrFormat) { // the file may be partly written
		return Server{}, err
	}
	others, err := postmaster.ProcessesAt(dataDir, dir, Program)
	return Server{Others: others}, err
}
