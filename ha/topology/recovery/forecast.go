// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
)

// Rehearse returns the plan that an automatic failover would follow if the primary died now. It runs
// the planner of a real failover on the cluster as the monitor would then see it.
func (c *Cluster) Rehearse() Plan {
	dead := *c
	dead.Snapshot.Members = slices.Clone(c.Snapshot.Members)
	old := dead.Snapshot.Member(c.State.Primary)
	running := old != nil && old.Up()
	if running {
		old.Failure = topology.Refused
		if !old.Received.Contains(c.Evidence.Floor) {
			dead.Evidence.Floor = topology.Position{}
		}
	}
	for _, m := range dead.Snapshot.Children(c.State.Primary) {
		if !m.Receiving() {
			continue
		}
		if running && c.keepsUp(m, old) {
			m.Received = caughtUp(m.Received, old.Received)
		}
		link := *m.Upstream
		link.State, m.Upstream = topology.Connecting, &link
	}
	plan := dead.Plan(Request{Operation: Failover})
	if running && plan.Refusal == "" {
		c.foresee(&plan, old)
	}
	return plan
}

// keepsUp reports whether a streaming replica lacks only changes in transit. Members are not read at
// the same instant, so a busy cluster always shows such a gap.
func (c *Cluster) keepsUp(m, primary *topology.Member) bool {
	e := &c.Evidence
	if m.Received.IsZero() { // without GTID positioning, the position is known once the relay log is applied
		return m.Binlog != nil && m.Upstream.Applying && !isDelayed(m) && m.Hindrance == ""
	}
	age := e.age(m.Received)
	return (age == 0 && e.Seen.After(e.Since)) || c.Policy.MaxLoss.exceeded(m.Received.Lacks(primary.Received), age) == ""
}

func caughtUp(replica, primary topology.Position) topology.Position {
	if replica.GTIDs == nil || primary.GTIDs == nil {
		return primary
	}
	return topology.Position{GTIDs: new(replica.GTIDs.Union(*primary.GTIDs))}
}

// foresee adds what depends on the moment of the failure to a plan that assumes level replicas.
func (c *Cluster) foresee(plan *Plan, old *topology.Member) {
	doubt := func(format string, args ...any) { plan.Doubts = with(plan.Doubts, fmt.Sprintf(format, args...)) }
	rule, target := c.Evidence.Sync, c.Snapshot.Member(plan.Target)
	usable := func(m *topology.Member) bool { return isReplica(m) && (!m.Receiving() || c.withholds(m) == "") }
	exposed := plan.NoLoss && len(c.acknowledgers(old, usable)) >= rule.Required
	for _, m := range c.Snapshot.Children(old.Address) {
		switch why := c.withholds(m); {
		case !m.Receiving() || m == target:
		case why != "" && exposed && rule.Admits(m):
			doubt("it is refused if only %s has the last commits, because %s; stop that replica from acknowledging commits", m.Address, why)
		case why != "":
		case isDelayed(m) && rule.Admits(m):
			doubt("if only %s has the last commits, it must first apply everything that it delays; stop that replica from acknowledging commits", m.Address)
		case isDelayed(m):
			plan.Notes = append(plan.Notes, fmt.Sprintf("if only %s has the last commits, it first applies everything that it delays", m.Address))
		case m.Hindrance != "" && c.salvages(m):
			plan.Notes = append(plan.Notes, fmt.Sprintf("if only %s has the last commits, its clients are disconnected, because %s", m.Address, m.Hindrance))
		}
	}
	if target.Hindrance != "" {
		doubt("%s is the best candidate, but %s", target.Address, target.Hindrance)
	}
	if c.Evidence.failing(target) {
		doubt("%s is the best candidate, but its replication is failing, so it may be unable to catch up", target.Address)
	}
	if len(target.MissingRecoveryRights) > 0 {
		doubt("it fails unless you run %s", strings.Join(target.MissingRecoveryRights, "; "))
	}
}

// Forecast returns the result of [Cluster.Rehearse] as problems. It returns none unless the cluster
// has replicas and a running primary that this package would replace.
func (c *Cluster) Forecast() []topology.Problem {
	primary := c.Snapshot.Member(c.State.Primary)
	if primary == nil {
		primary = c.Snapshot.Primary()
	}
	if !c.Recoverable() || primary == nil || !primary.Up() {
		return nil
	}
	plan := c.Rehearse()
	var problems []topology.Problem
	report := func(applies bool, code topology.Code, format string, args ...any) {
		if !applies {
			return
		}
		p := topology.Problem{Code: code, Severity: topology.Notice, Member: primary.Address, Evidence: fmt.Sprintf(format, args...)}
		rules := topology.Rules()
		rule := rules[slices.IndexFunc(rules, func(r topology.Rule) bool { return r.Code == code })]
		p.Advice = rule.Advice
		if c.Policy.Automatic {
			p.Severity = rule.Severity
		}
		problems = append(problems, p)
	}
	report(plan.Refusal != "", topology.FailoverBlocked, "A failover would be refused: %s.", plan.Refusal)
	report(len(plan.Doubts) > 0, topology.FailoverAtRisk, "A failover may not succeed at once: %s.", strings.Join(plan.Doubts, ". Also, "))
	report(plan.CommitsBlocked, topology.FailoverBlocksCommits, "After a failover to %s, commits would wait for a synchronous replica.", plan.Target)
	report(plan.Unfenced, topology.FailoverUnfenced, "The primary is not set to start read-only, as far as the members show. After a failover and a restart, it would acknowledge writes that are then lost.")
	return problems
}

// Recoverable reports whether the cluster has replicas, and has neither a manager nor a group that
// replaces its primary.
func (c *Cluster) Recoverable() bool {
	grouped := slices.ContainsFunc(c.Snapshot.Members, func(m topology.Member) bool { return m.Group != nil })
	otherSite := c.State.Primary == "" && slices.ContainsFunc(c.Snapshot.Members, func(m topology.Member) bool { return m.Role == topology.MainStandby })
	autonomous := c.Snapshot.Manager != "" || grouped || otherSite
	return c.Operator != nil && len(c.Snapshot.Members) > 1 && !autonomous
}

// Preview returns a cluster for predictions from a single snapshot, without a monitor. It assumes a
// monitor with the default settings, all privileges and ssh, and with a fence hook if replication is
// not strictly synchronous. The cluster's plans cannot be executed.
func Preview(s topology.Snapshot, operator topology.Operator) Cluster {
	s.Members = slices.Clone(s.Members)
	for i := range s.Members {
		s.Members[i].MissingRecoveryRights = nil
	}
	c := Cluster{Snapshot: s, State: State{}.Track(s), Operator: operator}
	if operator != nil && s.Kind != topology.MySQL && s.Kind != topology.MariaDB {
		c.Operator = withHosts{operator}
	}
	c.Evidence = c.Evidence.Observe(c.State.Primary, s, s)
	c.Evidence.Floor = topology.Position{} // a monitor would have watched the primary for longer
	if c.unproven() != "" {
		c.Policy.Hooks = []Moment{FenceHost}
	}
	return c
}

// withHosts is a driver as it would be with access to the hosts.
type withHosts struct{ topology.Operator }

func (withHosts) Supports(topology.Operation, topology.Member) bool { return true }
