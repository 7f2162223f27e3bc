// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"fmt"
	"net/netip"
	"strconv"
)

// MinVoters is the minimum number of voting nodes in a group. A smaller group does not survive the
// loss of a node, and openGauss's tools reject it.
const MinVoters = 3

// Check reports conflicts between the nodes of one configuration: duplicate IDs, more than one
// LEADER, fewer than three voters, clashing addresses, more nodes than the server supports, and
// streams that the server does not use. With most of these conflicts, the DCF library starts but
// does not work correctly. This was observed with two leaders, with no leader, and with two nodes
// on one port.
//
// Check does not validate the range of each value; [Config.Validate] checks the ranges as well as
// the conflicts. To get an error, call [Problems.Err] on the result, because an empty list stored
// in an error variable is not nil.
func (c Config) Check() Problems {
	k := checker{config: c}
	if len(c.Nodes) == 0 {
		k.add(ReasonNoNodes, -1, "", "", "")
		return k.found
	}
	k.ids()
	k.addresses()
	k.roles()
	k.counts()
	return k.found
}

type checker struct {
	config Config
	found  Problems
}

func (k *checker) add(r Reason, index int, key, text, detail string) {
	k.found = append(k.found, Problem{Reason: r, Index: index, Key: key, Text: text, Offset: k.config.offset(index, key), Detail: detail})
}

// offset returns the position of an element's value for key in the configuration text, or the
// position of the element if the key is absent.
func (c Config) offset(index int, key string) int {
	if index < 0 {
		return -1
	}
	at := len(c.opening())
	for i := range index {
		at += len(c.Nodes[i].String()) + len(c.gap(i))
	}
	sc := scanner{s: c.Nodes[index].String()}
	within := 0
	sc.object(func(m member) {
		if m.key == key {
			within = m.valueAt
		}
	})
	return at + within
}

// ids finds duplicate IDs within a stream, and streams that the server ignores.
func (k *checker) ids() {
	type key struct{ stream, id int }
	seen := map[key]int{}
	for i, n := range k.config.Nodes {
		n = n.normal()
		at := key{n.Stream, n.ID}
		if first, ok := seen[at]; ok {
			k.add(ReasonDuplicateNode, i, keyNode, strconv.Itoa(n.ID), fmt.Sprintf("already used by element %d", first))
		} else {
			seen[at] = i
		}
		if n.Stream != ServerStream {
			k.add(ReasonStreamUnused, i, keyStream, strconv.Itoa(n.Stream), "")
		}
	}
}

// addresses finds nodes that share an address, and nodes that have two addresses.
func (k *checker) addresses() {
	owner := map[netip.AddrPort]int{}
	home := map[int]int{}
	for i, n := range k.config.Nodes {
		if !n.Addr.IsValid() || n.Addr.Port() == 0 {
			continue // Parse reports a missing address
		}
		if first, ok := owner[n.Addr]; !ok {
			owner[n.Addr] = i
		} else if k.config.Nodes[first].ID != n.ID {
			k.add(ReasonAddressClash, i, keyPort, n.Addr.String(), fmt.Sprintf("node %d listens there", k.config.Nodes[first].ID))
		}
		if first, ok := home[n.ID]; !ok {
			home[n.ID] = i
		} else if o := k.config.Nodes[first]; o.Addr != n.Addr && o.normal().Stream != n.normal().Stream {
			k.add(ReasonNodeMoved, i, keyIP, n.Addr.String(), fmt.Sprintf("element %d has %s", first, o.Addr))
		}
	}
}

// roles checks that each stream has at most one leader and enough voters.
func (k *checker) roles() {
	leader := map[int]int{}
	for i, n := range k.config.Nodes {
		if n.Role != RoleLeader {
			continue
		}
		s := n.normal().Stream
		if first, ok := leader[s]; ok {
			k.add(ReasonTwoLeaders, i, keyRole, n.Role.String(), fmt.Sprintf("node %d is LEADER", k.config.Nodes[first].ID))
		} else {
			leader[s] = i
		}
	}
	for _, s := range k.config.Streams() {
		voters, electable := 0, 0
		for _, n := range k.config.Nodes {
			if n.normal().Stream != s || !n.Role.IsVoter() {
				continue
			}
			voters++
			if n.Role.IsElectable() {
				electable++
			}
		}
		if voters < MinVoters {
			k.add(ReasonFewVoters, -1, keyRole, strconv.Itoa(voters), fmt.Sprintf("stream %d", s))
		}
		if voters > 0 && electable == 0 {
			k.add(ReasonNobodyElectable, -1, keyRole, "", fmt.Sprintf("stream %d", s))
		}
	}
}

// counts finds streams with more nodes than the server or the library supports.
func (k *checker) counts() {
	for _, s := range k.config.Streams() {
		nodes := 0
		for _, n := range k.config.Nodes {
			if n.normal().Stream == s {
				nodes++
			}
		}
		limit, who := MaxNodesPerStream, "the library"
		if s == ServerStream {
			limit, who = MaxServerNodes, "an openGauss server"
		}
		if nodes > limit {
			k.add(ReasonTooManyNodes, -1, "", strconv.Itoa(nodes), fmt.Sprintf("%s keeps track of %d in stream %d", who, limit, s))
		}
	}
}

// Streams returns the numbers of the streams in the configuration, in the
// order in which they first appear.
func (c Config) Streams() []int {
	var streams []int
	var seen [MaxStream + 1]bool
	for _, n := range c.Nodes {
		if s := n.normal().Stream; s > 0 && s <= MaxStream && !seen[s] {
			seen[s] = true
			streams = append(streams, s)
		}
	}
	return streams
}
