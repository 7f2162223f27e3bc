// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Step is one command of a schedule and the time at which it runs.
type Step struct {
	At time.Duration
	Do string // see [Cluster.Do]
}

// Schedule is a list of faults and operator requests, earliest first.
type Schedule []Step

// String returns one step per line.
func (s Schedule) String() string {
	var b strings.Builder
	for _, step := range s {
		fmt.Fprintf(&b, "%9.3f  %s\n", step.At.Seconds(), step.Do)
	}
	return b.String()
}

// dice is the random source of one seed's schedule. Each number is keyed by its purpose, so a new
// kind of fault does not change all schedules.
type dice struct {
	seed uint64
	n    uint64
}

func (d *dice) roll() uint64 {
	d.n++
	return mix(d.seed ^ mix(d.n))
}

func (d *dice) below(n int) int         { return int(d.roll() % uint64(n)) }
func (d *dice) oneIn(n int) bool        { return d.below(n) == 0 }
func (d *dice) pick(s ...string) string { return s[d.below(len(s))] }

func (d *dice) between(lo, hi time.Duration) time.Duration {
	return (lo + time.Duration(d.roll()%uint64(hi-lo))).Round(time.Millisecond)
}

// faultTime is how long a random schedule injects faults.
const faultTime = 20 * time.Second

// RandomOptions returns the cluster options for a seed. The cluster has the given number of
// members, or three to five if members is 0.
func RandomOptions(seed uint64, members int) Options {
	d := dice{seed: mix(seed ^ 0xc1)}
	o := Options{Seed: seed, Members: 3 + d.below(5)/2, ClockDrift: !d.oneIn(4), NoClaim: d.oneIn(4), NoWatchdog: d.oneIn(8), Empty: d.oneIn(6)}
	if members != 0 {
		o.Members = members
	}
	if d.oneIn(5) && o.Members > 3 {
		o.Late = 1
	}
	if d.oneIn(6) {
		o.Sweep = time.Millisecond
	}
	s := &o.Settings
	s.TTL = []time.Duration{5 * time.Second, 2 * time.Second, 3 * time.Second}[d.below(3)]
	s.Durability.K = []int{0, 1, 1, 2}[d.below(4)]
	s.Durability.Quorum = s.Durability.K > 0 && d.oneIn(2)
	s.SuspectAfter = []time.Duration{time.Second, 300 * time.Millisecond, 3 * time.Second}[d.below(3)]
	s.MaxLag = []ha.Bytes{64 * ha.KiB, 1 * ha.MiB, 16 * ha.MiB}[d.below(3)]
	s.PromoteLimit = 8 * time.Second
	s.RestartLimit = 3 * time.Second
	s.HangLimit = 3 * time.Second
	s.SwitchoverLimit, s.RejoinAfter = 6*time.Second, 4*time.Second
	// Start the WAL just before an LSN that needs one more hex digit, to catch code that compares
	// LSNs as text.
	o.Base = ha.LSN(0x10000000) - ha.LSN(d.below(int(3*ha.MiB)))
	if d.oneIn(3) {
		o.Tags = map[ha.MemberID]ha.Tags{}
		// Tag at most one of five members with NeverSync, so that two standbys can still confirm
		// commits.
		apart := d.below(12)
		for i := range o.Members {
			t := ha.Tags{Priority: d.below(3)}
			switch {
			case i > 0 && d.oneIn(8):
				t.NeverPromote = true
			case i == apart && o.Members > 4:
				t.NeverSync = true
			}
			o.Tags[ha.MemberID(fmt.Sprintf("m%d", i+1))] = t
		}
	}
	if s.Durability.K > 0 && d.oneIn(3) {
		s.Durability.Degrade = []time.Duration{300 * time.Millisecond, time.Second, 3 * time.Second}[d.below(3)]
	}
	if d.oneIn(6) {
		s.RestartLimit = ha.AtOnce
	}
	if d.oneIn(6) {
		s.MaxLagTime = 4 * time.Second
	}
	if s.Durability.K > 0 && d.oneIn(4) {
		s.Durability.Spread = true
		tags := map[ha.MemberID]ha.Tags{}
		for i := range o.Members {
			name := ha.MemberID(fmt.Sprintf("m%d", i+1))
			t := o.Tags[name]
			t.Zone = d.pick("a", "b", "c")
			tags[name] = t
		}
		o.Tags = tags
	}
	s.FailoverLimit = -1
	if d.oneIn(4) {
		s.FailoverLimit, s.FailoverWindow = 1+d.below(3), d.between(2*time.Second, 40*time.Second)
	}
	if s.FailoverLimit == ha.DefaultFailoverLimit {
		s.FailoverLimit = 0 // delays lossless failovers instead of refusing them
	}
	s.Approve = d.oneIn(12)
	if !o.NoWatchdog && d.oneIn(3) {
		o.Device, o.DeviceRequired = true, d.oneIn(2)
	}
	if d.oneIn(5) {
		o.Fencer = true
		if d.oneIn(2) {
			o.Settings.Fencing = ha.FenceDevice
		}
	}
	// A separate random source leaves all other options unchanged.
	if own := (dice{seed: mix(seed ^ 0xe7)}); own.oneIn(3) {
		s.AskPrimary = s.Durability.Quorum
	}
	o.estimates = mix(seed^0x7ec0)%3 == 0
	return o
}

