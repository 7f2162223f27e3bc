// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import "github.com/gausskit/gausskit/ha"

// A store that has lost its quorum for good is restored from a backup. That breaks assumption A1:
// terms are given a second time, and a primary goes by a lease that the store does not know.

func (c *Cluster) backUpStore() {
	c.tell("store is backed up in term %d", c.Records().Reign.Term)
	c.store.backup = c.store.tree.Backup()
}

// restoreStore lets the records go back to the last backup, under a new revision.
func (c *Cluster) restoreStore() {
	s := &c.store
	if s.backup == nil {
		return
	}
	s.restores++
	s.tree.Restore(s.backup, s.time())
	for id, ttl := range s.ttls {
		s.ends[id] = s.time() + ttl
	}
	c.tell("store is restored: its records are of term %d", c.Records().Reign.Term)
	c.judge.restored(c.Records())
	s.dirty, s.sweepAt = true, 0
	s.changed()
}

// restored lets the judge forget the terms that the store has forgotten. What it knows of rows
// it keeps, and two servers may accept writes together no more than before.
func (j *judge) restored(r *ha.Cluster) {
	j.grant, j.grantRev, j.term = r.Grant, int64(r.GrantRev), r.Reign.Term
	j.topTerm = min(j.topTerm, j.term)
	if m := r.Member(r.Grant.Holder); m != nil {
		j.lease = int64(m.Lease)
	}
	j.ops = opsJudge{skewed: j.ops.skewed}
	for _, m := range j.c.members {
		m.db.term = min(m.db.term, j.term)
		j.excuseHolder(m, false)
	}
}

// beginsAnew does what an ha.Node does when the store has gone back: it begins as a new run, a
// primary at once and any other when its engine is idle.
func (m *member) beginsAnew() bool {
	k := &m.machine
	busy := k.Flights[ha.LaneEngine].ID != 0 || k.Flights[ha.LaneStop].ID != 0
	if !m.wentBack || m.view.Closing || m.view.Leaving || busy && k.State != ha.StatePrimary {
		return false
	}
	m.tell("the store went back: the manager begins anew")
	reached := k.Reached
	m.suspect()
	m.endManager()
	m.boot()
	m.machine.Reached = reached
	return true
}
