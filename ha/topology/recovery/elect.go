// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// findings holds the results of the steps that run before a new primary is elected.
type findings struct {
	// Positions has the final position of each replica that is detached.
	Positions map[string]topology.Position `json:"positions,omitempty"`
	Fenced    bool                         `json:"fenced,omitempty"`
	// Final is the old primary's position after it was fenced, if it could be read.
	Final topology.Position `json:"final,omitzero"`

	// Skipped is the error of the last optional step that failed.
	Skipped string `json:"skipped,omitempty"`

	forecast bool // the primary is still writing, so the positions are estimates
}

// conclude elects the new primary and returns the plan with the remaining steps added.
func (c *Cluster) conclude(begun Plan, f findings) Plan {
	p := &planner{Cluster: c, Plan: Plan{Request: begun.Request, Primary: begun.Primary}}
	if old := p.primary(); old != nil {
		p.alone()
		p.elect(old, f)
	}
	return p.finish()
}

// elect chooses the new primary among the detached replicas, and adds the remaining steps.
func (p *planner) elect(old *topology.Member, f findings) {
	target := p.choose(old, f.Positions)
	if target == nil {
		return
	}
	has := f.Positions[target.Address]
	if source := p.source(target, f.Positions); source != nil {
		has = f.Positions[source.Address]
		if source.Binlog != nil { // a MySQL replica forwards only the transactions that it has applied
			p.add(Step{Action: ActApply, Member: source.Address, Parent: source.Address, Position: has})
		}
		p.add(Step{Action: ActFollow, Member: target.Address, Parent: source.Address})
		p.add(Step{Action: ActApply, Member: target.Address, Parent: source.Address, Position: has})
		p.add(Step{Action: ActDetach, Member: target.Address, Parent: source.Address, Position: has})
	}
	p.judge(old, has, f)
	p.add(Step{Action: ActPromote, Member: target.Address, Position: has})
	p.regroup(old, target, p.where(func(m *topology.Member) bool { _, detached := f.Positions[m.Address]; return detached }))
	if p.Request.Operation == Switchover {
		p.hook(AfterSwitchover)
		return
	}
	p.hook(AfterFailover)
	p.hook(AfterRecovery)
	if !f.Fenced && slices.Contains(p.Policy.Hooks, FenceHost) { // the old primary could still serve stale reads
		p.add(Step{Action: ActFenceHost, Member: old.Address, Optional: true})
	}
}

// judge decides whether a member at the given position may replace the old primary, and which
// commits would be lost.
func (p *planner) judge(old *topology.Member, has topology.Position, f findings) {
	complete := true
	for _, m := range p.where(func(m *topology.Member) bool { return !f.Positions[m.Address].IsZero() }) {
		if theirs := p.Evidence.own(m.Address, f.Positions[m.Address]); !f.forecast && !theirs.IsZero() && !has.Contains(theirs) {
			complete = false
			p.object("%s has received %v that %s cannot get from it", m.Address, has.Lacks(theirs), p.Target)
		}
	}
	if !f.Final.IsZero() {
		if p.NoLoss = has.Contains(f.Final); !p.NoLoss {
			p.refuse("%s lacks %v of the fenced primary", p.Target, has.Lacks(f.Final))
		}
		return
	}
	if why := p.unproven(); why != "" {
		p.judgeUnproven(old, has, f, why)
		return
	}
	detached := func(m *topology.Member) bool { return !f.Positions[m.Address].IsZero() }
	attached := p.acknowledgers(old, detached)
	doubtful := p.acknowledgers(old, func(m *topology.Member) bool { return detached(m) && !p.mayHaveLostLog(m) })
	floor := p.Evidence.Floor
	switch required := p.Evidence.Sync.Required; {
	case len(attached) >= required && !f.Fenced:
		p.object("acknowledged commits may be lost, and %s could acknowledge more: cannot detach %s", old.Address, list(attached))
	case len(attached) >= required:
		p.object("acknowledged commits may be lost: cannot read the position of %s", list(attached))
	case len(doubtful) >= required:
		p.object("acknowledged commits may be lost: %s restarted or is unreachable, and a restart can discard relay logs", list(doubtful))
	case !f.forecast && !floor.IsZero() && !has.Contains(floor):
		p.object("acknowledged commits may be lost: %s lacks %v that an earlier poll saw", p.Target, has.Lacks(floor))
	default:
		p.NoLoss = complete
	}
	if old.Binlog != nil && old.Binlog.WritableAtStart {
		p.risk("%s accepts writes after a restart, until the monitor fences it", old.Address)
	}
}

