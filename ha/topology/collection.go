// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
)

// searchInterval is how often a refresh repeats a search that found nothing. Such a search can take
// a whole timeout, which would delay the detection of failures.
const searchInterval = 30 * time.Second

// collection turns the probes of one discovery or refresh into a snapshot. It does no I/O.
type collection struct {
	previous Snapshot
	old      map[string]*Member // members of previous, by address
	ports    []uint16
	now      time.Time
	searched time.Time
	systemID string
	results  map[string]result
	guessed  map[string]bool // addresses that were probed only as candidates for a downstream
}

func newCollection(previous Snapshot, ports []uint16, now time.Time) *collection {
	c := &collection{
		previous: previous, ports: ports, now: now, searched: previous.Searched,
		old: map[string]*Member{}, results: map[string]result{}, guessed: map[string]bool{},
	}
	if now.Sub(c.searched).Abs() >= searchInterval {
		c.searched = now
	}
	for i := range previous.Members {
		m := &previous.Members[i]
		c.old[m.Address] = m
		c.systemID = cmp.Or(c.systemID, m.SystemID)
	}
	return c
}

func (c *collection) add(address string, r result) {
	c.results[address] = r.ofCluster(c.previous.Kind, c.systemID)
}

// known returns the addresses of the remembered members, and the aliases that replicas connect to.
// Such an alias may be a virtual address that has moved.
func (c *collection) known() []string {
	addresses := map[string]bool{}
	for _, m := range c.previous.Members {
		addresses[m.Address] = true
		if parent := c.old[m.Parent]; parent != nil && m.Upstream != nil && slices.Contains(parent.Aliases, m.Upstream.Address) {
			addresses[m.Upstream.Address] = true
		}
	}
	return slices.Sorted(maps.Keys(addresses))
}

// leads returns the addresses to probe next.
func (c *collection) leads(s Snapshot) []string {
	searching := c.searched.Equal(c.now)
	aliases := map[string]bool{}
	ports := map[string]bool{}
	for _, m := range s.Members {
		for _, alias := range m.Aliases {
			aliases[alias] = true
		}
		if _, port, err := net.SplitHostPort(m.Address); err == nil && m.Up() {
			ports[port] = true
		}
	}
	for _, port := range c.ports {
		ports[strconv.Itoa(int(port))] = true
	}
	var next []string
	queued := map[string]bool{}
	follow := func(address string, guess bool) {
		_, probed := c.results[address]
		if address == "" || aliases[address] || probed || len(s.Members)+len(next) >= MaxMembers {
			return
		}
		c.guessed[address] = guess && (c.guessed[address] || !queued[address])
		if !queued[address] {
			queued[address] = true
			next = append(next, address)
		}
	}
	for i := range s.Members {
		m := &s.Members[i]
		if !m.Up() {
			continue
		}
		old := c.old[m.Address]
		if m.Upstream != nil && (searching || !sameUpstream(old, m)) {
			follow(m.Upstream.Address, false)
		}
		for _, peer := range m.Peers {
			if searching || old == nil || !slices.Contains(old.Peers, peer) {
				follow(peer, false)
			}
		}
		if !searching && old != nil && len(unidentified(m)) <= len(unidentified(old)) {
			continue
		}
		for _, d := range unidentified(m) {
			for _, address := range d.Addresses {
				follow(address, true)
				if d.ID != "" {
					continue // the server knows more than the host
				}
				for port := range ports {
					follow(net.JoinHostPort(hostOf(address), port), true)
				}
			}
		}
	}
	return next
}

func sameUpstream(old, m *Member) bool {
	return old != nil && old.Upstream != nil && m.Upstream != nil && old.Upstream.Address == m.Upstream.Address
}

// unidentified returns the replicas of a member that match no other member.
func unidentified(m *Member) []Downstream {
	var found []Downstream
	for _, d := range m.Downstreams {
		if d.Member == "" && len(d.Addresses) > 0 {
			found = append(found, d)
		}
	}
	return found
}

// assemble builds a snapshot from the results so far.
func (c *collection) assemble() Snapshot {
	members := c.answered()
	owner := map[string]*Member{}
	for _, m := range members {
		owner[m.Address] = m
		for _, alias := range m.Aliases {
			owner[alias] = m
		}
	}
	for _, m := range c.remembered(owner) {
		members = append(members, m)
		owner[m.Address] = m
	}
	for _, m := range members {
		c.keepAliases(m, owner)
	}
	c.link(members, owner)
	members = append(members, c.neverSeen(members, owner)...)
	slices.SortFunc(members, func(a, b *Member) int { return strings.Compare(a.Address, b.Address) })
	identifyDownstreams(members)

	s := Snapshot{Taken: c.now, Searched: c.searched, Kind: c.previous.Kind, Seeds: c.previous.Seeds}
	for _, m := range members {
		s.Members = append(s.Members, *m)
		s.Manager = cmp.Or(s.Manager, m.Manager)
	}
	return s
}

