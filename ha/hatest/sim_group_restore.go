// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// RestoreGroup simulates operators recovering a group that is damaged on all members: they stop it
// and restore every member from one backup, which here contains all rows. A backup has no election
// state, so the group's terms start over; the store is unchanged. The nodes start shortly
// afterwards. RestoreGroup does nothing while a member is in minority mode, the group is being
// changed, there is no leader, or a member has a snapshot or another database.
func (c *Cluster) RestoreGroup() {
	p, r := c.member(c.Primary()), c.Records()
	if !c.opt.Group || p == nil || !p.up || !p.writable() || r.MinorityRev != 0 || r.Regroup.ID != "" || c.judge.groups.wrong {
		return
	}
	if slices.ContainsFunc(c.members, func(m *member) bool { return m.snapshot != nil || m.aside != nil }) {
		return // the model cannot compare that data with the backup's
	}
	c.tell("all data is replaced by that of a backup")
	c.restored++
	for _, m := range c.members {
		c.Crash(m.name)
	}
	backup := *p.db
	backup.log = slices.Clone(backup.log[:backup.flushed])
	for i := range backup.log {
		backup.log[i].timeline = 1
	}
	rosters := p.group.rosters
	for _, m := range c.members {
		served := m.db.served + 1
		m.db.copyOf(&backup)
		m.db.served, m.copying = served, false
		m.group = group{commit: m.db.flushed, rosters: rosters}
		c.after(c.span(m.i, drawMisc, 100*time.Millisecond, time.Second), m.boot)
	}
	g := &c.judge.groups
	g.restoredIn = r.Reign.Term
	g.ackTerm = 0
	g.acker = nil
	g.stale = [maxMembers]bool{}
	g.word = [maxMembers]bool{}
}

// restores adds a restore of the whole group from backup to some seeds. It uses its own random
// source.
func (g *generator) restores() {
	if d := aside(g.o.Seed, 0xbac); d.oneIn(6) {
		g.add(d.between(4*time.Second, 15*time.Second), "restore-group")
	}
}

// older checks a newly recorded leader whose term is lower than its predecessor's. That is allowed
// only if the higher term is no longer stored on a majority of the nodes, which can happen only
// after servers were restored.
func (j *judge) older(r *ha.Cluster) {
	lead := j.c.member(r.Reign.Holder)
	know := 0
	for _, m := range j.c.members {
		if m.group.term >= int64(j.groups.elected) {
			know += lead.weightOf(m)
		}
	}
	if lead.votes()-know < lead.quorum() {
		j.fail("reign: group term %d is recorded out of order, after term %d", r.Reign.Elected, j.groups.elected)
	}
}
