// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"path/filepath"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/othermanager"
)

// agentSocket returns the socket that servers would use after a start; see cmagent.SocketPath.
func (e *SharedEngine) agentSocket() string {
	return filepath.Join(valueOf(e.environment(), "GAUSSHOME"), "bin", "agent.socket")
}

// observeAgent reports CM's agent. Without any agent, no lock can move, and a take-over needs to know their owners.
func (e *SharedEngine) observeAgent(ctx context.Context, o *ha.Observation) {
	switch e.agent.Identify(ctx, e.agentSocket()) {
	case othermanager.AgentOfCM:
		o.OtherManager = othermanager.CM
	case othermanager.NoAgent, othermanager.Orphaned:
		if o.Running {
			s, err := e.dsscmd().Status(ctx)
			o.Storage.Master = err == nil && s.IsMaster()
		}
	}
}
