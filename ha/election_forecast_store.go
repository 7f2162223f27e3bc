// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// An election needs a store that accepts writes, so the store's state is an input of the forecast.

// StoreVoters describes a store whose voters run on the members' hosts; see [Node.SetStoreVoters]. All and Down are
// lists of names, separated by commas.
type StoreVoters struct {
	All  string `json:"all,omitempty"`
	Down string `json:"down,omitempty"` // those that do not take part in the store
	// Fences is described at [Node.SetStoreFences]. Standbys report it too.
	Fences bool `json:"fences,omitempty"`
	// FenceTimeout is described at [Node.SetStoreFenceTimeout]. Standbys report it too.
	FenceTimeout time.Duration `json:"fenceTimeout,omitempty"`
}

// SetStoreVoters reports the voters of a store that runs on the members' hosts, and those of them that are down. A
// voter on a member's host has that member's name. The [FailoverForecast] then considers that the loss of the primary's
// host also loses a voter. No decision depends on the report. Package ha/member calls it for the embedded store.
//
// A name that is only in down is a former voter that should return, such as a witness after a recovery of the store.
// SetStoreVoters never blocks, and repeating a call has no effect.
func (n *Node) SetStoreVoters(all, down []MemberID) {
	join := func(names []MemberID) string {
		return strings.Join(slices.Sorted(slices.Values(display.Strings(names))), ",")
	}
	n.changeVoters(func(v *StoreVoters) { v.All, v.Down = join(all), join(down) })
}

// SetStoreFences reports whether this member's host would keep a store of two voters running after the loss of the other
// host, by fencing it. Like [Node.SetStoreVoters], it affects only the forecast.
func (n *Node) SetStoreFences(fences bool) {
	n.changeVoters(func(v *StoreVoters) { v.Fences = fences })
}

// SetStoreFenceTimeout reports the timeout of the device with which this member would fence the other voter; see
// [Node.SetStoreFences]. The forecast derives from it when a host that hangs is powered off.
func (n *Node) SetStoreFenceTimeout(timeout time.Duration) {
	n.changeVoters(func(v *StoreVoters) { v.FenceTimeout = timeout })
}

func (n *Node) changeVoters(change func(*StoreVoters)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	old := n.mu.voters
	change(&n.mu.voters)
	if n.mu.voters != old {
		n.signalReport()
	}
}

// storeObstacle returns the forecast if the successor would have no store after the loss of the primary's host, and otherwise nil.
func (t traits) storeObstacle(primary MemberID, successor *Member) *FailoverForecast {
	switch {
	case successor.Status.StoreVoters.Fences:
		return nil
	case t.voters.Fences:
		return &FailoverForecast{Obstacle: fmt.Sprintf("%s could not run the store alone: its node is not a voter yet, or its member file has no fence device", successor.Name)}
	}
	return t.voters.without(primary)
}

// storeVoters returns what the program has reported with SetStoreVoters.
func (n *Node) storeVoters() StoreVoters {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.voters
}

// without returns the forecast if the store would lose its majority together with the primary's host, and otherwise nil.
func (v StoreVoters) without(primary MemberID) *FailoverForecast {
	all, down := v.all(), v.down()
	left := slices.DeleteFunc(slices.Clone(all), func(m MemberID) bool { return m == primary || slices.Contains(down, m) })
	if len(all) == 0 || len(left) > len(all)/2 {
		return nil
	}
	text := fmt.Sprintf("without the host of %s, the store would have %d of its %d voters, and no majority", primary, len(left), len(all))
	if dropped := slices.DeleteFunc(slices.Clone(down), func(m MemberID) bool { return slices.Contains(all, m) }); len(dropped) > 0 {
		return &FailoverForecast{Obstacle: text + "; start the store node of " + display.Names(dropped)}
	}
	if len(all) == 2 {
		text += ". The loss of either host stops writes until an operator recovers the store"
		return &FailoverForecast{Obstacle: text + "; configure a fence device, or add a member or a witness", Intended: true}
	}
	if len(all) < 3 {
		return &FailoverForecast{Obstacle: text + "; add a member or a witness", Intended: true}
	}
	return &FailoverForecast{Obstacle: text + "; start the store node of " + display.Names(down)}
}

// storeIsFull reports whether the store rejects the writes of an election.
func (s *ClusterStatus) storeIsFull() bool {
	_, full := s.Warnings.Get(AlarmStoreFull)
	return full
}

// withStoreInForecast returns the status with a forecast that considers the warnings about the store.
func (s ClusterStatus) withStoreInForecast() ClusterStatus {
	if s.Failover != nil && s.Failover.Successor != "" && s.storeIsFull() {
		s.Failover = &FailoverForecast{Obstacle: "the store is full, and rejects writes"}
		s.ExpectedOutage = s.ExpectedOutage.given(s.Failover)
	}
	return s
}
