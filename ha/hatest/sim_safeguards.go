// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// safeguardActions returns the kinds of actions that occur only with a watchdog, a fencing device,
// pings of the primary, or shadow mode. Failures of all other kinds are injected by generator.fate.
func safeguardActions(o *Options) []ha.ActionKind {
	var kinds []ha.ActionKind
	if o.Device || o.DeviceRequired {
		kinds = append(kinds, ha.ActArm, ha.ActFeed, ha.ActDisarm)
	}
	if o.Fencer {
		kinds = append(kinds, ha.ActFence, ha.ActFence)
	}
	if o.Settings.AskPrimary && o.Settings.Durability.Quorum {
		kinds = append(kinds, ha.ActAsk)
	}
	if o.Shadow {
		kinds = append(kinds, ha.ActShadow)
	}
	return kinds
}

// safeguardFates returns the failures that can be injected into a safeguard action, including false
// results from a device.
func safeguardFates(k ha.ActionKind) []Fate {
	fates := []Fate{FateFail, FateLost, FateUnanswered, FateLate, FateSlow, FateCrashBefore, FateCrashAfter, FateKillBefore, FateKillAfter}
	if k == ha.ActFence || k.Lane() == ha.LaneGuard {
		fates = append(fates, FateDenied, FateDenied, FateDenied)
	}
	return fates
}

// safeguardFaults makes the actions from safeguardActions fail, either once or until a broken
// device is replaced. Soon afterwards, it injects the fault that the failed action guards against.
// It has its own random source.
func (g *generator) safeguardFaults(seed uint64) {
	d := aside(seed, 0x3e)
	kinds := safeguardActions(&g.o)
	if len(kinds) == 0 || d.oneIn(3) {
		return
	}
	trouble := []string{"switchover", "switchover", "failover", "kill-server primary", "crash primary", "freeze primary", "kill-node primary",
		"cut-off primary", "quiet-log all on"}
	if !g.o.NoWatchdog && !g.o.Shadow {
		trouble = append(trouble, "mode lease", "mode quorum")
	}
	if g.o.Shadow {
		trouble = append(trouble, "take-over", "take-over", "foreign switchover standby")
	}
	for range 1 + d.below(3) {
		at := d.between(100*time.Millisecond, faultTime*3/4)
		kind := kinds[d.below(len(kinds))]
		fates := safeguardFates(kind)
		how := fates[d.below(len(fates))]
		times := 1
		if how <= FateLate || how >= numFates {
			times += d.below(3) * d.below(4)
		}
		who := d.pick("all", "all", "primary", "standby", d.member(g.o.Members))
		for range times {
			g.add(at, "fail %s %s %s", who, strings.ReplaceAll(kind.String(), " ", "-"), how)
		}
		if d.oneIn(2) {
			g.add(at, "slow-disk all %d", 2+d.below(4))
		}
		for range 1 + d.below(2) {
			at += d.between(0, 2*time.Second)
			g.add(at, "%s", d.pick(trouble...))
		}
		at += d.between(100*time.Millisecond, 2*g.o.Settings.TTL)
		for _, end := range []string{"heal", "quiet-log all off", "thaw all", "restart all"} {
			g.add(at, "%s", end)
		}
		if d.oneIn(2) { // inject a second event that needs the same device
			g.add(at+d.between(0, time.Second), "%s", d.pick("switchover", "failover", "crash primary", "kill-server primary"))
			g.add(at+d.between(g.o.Settings.TTL, 2*g.o.Settings.TTL), "restart all")
		}
	}
	g.add(faultTime*9/10, "slow-disk all 1")
}
