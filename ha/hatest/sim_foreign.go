// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// foreign simulates another HA tool that manages the servers while the nodes run in shadow mode
// ([Options].Shadow). It has full knowledge of the simulated cluster, and periodically tries to
// restart a failed primary. If the primary stays down, the tool fences it and promotes the most
// advanced standby. It makes all other members follow the primary.
type foreign struct {
	c       *Cluster
	on      bool
	primary *member
	lostAt  int64 // when the primary failed; 0 while it accepts writes
	splits  bool  // the tool was told to promote a second primary
	order   int   // counts take-overs
}

const (
	foreignEvery = 400 * time.Millisecond
	// foreignTTL is how long the tool waits for a primary to come back.
	foreignTTL = 7 * time.Second
	// takeOverTimeout is how long the operator waits for a take-over before
	// withdrawing it.
	takeOverTimeout = 8 * time.Second
)

func (f *foreign) init(c *Cluster) {
	f.c = c
	f.on = true
	f.primary = c.members[0]
	for i, m := range c.members {
		if m.db.data != ha.DataPresent {
			continue
		}
		m.up = true
		m.db.alien = true
		if c.opt.Aliases {
			m.db.alias = ha.MemberID(fmt.Sprintf("node-%d", i+1))
		}
	}
	f.start(f.primary, ha.StartPrimary)
	f.tick()
}

func (f *foreign) tick() {
	c := f.c
	c.after(c.span(atClient, drawMisc, foreignEvery/2, foreignEvery*3/2), f.tick)
	if !f.on || c.judge.term != 0 {
		return
	}
	p := f.primary
	switch {
	case p.writable():
		f.lostAt = 0
		f.attend()
	case f.lostAt == 0:
		f.lostAt = c.now
	case p.up && !p.db.running && c.now-f.lostAt > int64(time.Second):
		f.start(p, ha.StartPrimary)
	case c.now-f.lostAt > int64(foreignTTL):
		if best := f.best(); best != nil {
			f.stop(p)
			f.promote(best)
		}
	}
}

// best returns the running standby with the most WAL.
func (f *foreign) best() *member {
	var best *member
	for _, m := range f.c.members {
		if m != f.primary && m.up && m.db.running && !m.db.hung && m.db.role == ha.RoleStandby && (best == nil || m.db.flushed > best.db.flushed) {
			best = m
		}
	}
	return best
}

func (f *foreign) stop(m *member) {
	if m.db.running {
		m.tell("the other manager stops the server")
		m.barrier++
		m.db.crash()
		m.serverGone()
	}
}

func (f *foreign) promote(m *member) {
	c := f.c
	c.lastTL++
	if m.db.promote(ha.PromoteSpec{Sync: f.set(m)}, c.lastTL) != nil {
		return
	}
	f.primary, f.lostAt = m, 0
	lost, _ := c.writer.missing(m.db) // the other tool is responsible for this loss
	m.tell("the other manager promotes on timeline %d at %s; %d rows are lost", c.lastTL, m.db.end(), lost)
	m.reconnect()
}

// set returns the synchronous set that the tool wants for a primary.
func (f *foreign) set(p *member) ha.SyncSet {
	set := ha.SyncSet{K: f.c.opt.ForeignSync}
	for _, m := range f.c.members {
		if m != p && set.K > 0 {
			set.Members = append(set.Members, m.called())
		}
	}
	slices.Sort(set.Members)
	return set
}

func (f *foreign) start(m *member, mode ha.StartMode) {
	spec := ha.StartSpec{Mode: mode, Sync: f.set(m)}
	if mode == ha.StartStandby {
		spec = ha.StartSpec{Upstream: ha.Upstream{Member: f.primary.name, Address: f.primary.address()}}
	}
	if m.db.start(spec) == nil {
		m.tell("the other manager starts the server as %s at %s", m.db.role, m.db.end())
		m.reconnect()
		if m.alive {
			m.later(0, func() { m.decide(nil, true) })
		}
	}
}

