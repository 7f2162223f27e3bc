// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"context"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

// A clone of a machine or of a Kubernetes namespace has the original's node ID and credentials, and
// its etcd would connect to the original's peers whatever the configuration says. Two nodes with one
// ID corrupt Raft's state, so a node checks that it is the only one before it starts etcd or joins.

// sighting is what a starting node finds at its configured and stored addresses.
type sighting struct {
	atOwn control.Node // the answer at the configured address
	moved bool         // the data was written at another address
	twin  string       // the stored address of a node that now runs twice; set only if moved
}

// cloneProblem returns why a node must not start because it may be a clone, or "".
func cloneProblem(self *control.Node, id *identity, seen *sighting, r *control.Report) string {
	answers := seen.atOwn.Role != control.RoleUnreachable
	switch {
	case answers && seen.atOwn.Instance != self.Instance:
		return fmt.Sprintf("another store node answers at this node's address %s; if this host is a clone, give it and its peers their own addresses",
			self.ClientAddress())
	case !answers && id.Answered == self.ClientAddress():
		return fmt.Sprintf("waiting until the address %s leads to this node: %s", self.ClientAddress(), seen.atOwn.Problem)
	case !seen.moved || id.CloneOf == "":
		return ""
	}
	// A leader that lists the new address has either been recovered from another clone, or been
	// configured for a move.
	if leader := r.Node(r.Leader); leader != nil && slices.Contains(leader.Peers, self.Peer) {
		if leader.Epoch > self.Epoch || seen.twin == "" {
			return ""
		}
	}
	return fmt.Sprintf("this node is a clone from the store at %s. To run the clones as a separate cluster, list only them as peers and run gausskit store recover. "+
		"To move a member, stop the original and list the new address on all members", id.CloneOf)
}

// findOriginal asks the addresses at which an original would run.
func (n *node) findOriginal(ctx context.Context, self *control.Node, r *control.Report) sighting {
	stored := n.identity().Members
	seen := sighting{atOwn: *r.Node(self.Name), moved: self.HasData && hasMoved(self.Peer, stored)}
	if !seen.moved {
		return seen
	}
	// The other members count too, because this node's original may be down.
	for _, m := range stored {
		configured := r.Node(m.Name)
		if m.Name == self.Name {
			configured = self
		}
		if configured == nil || configured.Peer == m.Peer || !configured.HasData {
			continue
		}
		if there := n.client.Load().Status(ctx, m.Peer); there.HasData && there.Instance != configured.Instance {
			seen.twin = m.ClientAddress()
			break
		}
	}
	return seen
}

func hasMoved(self control.Peer, stored []control.Member) bool {
	return slices.ContainsFunc(stored, func(m control.Member) bool { return m.Name == self.Name && m.Peer != self })
}

// checkClone returns why this node must not start, or "". It saves what it has seen, so that a clone
// does not take over while its original restarts.
func (n *node) checkClone(ctx context.Context, self *control.Node, r *control.Report) string {
	seen := n.findOriginal(ctx, self, r)
	n.mu.Lock()
	before := n.id
	if seen.atOwn.Role != control.RoleUnreachable {
		n.id.Answered = self.ClientAddress()
	}
	if n.id.CloneOf == "" {
		n.id.CloneOf = seen.twin
	}
	id := n.id
	n.mu.Unlock()

	problem := cloneProblem(self, &id, &seen, r)
	learned := id.Answered != before.Answered || id.CloneOf != before.CloneOf
	if problem != "" && learned && self.HasData {
		if err := n.save(func(*identity) {}); err != nil {
			return fmt.Sprintf("%s (cannot record this: %v)", problem, err)
		}
	}
	return problem
}

// atConfiguredAddresses returns the members as a clone reports them. With the stored addresses, a
// command that is meant for the clones would find the originals and act on them.
func atConfiguredAddresses(stored []control.Member, peers []control.Peer) []control.Member {
	var members []control.Member
	for _, m := range stored {
		if i := slices.IndexFunc(peers, func(p control.Peer) bool { return p.Name == m.Name }); i >= 0 {
			m.Peer = peers[i]
			members = append(members, m)
		}
	}
	return members
}
