// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

// maxFailures is the number of failed starts after which a node's data counts as damaged.
const maxFailures = 3

// step is what a node does next.
type step uint8

const (
	stepWait   step = iota
	stepRun         // start etcd with the existing data
	stepCreate      // create a new store
	stepJoin        // get a new ID from the leader, and copy the store
)

// nextStep decides from the status of all nodes whether this node should wait, start, create a
// store or join one. The returned string is the reason for waiting or joining.
func nextStep(self control.Node, failures int, r *control.Report) (step, string) {
	if !self.HasData {
		return stepWithoutData(self, r)
	}
	newest, hasLeader := r.Newest(), r.Leader != "" && r.Leader != self.Name
	if newest == nil {
		return stepRun, ""
	}
	sameStore := newest.StoreID == self.StoreID || self.StoreID == ""
	obsolete := ""
	switch member := r.Member(self.Name); {
	case newest.Epoch > self.Epoch:
		obsolete = "the store was recovered on " + newest.Name
	case wasRestored(&self, r):
		obsolete = "the store directory was restored from an older copy"
	case outvoted(&self, r):
		obsolete = "other nodes were restored from older copies and have continued without this one"
	case meetsRestored(&self, r):
		return stepWait, "waiting for a node that was restored from an older copy to stop"
	case !hasLeader || !sameStore:
	case failures >= maxFailures:
		obsolete = "the store directory is damaged"
	case member == nil || member.ID != self.ID:
		obsolete = "this node was removed from the store"
	}
	if obsolete == "" {
		return stepRun, ""
	}
	if !hasLeader {
		return stepWait, obsolete + "; it can rejoin only when the store has a leader"
	}
	return stepJoin, obsolete
}

// leftBehind reports whether this voter does not work, although it reaches a leader that has a
// majority without it. That state is permanent if the node has committed entries that the leader
// lacks, as after the other nodes were restored from a snapshot too recent for sawRestore.
func leftBehind(self *control.Node, r *control.Report) bool {
	leader := r.Node(r.Leader)
	if leader == nil || leader.StoreID != self.StoreID || r.Healthy <= r.Voters/2 {
		return false
	}
	return self.Role == control.RoleFollower && !self.Healthy
}

// stepWithoutData chooses the next step for a node without data. It creates a store only if it is
// known that no peer has data.
func stepWithoutData(self control.Node, r *control.Report) (step, string) {
	if newest := r.Newest(); newest != nil {
		for _, n := range r.Nodes {
			if n.HasData && n.Epoch == newest.Epoch && n.StoreID != newest.StoreID {
				return stepWait, fmt.Sprintf("cannot join: %s and %s belong to different stores", n.Name, newest.Name)
			}
		}
		if r.Leader == "" {
			return stepWait, "waiting to join: the store has no leader"
		}
		return stepJoin, "this node has no data"
	}
	var missing []string
	for _, n := range r.Nodes {
		switch {
		case n.Name == self.Name:
		case n.Role == control.RoleUnreachable:
			missing = append(missing, fmt.Sprintf("%s (%s)", n.Name, n.Problem))
		case !samePeers(n.Peers, self.Peers):
			return stepWait, fmt.Sprintf("cannot create the store: %s lists other peers than %s", n.Name, self.Name)
		}
	}
	if len(missing) > 0 {
		return stepWait, "a new store is created only when all peers answer; waiting for " + strings.Join(missing, ", ")
	}
	if first := slices.MinFunc(self.Peers, byName); first.Name != self.Name {
		return stepWait, "waiting for " + first.Name + " to create the store"
	}
	return stepCreate, ""
}

func byName(a, b control.Peer) int { return strings.Compare(a.Name, b.Name) }

func samePeers(a, b []control.Peer) bool {
	return slices.Equal(slices.SortedFunc(slices.Values(a), byName), slices.SortedFunc(slices.Values(b), byName))
}

// mayStop reports whether the store keeps its majority if this node stops. As an exception, it
// allows a restart in a store too small to tolerate the loss of any voter, because the interruption
// is brief.
func mayStop(self control.Node, restart bool, r *control.Report) bool {
	if self.Role == control.RoleWaiting || self.Role == control.RoleLearner {
		return true
	}
	voters := 1
	running := 1
	remaining := 0
	needed := false
	for _, m := range self.Members {
		if m.ID == self.ID {
			continue
		}
		if !m.Learner {
			voters++
		}
		n := r.Node(m.Name)
		if n == nil || n.ID != m.ID || n.Role == control.RoleWaiting {
			continue
		}
		needed = needed || !n.Leaving
		if !m.Learner {
			running++
		}
		if !m.Learner && n.Serves() && !n.Stopping {
			remaining++
		}
	}
	majority := voters/2 + 1
	if remaining >= majority || running < majority {
		return true
	}
	if restart {
		return voters < 3
	}
	return !needed
}

// successor returns the voter that should take over the leadership, or nil.
func successor(self string, r *control.Report) *control.Node {
	var best *control.Node
	for i := range r.Nodes {
		n := &r.Nodes[i]
		m := r.Member(n.Name)
		if n.Name == self || m == nil || m.ID != n.ID {
			continue
		}
		if n.Serves() && !n.Leaving && (best == nil || n.Revision > best.Revision) {
			best = n
		}
	}
	return best
}

// promotable returns a learner that has caught up, if the store has room for another voter.
// Otherwise it returns nil.
func promotable(r *control.Report) *control.Member {
	if r.Voters >= control.MaxVoters {
		return nil
	}
	for i, m := range r.Members {
		n := r.Node(m.Name)
		if !m.Learner || n == nil || n.ID != m.ID {
			continue
		}
		if n.Healthy && !n.Leaving {
			return &r.Members[i]
		}
	}
	return nil
}

// minReclaim is the minimum reclaimable space, in bytes, that triggers a defragmentation.
const minReclaim = 16 << 20

// fragmented returns a node to defragment, or nil. A node does not answer while it is being
// defragmented, so all voters must be healthy.
func fragmented(r *control.Report) *control.Node {
	if r.Healthy < r.Voters {
		return nil
	}
	for i, n := range r.Nodes {
		if n.Healthy && n.Size-n.SizeInUse > max(minReclaim, n.SizeInUse) {
			return &r.Nodes[i]
		}
	}
	return nil
}
