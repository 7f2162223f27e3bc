// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"strings"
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

// lacks lists the limits in c that are lower than the required limits. It returns "" if there are
// none, or if either value is unknown.
func (c Capacity) lacks(need Capacity) string {
	if !c.known() || !need.known() {
		return ""
	}
	var list []string
	for _, s := range [...]struct {
		name      string
		has, need int
	}{
		{"max_connections", c.Connections, need.Connections}, {"max_worker_processes", c.Workers, need.Workers},
		{"max_wal_senders", c.Senders, need.Senders}, {"max_prepared_transactions", c.Prepared, need.Prepared},
		{"max_locks_per_transaction", c.Locks, need.Locks},
	} {
		if s.has < s.need {
			list = append(list, fmt.Sprintf("%s %d instead of %d", s.name, s.has, s.need))
		}
	}
	return strings.Join(list, ", ")
}

// memberCapacity holds one server's limits, now and after a restart.
type memberCapacity struct {
	Member    MemberID
	Now, Next Capacity
	Pending   bool // a restart now would change something
}

// raises reports whether this standby must be restarted before the primary, because the primary's
// new limits exceed the standby's current ones.
func (r memberCapacity) raises(primary memberCapacity) bool { return r.Now.lacks(primary.Next) != "" }

// lowers reports whether this standby is configured with lower limits than its primary currently
// uses. Restarting the standby now would not apply the lower limits.
func (r memberCapacity) lowers(primary memberCapacity) bool { return r.Next.lacks(primary.Now) != "" }

func capacityOf(name MemberID, s *MemberStatus) memberCapacity {
	next := cmp.Or(s.Configured, s.Capacity)
	return memberCapacity{Member: name, Now: s.Capacity, Next: next, Pending: s.PendingRestart}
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
	return restartOrder(primary, standbys)
}

// restartOrder orders the pending restarts, keeping the standbys in their given order. A standby is
// restarted twice if one of its limits is being raised and another lowered.
func restartOrder(primary memberCapacity, standbys []memberCapacity) []MemberID {
	var order, last []MemberID
	for _, s := range standbys {
		after := primary.Pending && s.lowers(primary) && s.Next.lacks(primary.Next) == ""
		if s.Pending && (!after || s.raises(primary)) {
			order = append(order, s.Member)
		}
		if after {
			last = append(last, s.Member)
		}
	}
	if primary.Pending {
		order = append(order, primary.Member)
	}
	return append(order, last...)
}

// beforeRestart describes what must happen before the member can be restarted safely and with the
// intended effect. It returns "" if the member can be restarted now.
func beforeRestart(r, primary memberCapacity, standbys []memberCapacity) string {
	const rising, falling = "higher values go to the standbys first", "lower values go to the primary first"
	if r.Member != primary.Member {
		switch {
		case r.Pending || !r.lowers(primary):
			return ""
		case r.Next.lacks(primary.Next) == "":
			return fmt.Sprintf("it would have %s, as %s has; %s: restart %s first", r.Next.lacks(primary.Now), primary.Member, falling, primary.Member)
		}
		return fmt.Sprintf("it would have %s, as %s has; %s: change the parameters of %s, and restart it first",
			r.Next.lacks(primary.Now), primary.Member, falling, primary.Member)
	}
	for _, s := range standbys {
		switch {
		case !s.raises(primary):
		case s.Next.lacks(primary.Next) == "":
			return fmt.Sprintf("%s has %s, as %s would have after its restart; %s: restart %s first", s.Member, s.Now.lacks(primary.Next), r.Member, rising, s.Member)
		default:
			return fmt.Sprintf("%s would have %s, as %s would have after its restart; %s: change the parameters of %s, and restart it first",
				s.Member, s.Next.lacks(primary.Next), r.Member, rising, s.Member)
		}
	}
	return ""
}
