// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/walstall"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// streamWatch raises a warning while this member is connected to its upstream, but receives no WAL.
type streamWatch struct {
	name ha.MemberID
	node localNode
}

func (w streamWatch) run(ctx context.Context) {
	var watch walstall.Watch
	for wait.For(ctx, walstall.Interval) {
		status, _ := w.node.Cluster() // without it, nothing is known about the upstream
		local := w.node.Status()
		for i := range status.Members {
			if r := &status.Members[i]; r.Name == w.name {
				r.Status.LSN, r.Status.Streaming = local.LSN, local.Streaming // the record does not advance while the store is unreachable
			}
		}
		w.node.Warn(ha.AlarmNotStreaming, watch.Sample(w.name, &status))
	}
}
