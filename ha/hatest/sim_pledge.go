// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Managers request pledges from each other (ha.Settings.FailSafe) over the same network as their
// servers, not through the store.

// pledges collects the responses to the current round of pledge requests.
type pledges struct {
	action uint64
	got    []ha.Successor
	done   int
}

// askPledges sends each member a pledge request. Requests and responses travel independently.
func (m *member) askPledges(a *ha.Action) {
	c, how := m.c, m.fate(a.Kind)
	m.pledges = pledges{action: a.ID}
	if how == FateFail {
		m.later(int64(time.Millisecond), func() { m.finish(a, failed(errNotRunning)) })
		return
	}
	for i := range a.Ask {
		q := &a.Ask[i]
		there := c.span(m.i, drawHook, 200*time.Microsecond, 4*time.Millisecond) + c.resent(m.i)
		back := c.span(m.i, drawHook, 200*time.Microsecond, 4*time.Millisecond) + c.resent(m.i)
		switch how {
		case FateLate:
			there += m.clock.span(a.Limit) * 3 / 2
		case FateSlow:
			back = max(m.clock.span(a.Limit)-there-int64(time.Microsecond), 0)
		}
		c.after(there, func() {
			if i == 0 && (how == FateCrashBefore || how == FateKillBefore) {
				m.strike(how)
			}
			peer := c.member(q.Member)
			if peer == nil || !peer.alive || !c.reaches(m.i, peer.i) || how == FateLost {
				return
			}
			peer.later(0, func() {
				said := peer.pledge(q)
				if i == 0 && (how == FateCrashAfter || how == FateKillAfter) {
					m.strike(how)
				}
				if how == FateUnanswered {
					return
				}
				m.later(back, func() {
					if c.reaches(peer.i, m.i) {
						m.answeredPledge(a, q, said)
					}
				})
			})
		})
	}
}

// pledge passes a pledge request to a member's manager and returns the answer.
func (m *member) pledge(q *ha.PledgeRequest) ha.PledgeAnswer {
	m.question = q
	m.decide(nil, false)
	m.question = nil
	if m.said == nil {
		return ha.PledgeAnswer{Why: "no answer"}
	}
	if m.said.Pledged {
		m.c.judge.pledged(m, q)
	} else {
		m.tell("does not pledge: %s", m.said.Why)
	}
	return *m.said
}

func (m *member) answeredPledge(a *ha.Action, q *ha.PledgeRequest, said ha.PledgeAnswer) {
	if p := &m.pledges; p.action == a.ID && m.flying(a) {
		p.done++
		if said.Pledged {
			p.got = append(p.got, ha.Successor{Member: q.Member, Claim: q.Claim})
		}
		if p.done == len(a.Ask) {
			m.finish(a, m.pledgesSoFar(a))
		}
	}
}

// pledgesSoFar returns the outcome once all members have responded or the request has timed out.
func (m *member) pledgesSoFar(a *ha.Action) ha.Outcome {
	o := ha.Outcome{Result: ha.ResultDone}
	if len(m.pledges.got) < len(a.Ask) {
		o = failed(context.DeadlineExceeded)
	}
	o.Pledged = slices.Clone(m.pledges.got)
	return o
}

// bond is the simulation's record of a pledge. The record survives a restart of the manager.
type bond struct {
	until int64
	to    ha.MemberID
}

// pledged records a pledge. The pledge is binding as soon as the member responds.
func (j *judge) pledged(m *member, q *ha.PledgeRequest) {
	j.bonds[m.i] = append(slices.DeleteFunc(j.bonds[m.i], func(b bond) bool { return b.until <= j.c.now || b.to == q.Holder }),
		bond{until: j.c.now + m.clock.span(time.Duration(q.For)), to: q.Holder})
}

// bound reports whether a primary may still rely on a member's pledge.
func (j *judge) bound(m *member) bool {
	r := j.c.store.records()
	return r.Reign.FailSafe != nil && slices.ContainsFunc(j.bonds[m.i], func(b bond) bool { return b.until > j.c.now+int64(time.Millisecond) })
}

// successors returns the members that may succeed the last primary. That primary needs pledges from
// these members even after the store has been wiped.
func (j *judge) successors() *ha.FailSafe {
	if r := j.c.store.records(); r.Reign.Term != 0 {
		return r.Reign.FailSafe
	}
	return j.lost.successors
}

