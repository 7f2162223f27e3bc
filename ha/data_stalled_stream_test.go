// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
)

func TestStalledStandbyCountsAsDisconnected(t *testing.T) {
	inLab(t, func(l *lab) {
		standby := l.other(l.healthy(3))
		streams := func(want bool) func() bool {
			return func() bool {
				for _, m := range l.status().Members {
					if m.Name == standby {
						return m.Status.Streaming == want && l.nodes[standby].Status().Streaming == want
					}
				}
				return false
			}
		}
		l.nodes[standby].Warn(ha.AlarmNotStreaming, "receives no WAL")
		l.eventually(time.Minute, "a standby that does not stream", streams(false))
		if alarms := l.status().ActiveAlarms(); len(alarms) != 1 || alarms[0].Code != ha.AlarmNotStreaming {
			t.Errorf("alarms = %+v, want only not-streaming", alarms)
		}
		l.nodes[standby].Warn(ha.AlarmNotStreaming, "")
		l.eventually(time.Minute, "a standby that streams again", streams(true))
	})
}

// stallingEngine reports no WAL beyond a position, if that is set.
type stallingEngine struct {
	*engine
	at atomic.Uint64
}

func (e *stallingEngine) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := e.engine.Observe(ctx)
	if at := ha.LSN(e.at.Load()); at != 0 {
		o.LSN, o.Applied = at, at
	}
	return o, err
}

func TestRejoinEndsOnlyWhenWALArrives(t *testing.T) {
	inLab(t, func(l *lab) {
		core, logs := observer.New(zap.InfoLevel)
		engines := map[ha.MemberID]*stallingEngine{}
		primary := l.healthy(3, func(c *ha.Config) {
			engines[c.Name] = &stallingEngine{engine: l.engines[c.Name]}
			c.Engine, c.Logger = engines[c.Name], zap.New(core)
		})
		standby := l.other(primary)
		engines[standby].at.Store(uint64(l.nodes[standby].Status().LSN))
		l.write(primary, "row")
		logs.TakeAll()
		events := func(name string) int { return logs.FilterField(zap.String("event", name)).Len() }
		l.eventually(10*time.Minute, "two attempts to rejoin", func() bool { return events("standby") >= 2 })
		if n := events("rejoined"); n != 0 {
			t.Errorf("%d rejoins are logged as done, want none without WAL", n)
		}
		engines[standby].at.Store(0)
		l.eventually(time.Minute, "the end of the rejoin", func() bool { return events("rejoined") == 1 })
	})
}
