// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"slices"
	"time"
)

// Snapshot is the state of one cluster at one time.
type Snapshot struct {
	Taken   time.Time `json:"taken"`
	Kind    Kind      `json:"kind"`
	Manager Manager   `json:"manager,omitempty"`
	Members []Member  `json:"members"` // sorted by address
	// Seeds are the addresses that the user gave. They may be contacted even if they are outside the
	// allowed networks.
	Seeds []string `json:"seeds,omitempty"`
	// Searched is when the collector last retried the addresses at which it had found no member.
	Searched time.Time `json:"searched,omitzero"`
}

// Member returns the member with the given address or alias, or nil.
func (s Snapshot) Member(address string) *Member {
	for i := range s.Members {
		if m := &s.Members[i]; m.Address == address || slices.Contains(m.Aliases, address) {
			return m
		}
	}
	return nil
}

// Children returns the members that follow the given one directly, whether they are up or not.
func (s Snapshot) Children(address string) []*Member {
	return s.where(func(m *Member) bool { return m.Parent == address })
}

// Primaries returns the members whose last known role is [Primary]. A healthy cluster has one.
func (s Snapshot) Primaries() []*Member {
	return s.where(func(m *Member) bool { return m.Role == Primary })
}

func (s Snapshot) where(match func(*Member) bool) []*Member {
	var found []*Member
	for i := range s.Members {
		if match(&s.Members[i]) {
			found = append(found, &s.Members[i])
		}
	}
	return found
}

// Ancestors returns a member's parent, the parent of that member, and so on. If replication forms a
// loop, each member of the loop is listed only once.
func (s Snapshot) Ancestors(address string) []*Member {
	var chain []*Member
	start := s.Member(address)
	for m := start; m != nil && m.Parent != ""; {
		if m = s.Member(m.Parent); m == nil || m == start || slices.Contains(chain, m) {
			break
		}
		chain = append(chain, m)
	}
	return chain
}

// Depth returns 0 for a primary, 1 for its replicas, and 2 or more for cascading replicas.
func (s Snapshot) Depth(address string) int { return len(s.Ancestors(address)) }

// Lag returns how far a member's applied position is behind the server at the top of its replication
// chain.
func (s Snapshot) Lag(address string) Distance {
	chain := s.Ancestors(address)
	if len(chain) == 0 {
		return Distance{}
	}
	return s.Member(address).Applied.Lacks(chain[len(chain)-1].Received)
}
