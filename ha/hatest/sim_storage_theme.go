// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"time"

	"github.com/gausskit/gausskit/ha"
)

// storageOptions configures a seed's cluster with shared storage.
func storageOptions(o Options, seed uint64) Options {
	d := dice{seed: mix(seed ^ 0xd55)}
	s := o.Settings
	o.Settings = ha.Settings{
		Arbitration: ha.ArbitrationStorage, TTL: s.TTL, PromoteLimit: s.PromoteLimit, RestartLimit: s.RestartLimit, HangLimit: s.HangLimit,
		SwitchoverLimit: s.SwitchoverLimit, RejoinAfter: s.RejoinAfter, FailoverLimit: s.FailoverLimit, FailoverWindow: s.FailoverWindow,
	}
	o.Storage = true
	o.Empty = false
	o.Late = 0
	o.NoWatchdog = false
	o.Device = false
	o.DeviceRequired = false
	o.Fencer = false
	o.Tags = nil
	if d.oneIn(3) {
		o.Tags = map[ha.MemberID]ha.Tags{"m2": {Priority: d.below(3)}, "m3": {NeverPromote: d.oneIn(3)}}
	}
	// A separate random source keeps the schedules of all other seeds unchanged, including the seeds
	// that reproduce rare bugs.
	own := dice{seed: mix(seed ^ 0x14855)}
	o.Source = own.oneIn(4)
	return o
}

// storageTheme makes primaries lose the store, their servers or their path to the storage, freezes
// hosts while they are fenced, and makes fencing fail.
func (g *generator) storageTheme() {
	at := g.between(500*time.Millisecond, 4*time.Second)
	for range 1 + g.below(3) {
		if g.oneIn(2) {
			g.add(at, "fail %s %s %s %d", g.pick("all", "all", "standby", g.member()), g.pick("kick", "kick", "resources", "start", "reign", "stop"),
				Fate(1+g.below(int(numFates)-1)), g.below(2))
		}
		if g.oneIn(4) {
			g.add(at, "slow-store %s %v", g.pick("all", "primary", "standby"), g.between(10*time.Millisecond, g.o.Settings.StoreLimit))
		}
		g.storageLoss(&at)
		at += g.between(0, 2*g.o.Settings.TTL)
		if g.oneIn(2) {
			g.add(at, "%s", g.pick("crash primary", "kill-node primary", "suspend primary", "cut-off primary", "kill-dss primary", "switchover", "switchover standby",
				"kill-server standby", "crash standby", "store down", "restart all", "close primary", "suspend standby", "kill-node all"))
			at += g.between(10*time.Millisecond, g.o.Settings.TTL)
		}
		for _, back := range []string{"heal", "store up", "awake all", "thaw all", "wake all",
			"storage all on", "restart " + g.member(), "restart all", "slow-store all 0s"} {
			if !g.oneIn(4) {
				g.add(at+g.between(0, 3*time.Second), "%s", back)
			}
		}
		at += g.between(0, 4*time.Second)
	}
}

// storageFailovers requests failovers at any moment. It has its own random source.
func (g *generator) storageFailovers(seed uint64) {
	d := dice{seed: mix(seed ^ 0xfa110)}
	for range d.below(3) {
		g.add(d.between(time.Second, faultTime), "failover %s", d.pick("", "standby", "m1", "m2", "m3 force"))
	}
}

