// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// slowCalls delays the named engine calls on all members.
func (l *lab) slowCalls(delays map[string]time.Duration) {
	for _, e := range l.engines {
		e.set(func(ctx context.Context, call string) error {
			select {
			case <-time.After(delays[call]):
			case <-ctx.Done():
			}
			return nil
		})
	}
}

// watchCritical records the first critical alarm in any status, until the test ends.
func (l *lab) watchCritical() *atomic.Pointer[ha.Alarm] {
	var first atomic.Pointer[ha.Alarm]
	statuses := l.admin.Watch(l.Context())
	go func() {
		for s := range statuses {
			if alarms := s.ActiveAlarms(); len(alarms) > 0 && alarms[0].Severity == ha.SeverityCritical {
				first.CompareAndSwap(nil, &alarms[0])
			}
		}
	}()
	return &first
}

func TestCleanRebootRaisesNoCriticalAlarm(t *testing.T) {
	for name, c := range map[string]struct {
		members    int
		durability ha.Durability
	}{
		"quorum":       {3, ha.Durability{K: 1, Quorum: true}},
		"synchronous":  {3, ha.Durability{K: 1}},
		"two members":  {2, ha.Durability{K: 1, Quorum: true, Degrade: 5 * time.Second}},
		"asynchronous": {3, ha.Durability{}},
	} {
		for _, role := range []string{"primary", "standby"} {
			for _, delay := range []time.Duration{100 * time.Millisecond, 4 * time.Second} {
				t.Run(fmt.Sprint(name, "/", role, "/", delay), func(t *testing.T) {
					inLab(t, func(l *lab) {
						settings := withSettings(ha.Settings{}, c.durability)
						host := l.healthy(c.members, settings)
						if role == "standby" {
							host = l.other(host)
						}
						l.noAlarms()
						l.pass(20 * time.Second)
						l.slowCalls(map[string]time.Duration{"stop fast": delay, "promote": delay})
						critical := l.watchCritical()
						l.closeInOrder(host)
						l.pass(30 * time.Second)
						l.start(l.config(host))
						l.noAlarms()
						if a := critical.Load(); a != nil {
							t.Errorf("the reboot raised %+v, want no critical alarm", *a)
						}
					})
				})
			}
		}
	}
}

func TestStalledHandoverBecomesCritical(t *testing.T) {
	for _, call := range []string{"stop fast", "promote"} {
		t.Run(call, func(t *testing.T) {
			inLab(t, func(l *lab) {
				primary := l.healthy(3)
				l.noAlarms()
				l.slowCalls(map[string]time.Duration{call: 25 * time.Second})
				critical, closed := l.watchCritical(), make(chan error)
				go func() { closed <- l.nodes[primary].Close(l.Context()) }()
				l.pass(10 * time.Second)
				if a, blocked := l.status().WritesBlocked(); !blocked || critical.Load() != nil {
					t.Errorf("after 10 s the alarm is %+v and the first critical one %+v, want only a warning", a, critical.Load())
				}
				if l.pass(7 * time.Second); critical.Load() == nil {
					t.Errorf("alarms after 17 s = %+v, want a critical one", l.status().ActiveAlarms())
				}
				if err := <-closed; err != nil {
					t.Fatal(err)
				}
			})
		})
	}
}

func TestLossOfTheOnlySynchronousStandbyIsCritical(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(2, withSettings(ha.Settings{}, ha.Durability{K: 1}))
		l.noAlarms()
		l.closeInOrder(l.other(primary))
		l.blockedWithin(10*time.Second, "0 of 1")
	})
}
