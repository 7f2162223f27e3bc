// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// This file simulates cascade standbys: their tags, their rules and their faults.

// WithCascades turns members of a random cluster into cascade standbys: one or two for
// ThemeCascade, and occasionally some for other themes. It uses its own random source, so the other
// random choices for the seed stay the same.
func WithCascades(o Options, theme Theme) Options {
	d := dice{seed: mix(o.Seed ^ 0xca)}
	if theme != ThemeCascade && !d.oneIn(8) {
		return o
	}
	if theme == ThemeCascade && o.Members == 3 && o.Settings.Durability.K < 2 && d.oneIn(2) {
		o.Members = 4
	}
	n := 1
	switch {
	case o.Members < 3 || (o.Members == 3 && o.Settings.Durability.K > 1):
		if theme != ThemeCascade {
			return o
		}
		o.Members = 4
	case o.Members >= 5:
		n = 1 + d.below(2)
	}
	tags := map[ha.MemberID]ha.Tags{}
	for i := range o.Members {
		name := ha.MemberID(fmt.Sprintf("m%d", i+1))
		t := o.Tags[name]
		t.NeverSync = false // leaves two standbys that can confirm commits
		tags[name] = t
	}
	for range n {
		i := 1 + d.below(o.Members-1)
		name := ha.MemberID(fmt.Sprintf("m%d", i+1))
		t := tags[name]
		t.Cascade, t.NeverPromote = true, false
		t.Promotable = d.oneIn(3)
		if d.oneIn(2) { // the preferred parent may even be a cascade standby or the primary
			if p := ha.MemberID(fmt.Sprintf("m%d", 1+d.below(o.Members))); p != name {
				t.Parent = p
			}
		}
		tags[name] = t
	}
	o.Tags = tags
	o.Settings.ParentSettle = []time.Duration{500 * time.Millisecond, 2 * time.Second}[d.below(2)]
	o.Settings.CascadeWaits = d.oneIn(5)
	return o
}

// confirmers caps k at the number of standbys that can confirm writes. Cascade standbys do not
// count. A higher value would block writes forever.
func (g *generator) confirmers(k int) int {
	can := g.o.Members - 1
	for _, t := range g.o.Tags {
		if t.Cascade || t.NeverSync {
			can--
		}
	}
	return min(k, can)
}

// confirmable reverts a setting that requires more confirmations than are possible, because writes
// would block forever.
func (c *Cluster) confirmable() {
	g := generator{o: c.opt}
	if k := c.Records().Settings.Durability.K; k > 0 && k > g.confirmers(k) {
		d := &c.set.Durability
		d.K = g.confirmers(k)
		if d.K == 0 {
			*d = ha.Durability{} // the other durability options require synchronous standbys, and would be rejected
		}
		c.Configure(c.set)
	}
}

// tagCascades tags the listed members as cascade standbys. For example, "m4:m2,m5" tags m4 and m5,
// and sets m2 as the preferred parent of m4.
func (o *Options) tagCascades(list string, promotable bool) {
	if o.Tags == nil {
		o.Tags = map[ha.MemberID]ha.Tags{}
	}
	for _, word := range strings.Split(list, ",") {
		name, parent, _ := strings.Cut(word, ":")
		o.Tags[ha.MemberID(name)] = ha.Tags{Cascade: true, Promotable: promotable, Parent: ha.MemberID(parent)}
	}
}

// cascade reports whether a member is tagged as a cascade standby.
func (m *member) cascade() bool { return m.c.opt.Tags[m.name].Cascade }

// barred reports whether a member is a cascade standby that may not be promoted.
func (m *member) barred() bool { return m.cascade() && !m.c.opt.Tags[m.name].Promotable }

// follows checks that replication has no cycle. It is called when a server starts streaming, and
// periodically after that. A cycle through the holder of the leader lock is ignored, because it
// ends when that member is promoted or replaced. So is a cycle through a member whose manager is
// down and cannot correct it; checkParent checks the decisions of the running managers.
//
// In a standby cluster, a member that was briefly the main standby may still stream from one of its
// own followers. sourceSettled checks that such a cycle is eventually broken.
func (j *judge) follows(m *member) {
	if j.c.store.records().FollowingRev != 0 {
		return
	}
	_, holder := j.newest() // a promotion continues even if the store has lost its term
	for at, n := m, 0; n <= maxMembers; n++ {
		if !at.stream.connected || at.name == holder || at.absent() {
			return
		}
		if at = at.stream.up; at == m {
			j.fail("C2: replication cycle: %s streams from itself through %s", m.name, m.stream.up.name)
			return
		}
	}
}

