// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "fmt"

// This file describes for plans how each mode stops and starts a whole cluster.

// stopSteps lists the steps of a stop.
func stopSteps(c *Cluster) []string {
	const kept = "the managers keep all servers stopped until gausskit start, even after a reboot"
	var steps []string
	leader := func(format string) {
		if c.GrantRev != 0 {
			steps = append(steps, fmt.Sprintf(format, c.Grant.Holder))
		}
	}
	switch {
	case c.FollowingRev != 0:
		return []string{"all members shut their servers down; replication from " + c.Following.Cluster + " stops", kept}
	case c.Settings.Arbitration == ArbitrationDCF:
		leader("%s shuts its server down; writes stop")
		return append(steps, "the followers shut their servers down", kept)
	case c.Settings.Arbitration == ArbitrationStorage:
		steps = []string{"the standbys shut their servers down, and leave the storage"}
		leader("%s shuts its servers down; writes stop")
	default:
		leader("%s shuts its server down and sends its last WAL to the standbys; writes stop")
		steps = append(steps, "the standbys shut their servers down")
	}
	return append(steps, fmt.Sprintf("%s; %s will be the primary then", kept, c.Reign.Holder))
}

// stopRisk returns what a stop costs in this mode besides the outage, or "".
func stopRisk(c *Cluster) string {
	switch {
	case c.FollowingRev != 0:
		return c.Following.Cluster + " has no standby site until the start, and must keep its WAL, or this cluster needs a new copy"
	case c.Settings.Arbitration == ArbitrationDCF:
		return "unlogged tables are empty after the start, because every server of a DCF group starts in recovery"
	}
	return ""
}

// startSteps lists the steps of a start.
func startSteps(c *Cluster) []string {
	last := c.Member(c.Reign.Holder)
	absent := last == nil || !last.Alive()
	asPrimary := fmt.Sprintf("%s starts its server as the primary, and the standbys follow it; writes resume", c.Reign.Holder)
	wait := fmt.Sprintf("wait for the manager of %s, which is not connected to the store; to continue without it, run gausskit", c.Reign.Holder)
	switch {
	case c.FollowingRev != 0:
		return []string{"all members start their servers; replication from " + c.Following.Cluster + " resumes"}
	case c.Settings.Arbitration == ArbitrationDCF:
		return []string{"all members start their servers, and the group elects a leader; writes resume"}
	case !absent:
		return []string{asPrimary}
	case c.Settings.Arbitration == ArbitrationStorage && !c.Pause.Kept:
		return []string{fmt.Sprintf("%s is not connected to the store, so another member becomes the primary; writes resume", c.Reign.Holder)}
	case c.Settings.Arbitration == ArbitrationStorage:
		return []string{wait + " resume after this command", asPrimary}
	}
	return []string{wait + " failover after this command", asPrimary}
}

// primaryAfterStop returns the member that a start makes the primary, or "" if that is not known or there is none.
func primaryAfterStop(c *Cluster) MemberID {
	if c.FollowingRev != 0 || c.Settings.Arbitration == ArbitrationDCF {
		return ""
	}
	return c.Reign.Holder
}

// mayWriteAlone reports whether the members that meet a condition could accept writes without all other members, and
// without the store.
func mayWriteAlone(c *Cluster, among func(*Member) bool) bool {
	last := c.Member(c.Reign.Holder)
	hasLast := last != nil && among(last)
	switch {
	case c.FollowingRev != 0:
		return false
	case c.Settings.Arbitration == ArbitrationDCF:
		return c.majorityAmong(among) || (hasLast && c.alone())
	case c.Settings.Arbitration == ArbitrationStorage:
		return hasLast && !c.Reign.Released
	}
	return hasLast && c.outlastsLease()
}

// canHalt reports whether a member's manager supports a stop in the cluster's mode.
func (m *Member) canHalt(c *Cluster) bool {
	if c.FollowingRev != 0 || c.Settings.Arbitration.databaseElects() {
		return m.Status.CanHaltAnyMode
	}
	return m.Status.CanHalt
}
