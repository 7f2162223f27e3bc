// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// quietBeforeVerify is how long the replicas of an unreachable primary must go without receiving
// data before they are forced to reconnect.
const quietBeforeVerify = 500 * time.Millisecond

// heartbeatsDecide reports whether the replicas that still receive from a primary would all miss its
// heartbeats within a second. Making them reconnect would take longer, and show nothing else.
func (c *Cluster) heartbeatsDecide(primary *topology.Member) bool {
	return !slices.ContainsFunc(c.Snapshot.Children(primary.Address), func(m *topology.Member) bool {
		return m.Receiving() && (m.Upstream.Heartbeat == 0 || 2*m.Upstream.Heartbeat > time.Second)
	})
}

// Need is an operation that a cluster's state calls for.
type Need struct {
	Request Request
	Cause   topology.Code
	// Always is true if this operation completes an earlier one. Such an operation is needed even if
	// automatic recovery is off.
	Always bool
}

// Needs lists the automatic operations that the cluster calls for, most urgent first. An operation
// may still be refused when it is planned. Members in downtime are skipped, but a former primary is
// fenced even during its downtime.
func (c *Cluster) Needs() []Need {
	primary := c.Snapshot.Member(c.State.Primary)
	if primary == nil || c.Snapshot.Manager != "" {
		return nil
	}
	var urgent, later []Need
	for _, m := range c.where(isPrimary) {
		former, ok := c.State.Former[m.Address]
		// A replica that a failover has left detached still names the former primary.
		followed := slices.ContainsFunc(c.Snapshot.Children(m.Address), func(r *topology.Member) bool {
			return isReplica(r) && !slices.Contains(c.State.Detached, r.Address)
		})
		if followed && followers(c.Snapshot, primary) == 0 && isPrimary(primary) {
			continue // the replicas contradict the recorded state, which may come from a restored store
		}
		if ok && !former.Fenced {
			urgent = append(urgent, Need{Request{Operation: Fence, Member: m.Address}, topology.MultiplePrimaries, !former.Inferred})
		} else if ok && isPrimary(primary) && !c.Traits[m.Address].Downtime {
			later = append(later, Need{Request{Operation: Rejoin, Member: m.Address}, topology.StrayPrimary, false})
		}
	}
	for _, m := range c.where(func(m *topology.Member) bool {
		return m.Failure == topology.Refused && c.State.Former[m.Address].Rejoining
	}) {
		if isPrimary(primary) && !c.Traits[m.Address].Downtime {
			later = append(later, Need{Request{Operation: Rejoin, Member: m.Address}, topology.DeadFormerPrimary, false})
		}
	}
	switch {
	case c.Traits[primary.Address].Downtime:
	case primary.Group != nil && !primary.Up():
	case c.lost(primary):
		// After an interrupted promotion, only the same member can be promoted safely.
		urgent = append(urgent, Need{Request{Operation: Failover, To: c.State.Promoting}, topology.DeadPrimary, false})
	case primary.Down() && c.quiet() >= quietBeforeVerify && !c.heartbeatsDecide(primary) && c.Rehearse().Refusal == "":
		urgent = append(urgent, Need{Request{Operation: Verify}, topology.UnreachablePrimary, false})
	}
	if unfinished := c.awaitsWrites(primary); isPrimary(primary) && (unfinished || len(c.orphans()) > 0) {
		cause := topology.DeadIntermediate
		lostParent := slices.ContainsFunc(c.orphans(), func(m *topology.Member) bool { return m.Parent != primary.Address })
		if len(c.State.Detached)+len(c.State.Former) > 0 || unfinished || !lostParent {
			cause = topology.ReplicaNotReceiving
		}
		urgent = append(urgent, Need{Request{Operation: Repair}, cause, false})
	}
	if c.needsGuard(primary) && !c.Traits[primary.Address].Downtime {
		urgent = append(urgent, Need{Request{Operation: Guard}, topology.WritableAtStart, false})
	}
	return append(urgent, later...)
}