// choseParent checks that a former primary chooses no standby whose manager still takes it for the
// primary. That manager may follow it at any moment, which would close a cycle.
func (j *judge) choseParent(m *member, in *ha.Input, name ha.MemberID) {
	parent, own := j.c.member(name), in.View.Cluster
	managed := parent != nil && !parent.absent() && parent.view.Cluster != nil
	if !managed || own.FollowingRev != 0 || name == own.Grant.Holder {
		return
	}
	theirs := parent.view.Cluster
	superseded := theirs.Reign.Term < own.Reign.Term && theirs.Reign.Timeline < own.Reign.Timeline
	if superseded && theirs.Grant.Holder == m.name && theirs.Reign.Promoted {
		j.fail("C2: %s chooses the parent %s, whose records still show %[1]s as the primary", m.name, name)
	}
}

// absent reports whether a member's server is unmanaged: its manager is dead or frozen, or has
// returned so recently that it may not have acted yet.
func (m *member) absent() bool {
	return !m.alive || m.frozen || m.c.now-m.backAt < int64(m.c.set.StoreLimit+time.Second)
}

// counts checks that no cascade standby is counted when a server tests whether enough standbys have
// flushed a row.
func (j *judge) counts(m *member, sync ha.SyncSet) {
	for _, name := range sync.Members {
		if s := j.c.member(name); s != nil && s.cascade() {
			j.fail("C1: %s waits for confirmations from %s, which is a cascade standby", m.name, name)
		}
	}
}

// fed reports whether a member streams from the upstream that it should have in a healthy cluster:
// normally the primary. A cascade standby should stream from a standby if there is one.
func (m *member) fed(p *member) bool {
	up := m.stream.up
	if !m.stream.connected || up == nil {
		return false
	}
	if !m.cascade() {
		return up == p
	}
	if up == p {
		for _, s := range m.c.members {
			if s != p && !s.cascade() && s.machine.State == ha.StateStandby {
				return false
			}
		}
		return true
	}
	return !up.cascade() && up.stream.connected && up.stream.up == p
}

// idle reports whether a cascade standby is waiting, as configured, because no standby could be its
// parent.
func (m *member) idle(p *member) bool {
	if !m.cascade() || !m.c.set.CascadeWaits {
		return false
	}
	for _, s := range m.c.members {
		if s != p && !s.cascade() {
			return false
		}
	}
	return true
}

// cascadeTheme injects faults into the parents of cascade standbys while primaries crash. Parents
// crash, lag, are cut off from their child or the primary, or are promoted, rebuilt or put in
// downtime. Sometimes only cascade standbys remain.
func (g *generator) cascadeTheme() {
	at := g.between(time.Second, 4*time.Second)
	child, other := g.cascadeMember(), g.member()
	for range 2 + g.below(3) {
		switch g.below(13) {
		case 0:
			g.add(at, "crash parent:%s", child)
		case 1:
			g.add(at, "%s parent:%s", g.pick("kill-server", "kill-node", "close", "hang", "freeze"), child)
		case 2:
			g.add(at, "cut parent:%s %s", child, child)
			g.add(at, "cut %s parent:%s", child, child)
		case 3:
			g.add(at, "cut parent:%s primary", child)
			g.add(at, "cut primary parent:%s", child)
		case 4:
			g.add(at, "slow-log parent:%s %v", child, g.between(50*time.Millisecond, 3*time.Second))
			g.add(at+g.between(0, time.Second), "crash primary")
		case 5:
			g.add(at, "crash primary")
			g.add(at+g.between(0, 2*g.o.Settings.TTL), "crash parent:%s", child)
		case 6:
			g.add(at, "switchover parent:%s", child)
		case 7:
			g.add(at, "%s %s", g.pick("switchover", "failover"), child)
		case 8:
			g.add(at, "reinit parent:%s force", child)
		case 9:
			g.add(at, "downtime parent:%s %v force", child, g.between(500*time.Millisecond, 6*time.Second))
		case 10: // stop every member except the cascade standbys
			for i := range g.o.Members {
				name := ha.MemberID(fmt.Sprintf("m%d", i+1))
				if !g.o.Tags[name].Cascade {
					g.add(at, "%s %s", g.pick("crash", "crash", "close"), name)
				}
			}
			if g.oneIn(5) {
				g.add(at+g.takeover(), "failover %s force", child)
			}
		case 11: // the cascade standby ends up with more WAL than its next parent
			g.add(at, "slow-log standby %v", g.between(500*time.Millisecond, 3*time.Second))
			g.add(at, "slow-log %s %v", other, g.between(500*time.Millisecond, 3*time.Second))
			g.add(at+g.between(0, time.Second), "crash parent:%s", child)
			g.add(at+g.between(0, time.Second), "crash primary")
		case 12:
			g.add(at, "slow-watch %s %v", g.pick("all", child), g.between(100*time.Millisecond, 3*time.Second))
			g.add(at+g.between(0, time.Second), "crash parent:%s", child)
		}
		at += g.between(10*time.Millisecond, g.takeover())
		if g.oneIn(2) {
			g.add(at, "%s", g.pick("crash primary", "restart all", "heal", "kill-server "+child, "crash "+child, "hang "+child, "kill-node "+child,
				"freeze "+child, "switchover", "slow-log all 0s", "crash standby"))
			at += g.between(0, 2*time.Second)
		}
		if g.oneIn(3) {
			child = g.cascadeMember()
		}
	}
	for _, all := range []string{"heal", "thaw all", "wake all", "slow-log all 0s", "slow-watch all 0s", "restart all"} {
		g.add(at+g.between(0, 3*time.Second), "%s", all)
	}
}

