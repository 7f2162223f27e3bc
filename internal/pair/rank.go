// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pair

import (
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// Rank says in which turns a member may power off a host that is still on.
type Rank uint8

// The ranks. A member with any of them continues alone if the other host is already off.
const (
	RankUnknown Rank = iota // never: the manager has not read the records
	RankPaused              // never: an operator has suspended automatic changes
	RankUnfit               // never: the member would not be promoted, so the cluster would only lose its primary's host
	RankFirst
	RankSecond
)

// RankOf returns a member's rank according to the last records that it has read, which may be nil.
func RankOf(c *ha.Cluster, me ha.MemberID) Rank {
	if c == nil || c.Reign.Term == 0 {
		return RankUnknown
	}
	first := c.Reign.Holder
	if c.Reign.Released && c.Reign.To != "" {
		first = c.Reign.To // it may have taken the grant already
	}
	switch {
	case c.Paused() && !c.Pause.Automatic:
		return RankPaused
	case first == me:
		return RankFirst
	case !couldSucceed(c, c.Member(me)):
		return RankUnfit
	}
	return RankSecond
}

// couldSucceed is false if the records already show that a standby would not replace the primary without an operator.
func couldSucceed(c *ha.Cluster, m *ha.Member) bool {
	needsOperator := c.Paused() || c.Settings.Approve || c.Settings.Fencing == ha.FenceStopped
	if m == nil || needsOperator || m.Down() {
		return false
	}
	wroteAlone := slices.ContainsFunc(c.Rules, func(r ha.SyncRule) bool { return r.Degraded && r.Primary != m.Name })
	return !wroteAlone && m.Status.Data == ha.DataPresent && !m.Status.Tags.NeverPromote
}
