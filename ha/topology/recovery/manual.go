// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"errors"

	"github.com/gausskit/gausskit/ha/topology"
)

// This file plans the single changes that an operator makes by hand. Automatic recovery does not
// undo them while the primary is running.

// The operations that change one setting of Request.Member.
const (
	Suspend     Operation = "suspend"       // stop a replica from receiving and applying changes
	Resume      Operation = "resume"        // undo Suspend
	SetReadOnly Operation = "set-read-only" // reject writes
	SetWritable Operation = "set-writable"  // allow writes on the primary
)

// The actions of Suspend and Resume.
const (
	ActSuspend Action = "suspend"
	ActResume  Action = "resume"
)

// manual plans one of the operations above.
func (p *planner) manual() {
	m := p.Snapshot.Member(p.Request.Member)
	switch {
	case m == nil:
		p.refuse("%s needs a member", p.Request.Operation)
	case !m.Up():
		p.refuse("%s is not available (%s)", m.Address, m.Failure)
	case p.Request.Operation == SetReadOnly:
		p.setReadOnly(m)
	case p.Request.Operation == SetWritable:
		p.setWritable(m)
	default:
		p.suspendOrResume(m)
	}
	p.NoLoss = true
}

func (p *planner) setReadOnly(m *topology.Member) {
	if m.Binlog == nil && m.Role != topology.Primary {
		return // a standby is always read-only
	}
	if m.Address == p.Plan.Primary {
		p.risk("%s is the primary, so writes will fail until they are allowed again", m.Address)
	}
	p.need(topology.OpSetReadOnly, m)
	p.add(Step{Action: ActReadOnly, Member: m.Address})
}

func (p *planner) setWritable(m *topology.Member) {
	if m.Address != p.Plan.Primary || !isPrimary(m) {
		p.refuse("%s is not the primary; use a switchover", m.Address)
	}
	p.alone()
	p.need(topology.OpSetReadOnly, m)
	p.add(Step{Action: ActWritable, Member: m.Address})
}

func (p *planner) suspendOrResume(m *topology.Member) {
	if _, ok := p.Operator.(topology.Suspender); !ok {
		p.refuse("the %s driver cannot suspend replication", p.Snapshot.Kind)
	}
	if !isReplica(m) {
		p.refuse("%s is not a replica", m.Address)
	}
	if p.Request.Operation == Suspend {
		p.keepsCommits(m)
		p.add(Step{Action: ActSuspend, Member: m.Address})
		return
	}
	// A former primary must not get an acknowledgement, and a restarted MariaDB replica discards the
	// transactions that it has not applied.
	parent := p.Snapshot.Member(m.Parent)
	if parent == nil || !parent.Up() || top(p.Snapshot, parent) != p.Plan.Primary {
		p.refuse("the upstream of %s is neither the running primary nor one of its replicas; move the replica instead", m.Address)
		return
	}
	p.add(Step{Action: ActResume, Member: m.Address, Parent: parent.Address})
}

func (x *execution) suspendOrResume(ctx context.Context, s Step, m, parent topology.Member) error {
	suspender, ok := x.Operator.(topology.Suspender)
	switch {
	case !ok:
		return errors.ErrUnsupported
	case s.Action == ActSuspend:
		return suspender.Suspend(ctx, m)
	}
	return suspender.Resume(ctx, m, parent)
}
