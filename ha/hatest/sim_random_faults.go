// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// The general faults that random schedules inject into nodes and servers.

// victim chooses the target of a fault. It is usually the primary, where faults do the most harm.
func (g *generator) victim() string {
	switch g.below(5) {
	case 0, 1:
		return "primary"
	case 2:
		return "standby"
	}
	return g.member()
}

// fault adds one fault or request, and usually also the event that ends it. Many faults follow the
// previous one closely, because single faults are too easy to survive.
func (g *generator) fault() {
	at := g.between(200*time.Millisecond, faultTime)
	if g.last != 0 && g.oneIn(2) {
		at = min(g.last+g.between(time.Millisecond, 1500*time.Millisecond), faultTime)
	}
	g.last = at
	end := at + g.between(50*time.Millisecond, []time.Duration{time.Second, 4 * time.Second, 12 * time.Second}[g.below(3)])
	m := g.victim()
	switch g.below(20) {
	case 0, 1:
		g.add(at, "crash %s", m)
		g.add(end, "restart all")
	case 2:
		g.add(at, "kill-node %s", m)
		g.add(end, "restart all")
	case 3:
		g.add(at, "kill-server %s", m)
	case 4:
		g.add(at, "hang %s", m)
		g.add(end, "wake all")
	case 5:
		g.add(at, "freeze %s", m)
		g.add(end, "thaw all")
	case 6, 7:
		g.network(at, end, m)
	case 8:
		g.add(at, "store down")
		g.add(end, "store up")
	case 9:
		g.add(at, "slow-store %s %v", g.pick(m, "all"), g.between(10*time.Millisecond, g.o.Settings.StoreLimit*2))
		g.add(end, "slow-store all 0s")
	case 10:
		g.add(at, "%s %s %v", g.pick("slow-log", "slow-watch"), m, g.between(50*time.Millisecond, 3*time.Second))
		g.add(end, "slow-log all 0s")
		g.add(end, "slow-watch all 0s")
	case 11, 12, 13:
		g.fate(at, end, m)
	case 14, 15:
		g.add(at, "switchover %s", g.pick("", "standby", g.member()))
	case 16:
		g.add(at, "failover %s %s", g.pick("", "standby", g.member()), g.pick("", "", "", "force"))
	case 17:
		g.add(at, "%s", g.pick("pause", "pause", "pause "+g.between(100*time.Millisecond, 8*time.Second).String()))
		if !g.oneIn(3) {
			g.add(end, "resume")
		}
	case 18:
		g.manualChanges(at, end, m)
	case 19:
		g.add(at, "close %s", m)
		g.add(end, "restart all")
	}
}

// fate injects a failure into one kind of action, and schedules an event that triggers that action.
func (g *generator) fate(at, end time.Duration, m string) {
	kind := ha.ActionKind(g.below(int(ha.ActDue)) + 1)
	g.add(at, "fail %s %s %s %d", m, strings.ReplaceAll(kind.String(), " ", "-"), Fate(1+g.below(int(numFates)-1)), g.below(3))
	if g.oneIn(2) {
		g.add(at+g.between(0, time.Second), "%s", g.pick("switchover", "kill-server primary", "crash primary", "crash "+g.member()))
	}
	g.add(end+4*time.Second, "restart all")
}

func (g *generator) network(at, end time.Duration, m string) {
	switch g.below(5) {
	case 0:
		g.add(at, "cut %s store", m)
	case 1:
		g.add(at, "cut store %s", m)
	case 2:
		g.add(at, "cut %s %s", m, g.member())
	default:
		var a, b []string
		for i := range g.o.Members {
			name := fmt.Sprintf("m%d", i+1)
			if g.oneIn(2) {
				a = append(a, name)
			} else {
				b = append(b, name)
			}
		}
		if g.oneIn(3) {
			a = append(a, "store")
		} else {
			b = append(b, "store")
		}
		if g.oneIn(2) {
			a = append(a, "client")
		} else {
			b = append(b, "client")
		}
		g.add(at, "partition %s %s", strings.Join(a, ","), strings.Join(b, ","))
	}
	g.add(end, "heal")
}

