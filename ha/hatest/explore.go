// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Exploration describes an exhaustive test, as an alternative to random fault schedules. It starts
// from a stable three-member cluster and runs some initial commands. It then tries every deviation
// at each of the next Window events. A deviation either injects a fault (see [Cluster.Do]) or
// delays the event so that it occurs out of order. Events are requests, responses, notifications,
// WAL transfers and timers.
type Exploration struct {
	Mode   string          // "lease" or "quorum"
	Begin  []string        // commands to run before the first deviation
	Window int             // number of events at which a deviation is tried
	Faults []string        // commands to inject
	Delays []time.Duration // delays to apply to an event
	// Pairs also tries every pair of deviations in which at least one is a delay.
	Pairs bool
}

// Explored is the result of an exploration.
type Explored struct {
	Runs   int
	States int // distinct cluster states seen, ignoring times, positions and revisions
	// Broken describes a run that violated a rule. It is empty if none did.
	Broken string
}

// Explorations returns the explorations that the command haexplore runs. They cover each fault that starts
// a failover, in both lease mode and quorum mode.
func Explorations(window int, pairs bool) []Exploration {
	begins := [][]string{
		{"crash primary"}, {"kill-server primary"}, {"kill-node primary"}, {"freeze primary"},
		{"freeze primary", "hang primary"}, {"cut primary store", "cut store primary"},
		{"partition primary,client standby,store,m3"}, {"switchover"}, {"store down"},
	}
	var all []Exploration
	for _, mode := range []string{"lease", "quorum"} {
		for _, b := range begins {
			all = append(all, Exploration{
				Mode: mode, Begin: b, Window: window, Pairs: pairs,
				Faults: []string{"crash primary", "crash standby", "crash m3", "kill-node all", "freeze standby", "heal", "thaw all", "restart all", "store down"},
				Delays: []time.Duration{400 * time.Millisecond, 3 * time.Second, 12 * time.Second},
			})
		}
	}
	return all
}

// deviation is a fault or delay that is injected at one event.
type deviation struct {
	at    int // number of the event
	fault string
	delay time.Duration
}

func (d deviation) String() string {
	if d.fault != "" {
		return fmt.Sprintf("at event %d: %s", d.at, d.fault)
	}
	return fmt.Sprintf("event %d comes %v late", d.at, d.delay)
}

// options returns the cluster options for an exploration. Short timeouts keep the runs short. A
// watchdog is enabled, because lease mode has a documented safety gap without one.
func (x Exploration) options() Options {
	o := Options{Members: 3, Seed: 1, WriteEvery: 300 * time.Millisecond}
	o.Settings = ha.Settings{
		TTL: 2 * time.Second, SuspectAfter: 300 * time.Millisecond, PromoteLimit: 4 * time.Second, RestartLimit: 2 * time.Second,
		HangLimit: 2 * time.Second, SwitchoverLimit: 3 * time.Second, RejoinAfter: 3 * time.Second,
	}
	o.Settings.Durability = ha.Durability{K: 1, Quorum: x.Mode == "quorum"}
	return o
}

// Run simulates every deviation, using the given number of worker goroutines. It stops at the first
// run that violates a rule.
func (x Exploration) Run(workers int) Explored {
	plans := x.plans()
	var next atomic.Int64
	var stop atomic.Bool
	var mu sync.Mutex
	var group sync.WaitGroup
	var out Explored
	seen := map[uint64]struct{}{}
	seed := maphash.MakeSeed()
	for range max(workers, 1) {
		group.Go(func() {
			mine := map[uint64]struct{}{}
			runs := 0
			broken := ""
			for broken == "" && !stop.Load() {
				n := int(next.Add(1)) - 1
				if n >= len(plans) {
					break
				}
				broken = x.try(plans[n], seed, mine)
				runs++
			}
			mu.Lock()
			defer mu.Unlock()
			out.Runs += runs
			for h := range mine {
				seen[h] = struct{}{}
			}
			if broken != "" && out.Broken == "" {
				out.Broken = broken
				stop.Store(true)
			}
		})
	}
	group.Wait()
	out.States = len(seen)
	return out
}

