// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"time"

	"go.uber.org/zap"
)

// SlotKeeper is an optional interface for an [Engine] whose server has replication slots.
type SlotKeeper interface {
	// KeepSlots brings the server's slots in line with spec: it drops the idle slots that were
	// created for members of this cluster and are no longer needed. It leaves the slots of other
	// programs alone. It also keeps another cluster's slots while that cluster needs them.
	//
	// A manager calls it every few seconds, concurrently with the other methods, and only while it can
	// read the cluster's members from the store. If the server's role has changed since spec was
	// created, KeepSlots does nothing.
	KeepSlots(ctx context.Context, spec SlotSpec) error
}

// SlotSpec says which replication slots a member's server needs.
type SlotSpec struct {
	// Primary is true for the server that accepts writes, and false for a standby.
	Primary bool
	// Members are all members of the cluster, sorted.
	Members []MemberID
	// Keep lists the members that stream from this server or will do so when they return.
	Keep []MemberID
	// Successors lists the members in Keep that could replace this primary.
	Successors []MemberID
	// Uncopied lists, for each logical slot on this primary, the members of Successors that are
	// streaming but have no copy of the slot.
	Uncopied map[string][]MemberID
	// Start is where the current primary's timeline begins.
	Start LSN
	// Partner is the name of the recorded partner or source, if there is one.
	Partner string
	// Revoked lists the addresses of a former partner's servers; see [Admin.RevokeAccess]. The
	// engine removes what it has set up for them.
	Revoked []string
}

// slotSpec works out which slots a member's server needs. It returns false while the members are
// unknown or roles are changing, because any slot might still be needed then.
func slotSpec(c *Cluster, self MemberID, state State) (SlotSpec, bool) {
	if c == nil || c.Settings.Arbitration.databaseElects() || c.GrantRev == 0 || c.Grant.Term != c.Reign.Term {
		return SlotSpec{}, false
	}
	if me := c.Member(self); me == nil || !me.Known || !(c.Reign.Promoted || c.Reign.Main) {
		return SlotSpec{}, false
	}
	leads := c.Grant.Holder == self
	settled := state == StateStandby
	if leads {
		settled = state == StatePrimary || state == StateMainStandby
	}
	if !settled {
		return SlotSpec{}, false
	}
	spec := SlotSpec{Primary: state == StatePrimary, Start: c.Reign.Start, Partner: c.other().Cluster, Revoked: c.Revoked}
	for i := range c.Members {
		m := &c.Members[i]
		spec.Members = append(spec.Members, m.Name)
		if m.Name == self || !m.needsSlotOn(self, leads) {
			continue
		}
		spec.Keep = append(spec.Keep, m.Name)
		if tags := m.Status.Tags; spec.Primary && !tags.Cascade && !tags.NeverPromote {
			spec.Successors = append(spec.Successors, m.Name)
		}
	}
	spec.Uncopied = uncopiedSlots(c, self, spec.Successors)
	return spec, true
}

// groupSuccessors returns the members that a DCF group could elect in place of its leader.
func groupSuccessors(c *Cluster) (names []MemberID) {
	for i := range c.Members {
		if c.Members[i].Status.Group.Role == GroupFollower {
			names = append(names, c.Members[i].Name)
		}
	}
	return names
}

// needsSlotOn reports whether m streams from the named member, or will do so once m is running
// again.
func (m *Member) needsSlotOn(name MemberID, leads bool) bool {
	s := &m.Status
	switch {
	case !m.Known:
		return true // the member has just started
	case !s.Tags.Cascade:
		return leads
	case s.Parent == name, s.Upstream == name:
		return true
	}
	return leads && s.Upstream == ""
}

// keepSlots calls the engine's SlotKeeper until ctx ends.
func (n *Node) keepSlots(ctx context.Context, keeper SlotKeeper) {
	const interval, timeout = 2 * time.Second, 30 * time.Second
	tick := time.NewTicker(interval)
	defer tick.Stop()
	var logged, atRisk string
	var uncopiedSince map[string]time.Time
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		n.mu.Lock()
		cluster, status := n.mu.cluster, n.mu.status
		n.mu.Unlock()
		spec, ok := slotSpec(cluster, n.cfg.Name, status.State)
		if cluster != nil && cluster.Settings.Arbitration.hasGroup() && status.State == StateLeading {
			spec.Uncopied = uncopiedSlots(cluster, n.cfg.Name, groupSuccessors(cluster))
		}
		atRisk, uncopiedSince = slotsAtRisk(spec.Uncopied, uncopiedSince, time.Now())
		n.Warn(AlarmSlotsAtRisk, atRisk)
		if !ok || status.StoreProblem != "" {
			continue
		}
		call, cancel := context.WithTimeout(ctx, timeout)
		err := n.panics.Call(sourceEngine, func() error { return keeper.KeepSlots(call, spec) })
		cancel()
		switch {
		case err == nil:
			logged = ""
		case ctx.Err() == nil && err.Error() != logged:
			logged = err.Error()
			n.log.Warn("cannot maintain the replication slots", zap.Error(err))
		}
	}
}
