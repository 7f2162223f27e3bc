// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"

	"github.com/gausskit/gausskit/ha/internal/capacity"
)

// Capacity holds the limits that a server reads only at startup. Each must be at least as high on a
// standby as on its primary. With lower limits a standby can neither apply the primary's WAL nor
// become primary. Restart the standbys first when raising a limit, and the primary first when
// lowering one; see [ClusterStatus.RestartOrder]. The zero value means unknown.
type Capacity struct {
	Connections int `json:"connections,omitempty"` // max_connections
	Workers     int `json:"workers,omitempty"`     // max_worker_processes
	Senders     int `json:"senders,omitempty"`     // max_wal_senders
	Prepared    int `json:"prepared,omitempty"`    // max_prepared_transactions
	Locks       int `json:"locks,omitempty"`       // max_locks_per_transaction
}

func (c Capacity) known() bool { return c != Capacity{} }

// lacks lists the limits in c that are lower than the required limits, or returns "".
func (c Capacity) lacks(need Capacity) string { return capacity.Limits(c).Lacks(capacity.Limits(need)) }

type memberCapacity = capacity.Server[MemberID]

func capacityOf(name MemberID, s *MemberStatus) memberCapacity {
	next := cmp.Or(s.Configured, s.Capacity)
	return memberCapacity{Member: name, Now: capacity.Limits(s.Capacity), Next: capacity.Limits(next), Pending: s.PendingRestart}
}

// capacities returns the limits of the primary and of all other running members.
func (c *Cluster) capacities() (primary memberCapacity, standbys []memberCapacity) {
	for i := range c.Members {
		switch m := &c.Members[i]; {
		case m.Name == c.Grant.Holder:
			primary = capacityOf(m.Name, &m.Status)
		case m.Alive() && m.Status.Running:
			standbys = append(standbys, capacityOf(m.Name, &m.Status))
		}
	}
	return primary, standbys
}

// RestartOrder lists the members with a pending restart, in an order that keeps each standby's
// limits at or above the primary's (see [Capacity]). Standbys come first when a limit rises, and
// the primary when one falls. If one limit rises and another falls, the affected standbys are
// listed twice. The order is based on the servers' current configuration, so change the parameters
// of all members first.
func (s *ClusterStatus) RestartOrder() []MemberID {
	var primary memberCapacity
	var standbys []memberCapacity
	for i := range s.Members {
		switch m := &s.Members[i]; {
		case m.Name == s.Primary:
			primary = capacityOf(m.Name, &m.Status)
		case m.Alive && m.Status.Running:
			standbys = append(standbys, capacityOf(m.Name, &m.Status))
		}
	}
	return capacity.RestartOrder(primary, standbys)
}
