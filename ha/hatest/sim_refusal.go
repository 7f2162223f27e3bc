// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"time"

	"github.com/gausskit/gausskit/ha"
)

var (
	errRefused    = errors.New("hatest: upstream refuses the login of its standbys")
	errNotRefused = errors.New("hatest: server does not reject this member")
)

// TurnAway makes a member's otherwise healthy server reject logins from other members and close
// their streams, as if its access rules had been replaced. To simulate an expired role, call it for
// every member, because roles are replicated.
func (c *Cluster) TurnAway(name ha.MemberID, on bool) {
	m := c.member(name)
	if m == nil || m.refuses == on {
		return
	}
	m.tell("server rejects standbys: %v", on)
	m.refuses = on
	if !on {
		return // the rejected standbys keep retrying by themselves
	}
	for _, s := range c.members {
		if s.stream.up == m {
			s.disconnect()
			s.retry()
		}
	}
}

// asksRefusal reports whether the member's engine can detect that the upstream server rejects its
// logins. Three in four simulated engines can.
func (m *member) asksRefusal() bool { return mix(m.c.opt.Seed^0x4ef0^uint64(m.i))%4 != 0 }

// refusals makes healthy servers reject their standbys, for some seeds. Either one server's access
// rules are replaced, or a role expires on all servers. The schedule then injects faults into the
// primary.
func (g *generator) refusals(seed uint64) {
	d := aside(seed, 0x4ef)
	if !d.oneIn(5) {
		return
	}
	at := d.between(500*time.Millisecond, faultTime*3/4)
	g.add(at, "turn-away %s on", d.pick("primary", "primary", "all", d.member(g.o.Members)))
	if d.oneIn(2) {
		at += d.between(0, 4*time.Second)
		g.add(at, "%s primary", d.pick("crash", "kill-server", "hang", "close", "kill-node", "freeze"))
	}
	if d.oneIn(3) {
		at += d.between(0, 3*time.Second)
		g.add(at, "probe primary %s", d.pick("dead", "veto"))
		g.add(at+d.between(2*time.Second, 6*time.Second), "probe all well")
	}
	at = min(at+d.between(300*time.Millisecond, 10*time.Second), faultTime)
	for _, end := range []string{"turn-away all off", "wake all", "thaw all", "restart all"} {
		g.add(at, "%s", end)
	}
}