// cascadeMember returns one of the cluster's cascade standbys.
func (g *generator) cascadeMember() string {
	var names []string
	for i := range g.o.Members {
		if name := fmt.Sprintf("m%d", i+1); g.o.Tags[ha.MemberID(name)].Cascade {
			names = append(names, name)
		}
	}
	if names == nil {
		return g.member()
	}
	return g.pick(names...)
}

// parentOf returns the upstream of a member's server, or the first standby if it has none.
func (c *Cluster) parentOf(name ha.MemberID) ha.MemberID {
	if m := c.member(name); m != nil && !m.writable() && c.member(m.db.upstream.Member) != nil {
		return m.db.upstream.Member
	}
	return c.inRole(false)
}

// maxWithoutWAL is how long a cascade standby may receive no WAL when only its parent has failed.
// This is enough to detect the failure, try another parent and rejoin once. The value is twice the
// RejoinAfter setting of random clusters; Cluster.starving extends the limit if that setting is
// raised.
const maxWithoutWAL = 8 * time.Second

func (c *Cluster) starving(d time.Duration) bool {
	return d > maxWithoutWAL && d > maxWithoutWAL/2+c.Records().Settings.WithDefaults().RejoinAfter
}

// watchFeeding periodically checks that cascade standbys receive WAL during faults. The other
// checks verify this only at the end of a run.
func (c *Cluster) watchFeeding() {
	const every = 200 * time.Millisecond
	for _, m := range c.members {
		if m.stream.connected {
			c.judge.follows(m) // a cycle may have formed since the last check
		}
		if !m.cascade() {
			continue
		}
		switch p := c.member(c.Primary()); {
		case p == nil || m == p || m.invalidConfig || c.set.CascadeWaits || !m.undisturbed() || !m.hasFitParent(p):
			m.withoutWAL = 0
		case m.machine.Hold.Held: // the rule "hold" judges whether it may wait for an operator
			m.withoutWAL = 0
		case m.stream.connected && (m.stream.up == p || m.stream.up.stream.up == p):
			m.withoutWAL = max(0, m.withoutWAL-every)
		default:
			m.withoutWAL += every
		}
		if c.starving(m.withoutWAL) {
			c.judge.fail("C6: %s has received no WAL for %v although an upstream is available", m.name, m.withoutWAL)
		}
	}
	c.after(int64(every), c.watchFeeding)
}

// undisturbed reports whether no fault affects a member's manager or server.
func (m *member) undisturbed() bool {
	c := m.c
	return m.up && m.alive && m.aside == nil && !m.quiet && !m.full && !m.refuses && !m.frozen &&
		!m.db.hung && !m.copying && len(m.fates) == 0 && m.slowWatch == 0 && m.slowStore == 0 && m.slowIO <= 1 &&
		m.slowNet == 0 && !c.store.down && c.reaches(m.i, atStore) && c.reaches(atStore, m.i) && c.now-m.backAt > int64(2*time.Second)
}

// hasFitParent reports whether the member can reach a standby that is suitable as its parent. It
// returns false while any fault affects the primary.
func (m *member) hasFitParent(p *member) bool {
	r := m.c.Records()
	if !p.undisturbed() || p.machine.State != ha.StatePrimary || p.machine.ReignRev == 0 ||
		m.c.judge.holder != string(p.name) || !r.Reign.Promoted || !m.meets(p) {
		return false
	}
	if me := r.Member(m.name); me == nil || me.Down() || r.Paused() || r.RequestRev != 0 {
		return false
	}
	for _, s := range m.c.members {
		x := r.Member(s.name)
		if s != p && s != m && !s.cascade() && s.undisturbed() && m.meets(s) && s.stream.connected && s.stream.up == p &&
			s.machine.State == ha.StateStandby && x != nil && x.Status.Streaming && !x.Status.Lags && !x.Status.Reinit && !x.Down() && x.Alive() {
			return true
		}
	}
	return false
}
