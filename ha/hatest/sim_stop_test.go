// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// stopLab is a simulated cluster that is stopped and started.
type stopLab struct {
	*testing.T
	*hatest.Cluster
	random  *rand.Rand
	primary ha.MemberID
	standby ha.MemberID
}

func (l *stopLab) fail(format string, args ...any) {
	l.Helper()
	trace := l.Trace()
	l.Fatalf("%s\nend of the trace:\n%s", fmt.Sprintf(format, args...), strings.Join(trace[max(0, len(trace)-70):], "\n"))
}

func (l *stopLab) request(kind ha.OrderKind) {
	l.Helper()
	if refused := l.Order(ha.Order{Kind: kind}); refused != "" {
		l.fail("%s is refused: %s", kind, refused)
	}
}

func (l *stopLab) runAtMost(limit time.Duration) {
	l.Cluster.Run(time.Duration(l.random.Int64N(int64(limit))))
}

// inAnyOrder applies a change to all members, with pauses in between.
func (l *stopLab) inAnyOrder(change func(ha.MemberID)) {
	for _, i := range l.random.Perm(len(l.Members())) {
		change(l.Members()[i])
		l.runAtMost(15 * time.Second)
	}
}

func (l *stopLab) wantStopped() {
	l.Helper()
	l.Cluster.Run(time.Minute)
	for _, m := range l.Records().Members {
		if m.Alive() && (m.Status.Running || m.Status.Halted == "") {
			l.fail("%s has not confirmed the stop: %+v", m.Name, m.Status)
		}
	}
}

// TestStopAndStartKeepThePrimary stops and starts a cluster, with faults during and between the two.
func TestStopAndStartKeepThePrimary(t *testing.T) {
	for name, c := range map[string]struct {
		sameTimeline bool
		afterStop    func(*stopLab)
	}{
		"no fault": {true, (*stopLab).wantStopped},
		"reboots": {true, func(l *stopLab) {
			l.wantStopped()
			l.inAnyOrder(l.Close)
			l.inAnyOrder(l.Restart)
			l.wantStopped()
		}},
		"power failure that leaves the data unclean": {false, func(l *stopLab) {
			l.wantStopped()
			l.inAnyOrder(l.Crash)
			l.inAnyOrder(l.Restart)
			l.wantStopped()
		}},
		"start before the hosts are back": {true, func(l *stopLab) {
			l.wantStopped()
			l.inAnyOrder(l.KillNode)
			l.request(ha.OrderStart)
			l.inAnyOrder(l.Restart)
		}},
		"start during the stop": {false, func(l *stopLab) { l.runAtMost(300 * time.Millisecond) }},
		"standby fails during the stop": {true, func(l *stopLab) {
			l.Crash(l.standby)
			l.wantStopped()
			l.Restart(l.standby)
			l.wantStopped()
		}},
		"primary fails during the stop": {false, func(l *stopLab) {
			l.runAtMost(50 * time.Millisecond)
			l.Crash(l.primary)
			l.wantStopped()
			l.Restart(l.primary)
			l.wantStopped()
		}},
		"primary's manager is killed during the stop": {false, func(l *stopLab) {
			l.runAtMost(50 * time.Millisecond)
			l.KillNode(l.primary)
			l.runAtMost(10 * time.Second)
			l.Restart(l.primary)
			l.wantStopped()
		}},
	} {
		for seed := range longtest.Size[uint64](4, 12) {
			t.Run(fmt.Sprint(name, "/", seed), func(t *testing.T) {
				l := newStopLab(t, seed)
				timeline := l.Records().Reign.Timeline
				l.request(ha.OrderStop)
				c.afterStop(l)
				l.request(ha.OrderStart)
				l.Cluster.Run(time.Minute)
				acked := l.Acked()
				l.Cluster.Run(5 * time.Second)
				switch r := l.Records(); {
				case l.Broken() != nil:
					l.fail("%v", l.Broken())
				case l.Primary() != l.primary || r.Paused() || l.Acked() == acked:
					l.fail("the primary is %q, want %s; paused: %v; new commits: %d", l.Primary(), l.primary, r.Paused(), l.Acked()-acked)
				case c.sameTimeline && (r.Reign.Timeline != timeline || l.Lost() != 0):
					l.fail("the timeline is %d, want %d; %d commits are lost", r.Reign.Timeline, timeline, l.Lost())
				}
			})
		}
	}
}

func TestStartAfterTheStoreWasRestoredOrLost(t *testing.T) {
	for _, fault := range []string{"restore-store", "wipe-store"} {
		for seed := range longtest.Size[uint64](4, 12) {
			l := newStopLab(t, seed)
			timeline := l.Records().Reign.Timeline
			if err := l.Do("back-up-store"); err != nil {
				t.Fatal(err)
			}
			l.request(ha.OrderStop)
			l.wantStopped()
			l.inAnyOrder(l.Close)
			if err := l.Do(fault); err != nil {
				t.Fatal(err)
			}
			l.inAnyOrder(l.Restart)
			l.wantStopped()
			l.request(ha.OrderStart)
			l.Cluster.Run(time.Minute)
			if r := l.Records(); l.Primary() != l.primary || r.Paused() || r.Reign.Timeline != timeline || l.Broken() != nil {
				l.fail("%s, seed %d: the primary is %q on timeline %d, want %s on timeline %d; paused: %v; broken: %v",
					fault, seed, l.Primary(), r.Reign.Timeline, l.primary, timeline, r.Paused(), l.Broken())
			}
		}
	}
}

