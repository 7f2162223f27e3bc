// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/ha/topology"
)

// This file decides what a change of primary does with replicas that are delayed, filtered, errant,
// broken or fed by a second source.

// origin returns the name under which a MySQL or MariaDB server's own transactions appear in GTIDs.
func origin(m *topology.Member) string {
	if m.Kind == topology.MariaDB && m.Binlog != nil {
		return strconv.FormatUint(uint64(m.Binlog.ServerID), 10)
	}
	return m.ID
}

func hasSeveralSources(m *topology.Member) bool {
	return m.Role == topology.Replica && len(m.Sources) > 1
}

// isDelayed reports whether a replica passes changes on only after its delay. A delayed standby of
// PostgreSQL forwards WAL as soon as it has received it.
func isDelayed(m *topology.Member) bool {
	return m.Binlog != nil && m.Upstream != nil && m.Upstream.Delay > 0
}

// withholds returns the reason why other replicas cannot get the primary's changes from m, or "".
func (e *Evidence) withholds(m *topology.Member) string {
	_, foreign := e.Foreign[m.Address]
	switch {
	case hasSeveralSources(m):
		return "it has several sources"
	case foreign:
		return "it has changes that the primary never had"
	case m.Binlog == nil:
		return ""
	case !m.Binlog.Enabled || !m.Binlog.LogsApplied:
		return "it does not write replicated transactions to a binary log"
	case m.Binlog.Filtered:
		return "it has replication filters"
	case m.Upstream != nil && m.Upstream.ApplyError != "":
		return "it cannot apply changes"
	case isDelayed(m) && e.Sync.Strict() && !e.Sync.Admits(m): // the replicas that acknowledge have every commit
		return "it is a delayed replica"
	}
	return ""
}

// withholds is like [Evidence.withholds], and also considers what the driver can do.
func (c *Cluster) withholds(m *topology.Member) string {
	if isDelayed(m) && !c.salvages(m) {
		return "it is a delayed replica"
	}
	return c.Evidence.withholds(m)
}

func (c *Cluster) salvages(m *topology.Member) bool {
	_, ok := c.Operator.(topology.Salvager)
	return ok && m.Binlog != nil
}

// hindered reports whether a replica is likely to be slow or to fail if a failover depends on it.
func (c *Cluster) hindered(m *topology.Member) bool {
	return m.Hindrance != "" || slices.Contains(c.State.Stalled, m.Address) || c.Evidence.failing(m)
}

// diverged reports whether a replica's extra changes prevent it from following another source. Its own
// transactions and those of a second source do not, because it was replicating despite them.
func (e *Evidence) diverged(m *topology.Member) bool {
	errant, foreign := e.Foreign[m.Address]
	harmless := m.Binlog != nil && m.Role == topology.Replica && (hasSeveralSources(m) || errant.WrittenBy(origin(m)))
	return foreign && !harmless
}

// fate is what becomes of a detached replica after a promotion.
type fate struct {
	stranded string // why it cannot follow the new primary; empty if it can
	discard  bool   // it must first drop unacknowledged changes from its relay log
}

// fateOf decides whether m, at the given position, can follow a target that will have the position has.
func (p *planner) fateOf(m, target *topology.Member, position, has topology.Position) fate {
	if p.Evidence.diverged(m) {
		return fate{stranded: "it has changes that the primary never had"}
	}
	if hasFixedTimeline(m) {
		return fate{stranded: "its recovery_target_timeline is not latest; correct that and restart it, or rejoin it"}
	}
	if m.Binlog == nil || position.IsZero() {
		return fate{}
	}
	stuck := m.Upstream != nil && (m.Upstream.ApplyError != "" || m.Upstream.Delay > 0)
	extra := has.Lacks(p.Evidence.own(m.Address, position))
	// If the relay log is discarded, the replica needs its contents from the new primary.
	if stuck && (m.Kind == topology.MariaDB || m.Upstream.ApplyError != "" || extra.Transactions > 0) {
		position = m.Applied
	}
	unapplied := stuck && has.Contains(p.Evidence.own(m.Address, m.Applied))
	switch missing := position.Lacks(target.Purged); {
	case missing.Transactions > 0:
		return fate{stranded: fmt.Sprintf("it needs %v that %s has purged; rebuild it", missing, target.Address)}
	case extra.Transactions == 0:
		return fate{}
	case unapplied && p.NoLoss && p.salvages(m):
		return fate{discard: true}
	}
	return fate{stranded: fmt.Sprintf("it has %v that %s lacks; save what you need, and rebuild it", extra, target.Address)}
}

// acknowledging returns how many replicas would acknowledge the commits of a promoted target.
func (p *planner) acknowledging(rule topology.Sync, target *topology.Member, followers []*topology.Member) int {
	admitted := 0
	for _, m := range slices.Concat(followers, p.Snapshot.Children(target.Address)) {
		attached := m.Receiving() && !hasFixedTimeline(m)
		if slices.Contains(followers, m) {
			attached = !holdsReplay(m)
		}
		admitted += count(attached && !p.Evidence.failing(m) && rule.Admits(m))
	}
	if !addsNames(rule) {
		return admitted
	}
	// The promotion adds the replicas' names if too few of them are listed.
	return max(admitted, len(slices.DeleteFunc(slices.Clone(followers), func(m *topology.Member) bool { return p.Evidence.failing(m) || holdsReplay(m) })))
}

// waits reports whether commits block while they lack acknowledgements.
func waits(rule topology.Sync) bool { return rule.Strict() || (rule.Required > 0 && rule.Waits) }
