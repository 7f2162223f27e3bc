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

	// Coordinates is the end of the new primary's binary log at its promotion, as file:offset.
	Coordinates string `json:"coordinates,omitempty"`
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
		p.Alternatives = nil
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
	if stuck := p.hindered(target) || isDelayed(target); stuck && p.Request.Operation == Failover && p.salvages(target) {
		p.add(Step{Action: ActSalvage, Member: target.Address})
	}
	if source := p.source(target, f.Positions); source != nil {
		has = f.Positions[source.Address]
		if p.salvages(source) { // a MySQL replica forwards only the transactions that it has applied
			p.add(Step{Action: ActSalvage, Member: source.Address})
		} else if source.Binlog != nil {
			p.add(Step{Action: ActApply, Member: source.Address, Parent: source.Address, Position: has})
		}
		p.add(Step{Action: ActFollow, Member: target.Address, Parent: source.Address})
		p.add(Step{Action: ActApply, Member: target.Address, Parent: source.Address, Position: has})
		p.add(Step{Action: ActDetach, Member: target.Address, Parent: source.Address, Position: has})
	}
	p.judge(old, has, f)
	p.judgeRestart(old, f)
	p.judgeEvents(old, target)
	p.add(Step{Action: ActPromote, Member: target.Address, Position: has})
	p.regroup(old, target, p.where(func(m *topology.Member) bool { _, detached := f.Positions[m.Address]; return detached }), has, f.Positions)
	if p.Request.Operation == Switchover {
		p.hook(AfterSwitchover)
		return
	}
	p.hook(AfterFailover)
	p.hook(AfterRecovery)
	if !f.Fenced {
		p.fenceAfterwards(old)
	}
}

