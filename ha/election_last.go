// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "slices"

// ledUnrecorded reports whether a member was the most recent primary even though no term record
// shows this. That happens if its manager died before recording the promotion, and no later grant
// holder was promoted. The member may then have the only copy of the newest WAL, so no other member
// can be elected.
//
// A promotion stores its synchronous rule first. A timeline that is recorded in no term was
// therefore created by a member that some rule names as primary. If all other such members are on
// earlier timelines, this member must have created it.
func (c *Cluster) ledUnrecorded(name MemberID) bool {
	m, r := c.Member(name), &c.Reign
	if m == nil || r.Promoted || m.Status.Timeline <= r.Timeline {
		return false
	}
	// No term records the database's first timeline either. Only its creator can have led on it, and a cascade
	// standby creates no database.
	if r.Timeline == 0 && m.Status.Timeline == c.Identity.Timeline && m.Status.Tags.Cascade {
		return false
	}
	mayHaveLed := func(other MemberID) bool {
		o := c.Member(other)
		provablyEarlier := o != nil && o.Alive() && o.Status.Data == DataPresent && o.Status.Timeline < m.Status.Timeline
		return other != name && !provablyEarlier
	}
	own := slices.ContainsFunc(c.Rules, func(rule SyncRule) bool { return rule.Primary == name })
	others := slices.ContainsFunc(c.Rules, func(rule SyncRule) bool { return rule.K > 0 && mayHaveLed(rule.Primary) })
	return own && !others && !mayHaveLed(r.Holder)
}

// furthestAfterLostWAL returns the member with the most WAL if no election can succeed, because the
// last primary and too many of its synchronous standbys have lost WAL. Otherwise it returns "".
func (c *Cluster) furthestAfterLostWAL() MemberID {
	last := c.Member(c.Reign.Holder)
	if c.GrantRev != 0 || last == nil || last.keptWAL() || rulesHold(c.Rules, c.Members, (*Member).keptWAL) {
		return ""
	}
	return slices.MaxFunc(c.Members, func(a, b Member) int { return a.position().compare(b.position()) }).Name
}

// keptWAL reports whether a member still has the WAL that it confirmed, so that its vote counts.
func (m *Member) keptWAL() bool {
	return (m.Status.Short == 0 || m.Status.ShortVotes) && !oneOf(m.Status.Data, DataNone, DataBroken, DataForeign)
}

// failoverObstacle returns why the running members cannot hold an election without the absent ones, or
// "". A request for a failover would wait indefinitely in that case.
func (c *Cluster) failoverObstacle() string {
	last, votes := c.Member(c.Reign.Holder), func(m *Member) bool { return m.Alive() && m.keptWAL() }
	switch {
	case c.GrantRev != 0, c.recovering(), last != nil && votes(last):
		return ""
	case !rulesHold(c.Rules, c.Members, votes):
		return "too few synchronous standbys are running with all their WAL to show that a failover loses no writes"
	case confirming(c.Rules) && !c.has(func(m *Member) bool { return votes(m) && m.position().compare(confirmedEnd(c.Rules)) >= 0 }):
		return "no running member has all the WAL that the first primary began with"
	case markedDegraded(c.Rules) && !c.Reign.Exact:
		return "the last primary was degraded, and may have the only copy of acknowledged writes"
	}
	return ""
}
