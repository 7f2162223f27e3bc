// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/compare"
)

// tree indexes a snapshot, so that each rule takes constant time per member and link.
type tree struct {
	nodes     []*node
	primaries []*node
	main      *node // the primary that the cluster follows; nil if there is none
	limits    Thresholds
}

type node struct {
	*Member
	tree     *tree
	parent   *node
	top      *node // the root of this node's replication chain; may be the node itself
	children []*node
	primary  bool
	ring     bool // the member is part of a replication loop, like MySQL co-masters

	// The number of children in each state.
	up, receiving, replicating int
	witnesses                  int // children that are trying to receive but get nothing
	unknown                    int // children that are up but whose replication state is unknown
}

func newTree(s Snapshot, limits Thresholds) *tree {
	t := &tree{nodes: make([]*node, len(s.Members)), limits: limits}
	nodes := make([]node, len(s.Members))
	byAddress := make(map[string]*node, len(s.Members))
	for i := range s.Members {
		nodes[i] = node{Member: &s.Members[i], tree: t}
		t.nodes[i], byAddress[s.Members[i].Address] = &nodes[i], &nodes[i]
	}
	for _, n := range t.nodes {
		if p := byAddress[n.Parent]; p != nil && p != n {
			n.parent = p
			p.adopt(n)
		}
	}
	t.findTops()
	t.findPrimaries()
	return t
}

func (n *node) adopt(child *node) {
	n.children = append(n.children, child)
	if !child.Up() {
		return
	}
	n.up++
	switch u := child.Upstream; {
	case u == nil, u.State == "":
		n.unknown++
	case child.Receiving():
		n.receiving++
		if u.Applying {
			n.replicating++
		}
	case u.State != Stopped:
		n.witnesses++
	}
}

// findTops finds the root of each node's replication chain, visiting each node once. In a
// replication loop, the root is the first writable member.
func (t *tree) findTops() {
	visiting := &node{}
	var path []*node
	for _, start := range t.nodes {
		path = path[:0]
		n := start
		for ; n != nil && n.top == nil; n = n.parent {
			n.top = visiting
			path = append(path, n)
		}
		var top *node
		switch {
		case n == nil:
			top = path[len(path)-1]
		case n.top != visiting:
			top = n.top
		default:
			ring := path[slices.Index(path, n):]
			for _, m := range ring {
				m.ring = true
			}
			top = slices.MaxFunc(ring, func(a, b *node) int {
				return cmp.Or(compare.Bools(a.Writable, b.Writable), strings.Compare(b.Address, a.Address))
			})
		}
		for _, m := range path {
			m.top = top
		}
	}
}

func (t *tree) findPrimaries() {
	for _, n := range t.nodes {
		if n.Role == Primary || (n.ring && (n.Writable || n.top == n)) {
			t.primaries = append(t.primaries, n)
		}
	}
	if len(t.primaries) == 0 {
		// A server that never answered is presumed to be the primary if the others follow it.
		for _, n := range t.nodes {
			if n.Role == "" && len(n.children) > 0 {
				t.primaries = append(t.primaries, n)
			}
		}
	}
	var newest uint64 // highest generation among the primaries that cannot be probed and still have replicas
	for _, n := range t.primaries {
		n.primary = true
		if !n.Up() && n.up > 0 {
			newest = max(newest, n.generation())
		}
	}
	if len(t.primaries) == 0 {
		return
	}
	serves := func(n *node) bool { return n.Up() && n.Writable && n.generation() >= newest }
	t.main = slices.MaxFunc(t.primaries, func(a, b *node) int {
		return cmp.Or(
			compare.Bools(serves(a), serves(b)),
			cmp.Compare(a.up, b.up),
			cmp.Compare(a.generation(), b.generation()),
			compare.Bools(a.Writable, b.Writable),
			compare.Bools(a.Up(), b.Up()),
			a.FailedSince.Compare(b.FailedSince),
			b.Started.Compare(a.Started), // a returning former primary has the later start time
		)
	})
}

// generation returns a number that increases with each promotion, for databases that have a term or
// a timeline.
func (n *node) generation() uint64 { return n.Term + uint64(n.Received.Timeline) }

// Primary returns the primary that the cluster follows, or nil. If there are several primaries, it
// prefers one that accepts writes, then the one with the most replicas, then the one that was
// promoted last. The returned member may be down, and might never have responded to a probe.
func (s Snapshot) Primary() *Member {
	if main := newTree(s, Thresholds{}).main; main != nil {
		return main.Member
	}
	return nil
}
