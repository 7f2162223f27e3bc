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

// searchInterval is how often a refresh searches again for members that it could not find before.
// Searching on every refresh would delay failure detection, because an unsuccessful search can last
// until the probe times out.
const searchInterval = 30 * time.Second

// collection turns the probes of one discovery or refresh into a snapshot. It does no I/O.
type collection struct {
	previous  Snapshot
	old       map[string]*Member // members of the previous snapshot, by address
	ports     []uint16
	now       time.Time
	searching bool // whether to search again for members that were not found before
	systemID  string
	results   map[string]result
	guessed   map[string]bool // addresses that were probed only as guesses of a replica's address
}

func newCollection(previous Snapshot, ports []uint16, now time.Time) *collection {
	c := &collection{
		previous: previous, ports: ports, now: now, searching: now.Sub(previous.Searched).Abs() >= searchInterval,
		old: map[string]*Member{}, results: map[string]result{}, guessed: map[string]bool{},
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

// known returns the addresses to probe for the members of the previous snapshot. It includes the
// aliases that replicas connect to, because these may be virtual addresses that have moved. It also
// includes all aliases of failed members, which may still be reachable at one of them.
func (c *collection) known() []string {
	addresses := map[string]bool{}
	for _, m := range c.previous.Members {
		addresses[m.Address] = true
		for _, alias := range m.Aliases {
			if !m.Up() {
				addresses[alias] = true
			}
		}
		if parent := c.old[m.Parent]; parent != nil && m.Upstream != nil && slices.Contains(parent.Aliases, m.Upstream.Address) {
			addresses[m.Upstream.Address] = true
		}
	}
	return slices.Sorted(maps.Keys(addresses))
}

// leads returns the addresses to probe next.
func (c *collection) leads(s Snapshot) []string {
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
		if m.Upstream != nil && (c.searching || !sameUpstream(old, m)) {
			follow(m.Upstream.Address, false)
		}
		for _, peer := range m.Peers {
			if c.searching || old == nil || !slices.Contains(old.Peers, peer) {
				follow(peer, false)
			}
		}
		if !c.searching && old != nil && len(unidentified(m)) <= len(unidentified(old)) {
			continue
		}
		for _, d := range unidentified(m) {
			for _, address := range d.Addresses {
				follow(address, true)
				if d.ID != "" {
					continue // the upstream has identified this replica, so no ports are guessed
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

// unidentified returns the replicas that m reports but that match no known member.
func unidentified(m *Member) []Downstream {
	var found []Downstream
	for _, d := range m.Downstreams {
		if d.Member == "" && len(d.Addresses) > 0 && !m.feedsBuild(d) {
			found = append(found, d)
		}
	}
	return found
}

// feedsBuild reports whether a downstream is not a replica, but openGauss's gs_ctl, which streams WAL
// while it builds one.
func (m *Member) feedsBuild(d Downstream) bool { return m.Kind == OpenGauss && d.Name == "gs_ctl" }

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
	for _, m := range members {
		c.chooseUpstream(m, owner)
	}
	c.link(members, owner)
	members = c.findLeaders(members, owner)
	members = append(members, c.neverSeen(members, owner)...)
	slices.SortFunc(members, func(a, b *Member) int { return strings.Compare(a.Address, b.Address) })
	identifyDownstreams(members)
	for _, m := range members {
		for i, d := range m.Downstreams {
			m.Downstreams[i].Error = c.whyUnidentified(d, c.old[m.Address])
		}
	}

	s := Snapshot{Taken: c.now, Searched: c.previous.Searched, Kind: c.previous.Kind, Seeds: c.previous.Seeds}
	if c.searching {
		s.Searched = c.now
	}
	for _, m := range members {
		s.Members = append(s.Members, *m)
		if s.Manager == "" || s.Manager == Gausskit { // beside another tool, gausskit only observes
			s.Manager = cmp.Or(m.Manager, s.Manager)
		}
	}
	return s
}

// whyUnidentified explains why a replica was not found. It returns the most informative error from
// probing the addresses on the replica's host.
func (c *collection) whyUnidentified(d Downstream, old *Member) string {
	if d.Member != "" || len(d.Addresses) == 0 {
		return ""
	}
	var refused, other []string
	for address, r := range c.results {
		if r.err == nil || !c.guessed[address] || hostOf(address) != hostOf(d.Addresses[0]) {
			continue
		}
		if text := address + ": " + r.err.Error(); FailureOf(r.err) == Refused {
			refused = append(refused, text)
		} else {
			other = append(other, text)
		}
	}
	switch {
	case len(other) > 0:
		return slices.Min(other)
	case len(refused) > 0:
		return slices.Min(refused)
	case old != nil: // this refresh did not search
		if at := slices.IndexFunc(old.Downstreams, func(o Downstream) bool { return slices.Equal(o.Addresses, d.Addresses) }); at >= 0 {
			return old.Downstreams[at].Error
		}
	}
	return ""
}

// answered returns one member for each server that answered, even if it answered at several
// addresses.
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
		// An unrelated server may be listening at a guessed address.
		expected := func(d Downstream) bool { return r.member.Role != Primary && d.mayBe(&r.member) }
		if !c.guessed[address] || followed[address] || slices.ContainsFunc(downstreams, expected) {
			id := cmp.Or(r.member.ID, address)
			byID[id] = append(byID[id], address)
		}
	}
	var members []*Member
	for id, addresses := range byID {
		// Choose the server's main address. A known member keeps its address. A new member gets the
		// address that its replicas use, so that the result does not depend on where the discovery
		// started.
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
			// If the address now belongs to another member, list its former owner under one of that
			// server's aliases.
			free := slices.IndexFunc(old.Aliases, func(alias string) bool { return owner[alias] == nil })
			if now.Address == old.Address || free < 0 {
				continue
			}
			r = result{start: c.now, err: &ProbeError{Unavailable, errMoved}}
			old.Address = old.Aliases[free]
		} else if slices.ContainsFunc(old.Aliases, func(alias string) bool { return owner[alias] != nil && owner[alias].ID == old.ID }) {
			continue // the member answered under an alias
		}
		m := updated(old, r)
		m.Aliases = nil
		members = append(members, &m)
	}
	return members
}

// keepAliases restores a member's known addresses, except those that now reach another server.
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
	slices.Sort(m.Aliases)
	if len(m.Aliases) == 0 {
		m.Aliases = nil
	}
}

// neverSeen returns the servers that were specified by the user or reported by a member, but have
// never answered a probe.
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
