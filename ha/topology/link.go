// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"slices"
)

// link sets the parent of each member.
func (c *collection) link(members []*Member, owner map[string]*Member) {
	byID := map[string]*Member{}
	for _, m := range members {
		if m.ID != "" && (m.Up() || byID[m.ID] == nil) {
			byID[m.ID] = m
		}
	}
	for _, m := range members {
		var parent *Member
		switch u := m.Upstream; {
		case !m.Up(), u == nil && m.Group == nil:
			parent = owner[m.Parent]
		case u == nil && m.Role != Primary:
			parent = cmp.Or(only(members, func(p *Member) bool { return p.Up() && p.Role == Primary && p.Group != nil }), owner[m.Parent])
		case u == nil:
		case u.Address == "":
			parent = cmp.Or(byID[u.ID], sender(members, m), owner[m.Parent])
		case m.Receiving() && byID[u.ID] != nil:
			parent = byID[u.ID]
		case owner[u.Address] != nil:
			parent = owner[u.Address]
		default:
			// The replica may use a network that the collector cannot reach.
			parent = sender(members, m)
			if parent == nil && sameUpstream(c.old[m.Address], m) {
				parent = owner[m.Parent]
			}
			m.Parent = u.Address
		}
		switch {
		case parent == m:
			m.Parent = ""
		case parent != nil:
			m.Parent = parent.Address
		case c.results[m.Parent].err == nil:
			m.Parent = ""
		}
	}
}

// sender returns the only member that lists m as its replica, or nil.
func sender(members []*Member, m *Member) *Member {
	if m.Upstream.State != Streaming {
		return nil
	}
	lists := func(match func(Downstream) bool) *Member {
		return only(members, func(p *Member) bool { return p != m && p.Up() && slices.ContainsFunc(p.Downstreams, match) })
	}
	if parent := lists(func(d Downstream) bool { return d.mayBe(m) && (d.ID != "" || d.onHostOf(m)) }); parent != nil {
		return parent
	}
	// A name identifies a replica only if no other member has it.
	if m.Name == "" || only(members, func(other *Member) bool { return other.Name == m.Name }) == nil {
		return nil
	}
	return lists(func(d Downstream) bool { return d.Name == m.Name })
}

func only(members []*Member, match func(*Member) bool) (found *Member) {
	for _, m := range members {
		if match(m) {
			if found != nil {
				return nil
			}
			found = m
		}
	}
	return found
}

// mayBe reports whether the downstream d could be the member m: they must agree on every value that
// is known for both.
func (d Downstream) mayBe(m *Member) bool {
	if d.ID != "" {
		return d.ID == m.ID
	}
	return d.Name == "" || m.Name == "" || d.Name == m.Name
}

func (d Downstream) onHostOf(m *Member) bool {
	return slices.ContainsFunc(d.Addresses, func(address string) bool {
		same := func(own string) bool { return hostOf(own) == hostOf(address) }
		return same(m.Address) || slices.ContainsFunc(m.Aliases, same)
	})
}

// identifyDownstreams matches each server's list of replicas with the members that follow it,
// trying the most reliable criteria first. Names alone are often not unique.
func identifyDownstreams(members []*Member) {
	children := map[string][]*Member{}
	for _, m := range members {
		children[m.Parent] = append(children[m.Parent], m)
	}
	tests := []func(Downstream, *Member) bool{
		func(d Downstream, m *Member) bool {
			return d.ID != "" || (d.Slot != "" && m.Upstream != nil && d.Slot == m.Upstream.Slot)
		},
		func(d Downstream, m *Member) bool { return m.Receiving() && d.onHostOf(m) },
		func(d Downstream, m *Member) bool { return m.Receiving() && len(d.Addresses) > 0 },
		func(d Downstream, m *Member) bool { return d.onHostOf(m) || d.Name == m.Name },
	}
	for _, parent := range members {
		parent.Downstreams = slices.Clone(parent.Downstreams)
		for i := range parent.Downstreams {
			parent.Downstreams[i].Member = ""
		}
		free := children[parent.Address]
		for _, test := range tests {
			for i, d := range parent.Downstreams {
				if d.Member != "" {
					continue
				}
				if at := slices.IndexFunc(free, func(m *Member) bool { return d.mayBe(m) && test(d, m) }); at >= 0 {
					parent.Downstreams[i].Member = free[at].Address
					copyLag(parent, d, free[at])
					free = slices.Delete(free, at, at+1)
				}
			}
		}
	}
}

func copyLag(parent *Member, d Downstream, replica *Member) {
	if parent.Up() && replica.Receiving() && d.Lag > replica.Upstream.Lag {
		upstream := *replica.Upstream
		upstream.Lag = d.Lag
		replica.Upstream = &upstream
	}
}
