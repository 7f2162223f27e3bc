// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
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
	member    MemberID
	now, next Capacity
	pending   bool // a restart now would change something
}

func capacityOf(name MemberID, s *MemberStatus) memberCapacity {
	r := memberCapacity{member: name, now: s.Capacity, next: s.Configured, pending: s.PendingRestart}
	if !r.next.known() {
		r.next = r.now
	}
	return r
}

// raises reports whether this standby must be restarted before the primary, because the primary's
// new limits exceed the standby's current ones.
func (r memberCapacity) raises(primary memberCapacity) bool { return r.now.lacks(primary.next) != "" }

// lowers reports whether this standby is configured with lower limits than its primary currently
// uses. Restarting the standby now would not apply the lower limits.
func (r memberCapacity) lowers(primary memberCapacity) bool { return r.next.lacks(primary.now) != "" }

// restartOrder orders the pending restarts, keeping the standbys in their given order. A standby is
// restarted twice if one of its limits is being raised and another lowered.
func restartOrder(primary memberCapacity, standbys []memberCapacity) []MemberID {
	var order, last []MemberID
	for _, s := range standbys {
		after := primary.pending && s.lowers(primary) && s.next.lacks(primary.next) == ""
		if s.pending && (!after || s.raises(primary)) {
			order = append(order, s.member)
		}
		if after {
			last = append(last, s.member)
		}
	}
	if primary.pending {
		order = append(order, primary.member)
	}
	return append(order, last...)
}

// beforeRestart describes what must happen before the member can be restarted safely and with the
// intended effect. It returns "" if the member can be restarted now.
func beforeRestart(r, primary memberCapacity, standbys []memberCapacity) string {
	const rising, falling = "higher values go to the standbys first", "lower values go to the primary first"
	if r.member != primary.member {
		switch {
		case r.pending || !r.lowers(primary):
			return ""
		case r.next.lacks(primary.next) == "":
			return fmt.Sprintf("it would have %s, as %s has; %s: restart %s first", r.next.lacks(primary.now), primary.member, falling, primary.member)
		}
		return fmt.Sprintf("it would have %s, as %s has; %s: change the parameters of %s, and restart it first",
			r.next.lacks(primary.now), primary.member, falling, primary.member)
	}
	for _, s := range standbys {
		switch {
		case !s.raises(primary):
		case s.next.lacks(primary.next) == "":
			return fmt.Sprintf("%s has %s, as %s would have after its restart; %s: restart %s first", s.member, s.now.lacks(primary.next), r.member, rising, s.member)
		default:
			return fmt.Sprintf("%s would have %s, as %s would have after its restart; %s: change the parameters of %s, and restart it first",
				s.member, s.next.lacks(primary.next), r.member, rising, s.member)
		}
	}
	return ""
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
