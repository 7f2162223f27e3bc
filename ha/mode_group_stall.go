// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/internal/message/cause"
)

// DCF runs in threads of its own, so a node can stay the leader although its server never finishes the promotion, or hangs
// later. The followers receive its heartbeats, and start no election. The manager therefore stops such a server. That is as
// safe as a crash.

// maxStallDoublings limits how often the timeout doubles. It grows because a promotion may be slow on every member.
const maxStallDoublings = 4

// noteStall tracks a server that the group has elected, but that accepts no writes. It sets Yielding when that server has
// replayed no WAL for PromoteLimit, and clears it once the server has stopped. It requires a fresh observation.
func (d groupArbiter) noteStall() {
	m, o := d.groupMemory, &d.in.View.Obs
	if d.leads() {
		m.Stalls = 0
	}
	switch {
	case m.Yielding && o.Running:
		return
	case m.Yielding:
		m.StartAt = d.now.Add(d.set.HangLimit) // the others need time to elect one of themselves
		m.forgetStall()
		return
	case !d.isElectedWithoutWrites():
		m.forgetStall()
		return
	}
	replayed := o.Applied
	if !o.Answers {
		replayed = o.LSN // of the control file
	}
	if m.StalledAt == 0 || replayed > m.Replayed {
		m.StalledAt, m.Replayed = d.in.View.ObsBegan, replayed
	}
	limit := d.set.PromoteLimit << min(m.Stalls, maxStallDoublings)
	if !d.lasts(m.StalledAt, limit) {
		return
	}
	m.Yielding = true
	m.Stalls++
	d.setProblem(cause.StalledLeader,
		fmt.Sprintf("its server leads the group, but has accepted no writes for %v; restarting it so that another member can be elected", limit))
	d.stopper.reset()
	d.stopper.skipCheckpoint()
}

func (m *GroupMemory) forgetStall() {
	m.StalledAt = 0
	m.Replayed = 0
	m.Yielding = false
}

// isElectedWithoutWrites reports whether this member's node leads the group although its server is not writable, and whether the
// manager could start that server again. If the server does not respond, only the followers know that it leads.
func (d groupArbiter) isElectedWithoutWrites() bool {
	o := &d.in.View.Obs
	mayRestart := d.leaseSure() && !d.engine.mustNotStartServer() && !d.c.alone()
	if !o.Running || d.leads() || !mayRestart {
		return false
	}
	if o.Answers {
		return o.Group != nil && o.Group.Role == GroupLeader && len(o.Group.Nodes) > 1
	}
	node := d.groupStatus().Node
	return node != 0 && d.c.has(func(m *Member) bool {
		return m.Name != d.in.Self.Name && m.Alive() && m.Status.Running && m.Status.Group.Leader == node
	})
}
