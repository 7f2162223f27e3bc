// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"cmp"
	"slices"

	"github.com/gausskit/gausskit/ha/topology"
)

// This file plans the operations that do not change which member is the primary.

func (p *planner) move() {
	m, parent := p.Snapshot.Member(p.Request.Member), p.Snapshot.Member(p.Request.To)
	switch {
	case parent == nil:
		p.refuse("move needs the new upstream")
		return
	case !isReplica(m):
		p.refuse("%s is not a running replica", m.Address)
		return
	}
	if why := p.unfit(m, parent); why != "" {
		p.refuse("%s cannot follow %s: %s", m.Address, parent.Address, why)
	}
	if parent.Address != p.Plan.Primary {
		p.keepsCommits(m)
	}
	if holdsReplay(m) {
		p.risk(receivesLater, m.Address, parent.Address)
	}
	p.need(topology.OpFollow, m)
	p.Target, p.NoLoss = parent.Address, true
	p.attach(m, parent, false)
}

// attach adds the steps that point a replica at a new parent. The parent must have all of the
// replica's changes.
func (p *planner) attach(m, parent *topology.Member, optional bool) {
	if parent.Role != topology.Primary && parent.Address != m.Parent {
		if m.Receiving() {
			p.add(Step{Action: ActDetach, Member: m.Address, Parent: m.Parent})
		}
		p.add(Step{Action: ActCatchUp, Member: parent.Address, Parent: m.Address, Optional: optional})
	}
	p.add(Step{Action: ActFollow, Member: m.Address, Parent: parent.Address, Optional: optional})
}

// unfit returns the reason why m cannot follow parent with its current data, or "" if it can.
func (p *planner) unfit(m, parent *topology.Member) string {
	switch {
	case p.unfitParent(m, parent) != "":
		return p.unfitParent(m, parent)
	case p.Evidence.diverged(m):
		return m.Address + " has changes that the primary lacks, and needs a rejoin or a rebuild"
	case hasFixedTimeline(m) && m.Received.Timeline < parent.Received.Timeline:
		return "its recovery_target_timeline is not latest; a rejoin corrects that"
	case m.Received.Lacks(parent.Purged) != (topology.Distance{}):
		return parent.Address + " has already removed the log that is needed"
	}
	return ""
}

// unfitParent returns the reason why parent cannot be the upstream of m, or "" if it can. It does
// not consider m's data.
func (p *planner) unfitParent(m, parent *topology.Member) string {
	switch {
	case m == parent || slices.Contains(p.Snapshot.Ancestors(parent.Address), m):
		return "that would create a cycle"
	case !parent.Up():
		return parent.Address + " is not available"
	case top(p.Snapshot, parent) != p.Plan.Primary && parent.Group == nil:
		return parent.Address + " is neither the primary nor one of its replicas"
	case parent.Role == topology.Primary:
		return ""
	case parent.Binlog != nil && !(parent.Binlog.Enabled && parent.Binlog.LogsApplied):
		return parent.Address + " does not write replicated transactions to a binary log"
	case isCascadeStandby(parent):
		return parent.Address + " is a cascade standby, which cannot have replicas"
	case !parent.Replicating():
		return parent.Address + " is not replicating"
	case p.tainted(parent) != "":
		return p.tainted(parent)
	}
	return ""
}

// keepsCommits refuses to disconnect a replica that the primary needs to confirm commits, unless the
// request is forced.
func (p *planner) keepsCommits(m *topology.Member) {
	primary := p.Snapshot.Member(p.Plan.Primary)
	if primary == nil {
		return
	}
	acknowledges := func(r *topology.Member) bool {
		return r.Parent == primary.Address && r.Receiving() && primary.Sync.Admits(r)
	}
	if left := len(p.where(acknowledges)) - 1; acknowledges(m) && left < primary.Sync.Required {
		p.object("commits need %d of the synchronous replicas, and %d would remain without %s", primary.Sync.Required, left, m.Address)
	}
}