// Theme selects the kind of faults in a random schedule.
type Theme uint8

// The themes. By default a seed's theme is the seed modulo the number of themes.
const (
	ThemeAny     Theme = iota // faults of all kinds, mostly on the primary
	ThemeSync                 // synchronous standbys join, leave and lag while primaries crash
	ThemeTail                 // an isolated primary keeps writing, and returns when its successor crashes
	ThemeLease                // requests and responses are slow or lost while leases expire
	ThemeGrant                // operators delete the leader lock, revoke leases and send requests during role changes
	ThemeHand                 // operators send requests while members lag and observations are stale
	ThemeCut                  // servers lose contact, managers freeze, and the store fails intermittently
	ThemeOps                  // pauses, downtimes, schedules, approvals and limits while members crash
	ThemeCascade              // parents of cascade standbys crash, lag, are cut off, promoted or rebuilt
	numThemes
	// ThemeShadow selects scenarios in which the nodes first run in shadow mode alongside another
	// manager, and then take over the cluster.
	ThemeShadow = numThemes
	// ThemeDCF lets the database run its own elections. Leaders fail, the group loses its majority,
	// and operators switch between minority mode and normal mode.
	ThemeDCF = numThemes + 1
	// ThemeStorage puts all members on shared storage. Hosts freeze, are isolated and are fenced
	// while their servers are changing state.
	ThemeStorage = numThemes + 2
	// ThemeSource runs two clusters with the same database, either of which may follow the other.
	ThemeSource = numThemes + 3
	// ThemeFailSafe makes the store unreachable for longer than the lease TTL. The primary stays
	// writable as long as the other members acknowledge it (ha.Settings.FailSafe).
	ThemeFailSafe = numThemes + 4
	// ThemeData restores snapshots, starts servers by hand, recycles and archives WAL, damages tables,
	// and cuts the power of hosts that run without fsync.
	ThemeData = numThemes + 5
	// ThemeTwoHosts runs two members whose hosts also run the store, and fence each other. Links fail in one or
	// both directions, devices are slow, fail or only cut the network, hosts reboot or are suspended, and an operator continues by hand.
	// [ThemeOf] does not choose it.
	ThemeTwoHosts = numThemes + 6
	// ThemeElectedData restores, empties and exchanges data directories in a DCF group or on shared storage.
	// [ThemeOf] does not choose it.
	ThemeElectedData = numThemes + 7
)

// ThemeOf returns the theme of a seed.
func ThemeOf(seed uint64) Theme {
	switch seed % 32 {
	case 31:
		return ThemeShadow
	case 15:
		return ThemeDCF
	case 23:
		return ThemeStorage
	case 7:
		return ThemeSource
	case 27:
		return ThemeFailSafe
	case 19:
		return ThemeData
	}
	return Theme(seed % uint64(numThemes))
}

// ThemedOptions returns the options for a seed, adjusted for its theme.
func ThemedOptions(seed uint64, members int, theme Theme) Options {
	o := RandomOptions(seed, members)
	switch theme {
	case ThemeDCF:
		return groupOptions(o, seed)
	case ThemeStorage:
		return storageOptions(o, seed)
	case ThemeSource:
		return sourceOptions(o, seed)
	case ThemeFailSafe:
		return failSafeOptions(o, seed)
	case ThemeTwoHosts:
		return pairOptions(o, seed)
	case ThemeElectedData:
		return electedDataOptions(o, seed)
	case ThemeData:
		o.Gate, o.Late = true, 0
		return o
	}
	if theme != ThemeShadow {
		return WithCascades(o, theme)
	}
	d := dice{seed: mix(seed ^ 0x5ad0)}
	o.Shadow = true
	o.Empty = false
	o.Late = 0
	o.ForeignSync, o.Aliases = d.below(2), d.oneIn(2)
	o.Settings.Fencing, o.Settings.Durability.Degrade = ha.FenceNone, 0
	return o
}

