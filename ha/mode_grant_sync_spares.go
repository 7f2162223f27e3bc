// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// A spare is a standby that can confirm commits, but is left out of the synchronous set because it could not be
// promoted, such as a delayed standby. A frozen standby cannot report its own failure, so the primary decides
// from its own observation when it needs the spares.

// withSpares adds the spares to the preferred members if commits are blocked and a spare has WAL that too few
// of those members have. The spares stay until the preferred members have caught up with their reports.
func (sk *syncKeeper) withSpares(preferred syncMembers, k int, blocked bool) syncMembers {
	if k == 0 {
		return preferred
	}
	o, all := &sk.in.View.Obs, preferred
	all.slow = true
	for i := range sk.c.Members {
		m := &sk.c.Members[i]
		wanted := (blocked || o.Sync.Has(m.Name)) && streams(o, m.Name)
		if wanted && all.has(m) && !preferred.has(m) && !covered(preferred.set(k), o.Receivers, min(m.Status.LSN, o.LSN)) {
			return all
		}
	}
	return preferred
}

// lacksConfirmations reports whether the primary's WAL has waited too long for the synchronous standbys.
func (cm *commitMonitor) lacksConfirmations() bool {
	return cm.UnconfirmedSince != 0 && cm.in.View.ObsBegan.Sub(cm.UnconfirmedSince) >= blockedAfter
}