// runsOnPledges checks safety rule E1 for a server that is writable without a lease: every member
// that is eligible for the leader lock must have pledged not to take it.
func (j *judge) runsOnPledges(m *member) bool {
	f := j.successors()
	if f == nil {
		return false
	}
	for _, s := range f.Successors {
		o := j.c.member(s.Member)
		if o == m || o == nil {
			continue
		}
		if !slices.ContainsFunc(j.bonds[o.i], func(b bond) bool { return b.until >= j.c.now && b.to == m.name }) {
			j.fail("E1: the server of %s accepts writes without a lease, but %s has not pledged to remain a standby", m.name, o.name)
		}
	}
	return true
}

// unlisted reports whether a forced failover gave the leader lock to a member that the last primary
// had not listed as a successor. The failover plan warns that the old primary may keep running.
func (c *circumstances) unlisted(r *ha.Cluster) bool {
	return c.force && c.list != nil && !slices.ContainsFunc(c.list.Successors, func(s ha.Successor) bool {
		return s.Member == r.Grant.Holder && s.Claim == r.Grant.Claim
	})
}

// strays reports whether a server is an earlier primary that may still be running after a forced
// failover to an unlisted member.
func (j *judge) strays(m *member) bool { return m.db.term < j.stray }

// failSafeOptions configures a cluster whose primary continues without the store.
func failSafeOptions(o Options, seed uint64) Options {
	d := dice{seed: mix(seed ^ 0xfa11)}
	o.Settings.Durability.Quorum, o.Settings.AskPrimary = false, false
	o.Settings.FailSafe = !d.oneIn(8)
	o.NoClaim = d.oneIn(16)
	o.NoWatchdog = false
	o.Empty = d.oneIn(8)
	o.Late = 0
	if d.oneIn(3) && o.Members > 2 {
		o.Late = 1
	}
	if d.oneIn(4) {
		o.Members, o.Late = 2, 0
		o.Settings.Durability.K = min(o.Settings.Durability.K, 1)
	}
	if o.Settings.Fencing != ha.FenceDevice {
		o.Settings.Fencing = ha.FenceNone
	}
	return o
}

// failSafeTheme cuts the primary, or all members, off from the store for longer than the lease TTL,
// and adds further events. Some of these events must end fail-safe mode, and others must leave it
// in effect.
func (g *generator) failSafeTheme() {
	at := g.between(time.Second, 5*time.Second)
	for range 1 + g.below(2) {
		end := at + g.between(g.o.Settings.TTL/2, 4*g.o.Settings.TTL)
		if g.oneIn(4) { // change the settings or the running members just before the outage
			g.add(at-g.between(0, 30*time.Millisecond), "%s", g.pick("restart all", "fail-safe off", "fail-safe on", "ttl 2s", "ttl 5s", "kill-node standby"))
		}
		if g.oneIn(5) {
			g.add(at-time.Millisecond, "fail primary %s %s", g.pick("reign", "reign", "renew", "ask-for-pledges"), Fate(1+g.below(int(numFates)-1)))
		}
		switch g.below(5) {
		case 0, 1:
			g.add(at, "store down")
		case 2:
			g.add(at, "cut-off primary")
		case 3:
			g.add(at, "%s", g.pick("cut primary store", "cut store primary"))
		case 4:
			g.add(at, "cut-off all")
		}
		for range g.below(4) {
			then := at + g.between(0, end-at+2*time.Second)
			switch g.below(9) {
			case 0:
				g.add(then, "cut primary %s", g.member())
			case 1:
				g.add(then, "cut %s primary", g.member())
			case 2, 3:
				g.add(then, "%s %s", g.pick("kill-node", "kill-node", "crash", "close", "leave", "freeze"), g.pick("standby", g.member()))
				g.add(then+g.between(0, 2*g.o.Settings.TTL), "%s", g.pick("restart all", "thaw all"))
			case 4:
				g.add(then, "%s primary", g.pick("kill-node", "crash", "kill-server", "freeze", "close", "leave"))
				g.add(then+g.between(0, 3*time.Second), "restart all")
			case 5:
				g.add(then, "%s", g.pick("switchover", "failover", "failover standby", "failover standby force", "pause 3s", "fail-safe off", "fail-safe on"))
			case 6:
				g.add(then, "remove %s force", g.member())
			case 7:
				g.add(then, "fail %s %s %s", g.pick("primary", "standby", "all"),
					g.pick("ask-for-pledges", "ask-for-pledges", "acquire", "load", "lease"), Fate(1+g.below(int(numFates)-1)))
			case 8:
				g.add(then, "restart all") // late members join
			}
		}
		at = end
		g.add(at, "store up")
		g.add(at, "heal")
		at += g.between(0, g.o.Settings.TTL)
	}
	g.add(at, "restart all")
	g.add(at, "thaw all")
}