func TestFailoverWhenThePrimaryDoesNotReturnAfterAStop(t *testing.T) {
	for seed := range uint64(6) {
		l := newStopLab(t, seed)
		l.request(ha.OrderStop)
		l.wantStopped()
		l.Crash(l.primary)
		l.request(ha.OrderStart)
		if l.Cluster.Run(time.Minute); l.Primary() != "" {
			l.fail("%s became the primary without a request", l.Primary())
		}
		l.request(ha.OrderFailover)
		if l.Cluster.Run(time.Minute); l.Primary() == "" || l.Records().Paused() || l.Lost() != 0 {
			l.fail("the primary is %q; paused: %v; %d commits are lost", l.Primary(), l.Records().Paused(), l.Lost())
		}
	}
}

func TestPauseOutlastsAStop(t *testing.T) {
	l := newStopLab(t, 1)
	l.Pause()
	l.request(ha.OrderStop)
	l.wantStopped()
	l.request(ha.OrderStart)
	l.Cluster.Run(time.Minute)
	if r := l.Records(); l.Primary() != l.primary || !r.Paused() || r.Pause.Starting {
		l.fail("the primary is %q and the pause is %+v, want %s and the operator's pause", l.Primary(), r.Pause, l.primary)
	}
}

// newStopLab returns a running cluster. The seed also selects the mode.
func newStopLab(t *testing.T, seed uint64) *stopLab {
	set := ha.Settings{Durability: []ha.Durability{{}, {K: 1}, {K: 1, Quorum: true}}[seed%3]}
	c := hatest.NewCluster(hatest.Options{Seed: seed, Settings: set, ClockDrift: true, WriteEvery: 200 * time.Millisecond, Trace: true})
	l := &stopLab{T: t, Cluster: c, random: rand.New(rand.NewPCG(seed, 1))}
	if !c.Settle(time.Minute) {
		l.fail("the cluster does not start")
	}
	l.primary = c.Primary()
	for _, m := range c.Members() {
		if m != l.primary {
			l.standby = m
		}
	}
	return l
}

// During a pause, only the target of a request may replace the primary. If the target fails after the
// primary has stepped down, the primary must return, also across a stop and a start.
func TestPrimaryReturnsAfterAFailedRequestDuringAPause(t *testing.T) {
	for seed := range longtest.Size[uint64](4, 24) {
		l := newStopLab(t, seed)
		l.Pause()
		kind := []ha.OrderKind{ha.OrderFailover, ha.OrderSwitchover}[seed%2]
		l.Cluster.Run(5 * time.Second)
		if refused := l.Order(ha.Order{Kind: kind, To: l.standby}); refused != "" {
			l.fail("the %s is refused: %s", kind, refused)
		}
		for steps := 0; !l.Records().Reign.Released; steps++ {
			if l.Cluster.Run(time.Millisecond / 4); steps > 20_000 {
				l.fail("seed %d: the primary does not step down", seed)
			}
		}
		l.Crash(l.standby)
		l.Cluster.Run(time.Minute)
		if seed >= 12 {
			l.request(ha.OrderStop)
			l.wantStopped()
			l.request(ha.OrderStart)
			l.Cluster.Run(time.Minute)
		}
		if l.Primary() != l.primary || l.Lost() != 0 || l.Broken() != nil {
			l.fail("seed %d: the primary is %q, want %s; %d commits are lost; broken: %v", seed, l.Primary(), l.primary, l.Lost(), l.Broken())
		}
	}
}

// Without synchronous replication, the standbys can lack commits when the primary's manager is stopped.
func TestPlannedStopOfAnAsynchronousPrimaryLosesNothing(t *testing.T) {
	for seed := range uint64(8) {
		l := newStopLab(t, 3*seed)
		standbys := slices.DeleteFunc(l.Members(), func(m ha.MemberID) bool { return m == l.primary })
		for _, m := range standbys {
			l.Close(m)
		}
		l.Cluster.Run(5 * time.Second)
		l.Close(l.primary)
		l.Cluster.Run(5 * time.Second)
		for _, m := range standbys {
			l.Restart(m)
		}
		if l.Cluster.Run(time.Minute); l.Primary() != "" {
			l.fail("seed %d: %s became the primary without a request, and %d commits are lost", seed, l.Primary(), l.Lost())
		}
		returns := seed%2 == 0
		if returns {
			l.Restart(l.primary)
		} else {
			l.request(ha.OrderFailover)
		}
		if l.Cluster.Run(time.Minute); l.Primary() == "" || (l.Lost() == 0) != returns {
			l.fail("seed %d: the primary is %q, and %d commits are lost", seed, l.Primary(), l.Lost())
		}
	}
}