// plans lists the deviations of each run; the first run has none.
func (x Exploration) plans() [][]deviation {
	var single []deviation
	for at := range x.Window {
		for _, f := range x.Faults {
			single = append(single, deviation{at: at, fault: f})
		}
		for _, d := range x.Delays {
			single = append(single, deviation{at: at, delay: d})
		}
	}
	plans := [][]deviation{nil}
	for _, d := range single {
		plans = append(plans, []deviation{d})
	}
	if !x.Pairs {
		return plans
	}
	for i, a := range single {
		for _, b := range single[i+1:] {
			if a.at == b.at && a.delay != 0 && b.delay != 0 {
				continue // the same event would happen twice
			}
			if a.delay != 0 || b.delay != 0 {
				plans = append(plans, []deviation{a, b})
			}
		}
	}
	return plans
}

// try runs one plan and returns the violation, if any, as a trace.
func (x Exploration) try(plan []deviation, seed maphash.Seed, seen map[uint64]struct{}) string {
	c := x.play(x.options(), plan, func(c *Cluster) { seen[c.fingerprint(seed)] = struct{}{} })
	if c.judge.broken == "" {
		return ""
	}
	o := x.options()
	o.Trace = true
	told := x.play(o, plan, nil)
	var b strings.Builder
	fmt.Fprintf(&b, "%s mode, %s\n", x.Mode, strings.Join(x.Begin, ", "))
	for _, d := range plan {
		fmt.Fprintln(&b, d)
	}
	fmt.Fprintf(&b, "%s\n%s\n%s", StoryHeader, strings.Join(told.story, "\n"), c.judge.broken)
	return b.String()
}

// play waits for a new cluster to stabilize, runs the initial commands, injects the deviations, and
// waits for the cluster to stabilize again.
func (x Exploration) play(o Options, plan []deviation, each func(*Cluster)) *Cluster {
	c := NewCluster(o)
	if !c.Settle(20 * time.Second) {
		c.judge.fail("recovery: the cluster did not form before the first fault")
		return c
	}
	must := func(command string) {
		if err := c.Do(command); err != nil {
			c.judge.fail("script: %v", err)
		}
	}
	for _, b := range x.Begin {
		must(b)
	}
	n, plan := -1, slices.Clone(plan)
	c.intercept = func(e event) bool {
		n++
		late := false
		for _, d := range plan {
			switch {
			case d.at != n:
			case d.fault != "":
				must(d.fault)
			case !e.strict:
				if e.own && e.run == e.m.run {
					e.m.suspect() // a delayed manager may not stop its server in time, so arm the watchdog
				}
				e.at += int64(d.delay)
				c.agenda.add(e)
				late = true
			}
		}
		if each != nil {
			each(c)
		}
		return late
	}
	c.Run(3*o.Settings.TTL + 4*o.Settings.SuspectAfter)
	c.intercept = nil
	c.finish()
	return c
}

// fingerprint hashes the cluster's state: the members' states, the actions in progress and the
// records. It ignores times, WAL positions and revisions.
func (c *Cluster) fingerprint(seed maphash.Seed) uint64 {
	var room [512]byte // runs after each event, so avoid interfaces and heap allocations
	b := room[:0]
	numbers := func(list ...uint64) {
		for _, n := range list {
			b = binary.AppendUvarint(b, n)
		}
	}
	flags := func(list ...bool) {
		var bits byte
		for _, is := range list {
			bits <<= 1
			if is {
				bits++
			}
		}
		b = append(b, bits)
	}
	name := func(m ha.MemberID) { b = append(append(b, m...), 0) }
	r := c.Records()
	numbers(uint64(r.Reign.Term), uint64(r.Reign.Loss.Kind), uint64(len(r.Rules)))
	flags(r.Reign.Promoted, r.Reign.Quorum, r.Reign.Released, r.GrantRev != 0, r.RequestRev != 0, c.store.down)
	name(r.Reign.Holder)
	name(r.Reign.To)
	name(r.Grant.Holder)
	for _, m := range c.members {
		k, s := &m.machine, r.Member(m.name)
		flags(m.up, m.alive, m.frozen, m.copying, m.db.running, m.db.hung, m.stream.connected)
		flags(k.GrantRev != 0, k.Confirmed, k.Quorum, k.Stopped, s != nil, s != nil && s.Alive())
		numbers(uint64(k.State), uint64(m.db.role), uint64(k.Term), uint64(k.Promised), uint64(m.db.sync.K))
		numbers(uint64(k.Published.Final), uint64(k.Published.Suspect), uint64(k.Published.State))
		name(m.db.upstream.Member)
		for i := range k.Flights {
			b = append(b, byte(k.Flights[i].Kind))
		}
		if s != nil {
			numbers(uint64(s.Status.Final), uint64(s.Status.Suspect), uint64(s.Status.State))
		}
	}
	return maphash.Bytes(seed, b)
}
