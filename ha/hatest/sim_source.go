// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// other is a simple model of a second cluster with two servers and the same database. Its servers
// write, replicate to each other, and obey script commands. Either cluster may follow the other.
type other struct {
	c       *Cluster
	servers []*member
	lead    int  // the server that is primary or main standby
	follows bool // the other cluster follows the cluster under test
	idle    bool // no client writes to the other cluster
	lags    bool // the other cluster's second server receives no WAL
	stopped bool // the other cluster was shut down cleanly, and has accepted no writes since
	unled   bool // a forced request to follow the other cluster was made while the leader lock was free
	split   bool // an operator has accepted that both clusters may accept writes
	end     int  // number of records that the other cluster had at its clean shutdown
	last    record
}

const (
	otherName  = "far"
	otherEvery = 40 * time.Millisecond
)

func (o *other) init(c *Cluster) {
	o.c = c
	for i, name := range []ha.MemberID{"s1", "s2"} {
		s := newMember(c, maxMembers-1-i)
		s.name = name
		s.db.name = name
		s.up = true
		o.servers = append(o.servers, s)
	}
	first := o.servers[0].db
	if c.opt.Empty {
		first.create("7310000000000000001", c.opt.Base)
		first.unserved = false
		first.running = true
		first.term = 1
	} else {
		o.follows = true
		first.copyOf(c.members[0].db)
		first.running = true
	}
	o.servers[1].db.copyOf(first)
	o.servers[1].db.running = true
	c.after(int64(otherEvery), o.tick)
}

// setUpStandbys configures the servers of a standby cluster as another tool would: the first
// streams from the other cluster, and the rest from the first.
func (c *Cluster) setUpStandbys() {
	if !c.opt.Untaken {
		return
	}
	far, first := c.other.servers[0], c.members[0]
	for _, m := range c.members {
		m.db.copyOf(far.db)
		m.db.upstream = ha.Upstream{Member: first.name, Address: first.address()}
		m.db.running = true
		m.db.untaken = true
		if m == first {
			m.db.upstream = ha.Upstream{Address: far.address(), As: clusterName + "/" + string(m.name)}
		}
		m.reconnect()
	}
}

// source returns the replication source for the initial configuration of a new cluster's nodes.
func (o *other) source() *ha.Source {
	if o.c == nil || !o.c.opt.Empty {
		return nil
	}
	return o.named()
}

// named returns the other cluster's server list, as an operator would enter it. With some seeds,
// one server is omitted, as if it had been added later or forgotten.
func (o *other) named() *ha.Source {
	s := &ha.Source{Cluster: otherName}
	without := mix(o.c.opt.Seed^0x7a40) % 8
	for i, m := range o.servers {
		if without != uint64(i) {
			s.Addresses = append(s.Addresses, m.address())
		}
	}
	return s
}

// upstreamOf returns the upstream that a standby of the other cluster reports.
func (o *other) upstreamOf(s *member) string {
	if lead := o.servers[o.lead]; s != lead {
		return lead.address()
	}
	for _, m := range o.c.members {
		if m.writable() {
			return m.address()
		}
	}
	return ""
}

// primary returns the other cluster's writable server, or nil.
func (o *other) primary() *member {
	if o.c != nil && !o.follows && o.servers[o.lead].writable() {
		return o.servers[o.lead]
	}
	return nil
}

// tick writes a row, and replicates WAL between the other cluster's servers.
func (o *other) tick() {
	o.c.after(int64(otherEvery), o.tick)
	lead := o.servers[o.lead]
	if !lead.up {
		return
	}
	o.yield()
	if p := o.primary(); p != nil && !o.idle {
		p.db.flushed = p.db.write(0, o.c.opt.RowSize, p.db.timelineAt(len(p.db.log)))
		o.stopped = false
	}
	if o.follows {
		o.fetch(lead)
	}
	for _, s := range o.servers {
		if s != lead && s.up && !o.lags {
			o.copy(s, lead)
		}
	}
	for _, m := range o.c.members {
		if m.stream.connected && m.stream.up.isAbroad() {
			m.pump()
		}
	}
}

func (m *member) isAbroad() bool { return m != nil && m.i > maxMembers-3 }

// fetch copies WAL from the cluster under test to the other cluster's main standby. It reads from
// the writable server, or else from any server that has more WAL.
func (o *other) fetch(lead *member) {
	for _, m := range o.c.members {
		if !m.up || !m.db.running || m.db.hung || m.copying || m.db.systemID != lead.db.systemID || !o.c.reaches(m.i, lead.i) {
			continue
		}
		if (m.writable() && o.c.judge.holder == string(m.name)) || (lead.db.beginsOf(m.db) && m.db.flushed > lead.db.flushed && o.c.Primary() == "") {
			o.copy(lead, m)
		}
	}
}

// copy gives a server the WAL of another one, and rewinds it if necessary.
func (o *other) copy(to, from *member) {
	switch {
	case !to.db.beginsOf(from.db):
		to.db.copyOf(from.db)
		to.db.running = true
		to.serverGone()
	case from.db.flushed > to.db.flushed:
		to.db.receive(from.db.log[to.db.flushed:from.db.flushed:from.db.flushed])
	}
}