// orphans returns the replicas that need a new upstream: those that an operation has left
// detached, and those that follow a dead replica or a former primary.
func (c *Cluster) orphans() []*topology.Member {
	return c.where(func(m *topology.Member) bool {
		if !isReplica(m) || m.Group != nil || m.Address == c.State.Primary || c.Traits[m.Address].Downtime {
			return false
		}
		// A PostgreSQL standby retries by itself. A repair could only wait, and hold up other operations.
		if m.Kind == topology.PostgreSQL && m.Parent == c.State.Primary && linkState(m) == topology.Connecting {
			return false
		}
		parent := c.Snapshot.Member(m.Parent)
		if _, former := c.State.Former[m.Parent]; former || slices.Contains(c.State.Detached, m.Address) {
			return true
		}
		if m.Binlog != nil && linkState(m) == topology.Connecting && parent != nil && parent.Up() {
			return true // by default, the replica would wait a minute before trying to reconnect
		}
		if parent == nil || parent.Address == c.State.Primary || parent.Role != topology.Replica {
			return false
		}
		return linkState(m) != topology.Stopped && c.lost(parent) && !c.Traits[parent.Address].Downtime
	})
}

// awaitsWrites reports whether a primary is read-only although no operator asked for that.
func (c *Cluster) awaitsWrites(primary *topology.Member) bool {
	return !primary.Writable && (c.State.ReadOnly || c.restartedReadOnly(primary))
}

// restartedReadOnly reports whether a MySQL primary has restarted since it was last seen accepting
// writes.
func (c *Cluster) restartedReadOnly(primary *topology.Member) bool {
	was := c.Evidence.Serving
	return was != nil && primary.Binlog != nil && !primary.Writable && !was.Started.Equal(primary.Started)
}

func (p *planner) repair() {
	primary := p.runningPrimary()
	if primary == nil {
		return
	}
	if promoting := p.Cluster.State.Promoting; promoting != "" {
		p.object("an interrupted operation may have promoted %s", promoting)
	}
	obstacle, moves := "", false
	for _, m := range p.orphans() {
		parent := primary
		if detached := slices.Contains(p.Cluster.State.Detached, m.Address); !detached {
			chain := p.Snapshot.Ancestors(m.Address)
			if i := slices.IndexFunc(chain, func(a *topology.Member) bool { return p.unfit(m, a) == "" }); i >= 0 {
				parent = chain[i]
			}
		}
		if why := p.unfit(m, parent); why != "" {
			obstacle = m.Address + " cannot follow " + parent.Address + ": " + why
			p.risk("%s", obstacle)
			continue
		}
		p.need(topology.OpFollow, m)
		p.attach(m, parent, true)
		moves = moves || parent.Address != m.Parent
		p.Target, p.Request.Member = parent.Address, cmp.Or(m.Parent, m.Address)
	}
	if p.awaitsWrites(primary) {
		p.alone()
		for _, m := range p.Snapshot.Children(primary.Address) {
			if p.Evidence.diverged(m) {
				p.object("%s has changes that the primary lacks, which may be acknowledged commits", m.Address)
			}
		}
		if p.restartedReadOnly(primary) { // the restart may have turned off synchronous replication
			p.add(Step{Action: ActRestore, Member: primary.Address})
		}
		p.add(Step{Action: ActWritable, Member: primary.Address})
	}
	if len(p.Steps) == 0 {
		p.refuse("%s", cmp.Or(obstacle, "no replica has lost its upstream; move restarts a replica that an operator has stopped"))
	}
	p.NoLoss = true
	if moves {
		p.hook(AfterRepair)
		p.hook(AfterRecovery)
	}
}

func (p *planner) fence() {
	m := p.Snapshot.Member(p.Request.Member)
	if !isPrimary(m) {
		p.refuse("%s is not a running primary", m.Address)
		return
	}
	others := p.where(func(other *topology.Member) bool { return other != m && isPrimary(other) && other.Writable })
	if m.Address == p.Plan.Primary && len(others) == 0 {
		p.object("%s is the only primary, so all writes will fail until a repair", m.Address)
	}
	p.need(topology.OpFence, m)
	p.NoLoss = true
	p.add(Step{Action: ActFence, Member: m.Address})
}