// RandomSchedule returns the faults and operator requests for a seed.
func RandomSchedule(seed uint64, o Options, theme Theme) Schedule {
	o = o.withDefaults()
	g := generator{dice: dice{seed: mix(seed ^ 0x5c)}, o: o}
	if theme == ThemeShadow && !o.Shadow {
		theme = ThemeAny // ThemeShadow needs another HA tool, and this cluster has none
	}
	if theme == ThemeData && !o.Gate {
		theme = Theme(seed % uint64(numThemes))
	}
	if o.twoHosts {
		g.pairTheme()
		slices.SortStableFunc(g.steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
		return g.steps
	}
	if theme == ThemeElectedData && (o.Group || o.Storage) {
		g.electedDataTheme()
		slices.SortStableFunc(g.steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
		return g.steps
	}
	if o.Group || theme == ThemeDCF {
		g.groupTheme()
		g.clusterStop()
		for range g.below(4) {
			g.groupFault()
		}
		slices.SortStableFunc(g.steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
		return g.steps
	}
	if o.Storage || theme == ThemeStorage {
		g.storageTheme()
		g.clusterStop()
		for range g.below(4) {
			g.storageFault()
		}
		g.sites(seed)
		g.storageFailovers(seed)
		slices.SortStableFunc(g.steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
		return g.steps
	}
	if theme == ThemeData {
		g.dataTheme()
		if g.oneIn(2) {
			g.fault()
		}
		slices.SortStableFunc(g.steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
		return g.steps
	}
	if !g.story(seed, theme) {
		g.theme(seed, theme)
	}
	n := 1 + g.below(7)
	if theme != ThemeAny {
		n = g.below(3)
	}
	for range n {
		g.fault()
	}
	g.probes(seed)
	g.unfits(seed)
	g.identityFaults(seed)
	g.sights(seed)
	g.safeguardFaults(seed)
	g.impossibleQuorum(seed)
	g.rivals(seed)
	g.refusals(seed)
	g.fullDisks(seed)
	g.invalidConfigs(seed)
	g.damagedWAL(seed)
	g.unseen(seed)
	g.lostStore(seed)
	slices.SortStableFunc(g.steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return g.steps
}

// theme adds the faults of a theme.
func (g *generator) theme(seed uint64, theme Theme) {
	switch theme {
	case ThemeSync:
		if g.o.Settings.Durability.Degrade > 0 && g.oneIn(2) {
			g.degradeTheme()
		} else {
			g.syncTheme()
		}
		g.shownSync(seed)
	case ThemeTail:
		g.tailTheme()
	case ThemeLease:
		g.leaseTheme()
	case ThemeGrant:
		g.grantTheme()
	case ThemeCut:
		g.cutTheme()
		g.lateFollow(seed)
	case ThemeHand:
		g.requestTheme()
		g.brokenHandOver(seed)
	case ThemeOps:
		g.opsTheme()
		g.earlyReinit(seed)
	case ThemeCascade:
		g.cascadeTheme()
	case ThemeShadow:
		g.shadowTheme()
	case ThemeSource:
		g.sourceTheme()
		g.clusterStop()
	case ThemeFailSafe:
		g.failSafeTheme()
	}
}

// probes injects probe failures for some seeds. It uses a separate random source, so that the other
// faults in the schedule are unaffected.
func (g *generator) probes(seed uint64) {
	d := dice{seed: mix(seed ^ 0x9b)}
	if !d.oneIn(4) {
		return
	}
	for range 1 + d.below(3) {
		at := d.between(200*time.Millisecond, faultTime)
		who := d.pick("primary", "standby", fmt.Sprintf("m%d", 1+d.below(g.o.Members)))
		g.add(at, "probe %s %s", who, d.pick("dead", "dead", "veto", "object"))
		if !d.oneIn(3) {
			g.add(at+d.between(500*time.Millisecond, 8*time.Second), "probe all well")
		}
	}
}

// unfits makes servers report that they are unfit for promotion, and then causes a failover or a
// switchover. It does so only for some seeds.
func (g *generator) unfits(seed uint64) {
	d := dice{seed: mix(seed ^ 0xf17)}
	if !d.oneIn(4) {
		return
	}
	for range 1 + d.below(2) {
		at := d.between(200*time.Millisecond, faultTime*3/4)
		g.add(at, "unfit %s %s", d.pick("standby", "standby", fmt.Sprintf("m%d", 1+d.below(g.o.Members)), "all"), d.pick("settings", "paused", "delayed"))
		if d.oneIn(2) {
			at += d.between(0, 3*time.Second)
			g.add(at, "%s", d.pick("crash primary", "kill-server primary", "switchover", "failover", "probe primary dead"))
		}
		if !d.oneIn(3) {
			g.add(at+d.between(500*time.Millisecond, 8*time.Second), "unfit all")
		}
	}
}

// sights makes pings return wrong results and stops some members from receiving WAL. It applies
// only to some seeds.
func (g *generator) sights(seed uint64) {
	d := dice{seed: mix(seed ^ 0x51)}
	if !g.o.Settings.AskPrimary || !d.oneIn(2) {
		return
	}
	for range 1 + d.below(2) {
		at := d.between(100*time.Millisecond, faultTime)
		g.add(at, "sight %s %s", d.pick("all", "standby", fmt.Sprintf("m%d", 1+d.below(g.o.Members))), d.pick("blind", "rosy"))
		if d.oneIn(2) {
			g.add(at+d.between(time.Second, 10*time.Second), "sight all true")
		}
		if d.oneIn(2) {
			at = d.between(100*time.Millisecond, faultTime)
			g.add(at, "quiet-log %s on", d.pick("all", "standby"))
			g.add(at+d.between(300*time.Millisecond, 6*time.Second), "quiet-log all off")
		}
	}
}

type generator struct {
	dice
	o     Options
	last  time.Duration
	steps Schedule
}

func (g *generator) add(at time.Duration, format string, args ...any) {
	g.steps = append(g.steps, Step{At: at, Do: fmt.Sprintf(format, args...)})
}

func (g *generator) member() string { return fmt.Sprintf("m%d", 1+g.below(g.o.Members)) }
