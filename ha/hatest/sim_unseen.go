// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Servers that are well, and of which their managers learn little or nothing.

var (
	errHidden  = errors.New("hatest: the server's processes cannot be looked at")
	errCrowded = errors.New("hatest: too many clients")
)

// hide lets each look at a member's server fail, while the server goes on: its directory has
// moved, or its processes cannot be looked at. The engine can still stop the process that it
// knows.
func (c *Cluster) hide(name ha.MemberID, on bool) {
	if m := c.member(name); m != nil && m.hidden != on {
		m.tell("server cannot be looked at: %v", on)
		m.hidden = on
	}
}

// crowd lets clients take all sessions of a member's server, as long as it is primary and runs.
// It refuses its manager, whose engine says what it saw last.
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

// crowding is a run of a server that has no session for its manager.
type crowding struct {
	served int
	last   ha.Observation
	at     int64
}

// shutOut is what the engine presumes of a primary that refuses it; nil when it is let in.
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

// unseen hides a server of some seeds, or crowds the primary, for longer than a server may be
// silent. Then roles have to change.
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
