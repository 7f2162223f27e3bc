// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology_test

import (
	"testing"

	. "github.com/gausskit/gausskit/ha/topology"
)

// channel gives a server a binary log and a channel in the given state.
func (c *collecting) channel(name, source string, state LinkState) *Member {
	m := c.servers[name+":1"]
	m.Role, m.Binlog, m.Upstream = Replica, &Binlog{}, &Upstream{Address: source + ":1", State: state, Applying: state == Streaming}
	return m
}

func TestWritableMemberOfRingIsPrimary(t *testing.T) {
	collect(t, func(c *collecting) {
		p, a := c.channel("p", "a", Streaming), c.channel("a", "p", Streaming)
		c.discover("p>a p", "a:1")
		p.Writable = false // as during a switchover
		c.refresh("p>a p")
		if now := c.Collector.Probe(c.t.Context(), *c.last.Member("p:1")); now.Role != Primary {
			c.t.Errorf("a single probe shows the role %s, want primary", now.Role)
		}
		a.Writable = true
		c.refresh("a a>p")
		p.Writable = true
		c.refresh("p>a a>p")
	})
}

func TestPrimaryWithLeftoverChannel(t *testing.T) {
	for _, old := range []*Member{nil, {ID: "z", SystemID: "1", Kind: PostgreSQL, Role: Primary}} {
		collect(t, func(c *collecting) {
			c.servers["z:1"] = old
			p := c.channel("p", "z", Stopped)
			c.discover("p>a p", "p:1")
			p.Writable, p.Upstream = false, &Upstream{Address: "z:1", State: Connecting} // after a restart
			c.refresh("p>a p")
		})
	}
}

func TestStoppedWritableReplicaIsNoPrimary(t *testing.T) {
	collect(t, func(c *collecting) {
		c.add("c", "a:1")
		c.discover("p>a a>c p", "p:1")
		c.channel("a", "p", Stopped).Writable = true
		c.refresh("p>a a>c p")
		c.servers["p:1"].Writable = false
		c.refresh("p>a a>c p")
		c.servers["p:1"] = nil
		c.refresh("p>a a>c p(refused)")
	})
}

func TestOtherSourceIsNoMember(t *testing.T) {
	collect(t, func(c *collecting) {
		c.add("x", "")
		a := c.channel("a", "x", Streaming)
		a.Sources = []Upstream{*a.Upstream, {Address: "p:1", Channel: "main", State: Streaming}}
		c.discover("p>a p", "p:1")
		c.servers["p:1"], a.Sources[1].State = nil, Connecting
		c.refresh("p>a p(refused)")
	})
}
