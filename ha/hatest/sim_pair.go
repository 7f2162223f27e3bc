// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/pair"
)

// This file simulates a store whose two voters run on the members' hosts. The records exist once. A node that would
// continue with a second copy of them violates rule T1.

// probeTimeout is the store's election timeout.
const probeTimeout = 500 * time.Millisecond

// twoHosts is the state of such a store. Its methods that other files call do nothing if it is nil.
type twoHosts struct {
	c     *Cluster
	hosts [2]pairHost
	seals pair.Seal

	electedAt int64  // when the voters will have a leader; 0 while they cannot
	tail      func() // commits a request that reached a log just as the majority was lost

	judge pairJudge
}

// pairHost is a member's store node, and its manager's use of the other host's device.
type pairHost struct {
	m     *member
	other *pairHost

	votes   bool // according to the store
	knows   int  // the number of voters according to the node's own data; 0 if it is not one of them
	running bool
	run     int // number of the node's process
	joining bool
	leaving bool
	voter   pair.Voter

	rebootAfter time.Duration // how long the host will be off after its planned stop; 0 without a reboot
	device      deviceFault
	calls       int         // the number of the call in progress, negated once it has ended
	ended       *pair.Ended // by the last confirmed power-off
}

func newTwoHosts(c *Cluster) *twoHosts {
	p := &twoHosts{c: c}
	for i := range p.hosts {
		p.hosts[i] = pairHost{m: c.members[i], other: &p.hosts[1-i], votes: true, knows: 2}
	}
	return p
}

func (p *twoHosts) linked() bool { return !p.c.cut[0][1] && !p.c.cut[1][0] }

// reachesStore reports whether a member can connect to a voter.
func (p *twoHosts) reachesStore(i int) bool { return p.hosts[i].votes || p.linked() }

func (p *twoHosts) hasMajority() bool {
	a, b := &p.hosts[0], &p.hosts[1]
	if a.votes && b.votes {
		return a.running && b.running && p.linked()
	}
	return (a.votes && a.running) || (b.votes && b.running)
}

// update derives the store's state from that of the hosts and their link. It runs before every event.
func (p *twoHosts) update() {
	if p == nil {
		return
	}
	c := p.c
	p.judge.noteLink(p)
	switch {
	case !p.hasMajority():
		p.electedAt = 0
		c.StoreDown()
	case !c.store.down:
		p.admit(&p.hosts[0])
		p.admit(&p.hosts[1])
	case p.electedAt == 0:
		p.electedAt = c.now + c.span(atStore, drawMisc, 50*time.Millisecond, probeTimeout)
		c.after(p.electedAt-c.now, func() {})
	case c.now >= p.electedAt:
		p.elect()
	}
}

// elect ends an outage. A new leader restarts all leases, and commits its whole log.
func (p *twoHosts) elect() {
	s := &p.c.store
	p.c.StoreUp()
	for _, m := range s.records().Members {
		if m.Alive() && s.tree.KeepAlive(m.Lease, s.time()) == nil {
			s.ends[m.Lease] = s.time() + s.ttls[m.Lease]
		}
	}
	if commit := p.tail; commit != nil {
		p.tail = nil
		commit()
	}
}

// keep is called for a request that finds the store down.
func (p *twoHosts) keep(m *member, a *ha.Action) {
	if p == nil || p.tail != nil || len(a.Txn.Then) == 0 {
		return
	}
	if c := p.c; c.now-c.store.stopped < int64(probeTimeout) && c.chance(m.i, drawMisc, 2) {
		p.tail = func() { c.store.serve(m, a) }
	}
}

// admit lets a node that is no longer a voter join again, as a new process.
func (p *twoHosts) admit(h *pairHost) {
	if h.votes || h.joining || !h.running || !p.linked() {
		return
	}
	h.startNode()
	h.knows, h.joining = 0, true
	run := h.run
	p.c.after(p.c.span(h.m.i, drawMisc, 200*time.Millisecond, time.Second), func() {
		if h.run != run {
			return
		}
		h.joining = false
		if !p.c.store.down && p.linked() && !h.leaving {
			h.m.tell("store node becomes a voter")
			h.votes = true
			h.knows, h.other.knows = 2, 2
		}
	})
}

func (h *pairHost) startNode() {
	h.stopNode()
	h.running = true
}

func (h *pairHost) stopNode() {
	h.running, h.joining = false, false
	h.voter = pair.Voter{}
	h.run++
}

