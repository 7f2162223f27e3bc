// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// This file covers fencing a PostgreSQL or openGauss primary that does not accept connections.

// fencesOnHost reports whether the driver can store a fence that survives a restart of m.
func (c *Cluster) fencesOnHost(m *topology.Member) bool {
	_, ok := c.Operator.(topology.HostFencer)
	return ok && c.stopsOnHost(m)
}

// judgeHostFence reports whether the old primary could acknowledge writes after a restart, despite
// the step that fences its host. If the step is optional, the failover continues without it.
func (p *planner) judgeHostFence(old *topology.Member, optional bool) {
	switch hook := slices.Contains(p.Policy.Hooks, FenceHost); {
	case hook && old.Binlog == nil && p.fencesOnHost(old):
		p.note("if the host of %s is unreachable or slow, only the fence hooks keep it from accepting writes after a restart", old.Address)
	case hook && old.Binlog == nil:
		p.note("only the fence hooks keep %s from accepting writes after a restart; with ssh, the monitor also stores a fence on its host", old.Address)
	case !hook && (optional || !p.fencesOnHost(old)):
		p.restartsWritable(old)
	}
}

// fenceAfterwards adds the step that fences an old primary whose commits already lack their
// acknowledgements. A hook keeps it from serving stale reads. openGauss also needs a stored fence,
// because a server that is started without a mode waits for no standby.
func (p *planner) fenceAfterwards(old *topology.Member) {
	stores := old.Kind == topology.OpenGauss && old.Failure == topology.Refused && p.fencesOnHost(old)
	if old.Kind == topology.OpenGauss {
		p.note("if the host of %s is unreachable, do not start the server without -M, or it accepts writes until the monitor fences it", old.Address)
	}
	if stores || slices.Contains(p.Policy.Hooks, FenceHost) {
		p.add(Step{Action: ActFenceHost, Member: old.Address, Optional: true})
	}
}

// fenceHost performs an [ActFenceHost] step.
func (x *execution) fenceHost(ctx context.Context, m topology.Member) error {
	if len(x.Hooks.Fence) == 0 {
		return x.fenceByDriver(ctx, m, x.StepTimeout)
	}
	// A hook may restart the host, or leave the server to its supervisor. A refused connection shows
	// that the host is still reachable.
	if m.Failure == topology.Refused && x.job.Before.fencesOnHost(&m) {
		const brief = 3 * time.Second
		if err := x.fenceByDriver(ctx, m, brief); err != nil {
			x.log("store a fence on the host of "+m.Address, err)
		}
	}
	return x.Hooks.Run(ctx, FenceHost, x.job)
}

func (x *execution) fenceByDriver(ctx context.Context, m topology.Member, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	switch driver := x.Operator.(type) {
	case topology.HostFencer:
		return driver.FenceOnHost(ctx, m)
	case topology.Lifecycle:
		return driver.Stop(ctx, m)
	}
	return errors.ErrUnsupported
}