// newCluster is the number of timelines that a promoted cluster skips.
const newCluster = 16

// promote promotes one of the other cluster's servers, advancing the timeline by the given number.
func (o *other) promote(i int, on uint32) {
	c := o.c
	s := o.servers[i]
	if !s.up || s.writable() {
		return
	}
	c.lastTL += on
	s.db.running, s.db.hung = true, false
	if err := s.db.promote(ha.PromoteSpec{}, c.lastTL); err != nil {
		c.judge.fail("model: %v", err)
		return
	}
	o.lead, o.follows = i, false
	// If the server is promoted before it has received all the WAL that the cluster under test
	// reported, the missing rows are lost. All other rows must survive.
	if s.db.end() < c.Records().Following.End {
		if lost, _ := c.writer.missing(s.db); lost > 0 {
			s.tell("of the other cluster: lacks %d acknowledged rows", lost)
		}
	}
	s.tell("of the other cluster: promoted on timeline %d at %s", c.lastTL, s.db.end())
}

// stop shuts down the other cluster's primary cleanly, and makes that cluster a standby of the
// cluster under test.
func (o *other) stop() {
	p := o.primary()
	if p == nil {
		return
	}
	p.db.stop()
	p.db.running = true
	p.db.clean = false
	p.db.role = ha.RoleStandby
	o.follows = true
	o.end = p.db.flushed
	o.last = p.db.log[p.db.flushed-1]
	o.stopped = o.c.Records().FollowingRev != 0 // the clean stop matters only if the cluster under test is a standby
	for _, s := range o.servers {
		if s != p && s.up {
			o.copy(s, p)
		}
	}
	p.serverGone()
	p.tell("of the other cluster: stopped in order at %s, and follows now", p.db.end())
}

// hasLogTo reports whether the other cluster has received the WAL from the cluster under test up to
// the given position. Comparing positions is not enough, because the two WALs may have diverged
// before that position.
func (o *other) hasLogTo(end ha.LSN) bool {
	log := o.servers[o.lead].db.log
	last := slices.IndexFunc(log, func(r record) bool { return r.end == end })
	return end == 0 || (last >= 0 && slices.ContainsFunc(o.c.members, func(m *member) bool {
		return len(m.db.log) > last && m.db.log[last] == log[last]
	}))
}

// givenUp reports whether an operator has confirmed, or is confirming, that the other cluster
// accepts no writes. In that case the simulation does not promote any of that cluster's servers.
func (o *other) givenUp() bool {
	return o.c.Records().FollowingRev == 0 || o.givenUpBy(ha.RequestPromote)
}

func (o *other) givenUpBy(kind ha.RequestKind) bool {
	r := o.c.Records()
	return r.RequestRev != 0 && r.Request.Kind == kind
}

// yield simulates how the other cluster reacts when the cluster under test is promoted to replace
// it. The other cluster stops accepting writes, as real nodes would, and its operator then turns it
// into a standby cluster.
func (o *other) yield() {
	p := o.primary()
	if p == nil {
		return
	}
	at := p.db.timelineAt(p.db.flushed)
	for _, m := range o.c.members {
		if m.writable() && m.db.systemID == p.db.systemID && m.db.timelineAt(m.db.flushed) > at+newCluster/2 && o.c.reaches(m.i, p.i) && o.c.reaches(p.i, m.i) {
			p.db.stop()
			p.db.running = true
			p.db.clean = false
			p.db.role = ha.RoleStandby
			o.follows, o.stopped = true, false
			p.serverGone()
			p.tell("of the other cluster: sees %s, which was promoted in its place, and follows", m.name)
			return
		}
	}
}

// askSource queries the servers of the other cluster.
func (m *member) askSource(a *ha.Action) {
	c, how := m.c, m.fate(a.Kind)
	there := c.span(m.i, drawHook, 200*time.Microsecond, 4*time.Millisecond)
	back := c.span(m.i, drawHook, 200*time.Microsecond, 4*time.Millisecond)
	switch how {
	case FateFail:
		m.later(there, func() { m.finish(a, failed(errNotRunning)) })
		return
	case FateLost, FateUnanswered, FateLate:
		return
	}
	c.after(there, func() {
		m.strike(how)
		out := ha.Outcome{Result: ha.ResultDone}
		if c.twin.c != nil {
			out.Peers = c.twin.peers()
		}
		for _, s := range c.other.servers {
			if !slices.Contains(a.Seek, s.address()) || !s.up || !s.db.running || s.db.hung || !c.reaches(m.i, s.i) || !c.reaches(s.i, m.i) {
				continue
			}
			p := ha.Peer{Address: s.address(), Writable: s.writable(), SystemID: s.db.systemID, Timeline: s.db.timelineAt(s.db.flushed), LSN: s.db.end()}
			if !p.Writable {
				p.Upstream = c.other.upstreamOf(s)
			}
			out.Peers = append(out.Peers, p)
		}
		m.later(back, func() { m.finish(a, out) })
	})
}

// serverOf returns the server that an upstream names, in either cluster.
func (c *Cluster) serverOf(up ha.Upstream) *member {
	if up.As == "" {
		return c.member(up.Member)
	}
	for _, s := range c.other.servers {
		if s.address() == up.Address {
			return s
		}
	}
	return nil
}
