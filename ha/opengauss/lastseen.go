// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"sync"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/monotime"
)

// noDatabase is the SQLSTATE for a database that is not there: somebody has dropped
// "postgres", which the server itself does not need.
const noDatabase = "3D000"

// lastSeen is what a server said when it was asked with success the last time. One that
// has no room for the manager's session, or refuses it, has answered: it lives, and is
// what it was.
type lastSeen struct {
	mu  sync.Mutex
	pid int
	obs ha.Observation
	age monotime.Clock
}

func (l *lastSeen) keep(pid int, o ha.Observation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pid, l.obs, l.age = pid, o, monotime.Start()
}

// recall gives what the server of a process has said, false when that is nothing.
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
		o.Recovering = true // it may have confirmed more since: this is no position for an election
	}
	return true
}

// stillReceives reports whether WAL may still arrive at a server that cannot be asked.
func stillReceives(pid int) bool {
	has, known := hasReceiver(pid)
	return has || !known
}