// judge decides whether a member at the given position may replace the old primary, and which
// commits would be lost.
func (p *planner) judge(old *topology.Member, has topology.Position, f findings) {
	ahead := p.where(func(m *topology.Member) bool {
		theirs := p.Evidence.own(m.Address, f.Positions[m.Address])
		return !f.forecast && !f.Positions[m.Address].IsZero() && !theirs.IsZero() && !has.Contains(theirs)
	})
	complete := true
	for _, m := range ahead {
		if p.withholds(m) == "" {
			complete = false
			p.objectAhead(m, has, f, "their histories differ or it has purged its log")
		}
	}
	if !f.Final.IsZero() {
		p.NoLoss = has.Contains(f.Final)
		if !p.NoLoss {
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
	covered := func(m *topology.Member) bool { return detached(m) && !slices.Contains(ahead, m) }
	uncovered := p.acknowledgers(old, covered)
	doubtful := p.acknowledgers(old, func(m *topology.Member) bool { return covered(m) && !p.mayHaveLostLog(m) })
	floor := p.Evidence.Floor
	switch required := p.Evidence.Sync.Required; {
	case len(attached) >= required && !f.Fenced:
		p.object("acknowledged commits may be lost, and %s could acknowledge more: cannot detach %s", old.Address, list(attached))
	case len(attached) >= required:
		p.object("acknowledged commits may be lost: cannot read the position of %s", list(attached))
	case len(uncovered) >= required:
		for _, m := range ahead {
			if why := p.withholds(m); why != "" && slices.Contains(uncovered, m.Address) {
				p.objectAhead(m, has, f, why)
			}
		}
	case len(doubtful) >= required:
		p.object("acknowledged commits may be lost: %s restarted or is unreachable, and a restart can discard relay logs", list(doubtful))
	case !f.forecast && !floor.IsZero() && !has.Contains(floor):
		p.object("acknowledged commits may be lost: %s lacks %v that an earlier poll saw", p.Target, has.Lacks(floor))
	default:
		p.NoLoss = complete
	}
}

// objectAhead objects because a replica has changes that the target cannot get.
func (p *planner) objectAhead(m *topology.Member, has topology.Position, f findings, why string) {
	p.object("%s has received %v that %s cannot get from it, because %s; start the old primary, or force a failover to one of the two",
		m.Address, has.Lacks(p.Evidence.own(m.Address, f.Positions[m.Address])), p.Target, why)
}

// judgeUnproven assesses a failover when the old primary may acknowledge commits without waiting
// for its replicas.
func (p *planner) judgeUnproven(old *topology.Member, has topology.Position, f findings, why string) {
	switch {
	case f.Fenced:
	case p.Policy.AllowUnfenced:
		p.risk("%s is not fenced and may still accept writes", old.Address)
	default:
		fence := "ssh or a fence hook"
		if old.Binlog != nil {
			fence = "a fence hook"
		}
		p.object("%s cannot be fenced and could still acknowledge commits, because %s; configure %s, or set allowUnfenced", old.Address, why, fence)
	}
	p.risk("the last commits of %s may be lost, because %s", old.Address, why)
	if !f.forecast {
		p.limitLoss(old, has, f)
	}
}

// choose selects the best replica with a known position as the promotion target. It refuses the
// request if no replica qualifies.
func (p *planner) choose(old *topology.Member, positions map[string]topology.Position) *topology.Member {
	var candidates []*topology.Member
	var reasons []string
	way := ""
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
		if unable == "" && unwanted != "" {
			way = "; to promote one regardless, name it with --to and add --force"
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
		p.refuse("no replica can be promoted (%s)%s", cmp.Or(strings.Join(reasons, "; "), "there is none"), way)
		return nil
	}
	ranks := map[*topology.Member][]int{}
	for _, m := range candidates {
		ranks[m] = p.rank(old, m, positions)
	}
	slices.SortStableFunc(candidates, func(a, b *topology.Member) int { return slices.Compare(ranks[a], ranks[b]) })
	best := ranks[candidates[0]]
	p.Target, p.Alternatives = candidates[0].Address, nil
	p.Verdicts = append(p.Verdicts, Verdict{p.Target, "chosen"})
	for _, m := range candidates[1:] {
		p.Verdicts = append(p.Verdicts, Verdict{m.Address, strings.TrimSuffix("eligible, but "+m.Hindrance, ", but ")})
		if last := len(best) - 1; p.Request.Operation == Failover && slices.Equal(ranks[m][:last], best[:last]) {
			p.Alternatives = append(p.Alternatives, m.Address)
		}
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
	case hasSeveralSources(m):
		return "it has several sources"
	case m.Binlog != nil && m.Binlog.NoSemiSync && p.serving(old).Sync.Required > 0:
		return "it lacks the semi-sync plugin for sources"
	case m.Sync.Fixed && m.Sync.Required < p.serving(old).Sync.Required:
		return "its command line sets a synchronous_standby_names that requires fewer standbys"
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
	}
	return cmp.Or(p.misplaced(old, m), p.tainted(m))
}

// tainted returns the reason why other members must not replicate m's data, or "" if that is safe.
func (p *planner) tainted(m *topology.Member) string {
	_, foreign := p.Evidence.Foreign[m.Address]
	switch {
	case hasSeveralSources(m):
		return "it has several sources"
	case foreign:
		return "it has changes that the primary never had"
	case m.Binlog != nil && m.Binlog.Filtered:
		return "it has replication filters"
	case m.Upstream != nil && m.Upstream.Delay > 0:
		return "it is a delayed replica"
	}
	return ""
}

// rank returns a sort key for candidate m. The candidate with the lowest key is the best. Only the last
// element depends on which streaming replica happens to have received the most.
func (p *planner) rank(old, m *topology.Member, positions map[string]topology.Position) []int {
	const lagging = 10 * time.Second
	has := positions[m.Address]
	if source := p.source(m, positions); source != nil {
		has = positions[source.Address]
	}
	var incomplete, behind, stranded int
	var followers []*topology.Member
	for _, other := range p.where(func(other *topology.Member) bool { _, detached := positions[other.Address]; return detached }) {
		position := positions[other.Address]
		if theirs := p.Evidence.own(other.Address, position); !theirs.IsZero() {
			incomplete += count(!has.Contains(theirs))
			behind += count(!positions[m.Address].Contains(theirs))
		}
		if other != m && p.fateOf(other, m, position, caughtUp(position, has)).stranded == "" {
			followers = append(followers, other)
		}
		purged := position.Lacks(m.Purged) != (topology.Distance{})
		stranded += count(purged || slices.Compare(release(m), release(other)) > 0)
	}
	rule := p.inherited(old, m)
	blocked := p.Request.Operation == Failover && waits(rule) && p.acknowledging(rule, m, followers) < rule.Required
	return []int{
		incomplete, count(p.hindered(m)), count(blocked), p.Traits[m.Address].Promotion.rank(), stranded,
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
// nil. A delayed or hindered replica is used only if it has more than all others.
func (p *planner) source(target *topology.Member, positions map[string]topology.Position) *topology.Member {
	var best *topology.Member
	has := positions[target.Address]
	for _, slow := range []bool{false, true} {
		for _, m := range p.where(func(m *topology.Member) bool { return isReplica(m) && (isDelayed(m) || m.Hindrance != "") == slow }) {
			purged := positions[target.Address].Lacks(m.Purged).Transactions > 0
			if p.withholds(m) == "" && !purged && positions[m.Address].Compare(has) == topology.Ahead {
				best, has = m, positions[m.Address]
			}
		}
	}
	return best
}

// reattach returns the steps that point the detached replicas at the target, and those replicas. It
// adds the steps that must precede them.
func (p *planner) reattach(target *topology.Member, replicas []*topology.Member, has topology.Position,
	positions map[string]topology.Position) (steps []Step, followers []*topology.Member) {
	for _, m := range slices.DeleteFunc(replicas, func(m *topology.Member) bool { return m == target }) {
		position := positions[m.Address]
		if p.Request.Operation == Switchover && m.Receiving() { // both positions are estimates
			position = has
		}
		fate := p.fateOf(m, target, position, has)
		if fate.stranded != "" {
			p.risk("%s stays detached, because %s", m.Address, fate.stranded)
			continue
		}
		if fate.discard {
			p.add(Step{Action: ActDiscard, Member: m.Address, Optional: true})
		}
		if holdsReplay(m) {
			p.risk(receivesLater, m.Address, target.Address)
		} else if p.Evidence.failing(m) {
			p.risk("%s could not replicate from %s, and may not be able to follow %s either", m.Address, m.Parent, target.Address)
		}
		steps, followers = append(steps, Step{Action: ActFollow, Member: m.Address, Parent: target.Address, Optional: true}), append(followers, m)
	}
	return steps, followers
}

// regroup adds the steps that attach the replicas and, after a switchover, the old primary. The target
// will have the position has.
func (p *planner) regroup(old, target *topology.Member, replicas []*topology.Member, has topology.Position, positions map[string]topology.Position) {
	rule := p.inherited(old, target)
	steps, followers := p.reattach(target, replicas, has, positions)
	// After the promotion, the target's cascade standbys need another standby to follow. If none is
	// left, they must become ordinary standbys.
	if len(steps) == 0 && p.Request.Operation == Failover {
		for _, m := range p.where(func(m *topology.Member) bool { return m.Parent == target.Address && isCascadeStandby(m) }) {
			steps = append(steps, Step{Action: ActFollow, Member: m.Address, Parent: target.Address, Optional: true})
		}
	}
	// With strict synchronous replication, writes can be enabled before the replicas are attached,
	// because commits will wait for them.
	if writable := (Step{Action: ActWritable, Member: target.Address}); p.leavesReadOnly(p.Request, target) {
		p.addAll(steps)
		p.note("%s stays read-only until a hook or an operator allows writes, because manualWrites is set", target.Address)
	} else if rule.Strict() || rule.Required == 0 {
		p.addAll(append(steps, writable))
	} else {
		p.addAll(steps)
		p.add(writable)
	}
	available := p.acknowledging(rule, target, followers)
	if addsNames(rule) { // cascade standbys that become ordinary standbys are added to the names too
		available = max(available, len(steps)-len(followers))
	}
	if p.Request.Operation == Switchover && p.demote(old, target) {
		available += count(addsNames(rule) || rule.Admits(&topology.Member{Name: cmp.Or(p.Cluster.State.Names[old.Address], old.Name)}))
	}
	if available < rule.Required && waits(rule) {
		p.CommitsBlocked = true
		blocked := fmt.Sprintf("commits on %s will be blocked: they need %d of the synchronous replicas, and %d will follow it",
			target.Address, rule.Required, available)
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
	if slices.ContainsFunc(old.Sources, func(u topology.Upstream) bool { return u.State == topology.Streaming }) {
		p.note("replication will no longer form a ring: %s becomes an ordinary replica of %s", old.Address, target.Address)
	}
	step.Together = true // the new primary's first commit may need this replica's acknowledgement
	p.add(step)
	return true
}