// manualChanges adds manual interventions and changes of the settings.
func (g *generator) manualChanges(at, end time.Duration, m string) {
	switch g.below(16) {
	case 14:
		g.add(at, "reinit %s %s", g.pick("standby", g.member()), g.pick("", "", "", "force"))
	case 15:
		g.add(at, "restart-server %s %s %s", m, g.pick("force", "force", ""), g.pick("in-place", ""))
	case 7, 8, 9, 10, 11, 12, 13:
		g.operator(at, end, m)
	case 6:
		g.add(at, "ttl %s", g.pick("2s", "3s", "5s", "7s"))
	case 0:
		g.add(at, "delete-grant")
	case 1:
		g.add(at, "revoke %s", m)
	case 2:
		switch {
		case g.o.NoWatchdog && g.o.Settings.Durability.Quorum: // without a watchdog, lease mode could have two writable servers
			g.add(at, "sync %d", g.confirmers(1+g.below(2)))
		case g.oneIn(3) && !g.o.NoWatchdog:
			g.add(at, "mode %s", g.pick("lease", "quorum"))
			if g.oneIn(2) {
				g.add(end, "mode %s", g.pick("lease", "quorum"))
			}
		default:
			g.add(at, "sync %d", g.confirmers(g.below(3)))
		}
	case 3:
		g.add(at, "slow-disk %s %d", m, 2+g.below(8))
		g.add(end, "slow-disk all 1")
	case 4:
		g.add(at, "big on")
		g.add(end, "big off")
	case 5:
		g.add(at, "cut %s client", m)
		g.add(end, "heal")
	}
}

// operator adds operator controls, such as pauses and downtimes.
func (g *generator) operator(at, end time.Duration, m string) {
	switch g.below(7) {
	case 0:
		g.add(at, "schedule %v %s", g.between(100*time.Millisecond, 8*time.Second), g.pick("", "standby", g.member()))
		if g.oneIn(3) {
			g.add(end, "cancel")
		}
	case 1:
		g.add(at, "downtime %s %v %s", g.pick("standby", g.member()), g.between(100*time.Millisecond, 8*time.Second), g.pick("", "force"))
		g.add(at+g.between(0, 2*time.Second), "%s", g.pick("crash primary", "kill-server standby", "switchover", "crash standby"))
		if g.oneIn(3) {
			g.add(end, "end-downtime all")
		}
		g.add(end, "restart all")
	case 2:
		g.add(at, "limit %d %v", 1+g.below(2), g.between(2*time.Second, 30*time.Second))
		for range 2 + g.below(2) {
			g.add(at, "%s primary", g.pick("crash", "kill-server", "hang", "freeze", "close"))
			at += g.o.Settings.TTL + g.between(100*time.Millisecond, 3*time.Second)
			g.add(at, "restart all")
			g.add(at, "wake all")
			g.add(at, "thaw all")
		}
	case 3:
		g.add(at, "approve on")
		g.add(at+g.between(0, time.Second), "crash %s", m)
		g.add(end, "approve")
		g.add(end+g.between(0, 3*time.Second), "approve %s", g.pick("off", "on"))
		g.add(end, "restart all")
	case 4:
		g.add(at, "crash %s", m)
		g.add(at+g.between(0, 2*g.o.Settings.TTL), "remove %s %s", g.pick(m, g.member()), g.pick("", "", "force"))
		g.add(end, "restart all")
	case 5:
		g.add(at, "clock %s %v", m, g.between(-time.Hour, time.Hour))
		g.add(at, "pause 2s")
		g.add(end, "clock all 0s")
	case 6:
		g.add(at, "pause %v", g.between(50*time.Millisecond, 4*time.Second))
		g.add(at+g.between(0, time.Second), "crash %s", m)
		g.add(end, "restart all")
	}
}
