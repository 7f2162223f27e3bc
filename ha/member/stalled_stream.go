// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/walstall"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// watchStream raises a warning while this member is connected to its upstream, but receives no WAL.
func (m *Member) watchStream() {
	var watch walstall.Watch
	for name := m.Config().Name; wait.For(m.life, walstall.Interval); {
		status, _ := m.node.Cluster() // without it, nothing is known about the upstream
		local := m.node.Status()
		for i := range status.Members {
			if r := &status.Members[i]; r.Name == name {
				r.Status.LSN, r.Status.Streaming = local.LSN, local.Streaming // the record does not advance while the store is unreachable
			}
		}
		m.node.Warn(ha.AlarmNotStreaming, watch.Sample(name, &status))
	}
}