// judgeUnproven assesses a failover when the old primary may acknowledge commits without waiting
// for its replicas.
func (p *planner) judgeUnproven(old *topology.Member, has topology.Position, f findings, why string) {
	switch {
	case f.Fenced:
	case p.Policy.AllowUnfenced:
		p.risk("%s is not fenced and may still accept writes", old.Address)
	default:
		p.object("%s cannot be fenced and could still acknowledge commits, because %s", old.Address, why)
	}
	p.risk("the last commits of %s may be lost, because %s", old.Address, why)
	if lacks := has.Lacks(old.Received); lacks != (topology.Distance{}) && !f.forecast {
		p.risk("%s lacks at least %v of %s", p.Target, lacks, old.Address)
	}
}

// choose selects the best replica with a known position as the promotion target. It refuses the
// request if no replica qualifies.
func (p *planner) choose(old *topology.Member, positions map[string]topology.Position) *topology.Member {
	var candidates []*topology.Member
	var reasons []string
	p.Verdicts = nil
	for _, m := range p.where(func(m *topology.Member) bool { return m != old }) {
		unable, unwanted := p.unable(old, m, positions), p.unwanted(old, m)
		requested := m.Address == p.Request.To
		switch {
		case requested && unable != "":
			p.refuse("cannot promote %s: %s", m.Address, unable)
		case requested && unwanted != "":
			p.object("%s should not be promoted: %s", m.Address, unwanted)
			unwanted = ""
		}
		if reason := cmp.Or(unable, unwanted); reason != "" {
			p.Verdicts = append(p.Verdicts, Verdict{m.Address, reason})
			reasons = append(reasons, m.Address+": "+reason)
		} else if requested || p.Request.To == "" {
			candidates = append(candidates, m)
		}
	}
	if p.Request.To == old.Address {
		p.refuse("%s is the current primary", old.Address)
	}
	if len(candidates) == 0 {
		p.refuse("no replica can be promoted (%s)", cmp.Or(strings.Join(reasons, "; "), "there is none"))
		return nil
	}
	slices.SortStableFunc(candidates, func(a, b *topology.Member) int {
		return slices.Compare(p.rank(old, a, positions), p.rank(old, b, positions))
	})
	p.Target = candidates[0].Address
	p.Verdicts = append(p.Verdicts, Verdict{p.Target, "chosen"})
	for _, m := range candidates[1:] {
		p.Verdicts = append(p.Verdicts, Verdict{m.Address, "eligible"})
	}
	return candidates[0]
}

// unable returns the reason why m cannot be promoted, or "" if it can.
func (p *planner) unable(old, m *topology.Member, positions map[string]topology.Position) string {
	switch {
	case !m.Up():
		return "it is not available (" + string(m.Failure) + ")"
	case m.Role != topology.Replica:
		return "it is not a replica"
	case positions[m.Address].IsZero() && m.Parent != old.Address:
		return "it does not follow the primary directly"
	case positions[m.Address].IsZero() && p.Request.Operation == Switchover:
		return "it is not replicating"
	case positions[m.Address].IsZero():
		return "it was not detached"
	case m.Upstream != nil && m.Upstream.ApplyError != "":
		return "it cannot apply changes: " + m.Upstream.ApplyError
	case m.Binlog != nil && !(m.Binlog.Enabled && m.Binlog.LogsApplied):
		return "it does not write replicated transactions to a binary log"
	case m.Binlog != nil && !m.Binlog.UsesGTID:
		return "it does not replicate by GTID"
	case !p.supports(topology.OpPromote, m):
		return "the driver cannot promote it without ssh"
	}
	return ""
}

// unwanted returns the reason why promoting a member requires Force, or "" if it does not.
func (p *planner) unwanted(old, m *topology.Member) string {
	traits := p.Traits[m.Address]
	switch {
	case traits.Promotion == Never:
		return "its promotion rule is never"
	case traits.Downtime:
		return "it is in downtime"
	case p.Policy.SameZone && p.Request.Operation == Failover && traits.Zone != p.Traits[old.Address].Zone:
		return "it is in another zone"
	}
	return p.tainted(m)
}

// tainted returns the reason why other members must not replicate m's data, or "" if that is safe.
func (p *planner) tainted(m *topology.Member) string {
	_, foreign := p.Evidence.Foreign[m.Address]
	switch {
	case foreign:
		return "it has changes that the primary never had"
	case m.Binlog != nil && m.Binlog.Filtered:
		return "it has replication filters"
	case m.Upstream != nil && m.Upstream.Delay > 0:
		return "it is a delayed replica"
	}
	return ""
}

