// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// damage describes a corrupt record in a standby's WAL, at which replay stops.
type damage struct {
	present  bool
	readable int  // number of records before the damage
	unseen   bool // the engine notices the damage only after the server has begun the new timeline
}

// damageWAL makes the next record that a standby receives unreadable. The standby goes on
// confirming WAL, and applies none of it. A new replication connection fetches the record again.
func (c *Cluster) damageWAL(name ha.MemberID, on bool) {
	m := c.member(name)
	switch {
	case m == nil || m.db.damage.present == on:
	case !on:
		m.db.damage = damage{}
	case m.stream.connected && !c.opt.Group && !c.opt.Storage:
		m.tell("WAL after %s is damaged", m.db.end())
		m.db.damage = damage{present: true, readable: m.db.flushed}
		c.judge.data.unusual = true
	}
}

// damageWALUnseen is like damageWAL, but the engine does not detect the damage before promotion.
// Random schedules do not include this fault, because writes are lost if a crash happens before the
// manager has recorded the damage.
func (c *Cluster) damageWALUnseen(name ha.MemberID, on bool) {
	c.damageWAL(name, on)
	if c.member(name) != nil {
		c.member(name).db.damage.unseen = on
	}
}

// replayed returns the number of records that replay can apply.
func (db *database) replayed() int {
	if db.damage.present {
		return min(db.damage.readable, db.flushed)
	}
	return db.flushed
}

// dropUnreadable truncates the WAL after the last record that can be replayed.
func (db *database) dropUnreadable() {
	n := db.replayed()
	db.log = slices.Clip(db.log[:n])
	db.flushed = n
	db.control = min(db.control, n)
	db.damage = damage{}
}

// restartDamaged models the start of a server with damaged WAL. The server forgets how much WAL it
// had received. If that happens before its manager has reported the damage, the loss of confirmed
// WAL cannot be detected. No manager could handle that fault, so the simulation repairs the WAL
// instead.
func (m *member) restartDamaged() {
	if !m.db.damage.present || m.db.running {
		return
	}
	if r := m.c.Records().Member(m.name); r != nil && r.Status.ShortVotes {
		m.db.dropUnreadable()
	}
	m.db.damage = damage{}
}

// promoteDamaged is the first step of a promotion. It returns an error if replay stops before the
// end of the WAL.
func (m *member) promoteDamaged(a *ha.Action, timeline uint32) error {
	db := m.db
	if !db.damage.present || !db.running || db.hung || db.role != ha.RoleStandby {
		return nil
	}
	end := db.lsn(db.replayed())
	if end >= a.LSN {
		db.dropUnreadable()
		return nil
	}
	m.tell("promotion is short: replay ends at %s", end)
	if db.damage.unseen {
		db.dropUnreadable()
		db.role = ha.RolePrimary
		db.flushed = db.write(0, ownRecord, timeline)
		db.control = db.flushed
		db.crash()
		m.serverGone()
	}
	return fmt.Errorf("%w: replay ends at %s", ha.ErrShortPromotion, end)
}

// damagedWAL damages the WAL of standbys in some seeds, shortly before a change of primary.
func (g *generator) damagedWAL(seed uint64) {
	d := aside(seed, 0xda3a)
	if !d.oneIn(8) || g.o.Source {
		return
	}
	at := d.between(time.Second, faultTime/2)
	g.add(at, "damage-wal %s on", d.pick("standby", "standby", d.member(g.o.Members)))
	at += d.between(50*time.Millisecond, time.Second)
	g.add(at, "%s", d.pick("crash primary", "crash primary", "kill-server primary", "switchover", "failover"))
	at = min(at+d.between(2*time.Second, 12*time.Second), faultTime)
	for _, end := range []string{"damage-wal all off", "restart all"} {
		g.add(at, "%s", end)
	}
}
