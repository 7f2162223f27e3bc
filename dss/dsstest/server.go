// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsstest

import (
	"context"
	"sync"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

const (
	allocationUnit  = 2 << 20
	defaultCapacity = 1 << 30
)

// Server is a DSS instance with its volume groups. It is safe for concurrent use, and needs no cleanup.
type Server struct {
	names []string // of the volume groups

	mu       sync.Mutex
	groups   map[string]*node
	capacity int64
	settings map[string]string
	killed   bool
	run      int // increases with each Kill
}

// NewServer returns a running server with empty volume groups, whose names have no leading "+".
// Each group holds 1 GiB, in allocation units of 2 MiB.
func NewServer(groups ...string) *Server {
	s := &Server{groups: map[string]*node{}, capacity: defaultCapacity, settings: map[string]string{"INST_ID": "0"}}
	for _, name := range groups {
		s.names = append(s.names, name)
		root := newNode(dss.TypeDir, new(space))
		root.entries[recycleDir] = newNode(dss.TypeDir, root.space)
		s.groups[name] = root
	}
	return s
}

// Open returns a new client, which the caller must close. All clients of a server see the same files.
// Open fails if the server has been killed, or the name of a volume group is invalid.
func (s *Server) Open(ctx context.Context) (*dss.Client, error) {
	load := func(l dss.Loading) error {
		l.Connect = s.connect
		return nil
	}
	// The configuration requires an address. It is never dialed.
	return dss.OpenInProcess(ctx, load, dss.ClientConfig{Server: "UDS:/dsstest", VolumeGroups: s.names})
}

func (s *Server) connect(context.Context) (dsscall.Caller, string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &session{server: s, run: s.run, files: map[int32]*node{}}, "5 (libdss.so in memory)", nil
}

// SetCapacity sets the size of each volume group, in bytes. A call that needs more space fails with
// syscall.ENOSPC. Existing files are kept, even if they no longer fit.
func (s *Server) SetCapacity(bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.capacity = bytes
}

// Kill stops the server. Until Restart, calls fail with [dss.ErrUnreachable].
func (s *Server) Kill() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.killed = true
	s.run++
}

// Restart starts a killed server again, with all its files. As with [dss.Open], its clients
// reconnect, and reopen their files by path.
func (s *Server) Restart() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.killed = false
}