// answered returns one member for each server that answered, under however many addresses.
func (c *collection) answered() []*Member {
	followed := map[string]bool{}
	var downstreams []Downstream
	for _, r := range c.results {
		if r.err == nil && r.member.Upstream != nil {
			followed[r.member.Upstream.Address] = true
		}
		downstreams = append(downstreams, r.member.Downstreams...)
	}
	byID := map[string][]string{}
	for address, r := range c.results {
		if r.err != nil {
			continue
		}
		// Any server may listen at a guessed address.
		expected := func(d Downstream) bool { return r.member.Role != Primary && d.mayBe(&r.member) }
		if !c.guessed[address] || followed[address] || slices.ContainsFunc(downstreams, expected) {
			id := cmp.Or(r.member.ID, address)
			byID[id] = append(byID[id], address)
		}
	}
	var members []*Member
	for id, addresses := range byID {
		// A member keeps its address. A new one gets the address that its replicas use, so that the
		// result does not depend on where the discovery started.
		rank := func(address string) int {
			switch old := c.old[address]; {
			case old != nil && old.ID == id:
				return 0
			case old != nil && !old.Seen.IsZero():
				return 1
			case followed[address]:
				return 2
			case slices.Contains(c.previous.Seeds, address):
				return 3
			}
			return 4
		}
		slices.SortFunc(addresses, func(a, b string) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a, b)) })
		old := Member{Address: addresses[0]}
		if m := c.old[addresses[0]]; m != nil {
			old = *m
		}
		m := updated(old, c.results[addresses[0]])
		m.Aliases = slices.Clone(addresses[1:])
		members = append(members, &m)
	}
	return members
}

// remembered returns the members of the previous snapshot that did not answer.
func (c *collection) remembered(owner map[string]*Member) []*Member {
	var members []*Member
	for _, old := range c.previous.Members {
		if old.Seen.IsZero() {
			continue
		}
		r := c.results[old.Address]
		if now := owner[old.Address]; now != nil {
			// If the address has moved to another member, the former owner continues under an alias.
			free := slices.IndexFunc(old.Aliases, func(alias string) bool { return owner[alias] == nil })
			if now.Address == old.Address || free < 0 {
				continue
			}
			r = result{start: c.now, err: &ProbeError{Unavailable, errMoved}}
			old.Address = old.Aliases[free]
		} else if slices.ContainsFunc(old.Aliases, func(alias string) bool { return owner[alias] != nil && owner[alias].ID == old.ID }) {
			continue // it answered under an alias
		}
		m := updated(old, r)
		m.Aliases = nil
		members = append(members, &m)
	}
	return members
}

// keepAliases restores the known addresses of a member that reach no other server.
func (c *collection) keepAliases(m *Member, owner map[string]*Member) {
	old := c.old[m.Address]
	if old == nil {
		old = c.previous.Member(m.Address)
	}
	if old != nil {
		for _, alias := range append([]string{old.Address}, old.Aliases...) {
			if owner[alias] == nil {
				owner[alias] = m
				m.Aliases = append(m.Aliases, alias)
			}
		}
	}
	if slices.Sort(m.Aliases); len(m.Aliases) == 0 {
		m.Aliases = nil
	}
}

// neverSeen returns the servers that the user or a member names, and that have never answered.
func (c *collection) neverSeen(members []*Member, owner map[string]*Member) []*Member {
	named := slices.Clone(c.previous.Seeds)
	for _, m := range members {
		named = append(append(named, m.Parent), m.Peers...)
	}
	var missing []*Member
	for _, address := range named {
		r := c.results[address]
		if owner[address] != nil || r.err == nil {
			continue
		}
		old := Member{Address: address, Kind: c.previous.Kind}
		if m := c.old[address]; m != nil {
			old = *m
		}
		m := updated(old, r)
		owner[address] = &m
		missing = append(missing, &m)
	}
	return missing
}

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

// mayBe reports whether nothing that both sides know contradicts that d is m.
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

// identifyDownstreams matches each server's list of replicas with its children, strongest evidence
// first. Names alone are often not unique.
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
					free = slices.Delete(free, at, at+1)
				}
			}
		}
	}
}