// attend makes all members follow the primary.
func (f *foreign) attend() {
	p := f.primary
	for _, m := range f.c.members {
		switch {
		case m == p || !m.up || m.db.hung || m.db.data != ha.DataPresent:
		case m.db.running && m.db.role == ha.RolePrimary:
			if !f.splits {
				f.stop(m)
			}
		case !m.db.running || (!m.stream.connected && !m.db.beginsOf(p.db)):
			f.stop(m)
			if !m.db.beginsOf(p.db) {
				alias := m.db.alias
				m.db.copyOf(p.db)
				m.db.alias, m.db.alien = alias, true
			}
			f.start(m, ha.StartStandby)
		case m.db.upstream.Address != p.address():
			m.db.upstream = ha.Upstream{Member: p.name, Address: p.address()}
			m.reconnect()
		}
	}
}

// called returns the name under which the member's server connects to its upstream.
func (m *member) called() ha.MemberID { return cmp.Or(m.db.alias, m.name) }

// doForeign makes the other tool act immediately.
func doForeign(c *Cluster, args []string) error {
	f := &c.foreign
	if f.c == nil {
		return errors.New("there is no other manager")
	}
	if c.judge.term != 0 || c.Records().TakeOverRev != 0 {
		return nil // the other tool was stopped permanently
	}
	to := c.member(ha.MemberID(args[1]))
	if to == nil || to == f.primary {
		to = f.best()
	}
	switch args[0] {
	case "on", "off":
		f.on = args[0] == "on"
	case "switchover":
		if to == nil || !f.primary.writable() || !to.up || !to.db.running || to.db.hung || !to.stream.connected || !f.primary.drained() {
			return nil
		}
		old := f.primary
		old.tell("the other manager switches over to %s", to.name)
		old.barrier++
		old.stopCleanly()
		old.serverGone()
		f.promote(to)
	case "split": // the other HA tool promotes a second primary and leaves the first running
		if to != nil {
			old := f.primary
			f.splits = true
			f.promote(to)
			f.primary = old
		}
	case "heal":
		if f.splits {
			f.splits = false
			f.attend()
		}
	default:
		return fmt.Errorf("unknown action %q of the other manager", args[0])
	}
	return nil
}

// doTakeOver stops the other tool and lets the nodes take over. The arguments name members to
// exclude. A request that gets no response in time is withdrawn, and the other tool resumes.
func doTakeOver(c *Cluster, args []string) error {
	f := &c.foreign
	if f.c == nil {
		return errors.New("there is no other manager")
	}
	if c.judge.term != 0 || c.Records().TakeOverRev != 0 {
		return nil
	}
	var without []ha.MemberID
	for _, a := range args {
		if a != "" {
			without = append(without, ha.MemberID(a))
		}
	}
	for _, name := range without {
		if m := c.member(name); m == nil || m.writable() || m.db.hung {
			return nil // by excluding a member, the operator asserts that its server is not writable
		}
	}
	f.on = false
	set := c.set
	if c.Order(ha.Order{Kind: ha.OrderTakeOver, Manager: "the other manager", Without: without, Settings: &set, Force: true}) != "" {
		f.on = true
		return nil
	}
	f.order++
	n := f.order
	var await func()
	end := c.now + int64(takeOverTimeout)
	await = func() {
		r := c.Records()
		switch {
		case r.Reign.Term != 0 || f.order != n:
		case r.TakeOverRev == 0:
			f.on = true // refused
		case c.now >= end && !c.store.down && c.commit(dcs.Txn{
			If:   []dcs.Cond{{Key: c.keys.State() + "takeover", Modified: r.TakeOverRev}, {Key: c.keys.State() + "reign"}},
			Then: []dcs.Op{{Key: c.keys.State() + "takeover", Delete: true}},
		}):
			c.tell("the order to take over is withdrawn")
			f.on = true
		default:
			c.after(int64(100*time.Millisecond), await)
		}
	}
	await()
	return nil
}

