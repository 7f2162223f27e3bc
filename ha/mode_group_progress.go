// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// A follower that starts from a copy first goes through the log entries that the copy already contains. Its WAL position
// does not move meanwhile, so only the applied index shows whether it is slow or broken.

// noteProgress tracks the entries that the server applies. It requires a fresh observation.
func (d groupArbiter) noteProgress() {
	m, o := d.groupMemory, &d.in.View.Obs
	if !o.Running {
		m.Applied, m.Goal = 0, 0
	}
	if !o.Answers || o.Group == nil || o.Group.Applied == 0 {
		return
	}
	if m.Applied != 0 && o.Group.Applied > m.Applied {
		m.AppliedAt = d.in.View.ObsBegan
	}
	m.Applied = o.Group.Applied
	if lead := d.lock.leader(); lead != nil && (m.Goal == 0 || lead.Status.Group.Index < m.Goal) { // a new leader may have a shorter log
		m.Goal = lead.Status.Group.Index
	}
}

// isCatchingUp reports whether this follower has yet to apply entries that the leader had when it began to follow.
func (d groupArbiter) isCatchingUp(g *Group) bool {
	return g.Role == GroupFollower && g.Applied != 0 && g.Applied < d.groupMemory.Goal
}
