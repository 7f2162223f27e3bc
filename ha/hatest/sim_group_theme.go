// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// groupOptions configures a seed's cluster as a DCF group.
func groupOptions(o Options, seed uint64) Options {
	d := dice{seed: mix(seed ^ 0xdcf)}
	s := o.Settings
	o.Settings = ha.Settings{
		Arbitration: ha.ArbitrationDCF, TTL: s.TTL, PromoteLimit: s.PromoteLimit, RestartLimit: 3 * time.Second, HangLimit: s.HangLimit,
		SwitchoverLimit: s.SwitchoverLimit, RejoinAfter: s.RejoinAfter, FailoverLimit: -1,
	}
	o.Group = true
	o.Empty = false
	o.Late = 0
	o.NoWatchdog = false
	o.Device = false
	o.DeviceRequired = false
	o.Tags = nil
	o.GroupPassive = 0
	if o.Members > 3 && d.oneIn(3) {
		o.GroupPassive = 1
	}
	o.Empty = d.oneIn(5)
	return o
}

// groupTheme makes the DCF group lose its leader or its majority. It also requests minority mode
// and normal mode, sometimes at unsuitable times or concurrently.
func (g *generator) groupTheme() {
	at := g.between(500*time.Millisecond, 3*time.Second)
	for range 1 + g.below(3) {
		g.groupLoss(&at)
		at += g.between(0, 2*time.Second)
		for range 1 + g.below(3) {
			g.groupOrder(at)
			at += g.between(0, 2500*time.Millisecond)
		}
		if g.oneIn(2) {
			g.add(at, "%s", g.pick("crash primary", "kill-server primary", "kill-node primary", "freeze primary",
				"cut-off primary", "store down", "hang primary", "crash standby", "restart all", "kill-node all"))
			at += g.between(100*time.Millisecond, 3*time.Second)
		}
		if g.oneIn(3) {
			g.add(at, "fail %s %s %s %d", g.pick("all", "primary", g.member()),
				g.pick("run-mode", "run-mode", "rejoin", "minority", "start", "reign", "publish", "stop"),
				Fate(1+g.below(int(numFates)-1)), g.below(2))
		}
		for _, back := range []string{"heal", "store up", "thaw all", "wake all", "restart " + g.member(), "restart all"} {
			if !g.oneIn(4) {
				g.add(at+g.between(0, 3*time.Second), "%s", back)
			}
		}
		at += g.between(0, 4*time.Second)
	}
	g.groupNodes()
	g.restores()
}

// groupNodes makes nodes join, leave, change roles and stop receiving WAL. It applies only to some
// seeds, and has its own random source.
func (g *generator) groupNodes() {
	d := aside(g.o.Seed, 0x60d)
	if d.oneIn(2) {
		return
	}
	at := d.between(2*time.Second, 5*time.Second)
	if c := aside(g.o.Seed, 0xc4ec); c.oneIn(4) { // an idle group needs a checkpoint before its nodes can change
		g.add(at, "fail all checkpoint %s", Fate(1+c.below(int(numFates)-1)))
	}
	for range 1 + d.below(5) {
		m := d.pick("standby", "standby", d.member(g.o.Members))
		switch d.below(7) {
		case 0:
			g.add(at, "starve %s", d.pick(m, "all"))
		case 1, 2:
			g.add(at, "node %s leaves", m)
			at += d.between(100*time.Millisecond, 3*time.Second)
			g.add(at, "node %s %s", m, d.pick("joins", "joins", "logger"))
		case 3:
			g.add(at, "node %s %s", m, d.pick("joins", "logger", "leaves"))
		case 4, 5:
			g.add(at, "node %s passive", m)
			at += d.between(100*time.Millisecond, 3*time.Second)
			g.add(at, "node %s %s", m, d.pick("follower", "follower", "leaves"))
		case 6:
			g.add(at, "node %s %s", m, d.pick("passive", "follower"))
		}
		if d.oneIn(3) {
			g.add(at, "fail %s %s %s", d.pick("all", "primary", m), d.pick("regroup", "regroup", "nodes"), Fate(1+d.below(int(numFates)-1)))
		}
		if d.oneIn(3) {
			g.add(at+d.between(0, time.Second), "%s",
				d.pick("crash primary", "kill-server primary", "kill-node primary", "cut-off primary", "switchover", "crash standby"))
		}
		at += d.between(200*time.Millisecond, 4*time.Second)
	}
}

