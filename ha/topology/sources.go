// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import "slices"

// This file interprets the replication channels of MySQL and MariaDB. A channel alone does not show
// a server's place: a replica can have further sources outside the cluster, and a primary can have a
// channel too.

// chooseUpstream selects the channel within the cluster for a replica that has several.
func (c *collection) chooseUpstream(m *Member, owner map[string]*Member) {
	if !m.Up() || len(m.Sources) < 2 {
		return
	}
	old := c.old[m.Address]
	for _, match := range []func(Upstream) bool{
		func(u Upstream) bool {
			return old != nil && old.Upstream != nil && sameChannel(u, *old.Upstream) && c.old[old.Parent] != nil
		},
		func(u Upstream) bool { return owner[u.Address] != nil && u.State == Streaming },
		func(u Upstream) bool { return owner[u.Address] != nil },
		func(u Upstream) bool { return u.State == Streaming },
	} {
		if m.useChannel(match) {
			return
		}
	}
}

func sameChannel(a, b Upstream) bool { return a.Channel == b.Channel }

// useChannel makes the first matching source the member's upstream, and reports whether there is one.
func (m *Member) useChannel(match func(Upstream) bool) bool {
	i := slices.IndexFunc(m.Sources, match)
	if i >= 0 && (m.Upstream == nil || !sameChannel(m.Sources[i], *m.Upstream)) {
		m.Upstream = new(m.Sources[i])
	}
	return i >= 0
}

// keptChannel reports whether a server that was a primary with a channel still has that channel.
func keptChannel(old, m *Member) bool {
	if old == nil || old.Role != Primary || m.Upstream == nil {
		return false
	}
	return slices.ContainsFunc(old.Sources, func(u Upstream) bool { return sameChannel(u, *m.Upstream) && u.Address == m.Upstream.Address })
}

// lead turns a server that has a channel into a primary.
func (m *Member) lead() {
	if len(m.Sources) == 0 {
		m.Sources = []Upstream{*m.Upstream}
	}
	m.Role = Primary
	m.Upstream = nil
	m.Parent = ""
	m.Applied = m.Received
	if m.Binlog.GTIDMode == "" || m.Binlog.GTIDMode == "ON" {
		binlog := *m.Binlog
		m.Binlog = &binlog
		binlog.UsesGTID = true
		binlog.RetryWindow = 0
	}
}

// findLeaders turns the servers that act as a primary despite a channel into primaries. It returns
// the members without the servers that only a leftover channel leads to.
func (c *collection) findLeaders(members []*Member, owner map[string]*Member) []*Member {
	var leaders []*Member
	for _, m := range members {
		if m.Up() && m.Binlog != nil && m.Upstream != nil && c.acts(m, members, owner) {
			leaders = append(leaders, m)
		}
	}
	for _, m := range leaders {
		source := owner[m.Parent]
		outside := source != nil && !follows(source, m, owner) && !c.listed(source)
		m.lead()
		if outside {
			members = slices.DeleteFunc(members, func(other *Member) bool { return other == source })
		} else if source != nil {
			self := func(d Downstream) bool { return d.ID+d.Name != "" && d.mayBe(m) }
			source.Downstreams = slices.DeleteFunc(slices.Clone(source.Downstreams), self)
		}
	}
	return members
}

// listed reports whether a server was a member before, or was named by the user.
func (c *collection) listed(m *Member) bool {
	seed := func(address string) bool { return address == m.Address || slices.Contains(m.Aliases, address) }
	return c.old[m.Address] != nil || slices.ContainsFunc(c.previous.Seeds, seed)
}

// acts reports whether a running server that has a channel acts as a primary.
func (c *collection) acts(m *Member, members []*Member, owner map[string]*Member) bool {
	if m.Group != nil || m.Upstream.State == "" {
		return false
	}
	source := owner[m.Parent]
	ring := source != nil && follows(source, m, owner)
	rival := source != nil && source.Up() && source.Writable
	kept := keptChannel(c.old[m.Address], m)
	switch {
	case ring && rival:
		return false
	case ring:
		return kept || leadsRing(m, members, owner)
	case kept:
		// A replaced primary remains one until it streams like any replica. Otherwise it would not
		// be fenced, or would keep waiting for acknowledgements.
		return m.Writable || m.Sync.Strict() || m.Upstream.State != Streaming
	}
	_, probed := c.results[m.Upstream.Address]
	abandoned := m.Upstream.State != Streaming && m.Upstream.State != Connecting && !m.Upstream.Applying
	if !m.Writable || !abandoned || rival || !probed {
		return false
	}
	// A stopped replica must not displace a known primary that is briefly down or read-only.
	if source != nil && c.wasPrimary(source) && !c.wasPrimary(m) {
		return false
	}
	// This could also be a writable replica that an operator has stopped. Such a server has siblings,
	// or no replicas of its own.
	sibling := func(r *Member) bool { return r != m && r.Up() && r.Parent == m.Parent }
	child := func(r *Member) bool { return r.Parent == m.Address && r.Receiving() }
	return slices.ContainsFunc(members, child) && !slices.ContainsFunc(members, sibling) && (source == nil || source.Role == Primary)
}

func (c *collection) wasPrimary(m *Member) bool {
	old := c.old[m.Address]
	return old != nil && old.Role == Primary
}

// leadsRing reports whether m is the only writable server of its ring.
func leadsRing(m *Member, members []*Member, owner map[string]*Member) bool {
	return m.Writable && !slices.ContainsFunc(members, func(other *Member) bool {
		return other != m && other.Writable && follows(m, other, owner)
	})
}

// follows reports whether the chain of m's parents leads to ancestor.
func follows(m, ancestor *Member, owner map[string]*Member) bool {
	for range len(owner) {
		if m = owner[m.Parent]; m == nil || m == ancestor {
			return m != nil
		}
	}
	return false
}

// inRing reports whether the member replicates from one of its own replicas.
func (n *node) inRing() bool {
	return n.ring || (n.primary && slices.ContainsFunc(n.Sources, n.comesFromChild))
}

func (n *node) comesFromChild(u Upstream) bool {
	running := u.State == Streaming || u.State == Connecting
	return running && slices.ContainsFunc(n.children, func(c *node) bool { return c.Address == u.Address || slices.Contains(c.Aliases, u.Address) })
}
