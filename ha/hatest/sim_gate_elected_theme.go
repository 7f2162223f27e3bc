// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"cmp"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// This file has the schedules of ThemeElectedData, and the operator who recovers a group after them.

// electedDataOptions gives three of four seeds a DCF group, and the others shared storage.
func electedDataOptions(o Options, seed uint64) Options {
	o.Gate = true
	if d := aside(seed, 0xe1ec); !d.oneIn(4) {
		return groupOptions(o, seed)
	}
	o = storageOptions(o, seed)
	o.Source = false
	return o
}

// electedDataTheme tampers with data directories, alone or during the other faults of the mode.
func (g *generator) electedDataTheme() {
	switch {
	case g.oneIn(2):
	case g.o.Group:
		g.groupTheme()
	default:
		g.storageTheme()
	}
	leader := g.member()
	g.add(3*time.Second, "switchover %s", leader)
	at := g.between(4*time.Second, 8*time.Second)
	strikes := at + g.between(50*time.Millisecond, 4*time.Second)
	victims := g.others(leader)
	if g.oneIn(2) { // fewer members have the last rows
		g.add(at, g.pick("quiet-log %s on", "crash %s", "starve %s"), victims[0])
	}
	if g.oneIn(3) {
		victims = append(victims, leader)
	}
	victims = victims[len(victims)-1-g.below(len(victims)):]
	if !g.oneIn(3) {
		g.add(strikes, "%s", g.pick("crash primary", "crash all", "kill-server primary"))
	}
	g.tamperElected(at, strikes, victims)
	for _, name := range g.others(leader) {
		g.add(strikes+g.between(time.Millisecond, 2*time.Second), "restart %s", name)
	}
	g.add(strikes+g.between(time.Millisecond, 2*g.takeover()), "restart %s", leader)
	if g.oneIn(2) {
		g.add(strikes+g.between(0, g.takeover()), "quiet-log all off")
	}
	if g.oneIn(3) {
		g.add(g.between(at, faultTime), "recycle-wal %s", g.pick("primary", "all"))
	}
}

// tamperElected prepares a fault of some members' data at one time, and lets it strike at another.
func (g *generator) tamperElected(at, strikes time.Duration, victims []string) {
	kind := g.below(6)
	g.add(at, "snapshot all")
	for _, victim := range victims {
		switch kind {
		case 0, 1:
			g.add(strikes, "restore %s %s", victim, g.pick("data", "host"))
		case 2:
			g.add(at, "fsync %s off", victim)
			g.add(strikes, "crash %s", victim)
		case 3:
			g.add(strikes, "empty %s", victim)
		case 4:
			g.add(strikes, "crash %s", victim)
			g.add(strikes, "exchange %s", victim)
		case 5: // no data is lost, so no member may wait for an operator
			g.add(at, "starve %s", victim)
			g.add(strikes, "recycle-wal all")
		}
	}
}

// groupOperator is the state of the operator of a group that has lost data.
type groupOperator struct {
	acked    int     // number of acknowledged rows at the last check
	survivor *member // set while all other hosts are powered off
}

// groupPatience is how long that operator waits for a write.
const groupPatience = 30 * time.Second

// recoverGroup follows the runbook for a lost majority if lost data keeps a group from committing.
func (c *Cluster) recoverGroup(r *ha.Cluster) {
	op := &c.groupOperator
	if c.ledAt == 0 || c.Acked() > op.acked {
		c.ledAt, op.acked = c.now, c.Acked()
	}
	switch {
	case op.survivor != nil && r.Minority.Survivor == op.survivor.name && op.survivor.writable():
		op.survivor, c.ledAt = nil, c.now
		for _, m := range c.members {
			m.boot()
		}
	case op.survivor != nil:
		_ = doMinority(c, []string{string(op.survivor.name), "honest", "force"}) // the arguments are valid
	case c.judge.groupLostData() && c.now-c.ledAt >= int64(groupPatience):
		op.survivor = c.bestSurvivor(r)
		for _, m := range c.members {
			if op.survivor != nil && m != op.survivor {
				c.Crash(m.name)
			}
		}
	}
}

// bestSurvivor returns the voter with the most WAL, or nil. It prefers those whose servers run.
func (c *Cluster) bestSurvivor(r *ha.Cluster) *member {
	able := slices.DeleteFunc(slices.Clone(c.members), func(m *member) bool {
		return !m.hasOwnData() || m.db.marks.Doubts != 0 || !m.electable() || slices.Contains(r.Regroup.Outside, m.name)
	})
	if slices.ContainsFunc(able, (*member).serves) {
		able = slices.DeleteFunc(able, func(m *member) bool { return !m.serves() })
	}
	if len(able) == 0 {
		return nil
	}
	return slices.MaxFunc(able, func(a, b *member) int { return cmp.Compare(a.committed().end(), b.committed().end()) })
}

// groupLostData reports whether a member of a group has lost WAL or its whole data.
func (j *judge) groupLostData() bool { return j.c.opt.Group && (j.data.tampered || j.groups.emptied) }
