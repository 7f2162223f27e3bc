// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"time"

	"github.com/gausskit/gausskit/ha"
)

// sourceOptions adds a second cluster to a seed's options. Either cluster can be the standby of the
// other.
func sourceOptions(o Options, seed uint64) Options {
	d := dice{seed: mix(seed ^ 0x50c)}
	o.Source = true
	o.Late = 0
	o.Empty = d.oneIn(2)
	o.Settings.Fencing, o.Settings.Approve = ha.FenceNone, false
	o.NoWatchdog = false
	o.Untaken = o.Empty && mix(seed^0x5d4)%3 == 0
	return o
}

// rivals adds a step, for some seeds, that promotes the other cluster while the cluster under test
// is running. Usually the two cannot reach each other at that time. It uses a separate random
// source, so the schedules of other seeds do not change.
func (g *generator) rivals(seed uint64) {
	d := dice{seed: mix(seed ^ 0x71fa1)}
	if !g.o.Source || d.oneIn(2) {
		return
	}
	if !d.oneIn(4) {
		g.add(d.between(200*time.Millisecond, 3*time.Second), "partner")
	}
	at := d.between(2*time.Second, 12*time.Second)
	if !d.oneIn(5) {
		g.add(at, "source cut")
		at += d.between(0, 2*time.Second)
	}
	g.add(at, "source seize")
	at += d.between(0, 3*time.Second)
	if d.oneIn(2) {
		g.add(at, "%s %s", d.pick("crash", "kill-node", "kill-server", "close", "freeze"), d.pick("primary", "main", "all"))
		at += d.between(0, 2*time.Second)
	}
	g.add(at, "source reach")
	if d.oneIn(2) {
		g.add(at+d.between(0, 2*time.Second), "restart all")
	}
	if d.oneIn(2) {
		at += d.between(0, 4*time.Second)
		g.add(at, "%s", d.pick("follow-cluster force", "promote-cluster force", "promote-cluster unseen", "follow-cluster", "partner"))
	}
}

// sourceTheme stops and restarts main standbys and the other cluster's primary, and switches the
// roles of the two clusters, at both safe and unsafe moments.
func (g *generator) sourceTheme() {
	at := g.between(500*time.Millisecond, 3*time.Second)
	for range 2 + g.below(4) {
		switch g.below(9) {
		case 0, 1:
			g.add(at, "%s main", g.pick("crash", "kill-server", "kill-node", "freeze", "hang", "close"))
		case 2:
			if g.oneIn(2) {
				g.add(at, "source lag")
				at += g.between(0, time.Second)
			}
			g.add(at, "source failover")
			g.add(at+g.between(0, 2*time.Second), "source even")
		case 3:
			g.add(at, "source cut")
			g.add(at+g.between(100*time.Millisecond, 4*time.Second), "source reach")
		case 4, 5: // promote the cluster under test, possibly too early
			g.add(at, "source stop")
			g.add(at+g.between(0, 500*time.Millisecond), "promote-cluster")
		case 6, 7: // move the writes to the other cluster
			g.add(at, "follow-cluster")
			at += g.between(0, 2*time.Second)
			g.add(at, "source promote")
		case 8:
			g.add(at, "%s", g.pick("switchover", "switchover", "promote-cluster", "pause 2s",
				"delete-grant", "store down", "reinit standby", "kill-server all", "crash all"))
			g.add(at+g.between(500*time.Millisecond, 4*time.Second), "store up")
		}
		if g.oneIn(3) {
			g.add(at+g.between(0, 300*time.Millisecond), "%s %s", g.pick("crash", "kill-node", "kill-server", "freeze"), g.pick("main", "primary", g.member()))
		}
		if g.oneIn(3) {
			g.add(at, "fail %s %s %s %d", g.pick("all", "main", g.member()),
				g.pick("acquire", "release", "rejoin", "follow", "start", "seek-source", "publish", "stop", "promote"),
				Fate(1+g.below(int(numFates)-1)), g.below(2))
		}
		at += g.between(0, 4*time.Second)
		for _, back := range []string{"source start", "source promote", "thaw all", "wake all", "restart " + g.member(), "restart all"} {
			if !g.oneIn(4) {
				g.add(at+g.between(0, 2*time.Second), "%s", back)
			}
		}
		at += g.between(0, 2*time.Second)
	}
}