// sites moves the primary role between two sites, at both convenient and inconvenient moments. It
// has its own random source.
func (g *generator) sites(seed uint64) {
	d := dice{seed: mix(seed ^ 0x517e5)}
	if !g.o.Source {
		return
	}
	at := d.between(time.Second, 6*time.Second)
	for range 2 + d.below(3) {
		switch d.below(6) {
		case 0, 1:
			g.add(at, "source stop")
			g.add(at+d.between(0, 500*time.Millisecond), "promote-cluster")
		case 2, 3:
			g.add(at, "follow-cluster")
			at += d.between(0, 5*time.Second)
			g.add(at, "source promote")
		case 4:
			g.add(at, "%s", d.pick("source cut", "source lag", "source crash", "source idle"))
			g.add(at+d.between(100*time.Millisecond, 4*time.Second), "%s", d.pick("source reach", "source even", "source start", "source busy"))
		case 5:
			g.add(at, "%s", d.pick("promote-cluster force", "promote-cluster unseen", "source seize", "follow-cluster force"))
		}
		if d.oneIn(2) { // inject a fault while the servers are stopping or starting
			g.add(at+d.between(0, 2*time.Second), "%s %s", d.pick("crash", "kill-node", "kill-server", "suspend", "cut-off", "close", "freeze"),
				d.pick("main", "primary", "standby", "m1", "m2", "m3"))
		}
		if d.oneIn(4) {
			g.add(at, "fail %s %s %s %d", d.pick("all", "main", "m1", "m2"), d.pick("start", "stop", "answer", "resources", "publish", "seek-source"),
				Fate(1+d.below(int(numFates)-1)), d.below(2))
		}
		for _, back := range []string{"source start", "source reach", "heal", "awake all", "thaw all", "restart all"} {
			if !d.oneIn(3) {
				g.add(at+d.between(0, 5*time.Second), "%s", back)
			}
		}
		at += d.between(time.Second, 7*time.Second)
	}
}

// storageLoss adds one real or apparent loss of the primary.
func (g *generator) storageLoss(at *time.Duration) {
	switch g.below(10) {
	case 0, 1:
		g.add(*at, "suspend primary")
	case 2:
		g.add(*at, "cut-off primary")
	case 3:
		g.add(*at, "cut-off primary")
		*at += g.between(g.o.Settings.TTL/2, 2*g.o.Settings.TTL)
		g.add(*at, "heal")
	case 4:
		g.add(*at, "kill-node primary")
		*at += g.between(0, 2*g.o.Settings.TTL)
		g.add(*at, "restart all")
	case 5:
		g.add(*at, "%s primary", g.pick("crash", "kill-server", "kill-dss", "hang"))
	case 6: // the member restarts slowly while the others fence it
		g.add(*at, "slow-disk primary %d", 4+g.below(12))
		g.add(*at, "kill-server primary")
		*at += g.between(0, 600*time.Millisecond)
		g.add(*at, "%s", g.pick("cut-off all", "suspend m1", "suspend m2", "kill-node m1", "kill-node m2", "cut-off m1", "cut-off m2"))
		*at += g.between(g.o.Settings.TTL/2, 2*g.o.Settings.TTL)
		g.add(*at, "%s", g.pick("awake all", "heal", "restart all"))
	case 7:
		g.add(*at, "storage %s off", g.pick("primary", "standby", "all"))
	case 8:
		g.add(*at, "switchover")
		*at += g.between(0, 500*time.Millisecond)
		g.add(*at, "%s", g.pick("suspend primary", "suspend standby", "crash primary", "cut-off all",
			"cut-off primary", "kill-node primary", "store down", "suspend m1", "suspend m2"))
	case 9:
		g.add(*at, "store down")
	}
}

// storageFault adds one more fault.
func (g *generator) storageFault() {
	at := g.between(200*time.Millisecond, faultTime)
	end := at + g.between(50*time.Millisecond, 5*time.Second)
	m := g.victim()
	switch g.below(11) {
	case 0:
		g.add(at, "crash %s", m)
		g.add(end, "restart all")
	case 1:
		g.add(at, "%s %s", g.pick("kill-server", "kill-dss"), m)
	case 2:
		g.add(at, "slow-watch %s %v", m, g.between(50*time.Millisecond, 3*time.Second))
		g.add(end, "slow-watch all 0s")
	case 3, 4:
		g.network(at, end, m)
	case 5:
		g.add(at, "store down")
		g.add(end, "store up")
	case 6:
		g.add(at, "%s", g.pick("delete-grant", "revoke primary", "pause 2s", "downtime standby 3s", "restart-server standby force", "limit 1 10s", "approve on"))
	case 7:
		g.add(at, "switchover %s", g.pick("", "standby", g.member()))
	case 8:
		g.add(at, "kill-node %s", m)
		g.add(end, "restart all")
	case 9:
		g.add(at, "close %s", m)
		g.add(end, "restart all")
	case 10:
		g.add(at, "suspend %s", m)
		g.add(end, "awake all")
	}
}
