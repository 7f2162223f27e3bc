// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package othermanager

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"sync"
	"syscall"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// Agent says what listens on the socket from which servers on shared storage get their member lists and locks.
type Agent int

// The kinds of listener.
const (
	NoAgent Agent = iota
	// Orphaned means that CM's agent has exited. The programs that it started have inherited its socket, but do not serve it.
	Orphaned
	AgentOfCM
	OtherAgent // normally package ha/cmagent, but also any listener that cannot be identified
)

const agentProgram = "cm_agent"

// AgentWatch identifies the listener. It connects again only after a change, because an agent logs each connection.
// The zero value is ready, and safe for concurrent use.
type AgentWatch struct {
	mu     sync.Mutex
	socket fs.FileInfo
	pid    int // 0 if unknown
	kind   Agent
}

// Identify returns the present listener of a socket.
func (w *AgentWatch) Identify(ctx context.Context, path string) Agent {
	w.mu.Lock()
	defer w.mu.Unlock()
	socket, err := os.Stat(path)
	if err != nil {
		return agentAfter(err)
	}
	unchanged := os.SameFile(socket, w.socket) && socket.ModTime().Equal(w.socket.ModTime())
	if unchanged && (w.pid == 0 || postmaster.Alive(w.pid)) {
		return w.kind
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unix", path)
	if err != nil {
		return agentAfter(err)
	}
	defer conn.Close()
	pid, program := postmaster.Peer(conn)
	switch {
	case pid != 0 && !postmaster.Alive(pid):
		return Orphaned
	case program == agentProgram:
		w.kind = AgentOfCM
	default:
		w.kind = OtherAgent
	}
	w.socket = socket
	w.pid = pid
	return w.kind
}

// agentAfter interprets the failure to reach the socket.
func agentAfter(err error) Agent {
	full := errors.Is(err, syscall.EAGAIN) // the agent accepts no connections, so it is frozen or has exited
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ECONNREFUSED):
		return NoAgent
	case !full && !errors.Is(err, fs.ErrPermission):
		return OtherAgent
	case postmaster.MayRun(agentProgram):
		return AgentOfCM
	case full:
		return Orphaned
	}
	return NoAgent // a manager that ran as root has left the socket; a running one would hold its lock file
}