// groupLoss takes down either a majority of the group or only its leader.
func (g *generator) groupLoss(at *time.Duration) {
	lose := g.o.Members / 2
	if !g.oneIn(3) {
		lose++
	}
	how := g.below(4)
	for range lose {
		who := g.pick("primary", "standby", g.member(), g.member())
		switch how {
		case 0:
			g.add(*at, "crash %s", who)
		case 1:
			g.add(*at, "%s %s", g.pick("kill-server", "crash", "kill-node", "freeze", "hang"), who)
		case 2:
			g.add(*at, "cut-off %s", who)
			g.add(*at, "%s %s", g.pick("kill-server", "crash", "hang"), who)
		case 3:
			name := g.member()
			for i := range g.o.Members {
				if other := "m" + string(rune('1'+i)); other != name {
					g.add(*at, "cut %s %s", name, other)
					g.add(*at, "cut %s %s", other, name)
				}
			}
		}
		*at += g.between(0, 400*time.Millisecond)
	}
	if g.oneIn(3) {
		*at += g.between(0, 3*time.Second)
		g.add(*at, "restart %s", g.member())
	}
}

// groupOrder adds an operator request.
func (g *generator) groupOrder(at time.Duration) {
	switch g.below(8) {
	case 0:
		g.add(at, "normal")
	case 1:
		g.add(at, "minority %s none", g.pick("best", g.member()))
	case 2:
		g.add(at, "minority %s honest force", g.member())
	case 3:
		g.add(at, "switchover %s", g.pick("", "standby", g.member()))
	case 4:
		g.add(at, "minority %s honest", g.member())
		g.add(at+g.between(0, 50*time.Millisecond), "minority %s honest", g.member())
	case 5:
		if g.oneIn(3) {
			g.add(at, "minority %s all", g.pick("best", g.member()))
		} else {
			g.add(at, "minority best honest")
		}
	default:
		g.add(at, "minority best honest")
		g.add(at+g.between(500*time.Millisecond, 4*time.Second), "minority best honest")
	}
}

// groupFault adds one more fault.
func (g *generator) groupFault() {
	at := g.between(200*time.Millisecond, faultTime)
	end := at + g.between(50*time.Millisecond, 5*time.Second)
	m := g.victim()
	switch g.below(10) {
	case 0:
		g.add(at, "crash %s", m)
		g.add(end, "restart all")
	case 1:
		g.add(at, "kill-server %s", m)
	case 2:
		g.add(at, "slow-store %s %v", g.pick(m, "all"), g.between(10*time.Millisecond, g.o.Settings.StoreLimit*2))
		g.add(end, "slow-store all 0s")
	case 3:
		g.add(at, "%s %s %v", g.pick("slow-log", "slow-watch"), m, g.between(50*time.Millisecond, 3*time.Second))
		g.add(end, "slow-log all 0s")
		g.add(end, "slow-watch all 0s")
	case 4:
		g.network(at, end, m)
	case 5:
		g.add(at, "store down")
		g.add(end, "store up")
	case 6:
		g.add(at, "%s", g.pick("delete-grant", "revoke primary", "pause 2s", "downtime standby 3s",
			"reinit standby", "reinit standby force", "restart-server standby force"))
	case 7:
		g.add(at, "switchover %s", g.pick("", "standby", g.member()))
	case 8:
		g.add(at, "kill-node %s", m)
		g.add(end, "restart all")
	case 9:
		g.add(at, "close %s", m)
		g.add(end, "restart all")
	}
}

// doMinority requests minority mode for one member. With the argument "honest", the request
// declares a member stopped only if its server and manager are both down. With "all", it declares
// every other member stopped, even those that are running.
func doMinority(c *Cluster, args []string) error {
	o := ha.Order{Kind: ha.OrderRunMode, Mode: ha.RunMinority, Reason: "lost"}
	if args[0] != "best" && args[0] != "" {
		o.To = ha.MemberID(args[0])
	}
	o.Force = slices.Contains(args[1:], "force")
	to := o.To
	if to == "" {
		to = ha.MakePlan(clusterName, c.Records(), o, nil).Target
	}
	for _, m := range c.members {
		switch {
		case m.name == to:
		case args[1] == "honest" && !m.db.running && !m.alive, args[1] == "all":
			o.Stopped = append(o.Stopped, m.name)
		}
	}
	if !strings.Contains("honest all none", args[1]) {
		return errors.New("want honest, all or none")
	}
	if why := c.Order(o); why != "" {
		c.tell("refused: %s", why)
	}
	return nil
}
