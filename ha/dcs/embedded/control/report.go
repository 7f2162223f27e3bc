// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Role is what a node does in the store.
type Role string

// The roles.
const (
	RoleUnreachable Role = "unreachable" // the node did not respond
	RoleWaiting     Role = "waiting"     // the node is not running etcd; Node.Problem gives the reason
	RoleLearner     Role = "learner"     // the node replicates the store but does not vote
	RoleFollower    Role = "follower"
	RoleLeader      Role = "leader"
)

// Member is an entry of the store's membership. IDs are never reused.
type Member struct {
	Peer
	ID      string `json:"id"` // hexadecimal, as etcdctl prints it
	Learner bool   `json:"learner,omitempty"`
	// Generation is the highest [Node].Generation that was seen under this ID.
	Generation uint64 `json:"generation,omitempty"`
}

// Node is the status that a node of the embedded store reports about itself.
type Node struct {
	Peer
	Cluster string `json:"cluster,omitempty"`
	Peers   []Peer `json:"peers,omitempty"` // as configured on the node
	Role    Role   `json:"role"`
	// Instance is a random ID of the node's process, which distinguishes a node from its clone. Releases
	// up to 0.4.0 do not report it.
	Instance string `json:"instance,omitempty"`
	// Healthy means that the node completed a linearizable read within the last few seconds.
	Healthy bool `json:"healthy"`
	// Problem says why the node is not healthy.
	Problem string `json:"problem,omitempty"`
	// DiskFull is true if the node waits for free space. Obsolete is true if it cannot vote with its
	// data, which was restored from an older copy or keeps etcd from starting.
	DiskFull bool `json:"diskFull,omitempty"`
	Obsolete bool `json:"obsolete,omitempty"`
	// Warnings holds [Report].Problems from this node's most recent check of the store.
	Warnings []string `json:"warnings,omitempty"`
	// Failing holds [Report].Failing from the same check.
	Failing []string `json:"failing,omitempty"`

	HasData bool   `json:"hasData"`
	StoreID string `json:"storeID,omitempty"` // etcd's cluster ID
	ID      string `json:"id,omitempty"`
	// Epoch starts at 0 and increases each time the store is recovered. A node with an older epoch
	// discards its data and joins the recovered store.
	Epoch int64 `json:"epoch,omitempty"`
	// Generation is a counter in the node's directory that rises while the node runs. If it is
	// lower than a value that the other nodes have seen, the directory was restored from an older
	// copy. The same applies if that value lies strictly within one of the Skipped ranges.
	Generation uint64      `json:"generation,omitempty"`
	Skipped    [][2]uint64 `json:"skipped,omitempty"`
	Members    []Member    `json:"members,omitempty"`

	Leaving  bool `json:"leaving,omitempty"`  // the node was asked to stop, but its vote is still needed for a majority
	Stopping bool `json:"stopping,omitempty"` // the node is about to stop, so other nodes must not rely on its vote

	Revision     int64     `json:"revision,omitempty"`
	Size         int64     `json:"size,omitempty"`      // size of the database file, in bytes
	SizeInUse    int64     `json:"sizeInUse,omitempty"` // database size, excluding free pages
	Quota        int64     `json:"quota,omitempty"`
	LastSnapshot time.Time `json:"lastSnapshot,omitzero"`
}

// Serves reports whether the node can answer etcd clients.
func (n *Node) Serves() bool { return n.Healthy && (n.Role == RoleLeader || n.Role == RoleFollower) }

// Report describes the state of all nodes of the embedded store.
type Report struct {
	Nodes   []Node   `json:"nodes"`
	Members []Member `json:"members"`          // according to the leader, or else the node with the newest data
	Leader  string   `json:"leader,omitempty"` // empty while the store has no majority
	Voters  int      `json:"voters"`
	Healthy int      `json:"healthy"` // voters that serve clients
	// Failing names the voters that do not serve clients.
	Failing []string `json:"failing,omitempty"`
	// Problems describes each problem in a sentence for the operator. It is empty if the store is
	// healthy.
	Problems []string `json:"problems,omitempty"`
}

// Node returns the node with the given name, or nil.
func (r *Report) Node(name string) *Node {
	if i := slices.IndexFunc(r.Nodes, func(n Node) bool { return n.Name == name }); i >= 0 {
		return &r.Nodes[i]
	}
	return nil
}

// Member returns the member with the given name, or nil.
func (r *Report) Member(name string) *Member {
	if i := slices.IndexFunc(r.Members, func(m Member) bool { return m.Name == name }); i >= 0 {
		return &r.Members[i]
	}
	return nil
}

// Newest returns the node with the most current view of the store. Among the nodes of the latest
// epoch, that is the leader or, without a leader, the node with the highest revision. Newest
// returns nil if no node has data.
func (r *Report) Newest() *Node {
	var best *Node
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.HasData && (best == nil || n.newerThan(best)) {
			best = n
		}
	}
	return best
}

