// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
)

func TestAlarmOfARecoveringMember(t *testing.T) {
	for name, c := range map[string]struct {
		status ha.MemberStatus
		quorum bool
		want   ha.AlarmCode
	}{
		"replaced in quorum mode":  {ha.MemberStatus{State: ha.StateStandby, Running: true, Writable: true, Timeline: 1}, true, ha.AlarmFormerPrimary},
		"replaced, asynchronous":   {ha.MemberStatus{State: ha.StateStandby, Running: true, Writable: true, Timeline: 1}, false, ha.AlarmSplitBrain},
		"promoted by hand":         {ha.MemberStatus{State: ha.StateStandby, Running: true, Writable: true, Timeline: 3}, true, ha.AlarmSplitBrain},
		"cannot reach the primary": {ha.MemberStatus{State: ha.StateRebuilding, Role: ha.RoleStandby, Data: ha.DataPresent, Running: true}, true, ha.AlarmNotStreaming},
		"stalled and disconnected": {ha.MemberStatus{State: ha.StateStandby, Running: true, Warnings: ha.Warnings{}.With(ha.AlarmNotStreaming, "stalled")}, true, ha.AlarmNotStreaming},
		"stopped for a rewind":     {ha.MemberStatus{State: ha.StateRebuilding, Role: ha.RolePrimary, Data: ha.DataPresent}, true, ha.AlarmRejoining},
	} {
		s := ha.ClusterStatus{Term: 2, Primary: "m1", Writable: true, Members: []ha.MemberReport{
			{Name: "m1", Alive: true, Status: ha.MemberStatus{State: ha.StatePrimary, Running: true, Writable: true, Timeline: 2}},
			{Name: "m2", Alive: true, Status: c.status},
		}}
		s.Settings.Durability.Quorum = c.quorum
		if got := alarmCodes(s); !slices.Equal(got, []ha.AlarmCode{c.want}) {
			t.Errorf("%s: alarms = %v, want %s", name, got, c.want)
		}
	}
}

func TestLateStopIsNotReportedDuringTheRewind(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3)
		var stops atomic.Int32
		l.engines[old].set(func(ctx context.Context, call string) error {
			if (strings.HasPrefix(call, "stop") && stops.Add(1) == 1) || call == "rejoin" {
				<-ctx.Done()
			}
			return ctx.Err()
		})
		l.lines[old].cut(true)
		l.pass(15 * time.Second)
		l.lines[old].cut(false)
		l.pass(10 * time.Second)
		if s := l.status(); stops.Load() < 2 || !slices.Equal(alarmCodes(s), []ha.AlarmCode{ha.AlarmRejoining}) {
			t.Errorf("alarms after %d stops = %q, want only rejoining after two", stops.Load(), s.Alarms())
		}
	})
}

func TestVetoOfASwitchoverExpires(t *testing.T) {
	inLab(t, func(l *lab) {
		var veto atomic.Bool
		l.healthy(3, func(c *ha.Config) {
			c.Hook = func(context.Context, ha.HookInfo) error {
				if veto.Load() {
					return errors.New("not now")
				}
				return nil
			}
		})
		l.noAlarms()
		veto.Store(true)
		if _, err := l.admin.Switchover(l.Context(), ""); err == nil {
			t.Fatal("Switchover() = nil, want the veto")
		}
		l.eventually(5*time.Second, "the veto as an alarm", func() bool { return l.raised(ha.AlarmMemberProblem) })
		l.eventually(30*time.Second, "the end of the alarm", func() bool { return !l.raised(ha.AlarmMemberProblem) })
	})
}

// delayedEngine reports a standby as the PostgreSQL engine does with recovery_min_apply_delay.
type delayedEngine struct{ *engine }

func (e delayedEngine) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := e.engine.Observe(ctx)
	o.Unfit, o.ProblemCode = "its replay is delayed", cause.ReplayDelayed
	return o, err
}

func TestDelayedStandbyRaisesNoAlarm(t *testing.T) {
	inLab(t, func(l *lab) {
		standby := l.other(l.healthy(3))
		l.closeInOrder(standby)
		cfg := l.config(standby)
		cfg.Engine = delayedEngine{l.engines[standby]}
		l.start(cfg)
		l.noAlarms()
	})
}

// damagedSource is the error of a rejoin from a damaged primary.
type damagedSource struct{ error }

func (e damagedSource) Unwrap() error { return e.error }

func (damagedSource) ProblemCode() string { return cause.HeldSourceDamaged }

func TestHoldEndsSoonAfterThePrimaryIsRepaired(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3)
		l.crash(old)
		l.newPrimary(old)
		cfg := l.config(old)
		l.engines[old].set(func(_ context.Context, call string) error {
			if call == "rejoin" {
				return damagedSource{ha.ErrDataAtRisk}
			}
			return nil
		})
		l.start(cfg)
		l.pass(5 * time.Minute)
		if got := l.status().ActiveAlarms(); len(got) == 0 || got[0].ProblemCode != cause.HeldSourceDamaged {
			t.Fatalf("alarms = %+v, want rejoin-held with its cause", got)
		}
		l.engines[old].set(nil)
		l.eventually(30*time.Second, "the end of the hold", func() bool { return !l.raised(ha.AlarmRejoinHeld) })
	})
}

// hungDisk is an engine whose observations time out while hung is set.
type hungDisk struct {
	*engine
	hung *atomic.Bool
}

func (e hungDisk) Observe(ctx context.Context) (ha.Observation, error) {
	if e.hung.Load() {
		<-ctx.Done()
		return ha.Observation{}, ctx.Err()
	}
	return e.engine.Observe(ctx)
}

func TestHungDiskIsReportedWithTheKnownDamage(t *testing.T) {
	inLab(t, func(l *lab) {
		var hung atomic.Bool
		standby := l.other(l.healthy(3))
		l.closeInOrder(standby)
		cfg := l.config(standby)
		cfg.Engine = hungDisk{l.engines[standby], &hung}
		cfg.CheckData = func(o ha.Observation) ha.DataCheck {
			if hung.Load() && !o.Running {
				t.Error("CheckData was called after a timeout, want no call")
			}
			return ha.DataCheck{State: ha.DataCheckFailed, Detail: "damaged", NoSync: true}
		}
		l.start(cfg)
		l.pass(10 * time.Second)
		hung.Store(true)
		defer hung.Store(false)
		if l.pass(10 * time.Second); !l.raised(ha.AlarmDataDamaged) || len(l.status().Alarms()) < 2 {
			t.Errorf("alarms = %q, want data-damaged and one about the server", l.status().Alarms())
		}
	})
}
