// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"time"
)

// This file adds extra fault sequences ("asides") that the random themes rarely produce. Each
// sequence uses its own random source, so adding one does not affect the seeds that do not use it.

// aside returns an independent random source for the extra fault sequence identified by salt.
func aside(seed, salt uint64) dice { return dice{seed: mix(seed ^ salt)} }

func (d *dice) member(n int) string { return fmt.Sprintf("m%d", 1+d.below(n)) }

// brokenHandOver adds a failing switchover to some seeds. The primary is cut off, so the target
// misses the end of the WAL. Then the machine that has that WAL crashes.
func (g *generator) brokenHandOver(seed uint64) {
	d := aside(seed, 0x4a)
	if !d.oneIn(6) {
		return
	}
	at := d.between(2*time.Second, 4*time.Second)
	for i := range g.o.Members {
		g.add(at, "cut m1 m%d", i+1) // m1 is usually the primary
	}
	at += d.between(200*time.Millisecond, 2500*time.Millisecond)
	g.add(at, "switchover standby")
	at += d.between(500*time.Millisecond, 3*time.Second)
	g.add(at, "%s m1", d.pick("crash", "freeze"))
	at += 2*g.o.Settings.TTL + d.between(0, 4*time.Second)
	for _, end := range []string{"heal", "thaw all", "restart all"} {
		g.add(at, "%s", end)
	}
}

// shownSync adds a fault to some seeds: the server reports a new synchronous set but does not apply
// it. The primary crashes after the manager has acted on that report.
func (g *generator) shownSync(seed uint64) {
	d := aside(seed, 0x51)
	if !d.oneIn(4) || (g.o.NoWatchdog && g.o.Settings.Durability.Quorum) {
		return
	}
	at := d.between(7*time.Second, 10*time.Second) // after most of the theme's faults
	from := d.below(2)
	g.add(at, "heal")
	g.add(at, "restart all")
	at += g.o.Settings.TTL / 2
	g.add(at, "sync %d", g.confirmers(from))
	at += d.between(time.Second, 2*time.Second)
	g.add(at, "fail primary set-sync lost")
	g.add(at, "sync %d", g.confirmers(from+1))
	at += 5*g.o.Settings.StoreLimit + d.between(500*time.Millisecond, 2*time.Second)
	g.add(at, "slow-log all %v", d.between(200*time.Millisecond, 2*time.Second))
	at += d.between(200*time.Millisecond, 2*time.Second)
	g.add(at, "crash primary")
	if d.oneIn(2) {
		g.add(at, "crash standby")
	}
	at += d.between(0, 2*g.o.Settings.TTL)
	g.add(at, "slow-log all 0s")
	g.add(at+d.between(0, 2*time.Second), "restart all")
}

// lateFollow adds a fault to some seeds: Follow calls time out but take effect later, while the new
// primary's manager is frozen.
func (g *generator) lateFollow(seed uint64) {
	d := aside(seed, 0x1f)
	if !d.oneIn(4) {
		return
	}
	at := d.between(8*time.Second, 10*time.Second)
	g.add(at, "heal")
	g.add(at, "thaw all")
	g.add(at, "wake all")
	g.add(at, "restart all")
	at += g.o.Settings.TTL / 2
	g.add(at, "fail all follow late")
	g.add(at, "%s", d.pick("crash primary", "failover", "failover"))
	at += d.between(300*time.Millisecond, 3*time.Second)
	g.add(at, "freeze primary")
	at += 5*g.o.Settings.StoreLimit + d.between(0, 3*time.Second)
	g.add(at, "thaw all")
	g.add(at, "restart all")
}

// earlyReinit adds a fault to some seeds: one standby lags while another is reinitialized. The
// second may be the only standby that has the confirmed WAL.
func (g *generator) earlyReinit(seed uint64) {
	d := aside(seed, 0x2e)
	if !d.oneIn(3) {
		return
	}
	at := d.between(2*time.Second, 8*time.Second)
	lags := d.below(g.o.Members)
	other := (lags + 1 + d.below(g.o.Members-1)) % g.o.Members
	g.add(at, "slow-log m%d %v", lags+1, d.between(500*time.Millisecond, 4*time.Second))
	if d.oneIn(3) {
		g.add(at, "%s %s", d.pick("crash", "hang", "freeze"), d.member(g.o.Members))
	}
	at += d.between(300*time.Millisecond, 3*time.Second)
	g.add(at, "reinit m%d", other+1)
	if d.oneIn(2) {
		g.add(at+d.between(0, 3*time.Second), "%s", d.pick("crash primary", "kill-server primary", "switchover", "failover"))
	}
	at += d.between(2*time.Second, 6*time.Second)
	for _, end := range []string{"slow-log all 0s", "wake all", "thaw all", "restart all"} {
		g.add(at, "%s", end)
	}
}

// identityFaults adds faults that leave members with different databases: swapping disks, or
// bootstrapping the cluster on one member while another is still creating its own database.
func (g *generator) identityFaults(seed uint64) {
	d := aside(seed, 0xad)
	switch {
	case g.o.Empty && d.oneIn(2):
		at := d.between(founding, 2*founding)
		who := d.member(g.o.Members)
		g.add(at, "%s %s", d.pick("freeze", "freeze", "revoke", "cut-off"), who)
		g.add(at+g.o.Settings.TTL+d.between(founding, 8*founding), "%s", d.pick("thaw all", "heal", "restart all"))
	case !g.o.Empty && d.oneIn(16): // in shadow mode, disks are swapped only once a term has begun; see Exchange
		who := d.member(g.o.Members)
		at := d.between(2*founding, faultTime/2)
		g.add(at, "crash %s", who)
		g.add(at, "exchange %s", who)
		g.add(at+d.between(founding, faultTime/4), "restart %s", who)
		if d.oneIn(2) {
			g.add(at+d.between(faultTime/4, faultTime/3), "give-back %s", who)
			g.add(at+d.between(faultTime/3, faultTime/2), "restart all")
		}
	}
}

// impossibleQuorum simulates an operator who requires more synchronous standbys than the cluster can
// provide. It applies to some seeds, and reverts the setting before the cluster must recover.
func (g *generator) impossibleQuorum(seed uint64) {
	d := aside(seed, 0x6d)
	can := g.confirmers(g.o.Members)
	if g.o.Shadow || can < 1 || !d.oneIn(8) {
		return
	}
	at := d.between(time.Second, faultTime/2)
	g.add(at, "sync %d", can+1+d.below(2))
	at += d.between(200*time.Millisecond, 4*time.Second)
	if d.oneIn(2) {
		g.add(at, "%s primary", d.pick("crash", "kill-server", "close", "freeze"))
		at += d.between(0, g.o.Settings.TTL)
		g.add(at, "restart all")
		g.add(at, "thaw all")
	}
	g.add(at+d.between(0, 3*time.Second), "sync %d", 1+d.below(can))
}

// founding is roughly the time at which the first member of an empty cluster creates its database,
// which is after ElectionWait.
const founding = faultTime / 40
