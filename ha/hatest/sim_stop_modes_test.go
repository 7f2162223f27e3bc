// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// stopMode is a kind of cluster other than a primary with streaming standbys.
type stopMode struct {
	options     hatest.Options
	keepsLeader bool
}

func stopModes() map[string]stopMode {
	return map[string]stopMode{
		"dcf":             {hatest.Options{Group: true, Settings: ha.Settings{Arbitration: ha.ArbitrationDCF}}, false},
		"shared storage":  {hatest.Options{Storage: true, Settings: ha.Settings{Arbitration: ha.ArbitrationStorage}}, true},
		"standby cluster": {hatest.Options{Source: true, Empty: true}, true},
		"standby storage": {hatest.Options{Source: true, Storage: true, Settings: ha.Settings{Arbitration: ha.ArbitrationStorage}}, true},
	}
}

// newLab returns a running cluster, whose field primary names the holder of the leader lock.
func (mode stopMode) newLab(t *testing.T, seed uint64) *stopLab {
	o := mode.options
	o.Seed, o.Members = seed, 3
	o.WriteEvery, o.Trace = 200*time.Millisecond, true
	l := &stopLab{T: t, Cluster: hatest.NewCluster(o), random: rand.New(rand.NewPCG(seed, 1))}
	if !l.Settle(2 * time.Minute) {
		l.fail("the cluster does not start")
	}
	l.Cluster.Run(3 * time.Second)
	l.primary = l.Records().Grant.Holder
	for _, m := range l.Members() {
		if m != l.primary {
			l.standby = m
		}
	}
	return l
}

// wantQuietStop checks that the stop raises no other alarm, and begins no term.
func (l *stopLab) wantQuietStop() {
	l.Helper()
	term := l.Records().Reign.Term
	for range 200 {
		l.Cluster.Run(100 * time.Millisecond)
		if alarms := ha.StatusOf("c", l.Records()).ActiveAlarms(); len(alarms) != 1 || alarms[0].Code != ha.AlarmClusterStopped {
			l.fail("the alarms are %+v, want only %s", alarms, ha.AlarmClusterStopped)
		}
	}
	if l.wantStopped(); l.Records().Reign.Term != term {
		l.fail("term %d began during the stop", l.Records().Reign.Term)
	}
}

// wantStarted checks that the managers end the start themselves, and that no commit is lost.
func (l *stopLab) wantStarted() {
	l.Helper()
	l.Cluster.Run(2 * time.Minute)
	acked := l.Acked()
	l.Cluster.Run(5 * time.Second)
	switch r := l.Records(); {
	case l.Broken() != nil:
		l.fail("%v", l.Broken())
	case r.Pause.Starting || r.GrantRev == 0 || l.Lost() != 0:
		l.fail("the pause is %+v and the leader %q; %d commits are lost", r.Pause, r.Grant.Holder, l.Lost())
	case r.FollowingRev == 0 && l.Acked() == acked:
		l.fail("no commit succeeds after the start")
	}
}

func TestStopAndStartInEveryMode(t *testing.T) {
	for name, c := range map[string]struct {
		planned   bool
		afterStop func(*stopLab)
	}{
		"no fault": {true, (*stopLab).wantQuietStop},
		"reboots": {true, func(l *stopLab) {
			l.wantStopped()
			l.inAnyOrder(l.Close)
			l.inAnyOrder(l.Restart)
			l.wantStopped()
		}},
		"power failure": {true, func(l *stopLab) {
			l.wantStopped()
			l.inAnyOrder(l.Crash)
			l.inAnyOrder(l.Restart)
			l.wantStopped()
		}},
		"start before the hosts are back": {false, func(l *stopLab) {
			l.wantStopped()
			l.inAnyOrder(l.KillNode)
			l.request(ha.OrderStart)
			l.inAnyOrder(l.Restart)
		}},
		"start during the stop": {false, func(l *stopLab) { l.runAtMost(2 * time.Second) }},
		"leader does not return": {false, func(l *stopLab) {
			l.wantStopped()
			l.Crash(l.primary)
		}},
		"standby fails during the stop": {false, func(l *stopLab) {
			l.Crash(l.standby)
			l.wantStopped()
		}},
		"leader fails during the stop": {false, func(l *stopLab) {
			l.runAtMost(50 * time.Millisecond)
			l.Crash(l.primary)
			l.wantStopped()
		}},
		"leader's manager is killed during the stop": {false, func(l *stopLab) {
			l.runAtMost(50 * time.Millisecond)
			l.KillNode(l.primary)
			l.runAtMost(10 * time.Second)
			l.Restart(l.primary)
			l.wantStopped()
		}},
	} {
		for modeName, mode := range stopModes() {
			for seed := range longtest.Size[uint64](1, 6) {
				t.Run(fmt.Sprint(modeName, "/", name, "/", seed), func(t *testing.T) {
					l := mode.newLab(t, seed)
					l.request(ha.OrderStop)
					c.afterStop(l)
					l.request(ha.OrderStart)
					l.wantStarted()
					switch r := l.Records(); {
					case r.Paused():
						l.fail("the cluster is still paused: %+v", r.Pause)
					case c.planned && len(r.Failovers) > 0:
						l.fail("the start counts as a failover: %+v", r.Failovers)
					case c.planned && mode.keepsLeader && r.Grant.Holder != l.primary:
						l.fail("the leader is %s, want %s", r.Grant.Holder, l.primary)
					}
				})
			}
		}
	}
}

func TestPauseOutlastsAStopInEveryMode(t *testing.T) {
	for name, mode := range stopModes() {
		t.Run(name, func(t *testing.T) {
			l := mode.newLab(t, 1)
			l.Pause()
			l.request(ha.OrderStop)
			l.wantStopped()
			l.request(ha.OrderStart)
			l.wantStarted()
			if r := l.Records(); !r.Paused() || (!mode.options.Group && r.Grant.Holder != l.primary) {
				l.fail("the leader is %s and the pause is %+v, want %s and the operator's pause", r.Grant.Holder, r.Pause, l.primary)
			}
		})
	}
}

func TestStopAndStartInMinorityMode(t *testing.T) {
	l := stopModes()["dcf"].newLab(t, 1)
	for _, m := range l.Members() {
		if m != l.primary {
			l.Crash(m)
		}
	}
	for _, command := range []string{"run 15s", "minority best honest", "run 30s"} {
		if err := l.Do(command); err != nil {
			t.Fatal(err)
		}
	}
	l.request(ha.OrderStop)
	l.wantStopped()
	l.Restart(l.standby)
	l.wantStopped()
	l.request(ha.OrderStart)
	l.wantStarted()
}
