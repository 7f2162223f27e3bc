// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"slices"

	"github.com/gausskit/gausskit/ha/topology"
)

// primary returns the recorded primary, or refuses the request.
func (p *planner) primary() *topology.Member {
	m := p.Snapshot.Member(p.Plan.Primary)
	if m == nil {
		p.refuse("it is not known which member is the primary; exactly one member must be writable, with the others below it")
	}
	return m
}

// runningPrimary returns the recorded primary if it is up, or refuses the request.
func (p *planner) runningPrimary() *topology.Member {
	m := p.primary()
	if m != nil && !isPrimary(m) {
		p.refuse("the primary %s is not available", m.Address)
		return nil
	}
	return m
}

// alone checks that only the recorded primary can accept writes. If another member might, the
// request is refused unless it is forced.
func (p *planner) alone() {
	for _, m := range p.where(func(m *topology.Member) bool { return m.Address != p.Plan.Primary }) {
		_, former := p.Cluster.State.Former[m.Address]
		if m.Address == p.Cluster.State.Promoting && m.Address != p.Request.To {
			p.object("an interrupted operation may have promoted %s", m.Address)
		} else if isPrimary(m) && (m.Writable || !former) {
			p.object("%s is also a primary; fence it first", m.Address)
		}
	}
}

// roots returns the replicas that a failover must detach: the old primary's direct replicas, and
// any cascading replicas whose upstream is unavailable.
func (c *Cluster) roots(old *topology.Member) []*topology.Member {
	return c.where(func(m *topology.Member) bool {
		below := slices.Contains(c.Snapshot.Ancestors(m.Address), old)
		// A catch-up that was interrupted leaves one detached replica following another.
		direct := m.Parent == old.Address || slices.Contains(c.State.Detached, m.Address)
		return isReplica(m) && below && (direct || !isReplica(c.Snapshot.Member(m.Parent)))
	})
}

// lost reports whether a member is down and its replicas confirm that. Replicas that an operator has
// stopped are ignored. If any replica is still receiving from the member, the result is false.
func (c *Cluster) lost(m *topology.Member) bool {
	agreed := false
	for _, r := range c.Snapshot.Children(m.Address) {
		if !r.Up() || cannotConfirm(r) {
			continue
		}
		state := linkState(r)
		if r.Receiving() || state == "" {
			return false
		}
		agreed = agreed || state != topology.Stopped || slices.Contains(c.State.Detached, r.Address)
	}
	return m.Down() && agreed
}

func (p *planner) failover() {
	old := p.primary()
	switch {
	case old == nil:
		return
	case old.Up():
		p.object("the primary %s is running; a switchover replaces it without risk", old.Address)
	case !old.Down():
		p.object("the primary %s may be running (%s)", old.Address, old.Error)
	case len(p.roots(old)) > 0 && !p.lost(old):
		p.object("the primary %s is unreachable from this monitor, but its replicas have not lost it; a replica that was stopped by hand cannot confirm a failure", old.Address)
	}
	p.alone()
	p.hook(BeforeFailover)
	outvoted := p.unproven() == "" && !p.Request.Force
	fenceHook := slices.Contains(p.Policy.Hooks, FenceHost)
	optional := p.Request.Force || p.Policy.AllowUnfenced
	var expected findings
	switch {
	case isPrimary(old) && p.supports(topology.OpFence, old):
		p.add(Step{Action: ActFence, Member: old.Address, Optional: true})
		expected.Fenced = true
	case !outvoted && (fenceHook || p.stopsOnHost(old)):
		p.add(Step{Action: ActFenceHost, Member: old.Address, Optional: optional})
		p.judgeHostFence(old, optional)
		expected.Fenced = true
	}
	p.detachAndElect(old, expected)
}

// stopsOnHost reports whether the driver can stop an unresponsive server. The MySQL driver cannot,
// because it stops servers through SQL.
func (c *Cluster) stopsOnHost(m *topology.Member) bool {
	return m.Kind != topology.MySQL && m.Kind != topology.MariaDB && c.supports(topology.OpStop, m)
}

// detachAndElect adds the steps that detach the replicas, and predicts which replica will be
// elected.
func (p *planner) detachAndElect(old *topology.Member, expected findings) {
	var steps []Step
	roots := p.roots(old)
	detachable := func(m *topology.Member) bool { return p.supports(topology.OpDetach, m) }
	for _, m := range roots {
		if !detachable(m) && slices.ContainsFunc(roots, detachable) {
			p.risk("%s keeps following %s, because the driver cannot detach it", m.Address, m.Parent)
			continue
		}
		p.need(topology.OpDetach, m)
		steps = append(steps, Step{Action: ActDetach, Member: m.Address, Parent: m.Parent, Optional: true})
		if old.Up() && m.Receiving() && m.Parent == old.Address { // the replica is still catching up
			put(&expected.Positions, m.Address, old.Received)
		} else {
			put(&expected.Positions, m.Address, m.Received)
		}
	}
	p.addAll(steps)
	p.add(Step{Action: ActElect})
	expected.forecast = old.Up()
	p.elect(old, expected)
}

func (p *planner) verify() {
	old := p.primary()
	if old == nil {
		return
	}
	if _, ok := p.Operator.(topology.Reconnector); !ok {
		p.refuse("the %s driver cannot make a replica reconnect", p.Snapshot.Kind)
	}
	var steps []Step
	for _, m := range p.Snapshot.Children(old.Address) {
		if m.Receiving() {
			steps = append(steps, Step{Action: ActReconnect, Member: m.Address, Parent: old.Address})
		}
	}
	if len(steps) == 0 || !old.Down() {
		p.refuse("no replica disagrees with this monitor about %s", old.Address)
	}
	p.NoLoss = true
	p.addAll(steps)
}

func (p *planner) switchover() {
	old := p.runningPrimary()
	if old == nil {
		return
	}
	p.alone()
	streaming := map[string]topology.Position{}
	for _, m := range p.roots(old) {
		if m.Parent == old.Address && m.Replicating() {
			streaming[m.Address] = old.Received
		}
	}
	target := p.choose(old, streaming)
	if target == nil {
		return
	}
	p.Request.To = target.Address
	if target.Hindrance != "" {
		p.object("%s cannot take over at once: %s", target.Address, target.Hindrance)
	}
	catchUp := Step{Action: ActCatchUp, Member: target.Address, Parent: old.Address}
	p.hook(BeforeSwitchover)
	p.add(catchUp)
	if _, own := p.Operator.(topology.Switcher); own {
		p.need(topology.OpPromote, target)
		p.add(Step{Action: ActSwitchover, Member: target.Address, Parent: old.Address})
		p.NoLoss = true
		p.regroup(old, target, p.roots(old), old.Received, nil)
		p.hook(AfterSwitchover)
		return
	}
	p.need(topology.OpSetReadOnly, old)
	p.need(topology.OpFence, old)
	// A fence can disconnect the replicas, so the target catches up first. Privileged users can write
	// until the primary is fenced, so the target's position is checked again afterwards.
	p.add(Step{Action: ActReadOnly, Member: old.Address})
	p.add(catchUp)
	p.add(Step{Action: ActFence, Member: old.Address})
	p.add(catchUp)
	if !p.supports(topology.OpFollow, old) && p.supports(topology.OpStop, old) {
		p.add(Step{Action: ActStop, Member: old.Address}) // after a clean stop, the old primary needs no rewind
	}
	p.detachAndElect(old, findings{Fenced: true, Final: old.Received})
}
