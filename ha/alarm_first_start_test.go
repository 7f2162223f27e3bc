// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// withCopy sets how long each member's copy takes, and its result.
func (l *lab) withCopy(takes time.Duration, result error) func(*ha.Config) {
	return func(c *ha.Config) {
		l.engines[c.Name].set(func(ctx context.Context, call string) error {
			if call != "rejoin" {
				return nil
			}
			select {
			case <-time.After(takes):
				return result
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	}
}

func TestHealthyFirstStartLogsNoError(t *testing.T) {
	for _, durability := range []ha.Durability{{K: 1}, {K: 1, Quorum: true}, {K: 2}} {
		for _, takes := range []time.Duration{time.Second, 5 * time.Minute} {
			t.Run(fmt.Sprintf("%+v/%v", durability, takes), func(t *testing.T) {
				inLab(t, func(l *lab) {
					core, logs := observer.New(zap.ErrorLevel)
					l.members(3, withSettings(ha.Settings{}, durability), l.withCopy(takes, nil), func(c *ha.Config) { c.Logger = zap.New(core) })
					l.pass(10 * time.Millisecond) // the members register
					critical := l.watchCritical()
					l.pass(takes)
					l.settled(3)
					l.noAlarms()
					if logs.Len() > 0 || critical.Load() != nil {
						t.Errorf("errors %v and critical alarm %+v, want none", logs.All(), critical.Load())
					}
				})
			})
		}
	}
}

// TestFirstStartThatCannotFinishIsCritical checks that the lower severity hides no fault.
func TestFirstStartThatCannotFinishIsCritical(t *testing.T) {
	one := withSettings(ha.Settings{}, ha.Durability{K: 1})
	for name, c := range map[string]struct {
		start  func(*lab)
		within time.Duration
	}{
		"too few members": {func(l *lab) {
			l.members(2, withSettings(ha.Settings{}, ha.Durability{K: 2}), l.withCopy(time.Hour, nil))
		}, 5 * time.Second},
		"the copy fails": {func(l *lab) { l.members(2, one, l.withCopy(time.Second, errors.New("no space left on device"))) }, 10 * time.Second},
		"the copy hangs": {func(l *lab) { l.members(2, one, l.withCopy(time.Hour, nil)) }, 11 * time.Minute},
		"the standby stops": {func(l *lab) {
			l.members(2, one, l.withCopy(time.Hour, nil))
			l.pass(time.Minute)
			l.closeInOrder(l.other(l.status().Primary))
		}, 5 * time.Second},
		"the standby never connects": {func(l *lab) {
			var alter atomic.Pointer[func(*ha.Observation)]
			alter.Store(new(func(o *ha.Observation) { o.Receivers = nil }))
			l.members(2, one, func(c *ha.Config) { c.Engine = alteredEngine{l.engines[c.Name], &alter} })
		}, 25 * time.Second},
		"the database may have clients": {func(l *lab) {
			server := l.servers.Server("m1")
			if err := server.Init(l.Context()); err != nil {
				l.Fatal(err)
			}
			if err := server.Start(l.Context(), ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
				l.Fatal(err)
			}
			l.members(2, one, l.withCopy(time.Hour, nil))
		}, 30 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				c.start(l)
				l.pass(c.within)
				l.blockedWithin(0, "required synchronous standbys are streaming")
			})
		})
	}
}

func TestFirstElectionOfAGroupIsNotCritical(t *testing.T) {
	inLab(t, func(l *lab) {
		l.servers = hatest.NewGroup("m1", "m2", "m3")
		l.members(3, func(c *ha.Config) { *c = l.servers.Server(c.Name).Config("c1", l.store) })
		l.pass(10 * time.Millisecond) // the members register
		for began := time.Now(); !l.status().Writable; l.pass(10 * time.Millisecond) {
			alarms := l.status().ActiveAlarms()
			if (len(alarms) > 0 && alarms[0].Severity == ha.SeverityCritical) || time.Since(began) > time.Minute {
				l.Fatalf("alarms after %v: %+v, want a leader and no critical alarm", time.Since(began), alarms)
			}
		}
	})
}
