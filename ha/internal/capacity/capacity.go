// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package capacity orders server restarts so that no standby has lower limits than its primary.
package capacity

import (
	"fmt"
	"strings"
)

// Limits has the fields of ha.Capacity. The zero value means unknown.
type Limits struct{ Connections, Workers, Senders, Prepared, Locks int }

// Lacks lists the limits in c that are lower than the required limits. It returns "" if there are
// none, or if either value is unknown.
func (c Limits) Lacks(need Limits) string {
	if c == (Limits{}) || need == (Limits{}) {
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

// Server holds one server's limits, now and after a restart.
type Server[Name ~string] struct {
	Member    Name
	Now, Next Limits
	Pending   bool // a restart now would change something
}

// raises reports whether this standby must be restarted before the primary, because the primary's
// new limits exceed the standby's current ones.
func (r Server[Name]) raises(primary Server[Name]) bool { return r.Now.Lacks(primary.Next) != "" }

// lowers reports whether this standby is configured with lower limits than its primary currently
// uses. Restarting the standby now would not apply the lower limits.
func (r Server[Name]) lowers(primary Server[Name]) bool { return r.Next.Lacks(primary.Now) != "" }

// RestartOrder orders the pending restarts, keeping the standbys in their given order. A standby is
// restarted twice if one of its limits is being raised and another lowered.
func RestartOrder[Name ~string](primary Server[Name], standbys []Server[Name]) []Name {
	var order, last []Name
	for _, s := range standbys {
		after := primary.Pending && s.lowers(primary) && s.Next.Lacks(primary.Next) == ""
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

// BeforeRestart describes what must happen before the member can be restarted safely and with the
// intended effect. It returns "" if the member can be restarted now.
func BeforeRestart[Name ~string](r, primary Server[Name], standbys []Server[Name]) string {
	const rising, falling = "higher values go to the standbys first", "lower values go to the primary first"
	if r.Member != primary.Member {
		switch {
		case r.Pending || !r.lowers(primary):
			return ""
		case r.Next.Lacks(primary.Next) == "":
			return fmt.Sprintf("it would have %s, as %s has; %s: restart %s first", r.Next.Lacks(primary.Now), primary.Member, falling, primary.Member)
		}
		return fmt.Sprintf("it would have %s, as %s has; %s: change the parameters of %s, and restart it first",
			r.Next.Lacks(primary.Now), primary.Member, falling, primary.Member)
	}
	for _, s := range standbys {
		switch {
		case !s.raises(primary):
		case s.Next.Lacks(primary.Next) == "":
			return fmt.Sprintf("%s has %s, as %s would have after its restart; %s: restart %s first", s.Member, s.Now.Lacks(primary.Next), r.Member, rising, s.Member)
		default:
			return fmt.Sprintf("%s would have %s, as %s would have after its restart; %s: change the parameters of %s, and restart it first",
				s.Member, s.Next.Lacks(primary.Next), r.Member, rising, s.Member)
		}
	}
	return ""
}