func (n *Node) leads() bool { return n.Healthy && n.Role == RoleLeader }

func (n *Node) newerThan(o *Node) bool {
	if n.Epoch != o.Epoch {
		return n.Epoch > o.Epoch
	}
	if n.leads() != o.leads() {
		return n.leads()
	}
	return n.Revision > o.Revision
}

// Assess summarizes what the nodes report.
func Assess(nodes []Node) Report {
	r := Report{Nodes: nodes}
	add := func(format string, args ...any) { r.Problems = append(r.Problems, fmt.Sprintf(format, args...)) }
	newest := r.Newest()
	if newest == nil {
		add("no reachable node has the store's data")
		return r
	}
	r.Members = newest.Members
	if newest.leads() {
		r.Leader = newest.Name
	}
	for _, m := range r.Members {
		n := r.Node(m.Name)
		works := n != nil && n.Healthy && n.ID == m.ID
		if !m.Learner {
			r.Voters++
		}
		if !m.Learner && works {
			r.Healthy++
		} else if !m.Learner {
			r.Failing = append(r.Failing, m.Name)
		}
		switch {
		case works:
		case n == nil || n.Role == RoleUnreachable:
			add("store node %s is unreachable", m.Name)
		case !n.HasData && n.Host != m.Host && r.Leader == "" && newest.Healthy:
			add("the store has its node %s at %s, but the peers of this host list it at %s: two hosts may have the same name", m.Name, m.Host, n.Host)
		case r.Leader != "" || n.DiskFull:
			add("store node %s is not healthy: %s", m.Name, cmp.Or(n.Problem, "it does not take part in this store"))
		}
	}
	for _, n := range nodes {
		if n.HasData && n.Epoch == newest.Epoch && n.StoreID != newest.StoreID {
			add("%s and %s belong to different stores: set-aside --undo has skipped a host, "+
				"or a member was started by mistake, and must be stopped and set aside", n.Name, newest.Name)
		}
		// A host without data asks only its own peers before it creates a store.
		if listed := len(n.Peers); n.Healthy && listed > 0 && listed <= r.Voters/2 {
			add("the member file of %s lists %d of the store's %d voters, so a replacement host with that file could create a second, empty cluster: "+
				"complete store.embedded.peers there, and restart its manager", n.Name, listed, r.Voters)
		}
		if n.Quota > 0 && n.Size > n.Quota/5*4 {
			add("store node %s uses %d of %d MiB", n.Name, n.Size>>20, n.Quota>>20)
		}
	}
	if r.Leader == "" {
		r.Problems = slices.Insert(r.Problems, 0, r.leaderProblem())
	}
	return r
}

// leaderProblem explains why no leader was found.
func (r *Report) leaderProblem() string {
	var full, obsolete, empty, kept, moved []string
	majority := r.Voters/2 + 1
	for _, m := range r.Members {
		switch n := r.Node(m.Name); {
		case m.Learner || n == nil || n.Role == RoleUnreachable:
		case !n.HasData:
			empty = append(empty, m.Name)
		case n.DiskFull:
			full = append(full, m.Name)
		case n.Obsolete || n.ID != m.ID:
			obsolete = append(obsolete, m.Name)
		default:
			kept = append(kept, m.Name)
			if n.Peer != m.Peer {
				moved = append(moved, fmt.Sprintf("%s from %s to %s", m.Name, m.ClientAddress(), n.ClientAddress()))
			}
		}
	}
	lacks := fmt.Sprintf("the store has no leader and needs %d of its %d voters: ", majority, r.Voters)
	switch {
	case r.Voters == 0 && !r.Newest().Obsolete:
		return fmt.Sprintf("the store has no leader, and its node %s has not read the membership yet: %s", r.Newest().Name, cmp.Or(r.Newest().Problem, "starting"))
	case r.Voters == 0:
		return fmt.Sprintf("the store directory of %s is damaged, so no leader can be elected", r.Newest().Name)
	case r.Healthy >= majority:
		return "the store has a majority, but this host cannot reach its leader: check the peers in the member file"
	case len(full) > 0 && len(kept)+len(full) >= majority:
		return lacks + "free disk space on " + strings.Join(full, ", ")
	case r.Voters-len(obsolete) < majority:
		return lacks + fmt.Sprintf("the store directories of %s were restored from older copies or are damaged, "+
			"so no leader can be elected", strings.Join(obsolete, ", "))
	case r.Voters-len(obsolete)-len(empty) < majority:
		return lacks + fmt.Sprintf("the store directories of %s are empty, as with a volume that is not mounted, or during a restore in place",
			strings.Join(empty, ", "))
	case len(moved) > 1 && r.Voters-len(moved) < majority: // a node that has moved can still reach those that have not
		return lacks + fmt.Sprintf("its nodes have moved (%s), and look for each other at the old addresses", strings.Join(moved, ", "))
	}
	return lacks + "the others are unreachable"
}
