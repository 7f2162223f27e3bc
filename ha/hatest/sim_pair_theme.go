// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"time"

	"github.com/gausskit/gausskit/ha"
)

// pairOptions returns the options of ThemeTwoHosts.
func pairOptions(o Options, seed uint64) Options {
	d := aside(seed, 0x2057)
	s := ha.Settings{
		TTL: 15 * time.Second, Heartbeat: 2 * time.Second, StoreLimit: time.Second, FailoverLimit: -1,
		Durability:   ha.Durability{K: 1, Quorum: d.oneIn(8), Degrade: []time.Duration{300 * time.Millisecond, time.Second}[d.below(2)]},
		PromoteLimit: o.Settings.PromoteLimit, RestartLimit: o.Settings.RestartLimit, HangLimit: o.Settings.HangLimit,
		SwitchoverLimit: o.Settings.SwitchoverLimit, RejoinAfter: o.Settings.RejoinAfter,
	}
	if d.oneIn(3) { // the primary's lease expires before a slow device answers
		s.TTL, s.Heartbeat = 5*time.Second, 0
	}
	if !d.oneIn(4) {
		s.Fencing = ha.FenceDevice
	}
	return Options{
		Seed: seed, Members: 2, Settings: s, ClockDrift: o.ClockDrift, Base: o.Base, Fencer: true, WriteEvery: 250 * time.Millisecond,
		twoHosts: true,
	}
}

// pairTheme adds one or two short stories. The faults end with the last step.
func (g *generator) pairTheme() {
	g.add(0, "devices %s", g.pick("power", "power", "power", "network", "one-login"))
	for _, name := range []string{"m1", "m2"} {
		if g.oneIn(2) {
			g.add(0, "device %s %s", name, g.pick("blind", "slow", "slow", "slow", "fails", "hangs", "denies", "late"))
		}
	}
	at := g.pairStory(g.between(time.Second, 2*time.Second))
	if g.oneIn(3) {
		at = g.pairStory(at - g.between(0, time.Second))
	}
	g.add(min(at, faultTime), "heal")
}

// pairStory adds faults that begin at the given time, and returns when they have had their effect.
func (g *generator) pairStory(at time.Duration) time.Duration {
	after := func(least, most time.Duration) time.Duration {
		at += g.between(least, most)
		return at
	}
	one, other := "m1", "m2"
	if g.oneIn(2) {
		one, other = other, one
	}
	cut := g.pick("cut-link", "cut m1 m2", "cut m2 m1")
	switch g.below(13) {
	case 0: // the link fails, in some schedules for long enough that each host has a turn
		g.add(at, "%s", cut)
		after(0, 10*time.Second)
	case 1: // the link fails intermittently
		for range 2 + g.below(2) {
			g.add(after(0, time.Second), "%s", cut)
			g.add(after(100*time.Millisecond, 2*time.Second), "heal")
		}
	case 2: // a host loses power, and then the survivor
		g.add(at, "crash %s", one)
		g.add(after(0, 5*time.Second), "crash %s", other)
		g.add(after(0, time.Second), "restart %s", g.pick(one, other))
	case 3: // the host that was lost returns without a link
		g.add(at, "%s", g.pick("crash "+one, cut))
		g.add(after(time.Second, 4*time.Second), "%s", cut)
		g.add(at, "restart all")
		after(0, 5*time.Second)
	case 4: // a host returns while the confirmation of its loss is still on its way
		g.add(at, "device %s slow", other)
		g.add(at, "crash %s", one)
		if g.oneIn(2) {
			g.add(at+g.between(time.Second, 2500*time.Millisecond), "freeze %s", other)
		}
		g.add(after(time.Second, 2500*time.Millisecond), "restart %s", one)
		g.add(after(300*time.Millisecond, 1200*time.Millisecond), "%s", cut)
		g.add(after(0, time.Second), "thaw all")
		after(0, 4*time.Second)
	case 5: // the primary is lost just as it stops waiting for its standby
		g.add(at, "%s", g.pick("kill-server standby", "quiet-log standby on", "kill-node standby"))
		g.add(at, "fail primary sync-rules %s", g.pick("crash-after", "crash-before", "unanswered", "late"))
		g.add(after(300*time.Millisecond, 4*time.Second), "%s", g.pick("crash primary", cut))
	case 6: // planned work
		for range 1 + g.below(2) {
			g.add(at, "%s", g.pick("switchover", "reboot "+g.member()+" 1s", "reboot primary 2s", "reboot all 500ms"))
			after(0, 3*time.Second)
		}
	case 7: // a fault interrupts planned work
		g.add(at, "%s", g.pick("switchover", "reboot "+one+" 1s", "pause"))
		g.add(after(0, 700*time.Millisecond), "%s", g.pick(cut, "crash "+one, "crash "+other))
	case 8, 9: // a host is suspended, and resumes with or without its link
		if g.oneIn(3) {
			g.add(at, "%s", cut)
		}
		g.add(after(0, time.Second), "suspend %s", one)
		if g.oneIn(4) {
			g.add(at+g.between(0, 3*time.Second), "%s", g.pick("suspend "+other, "crash "+other))
		}
		after(shortestSuspension, 5*time.Second)
		if !g.oneIn(3) {
			g.add(at, "%s", cut)
		}
		g.add(at, "awake all")
		after(0, 8*time.Second)
	case 10, 11: // the survivor is lost too, an operator continues on the other host, and the survivor boots
		g.add(at, "%s", g.pick("cut-link", "crash "+other, "reboot "+other+" 2s"))
		g.add(after(2*time.Second, 4*time.Second), "crash %s", one)
		g.add(after(0, time.Second), "restart %s", other)
		g.add(after(0, time.Second), "continue-by-hand %s", other)
		g.add(after(0, 3*time.Second), "%s", g.pick(cut, cut, "heal"))
		g.add(at, "restart %s", one)
		if g.oneIn(4) { // the former survivor finds the other host off
			g.add(after(0, 2*time.Second), "suspend %s", other)
			g.add(after(shortestSuspension, 4*time.Second), "awake all")
		}
		after(0, 3*time.Second)
	default: // a process fails
		g.add(at, "%s %s", g.pick("kill-node", "kill-store-node", "freeze", "kill-server"), one)
		g.add(after(0, 5*time.Second), "%s", g.pick(cut, "crash "+other, "kill-store-node "+one, "restart "+one))
	}
	return after(time.Second, 4*time.Second)
}
