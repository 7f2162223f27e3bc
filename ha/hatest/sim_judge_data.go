// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// This file checks that the cluster does not lose data that standbys have confirmed.

// durable checks that a new primary has every row that standbys confirmed. It may lack unconfirmed
// rows, but only up to the lag limit.
func (j *judge) durable(m *member) {
	c := j.c
	j.excuseUnnoticedStart(m)
	lost, promised := c.writer.missing(m.db)
	if lost > 0 {
		c.tell("%d acknowledged rows are lost", lost)
	}
	r := c.Records()
	if j.given.force && lost > 0 && r.Reign.Term == term(m) && r.Reign.Loss.Kind == ha.LossSafe {
		j.fail("verdict: %d acknowledged rows are missing on %s, which was promoted by force, but its promotion is recorded as safe", lost, m.name)
	}
	if c.other.unled {
		c.other.unled = false
		c.writer.giveUp()
		return
	}
	if j.given.force {
		c.writer.eachAbsent(m.db, func(row *rowState) { row.abandoned = true })
		return
	}
	if c.opt.Tags[m.name].NeverPromote && m != j.led {
		j.fail("tags: %s was promoted although it is tagged NeverPromote", m.name)
	}
	if m.barred() && m != j.led {
		j.fail("C4: %s was promoted although it is a cascade standby that is not promotable", m.name)
	}
	if lost > 0 && c.pair != nil {
		j.fail("durability: %d acknowledged rows are missing on %s, which is one of two hosts", lost, m.name)
		return
	}
	if promised > 0 {
		j.fail("durability: %d rows that standbys had confirmed are missing on the new primary %s", promised, m.name)
		return
	}
	if lost > 0 && j.given.safe {
		j.fail("verdict: %d acknowledged rows are missing on %s, but the recorded synchronous rules guarantee that none are lost", lost, m.name)
		return
	}
	if lost > 0 && r.Reign.Term == term(m) && r.Reign.Loss.Kind == ha.LossSafe {
		j.fail("verdict: %d acknowledged rows are missing on %s, but its promotion is recorded as safe", lost, m.name)
		return
	}
	if planned := []string{"switchover", "fail-back", "handed over"}; lost > 0 && r.Reign.Term == term(m) && slices.Contains(planned, r.Reign.Cause) {
		j.fail("switchover: %d acknowledged rows are missing on %s, but the recorded cause is %q", lost, m.name, r.Reign.Cause)
	}
	if j.data.lostWAL[m.i] && j.given.ops.holder == m.name {
		return // no failover: the last primary has lost WAL that no standby has reported (A17)
	}
	end := m.db.end()
	if behind := end.Behind(j.given.published); behind > c.set.MaxLag && !j.given.free {
		j.fail("asynchronous loss: %s is %d bytes behind the published position %s, and MaxLag is %d", m.name, behind, j.given.published, c.set.MaxLag)
	} else if behind > r.Reign.Behind && r.Reign.Term == term(m) && !j.given.free {
		j.fail("asynchronous loss: %s is %d bytes behind, but the recorded lag is %d", m.name, behind, r.Reign.Behind)
	}
}

// checkDiscard is called before a member's data is discarded on request. Unless the request is
// forced, rows that standbys confirmed must be on two other members, or on a primary that commits
// alone if the member cannot stream without a copy.
func (j *judge) checkDiscard(m *member) {
	choseSide := j.byForce != 0 && j.c.Records().Recovery.Fork.SameStart // that forced failover is the request
	if r := j.c.Records().Member(m.name); r == nil || r.Order.Force || (choseSide && r.OrderRev == 0) {
		return
	}
	copies, needed := make([]int, len(j.c.writer.rows)), 2
	for _, o := range j.c.members {
		if o.machine.Degraded && o.machine.DegradedK == 0 && (m.machine.Hold.Held || m.db.data != ha.DataPresent) {
			needed = 1
		}
		if o == m || o.copying {
			continue
		}
		db := o.db
		if o.aside != nil { // the original database was set aside, but still counts as a copy
			db = o.aside
		}
		for i := range db.log[:db.flushed] {
			copies[db.log[i].row]++
		}
	}
	for row := range j.c.writer.rows {
		if r := &j.c.writer.rows[row]; r.acked && !r.lost && r.k > 0 && !r.waived && copies[row] < needed {
			j.fail("reinit: row %d, which standbys had confirmed, is on only %d members other than %s", row, copies[row], m.name)
			return
		}
	}
}

// agree checks, once the cluster has settled, that each follower's log is a prefix of the
// primary's.
func (j *judge) agree() {
	p := j.c.member(j.c.Primary())
	if p == nil || j.c.opt.Storage {
		return
	}
	for _, m := range j.c.members {
		if m.db.systemID == p.db.systemID && !m.db.beginsOf(p.db) && !slices.Contains(j.c.Records().Regroup.Outside, m.name) {
			j.fail("agreement: the WAL of %s is not a prefix of the WAL of the primary %s", m.name, p.name)
		}
	}
}
