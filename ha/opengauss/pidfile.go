// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import "github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"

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
	p, err := gsproc.ParsePIDFile(text)
	return PIDFile(p), err
}

// String formats the file as the server does.
func (p PIDFile) String() string { return gsproc.PIDFile(p).String() }
