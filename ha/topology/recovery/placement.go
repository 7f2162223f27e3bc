// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"slices"

	"github.com/gausskit/gausskit/ha/topology"
)

// misplaced returns the reason why the policy forbids a failover from old to m, or "".
func (p *planner) misplaced(old, m *topology.Member) string {
	if p.Request.Operation != Failover {
		return ""
	}
	theirs, ours := p.Traits[m.Address], p.Traits[old.Address]
	switch partner := p.coPrimary(old); {
	case p.Policy.SameZone && theirs.Zone != ours.Zone:
		return "it is in another zone"
	case p.Policy.SameRegion && theirs.Region != ours.Region:
		return "it is in another region"
	case p.Policy.CoPrimaryOnly && partner != nil && partner != m:
		return "coPrimaryOnly is set, and the co-primary is " + partner.Address
	}
	return ""
}

// coPrimary returns the replica from which a primary was replicating in turn, or nil.
func (c *Cluster) coPrimary(primary *topology.Member) *topology.Member {
	for _, m := range c.Snapshot.Children(primary.Address) {
		feeds := func(u topology.Upstream) bool {
			return u.State != topology.Stopped && (c.Snapshot.Member(u.Address) == m || (u.ID != "" && u.ID == m.ID))
		}
		if slices.ContainsFunc(primary.Sources, feeds) {
			return m
		}
	}
	return nil
}

// leavesReadOnly reports whether a plan promotes a replica without allowing writes on it. A
// PostgreSQL or openGauss server accepts writes as soon as it is promoted.
func (c *Cluster) leavesReadOnly(r Request, target *topology.Member) bool {
	return c.Policy.ManualWrites && r.Operation == Failover && target.Binlog != nil
}
