// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// This file simulates healthy servers that their managers can observe only partly, or not at all.

var (
	errHidden  = errors.New("hatest: the server's processes cannot be inspected")
	errCrowded = errors.New("hatest: too many clients")
)

// hide makes every observation of a member's server fail while the server keeps running, as if its
// directory had moved or its processes were hidden. The engine can still stop a server process that
// it had already identified.
func (c *Cluster) hide(name ha.MemberID, on bool) {
	if m := c.member(name); m != nil && m.hidden != on {
		m.tell("server cannot be looked at: %v", on)
		m.hidden = on
	}
}

// crowd makes clients use all connections of a member's server while it runs as primary. The server
// rejects its manager's connections, so the engine reports the last state that it observed.
func (c *Cluster) crowd(name ha.MemberID, on bool) {
	m := c.member(name)
	switch {
	case m == nil:
	case !on:
		m.crowded = nil
	case m.writable() && m.shutOut() == nil:
		m.tell("clients take all sessions")
		m.crowded = &crowding{served: m.db.served, last: m.observation(), at: c.now}
	}
}

// crowding identifies a server process that has no connection slot left for its manager.
type crowding struct {
	served int
	last   ha.Observation
	at     int64
}

// shutOut returns what the engine assumes about a primary that rejects its connections. It returns
// nil if the engine can connect.
func (m *member) shutOut() *ha.Observation {
	if m.crowded == nil || m.crowded.served != m.db.served || !m.writable() {
		return nil
	}
	o := m.crowded.last
	o.Problem = "the server could not be asked: " + errCrowded.Error()
	o.Receivers = slices.Clone(o.Receivers)
	for i := range o.Receivers {
		o.Receivers[i].Silent += time.Duration(m.c.now - m.crowded.at)
	}
	return &o
}

// unseen adds a fault for some seeds: a server becomes unobservable, or the primary runs out of
// connections. The fault lasts longer than the hang limit, and is followed by a role change.
func (g *generator) unseen(seed uint64) {
	d := aside(seed, 0x5ee)
	if !d.oneIn(8) {
		return
	}
	at := d.between(500*time.Millisecond, faultTime/2)
	g.add(at, "%s on", d.pick("crowd primary", "crowd primary", "hide primary", "hide primary", "hide standby"))
	if d.oneIn(2) {
		at += d.between(0, 4*time.Second)
		g.add(at, "%s", d.pick("switchover", "failover", "crash standby", "crash primary", "close primary", "kill-node primary", "revoke primary"))
	}
	at = min(at+d.between(time.Second, 10*time.Second), faultTime)
	for _, end := range []string{"crowd all off", "hide all off", "restart all"} {
		g.add(at, "%s", end)
	}
}
