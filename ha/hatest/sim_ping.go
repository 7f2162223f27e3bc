// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Sight determines what a member observes when it queries the primary's server (see
// ha.Settings.AskPrimary).
type Sight uint8

// The values of Sight. SightBlind and SightRosy give false results.
const (
	SightTrue  Sight = iota // the member sees each server's real state
	SightBlind              // every server appears to be unreachable
	SightRosy               // every server appears to respond
	numSights
)

var sightNames = [numSights]string{"true", "blind", "rosy"} // read-only

// SetSight sets what a member observes when it queries the primary's server.
func (c *Cluster) SetSight(name ha.MemberID, s Sight) {
	if m := c.member(name); m != nil && s < numSights {
		m.tell("sees other servers as: %s", sightNames[s])
		m.sight = s
	}
}

// Quiet simulates a hung WAL receiver. Replication traffic to and from a member stops without the
// connection closing, while ordinary sessions still work.
func (c *Cluster) Quiet(name ha.MemberID, quiet bool) {
	m := c.member(name)
	if m == nil || m.quiet == quiet {
		return
	}
	m.tell("log is kept from it: %v", quiet)
	m.quiet = quiet
	if !quiet {
		m.resume()
	}
}

// InStep makes a member's observations coincide with its WAL receiver's connection attempts. The
// receiver then always appears to be streaming, even though the upstream rejects every attempt.
func (c *Cluster) InStep(name ha.MemberID, on bool) {
	if m := c.member(name); m != nil && m.inStep != on {
		m.tell("looks in step with its receiver's attempts: %v", on)
		m.inStep = on
	}
}

// unhang ends an action that got no response, after the given delay.
func (m *member) unhang(a *ha.Action, after int64) {
	if m.flying(a) && m.flights[a.Kind.Lane()].hangs {
		m.later(after+int64(time.Millisecond), func() { m.finish(a, failed(context.DeadlineExceeded)) })
	}
}

// askPeer pings another member's server. A stopped server refuses immediately. A hung server or a
// lost machine does not respond, so the action times out.
func (m *member) askPeer(a *ha.Action) {
	c, how := m.c, m.fate(a.Kind)
	peer := c.member(a.Upstream.Member)
	there := c.span(m.i, drawHook, 200*time.Microsecond, 4*time.Millisecond) + c.resent(m.i)
	back := c.span(m.i, drawHook, 200*time.Microsecond, 4*time.Millisecond) + c.resent(m.i)
	switch how {
	case FateSlow:
		back = max(m.clock.span(a.Limit)-there-int64(time.Microsecond), 0)
	case FateLate: // the response describes the state at the time of the request
		m.flights[ha.LaneAsk].hangs = true
		back += m.clock.span(a.Limit) * 3
	}
	mute := how == FateLost || how == FateUnanswered
	switch {
	case how == FateFail, m.sight == SightBlind:
		m.later(there+back, func() { m.finish(a, failed(errNotRunning)) })
		return
	case how == FateCrashBefore, how == FateKillBefore:
		c.after(there, func() { m.strike(how) })
		return
	case m.sight == SightRosy:
		m.later(there+back, func() { m.finish(a, ha.Outcome{Result: ha.ResultDone}) })
		return
	}
	c.after(there, func() {
		m.unhang(a, back)
		if how == FateCrashAfter || how == FateKillAfter {
			m.strike(how)
		}
		if peer == nil || !peer.up || peer.db.hung || mute || !c.reaches(m.i, peer.i) {
			return
		}
		o := ha.Outcome{Result: ha.ResultDone, Shared: a.Refusal && m.refuses}
		switch {
		case a.Refusal && (!peer.refuses || !peer.db.running || peer.closing()):
			o = failed(errNotRefused)
		case !a.Refusal && !peer.writable():
			o = failed(errNotRunning)
		}
		o.PortClosed = !peer.db.running
		m.later(back, func() {
			if c.reaches(peer.i, m.i) {
				m.finish(a, o)
			}
		})
	})
}

// membersAt returns the members whose servers have one of these addresses.
func (c *Cluster) membersAt(addresses []string) (found []*member) {
	for _, m := range c.members {
		if slices.Contains(addresses, m.address()) {
			found = append(found, m)
		}
	}
	return found
}

// askMembers queries the servers of other members in parallel. Like the real engines, it returns
// all responses together, and gives up on an unresponsive server after three quarters of the
// timeout. It draws no random numbers, so it does not affect other events in the run.
func (m *member) askMembers(a *ha.Action) {
	const way = int64(2 * time.Millisecond)
	c := m.c
	c.after(way, func() {
		out, back := ha.Outcome{Result: ha.ResultDone}, way
		for _, s := range c.membersAt(a.Seek) {
			switch {
			case !s.up || s.db.hung || !c.reaches(m.i, s.i) || !c.reaches(s.i, m.i):
				back = m.clock.span(a.Limit) * 3 / 4
			case s.db.running && !s.copying && !s.refuses && !s.closing() && m.sight != SightBlind:
				out.Peers = append(out.Peers, ha.Peer{
					Address: s.address(), Writable: s.writable(), SystemID: s.db.systemID, Timeline: s.db.timelineAt(s.db.flushed), LSN: s.db.end(),
				})
			}
		}
		m.later(back, func() { m.finish(a, out) })
	})
}
