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

	kind          deviceKind
	loggedInUntil int64 // the end of the last call

	judge pairJudge
}

// pairHost is a member's store node, and its manager's use of the other host's device.
type pairHost struct {
	m     *member
	other *pairHost

	votes     bool // according to the store
	knows     int  // the number of voters according to the node's own data; 0 if it is not one of them
	running   bool
	run       int // number of the node's process
	joining   bool
	leaving   bool
	voter     pair.Voter
	served    bool // the manager has seen the node run etcd
	contested bool // see pair.Voter
	forked    bool // it runs a store of its own, which is not simulated; see superseded

	clocks       pair.Clocks
	outlived     ha.Term // in which its primary was reported as off, and kept its memory
	suspendedAt  int64
	disconnected bool // by a device that only cuts the network

	rebootAfter time.Duration // how long the host will be off after its planned stop; 0 without a reboot
	device      deviceFault
	calls       int // the number of the attempt in progress, negated once it has ended
	own         pair.OwnDevice
	restUntil   time.Duration
	peerPower   pair.Power  // see pair.View
	ended       *pair.Ended // by the last confirmed power-off
}

func newTwoHosts(c *Cluster) *twoHosts {
	p := &twoHosts{c: c}
	for i := range p.hosts {
		p.hosts[i] = pairHost{m: c.members[i], other: &p.hosts[1-i], votes: true, knows: 2}
		p.hosts[i].clocks.Hardware = time.Hour
	}
	return p
}

func (p *twoHosts) linked() bool { return p.c.reaches(0, 1) && p.c.reaches(1, 0) }

func (h *pairHost) answers() bool { return h.running && !h.suspended() }

// serves reports whether the node runs etcd.
func (h *pairHost) serves() bool { return h.answers() && !h.voter.Waits() }

// superseded reports whether the node was the only voter when an operator recovered the store on the other host.
func (h *pairHost) superseded() bool { return h.knows == 1 && !h.votes }

// reachesStore reports whether a member can connect to a voter.
func (p *twoHosts) reachesStore(i int) bool { return p.hosts[i].votes || p.linked() }

func (p *twoHosts) hasMajority() bool {
	a, b := &p.hosts[0], &p.hosts[1]
	if a.votes && b.votes {
		return a.serves() && b.serves() && p.linked()
	}
	return (a.votes && a.serves()) || (b.votes && b.serves())
}

// update derives the store's state from that of the hosts and their link. It runs before every event.
func (p *twoHosts) update() {
	if p == nil {
		return
	}
	c := p.c
	p.judge.noteLink(p)
	p.meet(&p.hosts[0])
	p.meet(&p.hosts[1])
	p.checkStores()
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

// meet clears a node whose peer answers, unless that has a newer store.
func (p *twoHosts) meet(h *pairHost) {
	if h.suspended() && h.m.alive && !h.m.frozen { // a command has started or thawed its manager
		p.c.Awake(h.m.name)
	}
	if h.answers() && h.other.answers() && p.linked() {
		h.voter.Cleared = !h.superseded()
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
	if h.votes || h.joining || !h.answers() || !p.linked() {
		return
	}
	h.startNode(true)
	h.knows, h.joining = 0, true
	run := h.run
	p.c.after(p.c.span(h.m.i, drawMisc, 200*time.Millisecond, time.Second), func() {
		if h.run != run {
			return
		}
		h.joining = false
		if !p.c.store.down && p.linked() && h.answers() && !h.leaving {
			h.m.tell("store node becomes a voter")
			h.votes = true
			h.knows, h.other.knows = 2, 2
			h.contested, h.other.contested = false, false
		}
	})
}

func (h *pairHost) startNode(cleared bool) {
	h.stopNode()
	h.running, h.voter.Cleared = true, cleared
	h.voter, _ = h.voter.Tick(h.clocks)
}

func (h *pairHost) stopNode() {
	h.running, h.joining = false, false
	h.voter, h.forked = pair.Voter{}, false
	h.run++
}

// managerStarted is called for each new manager process.
func (p *twoHosts) managerStarted(m *member) {
	if p == nil {
		return
	}
	h := &p.hosts[m.i]
	if !h.running {
		h.startNode(false)
	}
	h.leaving, h.ended = false, nil
	h.served, h.own = false, pair.OwnDevice{}
	h.peerPower = pair.PowerUnknown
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
	m.sharer.asleep = false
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
		needed := h.serves() && h.votes && o.serves() && !o.leaving
		switch {
		case h.suspended():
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
			if !h.running {
				h.startNode(h.served)
			}
			next()
		})
		return
	}
	knocks := h.voter.Seal != 0 || h.voter.Unsure
	probe := pair.Probe{
		Began: h.clock(), Doubts: h.voter.Doubts, PeerOpen: o.serves() && o.votes && o.voter.Seal == 0 && p.linked(),
		Peer: h.peerPower, HostAnswered: knocks && o.m.up && !o.suspended() && p.linked(),
	}
	run := h.run
	finish := func() {
		next()
		if h.run != run {
			return
		}
		probe.Ended, probe.Voters = h.clock(), h.knows
		probe.Read = h.votes && !c.store.down && h.serves()
		if !probe.Read {
			h.tick()
		}
		h.served = h.serves()
		if !h.served {
			probe.Voters = 0
		}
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
	h.ended = &ended
	h.other.noteOutlived()
	h.other.votes = false
	h.knows = 1
	h.startNode(true)
	p.electedAt = 0
	p.c.StoreDown()
	if ended.Revoke {
		p.revoke(h, ended)
	}
}

func (p *twoHosts) revoke(h *pairHost, ended pair.Ended) {
	h.m.later(int64(100*time.Millisecond), func() {
		s := &p.c.store
		if s.down || !p.reachesStore(h.m.i) {
			p.revoke(h, ended)
			return
		}
		if o := h.other.m; o.db.running && o.db.role == ha.RolePrimary { // it was suspended or cut off, and rule T4 applies
			p.c.judge.excuseHolder(o, true)
		}
		s.tree.Revoke(ended.Lease)
		s.changed()
	})
}