// managerStarted is called for each new manager process.
func (p *twoHosts) managerStarted(m *member) {
	if p == nil {
		return
	}
	h := &p.hosts[m.i]
	if !h.running {
		h.startNode()
	}
	h.leaving, h.ended = false, nil
	h.rebootAfter = 0
	h.endCall()
	m.later(p.c.span(m.i, drawMisc, time.Millisecond, pair.ProbeInterval), func() { p.probe(h) })
}

// crashed is called when a host loses power.
func (p *twoHosts) crashed(m *member) {
	if p == nil {
		return
	}
	h := &p.hosts[m.i]
	if h.running || m.alive {
		p.judge.faults++
	}
	h.stopNode()
}

// killStoreNode kills a node, which its manager restarts.
func (p *twoHosts) killStoreNode(m *member) {
	h := &p.hosts[m.i]
	m.tell("store node is killed")
	p.judge.faults++
	h.stopNode()
}

// managerStopped is called after a planned stop of a manager.
func (p *twoHosts) managerStopped(m *member) {
	if p == nil {
		return
	}
	h := &p.hosts[m.i]
	h.leaving = true
	p.leave(h, p.c.now+int64(6*time.Second))
}

// leave stops a node as soon as the other one does not need it. A reboot does not wait beyond the deadline.
func (p *twoHosts) leave(h *pairHost, deadline int64) {
	c, o := p.c, h.other
	c.after(c.span(h.m.i, drawMisc, 20*time.Millisecond, 400*time.Millisecond), func() {
		if !h.leaving || !h.m.up {
			return
		}
		needed := h.running && h.votes && o.running && !o.leaving
		switch {
		case !needed || !p.linked():
			h.stopNode()
		case o.votes && !c.store.down:
			h.m.tell("store node leaves")
			h.votes = false
			h.knows, o.knows = 0, 1
			h.stopNode()
		}
		if h.running && (h.rebootAfter == 0 || c.now < deadline) {
			p.leave(h, deadline)
		} else if h.rebootAfter != 0 {
			c.Crash(h.m.name)
			c.after(int64(h.rebootAfter), h.m.boot)
			h.rebootAfter = 0
		}
	})
}

// reboot stops a member as planned, and then restarts its host.
func (p *twoHosts) reboot(m *member, off time.Duration) {
	if m.alive {
		p.hosts[m.i].rebootAfter = off
		p.c.Close(m.name)
	}
}

// probe is one round of a manager's loop, and of its node's part in it.
func (p *twoHosts) probe(h *pairHost) {
	c := p.c
	m, o := h.m, h.other
	next := func() { m.later(m.clock.span(pair.ProbeInterval), func() { p.probe(h) }) }
	if !h.running { // the manager restarts it
		m.later(c.span(m.i, drawMisc, 100*time.Millisecond, 3*time.Second), func() {
			h.startNode()
			next()
		})
		return
	}
	probe := pair.Probe{
		Began: h.clock(), PeerOpen: o.running && o.votes && o.voter.Seal == 0 && p.linked(),
		HostAnswered: h.voter.Seal != 0 && o.m.up && p.linked(),
	}
	run := h.run
	finish := func() {
		next()
		if h.run != run {
			return
		}
		probe.Ended, probe.Voters = h.clock(), h.knows
		probe.Read = h.votes && !c.store.down
		p.seals++
		probe.Fresh = p.seals
		var report pair.Report
		h.voter, report = h.voter.After(probe)
		p.decide(h, report)
	}
	if h.votes && !c.store.down {
		finish()
		return
	}
	m.later(m.clock.span(probeTimeout), finish)
}

// clock returns the time on a clock that does not restart with the manager.
func (h *pairHost) clock() time.Duration { return time.Duration(clock{ppm: h.m.ppm}.local(h.m.c.now)) }

// continueAlone is a manager's request to its node after a confirmed power-off.
func (p *twoHosts) continueAlone(h *pairHost, seal pair.Seal, ended pair.Ended) {
	if err := h.voter.MayContinue(seal); err != nil {
		h.m.tell("store node does not continue alone: %v", err)
		return
	}
	if !h.votes {
		p.c.judge.fail("T1: the store node of %s continues alone, although that of %s has continued without it", h.m.name, h.other.m.name)
		return
	}
	h.m.tell("store node continues alone")
	h.other.votes = false
	h.knows = 1
	h.startNode()
	p.electedAt = 0
	p.c.StoreDown()
	p.revoke(h, ended)
}

func (p *twoHosts) revoke(h *pairHost, ended pair.Ended) {
	h.m.later(int64(100*time.Millisecond), func() {
		s := &p.c.store
		if s.down || !p.reachesStore(h.m.i) {
			p.revoke(h, ended)
			return
		}
		s.tree.Revoke(ended.Lease)
		s.changed()
	})
}
