// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"slices"

	"github.com/gausskit/gausskit/ha/topology"
)

// This file covers what a primary may still do after it was replaced: accept writes after a restart,
// and run scheduled events.

// needsGuard reports whether the driver can and should make a primary start read-only.
func (c *Cluster) needsGuard(m *topology.Member) bool {
	_, guards := c.Operator.(topology.Guard)
	unguarded := isPrimary(m) && m.Writable && m.Binlog != nil && !m.Binlog.ReadOnlyAtStart
	return guards && unguarded && c.supports(topology.OpGuard, m)
}

func (p *planner) guard() {
	primary := p.runningPrimary()
	if primary == nil {
		return
	}
	if !p.needsGuard(primary) {
		p.refuse("%s already starts read-only, or the driver cannot store that setting", primary.Address)
	}
	p.NoLoss = true
	p.add(Step{Action: ActGuard, Member: primary.Address})
}

// restartsWritable records that nothing keeps the old primary from acknowledging writes after a
// restart.
func (p *planner) restartsWritable(old *topology.Member) {
	p.Unfenced = !slices.Contains(p.Policy.Hooks, FenceHost)
	p.risk("%s accepts writes after a restart, until the monitor fences it", old.Address)
}

// judgeRestart reports how a replaced MySQL or MariaDB primary would start.
func (p *planner) judgeRestart(old *topology.Member, f findings) {
	persists := old.Kind == topology.MySQL && slices.Compare(release(old), []int{8}) >= 0
	lasting := f.Fenced && (persists || !old.Up()) // a server that is down was fenced by a hook
	if old.Binlog == nil || old.Binlog.ReadOnlyAtStart || lasting {
		return
	}
	remedy := "read_only is set in its option file"
	if persists {
		remedy = "super_read_only is set in its option file, or automatic recovery is on and the monitor's account has PERSIST_RO_VARIABLES_ADMIN"
	}
	if reveals := persists || old.Kind == topology.MariaDB; old.Binlog.WritableAtStart {
		p.restartsWritable(old)
	} else if reveals && !p.Cluster.State.ReadOnlyAtStart {
		p.Unfenced = !slices.Contains(p.Policy.Hooks, FenceHost)
		p.risk("%s probably accepts writes after a restart, because no member was seen to start read-only", old.Address)
	}
	p.note("%s stays read-only after a restart only if %s", old.Address, remedy)
}

// judgeEvents reports the scheduled events that a change of primary leaves behind.
func (p *planner) judgeEvents(old, target *topology.Member) {
	events := p.serving(old).Events
	if events == nil {
		return
	}
	names := ""
	if len(events.Names) > 0 {
		names = " (" + list(events.Names) + ")"
	}
	if events.Unfenced && p.Request.Operation == Switchover {
		p.object("the scheduled events of %s%s would keep writing after the fence; set event_scheduler = OFF there, or grant SUPER to the monitor's account", old.Address, names)
	}
	if target.Events == nil {
		p.risk("the scheduled events of %s%s do not run on %s until you enable them there (ALTER EVENT ... ENABLE, event_scheduler = ON)",
			old.Address, names, target.Address)
	}
}