// handOver ends shadow mode: once the cluster is healthy under the other tool, the nodes take over.
func (c *Cluster) handOver() bool {
	f := &c.foreign
	for range 3 {
		if c.judge.term != 0 || c.judge.broken != "" {
			return true
		}
		f.splits = false
		well := func() bool {
			if !f.on || !f.primary.writable() || c.Records().TakeOverRev != 0 {
				return c.judge.term != 0
			}
			for _, m := range c.members {
				if m != f.primary && m.stream.up != f.primary {
					return false
				}
			}
			return true
		}
		c.runUntil(c.now+int64(60*time.Second), well)
		c.Run(2 * time.Second) // give all nodes time to observe the healthy cluster
		if err := doTakeOver(c, nil); err != nil {
			c.judge.fail("take over: %v", err)
		}
		c.runUntil(c.now+int64(2*takeOverTimeout), func() bool { return c.judge.term != 0 })
	}
	return c.judge.term != 0
}

// looking reports whether the cluster is still in shadow mode, in which another HA tool manages the
// servers.
func (j *judge) looking() bool { return j.c.opt.Shadow && j.term == 0 }

// touched is called when a node starts an action on its server. That is forbidden in shadow mode
// (S1), and on the server that is being taken over (S4).
func (j *judge) touched(m *member, a *ha.Action) {
	switch {
	case j.looking() && a.Kind == ha.ActStop && m.machine.Taking != 0:
		// Rule R1 allows this stop: the node's request for the first term got no response, and its lease
		// may have expired.
	case j.looking():
		j.fail("S1: %s issues %q while another HA tool is in control", m.name, a.Kind)
	case m.machine.Adopted != 0 && m.writable() &&
		(a.Kind == ha.ActStart || a.Kind == ha.ActPromote || a.Kind == ha.ActRejoin || a.Kind == ha.ActFollow || a.Kind == ha.ActDetach):
		j.fail("S4: %s issues %q while taking over its running server", m.name, a.Kind)
	}
}

// recorded checks a transaction that a node has committed; r holds the records from before the
// commit. In shadow mode, a node may change only its own records. The node chosen as primary for a
// takeover may also respond to the takeover request or begin the first term.
func (j *judge) recorded(m *member, txn *dcs.Txn, r *ha.Cluster) {
	if !j.looking() {
		return
	}
	ordered := r.TakeOverRev != 0 && r.TakeOver.Primary == m.name
	for _, op := range txn.Then {
		key := strings.TrimPrefix(op.Key, j.c.keys.State())
		kind, of, _ := strings.Cut(key, "/")
		own := of == string(m.name) && (kind == "sessions" || kind == "members" || kind == "shadows")
		if !own && !ordered {
			j.fail("S1: %s changes %s while another HA tool is in control", m.name, key)
		}
	}
}

// begun is called when the first term is assigned. Only the holder's server may be writable (S3).
func (j *judge) begun(r *ha.Cluster) {
	for _, m := range j.c.members {
		if m.writable() && m.name != r.Grant.Holder && m.alive && !m.frozen {
			j.fail("S3: %s takes over while the server of %s accepts writes", r.Grant.Holder, m.name)
		}
	}
	if r.TakeOverRev == 0 || r.TakeOver.Primary != r.Grant.Holder {
		j.fail("S2: %s begins the first term without a take-over request", r.Grant.Holder)
	}
	j.led = j.c.member(r.Grant.Holder)
	if j.led != nil {
		j.c.writer.missing(j.led.db) // the other tool is responsible for earlier losses
	}
}

// traceShadow adds new entries of a shadow node's journal to the trace.
//
//lint:ignore SA1019 the simulator checks the inside of a Machine
func (m *member) traceShadow(s *ha.Shadow) {
	if s == nil {
		m.journal = m.c.wall()
		return
	}
	for _, e := range s.Record.Entries {
		if e.Wall > m.journal {
			m.tell("journal: %s", e)
		}
	}
	for _, e := range s.Record.Entries {
		m.journal = max(m.journal, e.Wall)
	}
}

// shadowLines returns what the shadow nodes would report in a status.
func (c *Cluster) shadowLines() []string {
	var lines []string
	for _, m := range c.members {
		if s := m.machine.Shadow; m.alive && s != nil {
			lines = append(lines, fmt.Sprintf("%s would be %s and would %s", m.name, s.Record.As, s.Record.Would))
		}
	}
	return lines
}
