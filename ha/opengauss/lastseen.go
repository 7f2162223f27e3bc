// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"sync"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/monotime"
)

// noDatabase is the SQLSTATE for a missing database. It occurs if "postgres", which the server
// itself does not need, was dropped.
const noDatabase = "3D000"

// lastSeen is the last successful observation of a server. A server that rejects the manager's
// session, for example at its connection limit, has still responded: it is alive and keeps its
// role.
type lastSeen struct {
	mu  sync.Mutex
	pid int
	obs ha.Observation
	age monotime.Clock

	stopping int // PID of the server that the engine is stopping
}

func (l *lastSeen) setStopping(pid int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopping = pid
}

// phase reports whether the server with this PID has ever answered, and whether it is being stopped.
func (l *lastSeen) phase(pid int) (answered, stopping bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.pid == pid, l.stopping == pid
}

func (l *lastSeen) keep(pid int, o ha.Observation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pid = pid
	l.obs = o
	l.age = monotime.Start()
}

// recall copies the last observation of the server with this PID into o. It returns false if there
// is none.
func (l *lastSeen) recall(pid int, o *ha.Observation) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.pid != pid {
		return false
	}
	*o = l.obs
	o.Repeated = true
	o.Receivers = engine.Aged(l.obs.Receivers, l.age.Since())
	if o.Role == ha.RoleStandby && o.Group == nil && o.Storage == nil {
		o.Recovering = true // the server may have confirmed more WAL since then, so an election must not use this position
	}
	return true
}

// stillReceives reports whether a server that cannot be queried may still be receiving WAL.
func stillReceives(pid int) bool {
	has, known := hasReceiver(pid)
	return has || !known
}
