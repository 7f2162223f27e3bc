// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"cmp"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

// A node that is restored from an older copy has forgotten votes and log entries that the others
// rely on. Raft does not notice that: two nodes can then hold different entries under one term and
// index. Each node therefore has a generation number, which the others remember. The number follows
// the clock, and the node records the ranges that it skipped while it was down. A remembered number
// in such a range proves the restore, however long the node has run since.

// keptSkips limits the recorded ranges. The shortest is dropped first.
const keptSkips = 16

// advance moves to the next generation. It records the skipped range at a start, and after a pause
// such as the resumption of a virtual machine.
func (id *identity) advance(now time.Time, starting bool) {
	was := id.Generation
	id.Generation = max(was+1, uint64(max(now.Unix(), 0)))
	if paused := id.Generation-was > uint64(2*saveInterval/time.Second); was == 0 || !(starting || paused) {
		return
	}
	id.Skipped = append(slices.Clone(id.Skipped), [2]uint64{was, id.Generation})
	if len(id.Skipped) > keptSkips {
		slices.SortFunc(id.Skipped, func(a, b [2]uint64) int { return cmp.Compare(b[1]-b[0], a[1]-a[0]) })
		id.Skipped = id.Skipped[:keptSkips]
	}
}

// sawRestore reports whether the witness remembers a generation that node n has no record of.
func sawRestore(witness, n *control.Node) bool {
	i := slices.IndexFunc(witness.Members, func(m control.Member) bool { return m.ID == n.ID })
	if i < 0 || witness.Name == n.Name || !n.HasData {
		return false
	}
	seen := witness.Members[i].Generation
	return seen > n.Generation || slices.ContainsFunc(n.Skipped, func(s [2]uint64) bool { return s[0] < seen && seen < s[1] })
}

// wasRestored reports whether this node must give up its data because it was restored from an older
// copy. A node that already serves under a leader of the same history continues; see outvoted.
func wasRestored(self *control.Node, r *control.Report) bool {
	if leader := r.Node(r.Leader); leader != nil && self.Serves() {
		return sawRestore(leader, self)
	}
	return slices.ContainsFunc(r.Nodes, func(n control.Node) bool { return sawRestore(&n, self) })
}

// outvoted reports whether restored nodes have formed a majority without this node. Its log then
// differs from theirs, so it has to copy their store. The managers compare that store with their
// saved records.
func outvoted(self *control.Node, r *control.Report) bool {
	leader := r.Node(r.Leader)
	return leader != nil && slices.ContainsFunc(r.Nodes, func(n control.Node) bool {
		return n.Serves() && sawRestore(self, &n) && !sawRestore(leader, &n)
	})
}

// meetsRestored reports whether a restored node is running etcd, and could overwrite the log of this
// node if it started now.
func meetsRestored(self *control.Node, r *control.Report) bool {
	return self.Role == control.RoleWaiting && slices.ContainsFunc(r.Nodes, func(n control.Node) bool {
		return n.Role != control.RoleWaiting && sawRestore(self, &n)
	})
}
