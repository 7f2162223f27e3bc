// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// turnArchivingOn offers the restart that a cluster needs after it has got a backup repository.
func (v *adviser) turnArchivingOn() {
	if primary := v.s.member(v.s.Primary); primary != nil && primary.Status.PendingRestart {
		v.offerOn(terms{requires: "the alarm says that the server does not archive WAL yet, and every member has been reloaded"},
			v.onPrimary("restart", "--pending", "--primary"))
	}
}

// closeInheritedGap offers to start the members that are down, because a former primary can have WAL that the archive lacks.
func (v *adviser) closeInheritedGap() {
	for _, name := range v.c.namesOf(func(m *Member) bool { return !m.Alive() }) {
		v.offerOn(terms{requires: "the alarm names a gap that a former primary has left"},
			step(RemedyStart, name, "Start %s with its data, so that it can archive the WAL that it has.", name))
	}
}
