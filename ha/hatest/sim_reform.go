// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"time"

	"github.com/gausskit/gausskit/ha"
)

// This file simulates DMS reforms, which reconfigure a shared-storage cluster when its members or
// roles change. The owner of the database lock checks twice a second whether a reform is due. No
// reform begins while a listed member is offline. A newly started server accepts no connections
// until its first reform has finished, and exits if that reform fails. When a member fails,
// sessions on all other members block, because they need pages that the failed member held. They
// resume once a reform has removed that member. A real database exits after waiting for ten
// minutes; the simulation omits this.

// judgeReform begins a reform if the membership or the primary has changed, or if a server has
// restarted. Every member on the member list must be online and reachable. The cluster's first
// reform includes only one member.
func (m *member) judgeReform(r *ha.Cluster) {
	c, v := m.c, &m.c.volume
	set := uint64(0)
	for i := range r.DMS.Instances {
		x := &r.DMS.Instances[i]
		if !x.Member || (v.stable == 0 && x.ID != m.dmsID()) {
			continue
		}
		if x.Status != ha.ResourceOnline {
			return
		}
		set |= 1 << (x.ID - ha.DMSOffset)
	}
	if m.sharer.reforming || set&(1<<m.i) == 0 || (set == v.stable && v.primary == m.i+1 && m.db.role == v.leads() && !m.stuck()) {
		return
	}
	var runs [maxMembers]int
	for _, o := range c.members {
		if set&(1<<o.i) == 0 {
			continue
		}
		if !m.together(o) {
			return
		}
		runs[o.i] = o.db.served
	}
	m.sharer.reforming = true
	served, was := m.db.served, m.db.role
	took := c.span(m.i, drawEngine, 100*time.Millisecond, 900*time.Millisecond)
	if c.chance(m.i, drawEngine, 6) { // a reform with a long recovery
		took = c.span(m.i, drawEngine, time.Second, c.set.PromoteLimit*3/4)
	}
	for _, o := range c.members {
		if x := &o.sharer; set&(1<<o.i) != 0 && x.joined {
			x.reform, x.answers = c.now, max(x.answers, c.now+took)
		}
	}
	c.after(took, func() {
		m.once(served, func() {
			m.sharer.reforming = false
			for _, o := range c.members {
				if set&(1<<o.i) != 0 && (o.db.served != runs[o.i] || !m.together(o)) {
					m.reformFailed(set, &runs) // a member was lost in the meantime
					return
				}
			}
			if !m.stored() {
				return
			}
			v.stable = set
			v.runs = runs
			v.primary = m.i + 1
			m.db.role, v.clean = v.leads(), false
			for _, o := range c.members {
				if set&(1<<o.i) != 0 && !o.sharer.joined {
					o.sharer.joined, o.sharer.answers = true, c.now
					if c.chance(o.i, drawEngine, 3) {
						o.sharer.answers += c.span(o.i, drawEngine, 0, c.set.HangLimit*5/4)
					}
				}
			}
			switch {
			case was == m.db.role:
			case v.following:
				m.tell("reform: main standby of %d members", ones(set))
				m.poke()
			default:
				m.tell("reform: primary of %d members", ones(set))
				c.judge.ruled(m)
				m.poke()
			}
		})
	})
}

// reformDue reports whether a reform is in progress or will begin when this server next reads the
// member list.
func (m *member) reformDue() bool {
	set := uint64(0)
	for i := range m.c.store.records().DMS.Instances {
		set |= 1 << (m.c.store.records().DMS.Instances[i].ID - ha.DMSOffset)
	}
	return m.sharer.reforming || set != m.c.volume.stable
}

// leads returns the role that the owner of the database lock takes after a reform.
func (v *volume) leads() ha.Role {
	if v.following {
		return ha.RoleMainStandby
	}
	return ha.RolePrimary
}

func ones(set uint64) (n int) {
	for ; set != 0; set &= set - 1 {
		n++
	}
	return n
}

// reformFailed handles a failed reform. It terminates the servers that had not taken part in an
// earlier reform.
func (m *member) reformFailed(set uint64, runs *[maxMembers]int) {
	for _, o := range m.c.members {
		if set&(1<<o.i) != 0 && o.db.served == runs[o.i] && o.serves() && !o.sharer.asleep && !o.sharer.joined {
			o.tell("its first reform has failed: the servers end")
			o.killServer()
		}
	}
}

// together reports whether o is m itself, or has a running server that can exchange messages with
// m.
func (m *member) together(o *member) bool {
	return o == m || (o.serves() && !o.sharer.asleep && m.c.reaches(m.i, o.i) && m.c.reaches(o.i, m.i))
}

// stuck reports whether sessions wait for a reform, because a member that took part in the previous
// reform has failed.
func (m *member) stuck() bool {
	v := &m.c.volume
	for _, o := range m.c.members {
		if o != m && v.stable&(1<<o.i) != 0 && (o.db.served != v.runs[o.i] || !m.together(o)) {
			return true
		}
	}
	return false
}

// masterGone reports whether the master dssserver is down. No database can start then, because its
// own dssserver asks the master for each file.
func (m *member) masterGone() bool {
	x := m.c.store.records().DSS.Holder(ha.LockDSS)
	if x == nil || x.ID == m.dssID() {
		return false
	}
	o := m.c.members[x.ID]
	runs := o.up && !o.sharer.asleep && ((o.db.running && !o.db.hung) || o.opening == o.barrier+1)
	return !runs || !m.c.reaches(m.i, o.i) || !m.c.reaches(o.i, m.i)
}

// startTime returns how long the servers take to start. For every third seed, startup exceeds the
// hang limit. That limit applies only after a server has first responded.
func (m *member) startTime() int64 {
	if m.c.set.HangLimit == 0 || mix(m.c.opt.Seed^0x57a7)%3 != 0 {
		return 0
	}
	return m.c.span(m.i, drawEngine, m.c.set.HangLimit/4, m.c.set.HangLimit*7/4)
}
