// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"time"
)

// This file defines scenarios that some seeds run instead of their theme. They reproduce failures
// that were seen on real servers, or in only about one of 100,000 seeds. Times, members and
// additional faults are still chosen at random.

// story adds the scenario that the seed selects, if any, in place of the theme.
func (g *generator) story(seed uint64, theme Theme) bool {
	d := aside(seed, 0x1e)
	n := d.below(90)
	switch {
	case theme == ThemeOps && n%18 < 6: // chosen more often, because the timing window is short
		g.lateSuccessor(&d)
	case theme == ThemeTail && n%5 == 0:
		g.earlierFork(&d)
	case theme == ThemeCascade && n%5 == 0:
		g.childLed(&d)
	default:
		return false
	}
	return true
}

// change is the approximate time from a primary's crash to the next primary.
func (g *generator) change(d *dice) time.Duration {
	if g.o.Settings.Durability.Quorum {
		return g.o.Settings.SuspectAfter + d.between(700*time.Millisecond, 1500*time.Millisecond)
	}
	return g.o.Settings.TTL + d.between(700*time.Millisecond, 1500*time.Millisecond)
}

// others returns all members but one.
func (g *generator) others(one string) []string {
	var names []string
	for i := range g.o.Members {
		if name := fmt.Sprintf("m%d", i+1); name != one {
			names = append(names, name)
		}
	}
	return names
}

// earlierFork isolates a primary from the store and the other members, but not from the client. The
// partition heals after a new primary has written more WAL and has itself been replaced.
func (g *generator) earlierFork(d *dice) {
	old := d.member(g.o.Members)
	at := d.between(time.Second, 2*time.Second)
	g.add(at, "switchover %s", old)
	at += d.between(time.Second, 2*time.Second)
	for _, p := range append(g.others(old), "store") {
		g.add(at, "cut %s %s", old, p)
		g.add(at, "cut %s %s", p, old)
	}
	at += g.o.Settings.TTL + g.change(d) + d.between(0, 4*time.Second)
	g.add(at, "switchover")
	at += d.between(500*time.Millisecond, 3*time.Second)
	g.add(at, "heal")
}

// childLed promotes a cascade standby by force and then switches over to another member. The
// standby's former parent learns of both changes late.
func (g *generator) childLed(d *dice) {
	child := g.cascadeMember()
	at := d.between(2*time.Second, 4*time.Second)
	g.add(at, "slow-watch parent:%s %v", child, d.between(500*time.Millisecond, 3*time.Second))
	at += 100 * time.Millisecond
	g.add(at, "failover %s force", child)
	for range 1 + d.below(2) {
		at += d.between(3*time.Second, 6*time.Second)
		g.add(at, "%s %s", d.pick("switchover", "failover"), d.pick("", d.member(g.o.Members)))
	}
	at += d.between(3*time.Second, 6*time.Second)
	g.add(at, "slow-watch all 0s")
}

// lateSuccessor requests a failover in a cluster that requires approval, and then kills the
// target's manager. That manager restarts with a stale view of the store just as another member
// handles the request.
func (g *generator) lateSuccessor(d *dice) {
	heir := d.member(g.o.Members)
	leads := d.pick(g.others(heir)...)
	at := d.between(time.Second, 2*time.Second)
	g.add(at, "switchover %s", leads)
	at += d.between(time.Second, 2*time.Second)
	g.add(at, "approve on")
	at += d.between(300*time.Millisecond, time.Second)
	g.add(at, "crash primary")
	at += g.o.Settings.TTL + d.between(500*time.Millisecond, 1500*time.Millisecond)
	g.add(at, "failover %s", heir)
	g.add(at, "kill-node %s", heir)
	at += g.o.Settings.TTL + d.between(-time.Second, time.Second)
	g.add(at, "restart %s", heir)
	g.add(at, "slow-watch %s %v", heir, d.between(time.Second, 3*time.Second))
	g.add(at+d.between(3*time.Second, 6*time.Second), "slow-watch all 0s")
}
