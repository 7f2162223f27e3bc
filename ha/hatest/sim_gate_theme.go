// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"cmp"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// This file has the schedules of ThemeData, and the operator who ends their holds.

// dataTheme tampers with data in one way, around a failure of the primary.
func (g *generator) dataTheme() {
	g.add(0, "data-checks %s", g.pick("on", "on", "off"))
	g.add(0, "archive %s", g.pick("on", "off", "off"))
	primary := g.member()
	g.add(2*time.Second, "switchover %s", primary)
	victim := g.pick(primary, g.member())
	at := g.between(3*time.Second, 6*time.Second)
	if g.oneIn(2) { // fewer members have the last rows
		g.add(at+g.between(0, time.Second), g.pick("quiet-log %s on", "crash %s", "slow-log %s 2s"), g.pick(g.others(primary)...))
	}
	strikes := at + g.between(50*time.Millisecond, []time.Duration{time.Second, 5 * time.Second}[g.below(2)])
	if !g.oneIn(3) {
		g.add(strikes, "%s", g.pick("crash primary", "crash primary", "crash all", "kill-server primary", "close primary", "switchover"))
		strikes += g.between(0, []time.Duration{100 * time.Millisecond, g.takeover()}[g.below(2)])
	}
	g.tamper(at, strikes, victim)
	g.add(strikes+g.between(time.Millisecond, 2*time.Second), "restart %s", victim)
	for _, name := range g.others(victim) {
		g.add(strikes+g.between(time.Millisecond, 2*g.takeover()), "restart %s", name)
	}
	for _, command := range []string{"quiet-log all off", "recycle-wal " + g.pick("primary", "all")} {
		if g.oneIn(2) {
			g.add(strikes+g.between(0, 2*g.takeover()), "%s", command)
		}
	}
}

// tamper prepares a fault of a member's data at one time, and lets it strike at another.
func (g *generator) tamper(at, strikes time.Duration, victim string) {
	switch kind := g.below(10); kind {
	case 0, 1, 2, 3, 4:
		g.add(at, "snapshot all")
		g.add(strikes, "restore %s %s", victim, g.pick("data", "host"))
		if kind == 0 {
			g.add(strikes, "restore %s host", g.pick(g.others(victim)...))
		}
		if kind == 1 {
			g.add(strikes, "start-by-hand %s %d", victim, g.below(60))
		}
	case 5:
		g.add(strikes, "start-by-hand %s %d", victim, g.below(60))
	case 6, 7:
		g.add(at, "fsync %s off", g.pick(victim, victim, "all"))
		g.add(strikes, "crash %s", victim)
	case 8:
		g.add(strikes, "forget %s %d", victim, 1+g.below(12))
	case 9:
		g.add(at, "corrupt %s on", g.member())
		g.add(strikes, "reinit %s %s", victim, g.pick("", "force"))
	}
}

// releaseHolds acts as the alarms advise. It discards the data of a member that waits for an operator. If tampering
// has left the cluster without a primary for a long time, it forces a failover to the member with the most WAL.
func (c *Cluster) releaseHolds(r *ha.Cluster) {
	for _, m := range c.members {
		if stored := r.Member(m.name); stored != nil && stored.OrderRev == 0 && m.machine.Hold.Held {
			c.Order(ha.Order{Kind: ha.OrderReinit, Member: m.name, Force: true})
		}
	}
	if c.opt.Group {
		c.recoverGroup(r)
		return
	}
	if c.ledAt == 0 || c.Primary() != "" {
		c.ledAt = c.now
	}
	if !c.judge.data.tampered || c.now-c.ledAt < int64(c.set.TTL+c.set.PromoteLimit) {
		return
	}
	mostWAL := func(a, b *member) int {
		return cmp.Or(cmp.Compare(b.db.timelineAt(b.db.flushed), a.db.timelineAt(a.db.flushed)), cmp.Compare(b.db.end(), a.db.end()))
	}
	for _, m := range slices.SortedStableFunc(slices.Values(c.members), mostWAL) {
		if m.db.overwritten == 0 && c.Failover(m.name, true) == "" {
			c.ledAt = c.now
			return
		}
	}
}