// rejoin plans a rejoin or a rebuild.
func (p *planner) rejoin() {
	m, primary := p.Snapshot.Member(p.Request.Member), p.runningPrimary()
	if primary == nil {
		return
	}
	parent := p.Snapshot.Member(cmp.Or(p.Request.To, primary.Address))
	if m == primary {
		p.refuse("%s is the primary", m.Address)
	} else if why := p.unfitParent(m, parent); why != "" {
		p.refuse("%s cannot follow %s: %s", m.Address, parent.Address, why)
	}
	p.keepsCommits(m)
	former, wasPrimary := p.Cluster.State.Former[m.Address]
	_, foreign := p.Evidence.Foreign[m.Address]
	switch {
	case wasPrimary && former.NoLoss:
		p.NoLoss = m.Up() || m.Sync.Strict() || former.Fenced
	case m.Role == topology.Replica:
		p.NoLoss = !foreign && top(p.Snapshot, m) == primary.Address
	}
	// openGauss positions do not show divergence, so WAL positions are compared only if the two
	// servers are on different timelines.
	comparable := m.Received.GTIDs != nil || m.Received.Timeline != primary.Received.Timeline
	if m.Up() && !m.Writable && comparable && primary.Received.Contains(m.Received) {
		p.NoLoss = true
	}
	if !p.NoLoss {
		p.object("%s may have acknowledged commits that %s lacks, and they would be discarded; save them first", m.Address, primary.Address)
	}
	if isPrimary(m) && m.Writable && p.supports(topology.OpFence, m) {
		p.add(Step{Action: ActFence, Member: m.Address})
	}
	p.Target = parent.Address
	step := Step{Action: ActRejoin, Member: m.Address, Parent: parent.Address}
	switch {
	case p.Request.Operation == Rebuild:
		p.need(topology.OpRebuild, m)
		step.Action = ActRebuild
	case !p.supports(topology.OpRejoin, m) && m.Up() && p.supports(topology.OpFollow, m):
		step.Action = ActFollow
	default:
		p.need(topology.OpRejoin, m)
		step.Copy = p.Policy.Rebuild && p.NoLoss && p.supports(topology.OpRebuild, m)
		if former.NeedsRebuild && step.Copy {
			step.Action, step.Copy = ActRebuild, false
		} else if former.NeedsRebuild {
			p.object("an earlier rejoin of %s has shown that it needs a rebuild", m.Address)
		}
	}
	p.add(step)
}

func (p *planner) start() {
	m := p.Snapshot.Member(p.Request.Member)
	if m.Up() {
		p.refuse("%s is already running", m.Address)
	}
	if m.Role != topology.Replica && m.Role != topology.MainStandby && m.Address != p.Plan.Primary {
		p.object("%s may start as a second primary; rejoin starts it as a replica", m.Address)
	}
	if m.Address == p.Plan.Primary {
		p.alone()
	}
	p.need(topology.OpStart, m)
	p.NoLoss = true
	p.add(Step{Action: ActStart, Member: m.Address})
}

func (p *planner) stop() {
	m := p.Snapshot.Member(p.Request.Member)
	if m.Address == p.Plan.Primary {
		p.object("%s is the primary, so all writes will fail, or a failover will follow", m.Address)
	}
	if children := p.Snapshot.Children(m.Address); len(children) > 0 {
		p.risk("%s will lose the upstream", list(addresses(children)))
	}
	p.keepsCommits(m)
	p.need(topology.OpStop, m)
	p.NoLoss = true
	// Fence first, because a clean MySQL shutdown reports success for commits that are still waiting
	// for a replica.
	if isPrimary(m) && m.Binlog != nil && p.supports(topology.OpFence, m) {
		p.add(Step{Action: ActFence, Member: m.Address})
	}
	p.add(Step{Action: ActStop, Member: m.Address})
}