// rank returns a sort key for candidate m. The candidate with the lowest key is the best.
func (p *planner) rank(old, m *topology.Member, positions map[string]topology.Position) []int {
	const lagging = 10 * time.Second
	has := positions[m.Address]
	if source := p.source(m, positions); source != nil {
		has = positions[source.Address]
	}
	var incomplete, behind, stranded int
	for address, position := range positions {
		if theirs := p.Evidence.own(address, position); !theirs.IsZero() {
			incomplete += count(!has.Contains(theirs))
			behind += count(!positions[m.Address].Contains(theirs))
		}
		other := p.Snapshot.Member(address)
		purged := position.Lacks(m.Purged) != (topology.Distance{})
		stranded += count(purged || slices.Compare(release(m), release(other)) > 0)
	}
	return []int{
		incomplete, p.Traits[m.Address].Promotion.rank(), stranded,
		count(m.Upstream != nil && m.Upstream.Lag > lagging),
		count(p.Traits[m.Address].Zone != p.Traits[old.Address].Zone), behind,
	}
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}

// release returns the major and minor version of a MySQL or MariaDB server. The version matters
// because a replica must not be older than its source. With physical replication, all members have
// the same major version.
func release(m *topology.Member) []int {
	var numbers []int
	if parts := strings.Split(m.Version, "."); m.Binlog != nil && len(parts) >= 2 {
		for _, part := range parts[:2] {
			n, _ := strconv.Atoi(part) // an unparsable version component counts as 0
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// source returns the most advanced replica from which the target can fetch its missing changes, or
// nil.
func (p *planner) source(target *topology.Member, positions map[string]topology.Position) *topology.Member {
	var best *topology.Member
	has := positions[target.Address]
	for _, m := range p.where(func(m *topology.Member) bool { return isReplica(m) && !positions[m.Address].IsZero() }) {
		_, foreign := p.Evidence.Foreign[m.Address]
		relays := m.Binlog == nil || (m.Binlog.Enabled && m.Binlog.LogsApplied && p.tainted(m) == "")
		if !foreign && relays && positions[m.Address].Compare(has) == topology.Ahead {
			best, has = m, positions[m.Address]
		}
	}
	return best
}

// regroup adds the steps that attach the replicas and, after a switchover, the old primary.
func (p *planner) regroup(old, target *topology.Member, replicas []*topology.Member) {
	rule := p.serving(old).Sync
	var steps []Step
	serving := p.Snapshot.Children(target.Address)
	for _, m := range replicas {
		if _, foreign := p.Evidence.Foreign[m.Address]; foreign && m != target {
			p.risk("%s stays detached, because it has changes that the primary never had", m.Address)
		} else if m != target {
			steps = append(steps, Step{Action: ActFollow, Member: m.Address, Parent: target.Address, Optional: true})
			serving = append(serving, m)
		}
	}
	// After the promotion, the target's cascade standbys need another standby to follow. If none is
	// left, they must become ordinary standbys.
	if len(steps) == 0 && p.Request.Operation == Failover {
		for _, m := range p.where(func(m *topology.Member) bool { return m.Parent == target.Address && isCascadeStandby(m) }) {
			steps = append(steps, Step{Action: ActFollow, Member: m.Address, Parent: target.Address, Optional: true})
		}
	}
	// With strict synchronous replication, writes can be enabled before the replicas are attached,
	// because commits will wait for them.
	if writable := (Step{Action: ActWritable, Member: target.Address}); rule.Strict() || rule.Required == 0 {
		p.addAll(append(steps, writable))
	} else {
		p.addAll(steps)
		p.add(writable)
	}
	available := len(slices.DeleteFunc(serving, func(m *topology.Member) bool { return !m.Up() || !rule.Admits(m) }))
	if len(rule.Names) > 0 { // the promotion adds the replicas' names if too few of them are listed
		available = max(available, len(steps))
	}
	if p.Request.Operation == Switchover && p.demote(old, target) {
		available += count(rule.Admits(&topology.Member{Name: cmp.Or(p.Cluster.State.Names[old.Address], old.Name)}))
	}
	if available < rule.Required && rule.Strict() {
		blocked := fmt.Sprintf("commits on %s will be blocked: they need %d of the synchronous replicas, and %d will follow it", target.Address, rule.Required, available)
		if p.Request.Operation == Switchover {
			p.object("%s", blocked)
		} else {
			p.risk("%s", blocked)
		}
	}
}

// demote adds the step that turns the old primary into a replica, and reports whether the old
// primary will follow the target.
func (p *planner) demote(old, target *topology.Member) (follows bool) {
	step := Step{Member: old.Address, Parent: target.Address, Optional: true}
	switch _, own := p.Operator.(topology.Switcher); {
	case own:
		return true
	case p.supports(topology.OpRejoin, old):
		step.Action = ActRejoin
	case p.supports(topology.OpFollow, old):
		step.Action = ActFollow
	default:
		p.risk("%s stays fenced: turning it into a replica needs ssh, or must be done by hand", old.Address)
		return false
	}
	step.Together = true // the new primary's first commit may need this replica's acknowledgement
	p.add(step)
	return true
}
