// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"fmt"
	"math/bits"

	"github.com/gausskit/gausskit/ha"
)

// This file models acknowledged writes. The model uses no bounds or counts, but enumerates
// everything that may have happened. Each member is a bit in a set, and bit 0 is the last primary.

// set is a set of members.
type set uint16

func (s set) has(m int) bool { return s&(1<<m) != 0 }

func (s set) size() int { return bits.OnesCount16(uint16(s)) }

// modelRule is a synchronous replication rule in the model.
type modelRule struct {
	primary int
	k       int
	members set
}

// lossModel holds the true state and the observed state. ends[m] is the end of member m's log, if m
// was seen.
type lossModel struct {
	rules []modelRule
	seen  set
	ends  [9]int
}

// copies calls yield with every set of members that may have had a write when the rule acknowledged
// it. Each set contains the rule's primary and at least K of the rule's members. It also contains
// the last primary, which has every write that earlier primaries acknowledged. Other members may
// have the write too, but extra copies cannot cause a loss. The result reports whether yield
// returned true for any set.
func (r modelRule) copies(yield func(set) bool) bool {
	for acks := r.members; ; acks = (acks - 1) & r.members { // all subsets
		if acks.size() >= r.k && yield(acks|1<<r.primary|1) {
			return true
		}
		if acks == 0 {
			return false
		}
	}
}

// canBeOutOfSight reports whether an acknowledged write may be missing on every member that
// reported its position. If not, the reporting member with the most WAL has every write.
func (m *lossModel) canBeOutOfSight() bool {
	for _, r := range m.rules {
		if r.copies(func(c set) bool { return c&m.seen == 0 }) {
			return true
		}
	}
	return false
}

// furthestAck returns the highest position, up to limit, of a write that may have been
// acknowledged, or 0 for none. A member that reported has a write if and only if its WAL ends at or
// after that write.
func (m *lossModel) furthestAck(limit int) int {
	for at := limit; at > 0; at-- {
		var has set
		for i, end := range m.ends {
			if m.seen.has(i) && end >= at {
				has |= 1 << i
			}
		}
		for _, r := range m.rules {
			if r.copies(func(c set) bool { return c&m.seen&^has == 0 }) {
				return at
			}
		}
	}
	return 0
}

// modelNames are the names of the model's members.
var modelNames = func() (names [9]ha.MemberID) {
	for i := range names {
		names[i] = ha.MemberID(fmt.Sprintf("m%d", i))
	}
	return names
}()

// modelSets are the names of all sets of members. They are computed once, because the tests use
// them many times.
var modelSets = func() (sets [512][]ha.MemberID) {
	for s := range sets {
		for i, name := range modelNames {
			if set(s).has(i) {
				sets[s] = append(sets[s], name)
			}
		}
	}
	return sets
}()

// input converts the model to the input of JudgeLoss, reusing the given buffer.
func (m *lossModel) input(in *ha.LossInput, chosen int) {
	in.Rules, in.Seen = in.Rules[:0], in.Seen[:0]
	for _, r := range m.rules {
		in.Rules = append(in.Rules, ha.SyncRule{Primary: modelNames[r.primary], K: r.k, Members: modelSets[r.members]})
	}
	for i, end := range m.ends {
		if m.seen.has(i) {
			in.Seen = append(in.Seen, ha.MemberEnd{Member: modelNames[i], Timeline: 1, LSN: ha.LSN(end)})
		}
	}
	in.Chosen, in.Old.Member = modelNames[chosen], modelNames[0]
}

// furthest returns a member with the most WAL among the members that reported a position.
func (m *lossModel) furthest() int {
	best := -1
	for i := range m.ends {
		if m.seen.has(i) && (best < 0 || m.ends[i] > m.ends[best]) {
			best = i
		}
	}
	return best
}

func (m *lossModel) String() string {
	text := ""
	for _, r := range m.rules {
		text += fmt.Sprintf("m%d ANY %d %v; ", r.primary, r.k, modelSets[r.members])
	}
	return text + fmt.Sprintf("seen %v, ends %v", modelSets[m.seen], m.ends)
}
