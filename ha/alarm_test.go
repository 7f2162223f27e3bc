// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

// alteredEngine changes what a simulated primary reports.
type alteredEngine struct {
	*engine
	alter *atomic.Pointer[func(*ha.Observation)]
}

func (e alteredEngine) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := e.engine.Observe(ctx)
	if alter := e.alter.Load(); alter != nil && o.Writable {
		(*alter)(&o)
	}
	return o, err
}

func withSettings(set ha.Settings, d ha.Durability) func(*ha.Config) {
	set.Durability = d
	return func(c *ha.Config) { c.Settings = set }
}

// blockedWithin waits until the first alarm says that writes are blocked and names a cause.
func (l *lab) blockedWithin(limit time.Duration, cause string) ha.Alarm {
	l.Helper()
	var first ha.Alarm
	l.eventually(limit, "an alarm that names "+cause, func() bool {
		if alarms := l.status().ActiveAlarms(); len(alarms) > 0 {
			first = alarms[0]
		}
		return strings.HasPrefix(first.Text, "writes are blocked") && strings.Contains(first.Text, cause)
	})
	if a, ok := l.status().WritesBlocked(); !ok || a.Code != first.Code || a.Severity != ha.SeverityCritical {
		l.Errorf("first alarm %+v, WritesBlocked %+v", first, a)
	}
	return first
}

func (l *lab) noAlarms() {
	l.Helper()
	l.eventually(time.Minute, "no alarms", func() bool { return len(l.status().Alarms()) == 0 })
}

// TestBlockedCommitsAreTheFirstAlarm checks that every cause of blocked commits raises the alarm
// within ten seconds, with the default timing and with the slowest profile.
func TestBlockedCommitsAreTheFirstAlarm(t *testing.T) {
	causes := map[string]func(*ha.Observation){
		"0 of 1 required synchronous standbys are streaming": func(o *ha.Observation) { o.Receivers = nil },
		"connected but do not confirm":                       func(o *ha.Observation) { o.LSN += 100 },
		"remote_apply":                                       func(o *ha.Observation) { o.WaitingCommit = "4711" },
		"read-only":                                          func(o *ha.Observation) { o.WritesRefused = "read-only" },
		"admits no new connections":                          func(o *ha.Observation) { o.Closed = true },
		"does not answer":                                    func(o *ha.Observation) { o.Answers, o.Writable = false, false },
		"starting, recovering or hung": func(o *ha.Observation) {
			o.Answers, o.Writable, o.Unresponsive, o.Problem = false, false, true, "any wording"
		},
	}
	for profile, set := range map[string]ha.Settings{"default": {}, "careful": ha.Careful()} {
		for cause, alter := range causes {
			t.Run(profile+"/"+cause, func(t *testing.T) {
				inLab(t, func(l *lab) {
					core, logs := observer.New(zap.InfoLevel)
					var current atomic.Pointer[func(*ha.Observation)]
					primary := l.healthy(3, withSettings(set, ha.Durability{K: 1}), func(c *ha.Config) {
						c.Engine, c.Logger = alteredEngine{l.engines[c.Name], &current}, zap.New(core)
					})
					l.noAlarms()
					logs.TakeAll()
					began := time.Now()
					current.Store(&alter)
					l.blockedWithin(10*time.Second, cause)
					l.pass(max(0, 9*time.Second-time.Since(began)))
					if a := l.blockedWithin(0, cause); a.Member != primary || a.Since.Before(began.Add(-time.Millisecond)) || a.Since.Sub(began) > 6*time.Second {
						t.Errorf("alarm = %+v, want one for the primary, raised within 6s after %v", a, began)
					}
					current.Store(nil)
					l.noAlarms()
					if n := logs.FilterField(zap.String("code", string(ha.AlarmWritesBlocked))).Len(); n != 2 {
						t.Errorf("%d log entries, want one when raised and one when cleared", n)
					}
				})
			})
		}
	}
}

// TestBusyPrimaryIsNotBlocked checks that slightly lagging standbys and brief commit waits raise no
// alarm.
func TestBusyPrimaryIsNotBlocked(t *testing.T) {
	inLab(t, func(l *lab) {
		var current atomic.Pointer[func(*ha.Observation)]
		l.healthy(3, withSettings(ha.Settings{}, ha.Durability{K: 1}), func(c *ha.Config) { c.Engine = alteredEngine{l.engines[c.Name], &current} })
		l.noAlarms()
		var written ha.LSN
		busy := func(o *ha.Observation) {
			for i := range o.Receivers {
				o.Receivers[i].Flushed += written
			}
			written += 100
			o.LSN, o.WaitingCommit = o.LSN+written, written.String()
		}
		current.Store(&busy)
		for range 12 {
			l.pass(time.Second)
			if a, blocked := l.status().WritesBlocked(); blocked {
				t.Fatalf("a busy primary raised %+v, want no alarm about blocked writes", a)
			}
		}
	})
}

// TestAlarmEndsWithItsCause checks that the alarm clears once commits are unblocked, even if the
// engine reports a waiting commit for one more observation.
func TestAlarmEndsWithItsCause(t *testing.T) {
	inLab(t, func(l *lab) {
		var current atomic.Pointer[func(*ha.Observation)]
		l.healthy(2, withSettings(ha.Settings{}, ha.Durability{K: 1}), func(c *ha.Config) { c.Engine = alteredEngine{l.engines[c.Name], &current} })
		l.noAlarms() // the primary has observed its first standby
		missing := func(o *ha.Observation) { o.Receivers, o.WaitingCommit = nil, "4711" }
		late := func(o *ha.Observation) {
			o.WaitingCommit = "4711"
			current.Store(nil)
		}
		current.Store(&missing)
		l.blockedWithin(10*time.Second, "0 of 1")
		current.Store(&late)
		l.eventually(5*time.Second, "no alarm", func() bool {
			a, blocked := l.status().WritesBlocked()
			if strings.Contains(a.Text, "remote_apply") {
				t.Fatalf("alarm = %+v, want none that names remote_apply", a)
			}
			return !blocked
		})
	})
}

func TestSingleSynchronousMemberIsBlocked(t *testing.T) {
	inLab(t, func(l *lab) {
		l.healthy(1, withSettings(ha.Settings{}, ha.Durability{K: 1, Quorum: true}))
		l.blockedWithin(10*time.Second, "too few members that can confirm commits")
		if a := adviceText(l.status()); !strings.Contains(a, "add a member") || !strings.Contains(a, "--set durability.k=0") {
			t.Errorf("advice = %s, want another member, or a lower durability", a)
		}
		if err := l.admin.SetConfig(l.Context(), func(s *ha.Settings) { s.Durability.Degrade = 5 * time.Second }); err != nil {
			t.Fatal(err)
		}
		l.eventually(time.Minute, "only the alarm degraded", func() bool { return slices.Equal(alarmCodes(l.status()), []ha.AlarmCode{ha.AlarmDegraded}) })
		l.write("m1", "row")
	})
}

// TestLostStandbysBlockWrites checks that the alarm for blocked writes is listed first, even for a
// primary in downtime. The status must also still report that no member could take over.
func TestLostStandbysBlockWrites(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3, withSettings(ha.Settings{}, ha.Durability{K: 1, Quorum: true}))
		l.noAlarms()
		l.crash(l.other(primary))
		l.crash(l.other(primary, l.other(primary)))
		l.blockedWithin(10*time.Second, string(l.other(primary))+" is down")
		l.pass(5 * time.Second)
		s := l.status()
		if got, want := alarmCodes(s), []ha.AlarmCode{ha.AlarmWritesBlocked, ha.AlarmManagerDown, ha.AlarmManagerDown, ha.AlarmNoCandidate}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		for i := range s.Members {
			s.Members[i].Downtime = &ha.Downtime{}
		}
		if _, blocked := s.WritesBlocked(); !blocked {
			t.Error("a downtime hides that writes are blocked")
		}
	})
}

func TestFailedWriteProbeBlocksWrites(t *testing.T) {
	inLab(t, func(l *lab) {
		var full atomic.Bool
		l.healthy(1, func(c *ha.Config) {
			c.Probes = []ha.Probe{{Name: "write", Uses: ha.ProbeTriggers, Writes: true, Check: func(context.Context) (ha.ProbeVerdict, string) {
				if full.Load() {
					return ha.ProbeDead, "No space left on device"
				}
				return ha.ProbeHealthy, ""
			}}}
		})
		l.noAlarms()
		full.Store(true)
		l.blockedWithin(10*time.Second, "No space left on device")
		full.Store(false)
		l.noAlarms()
	})
}

// TestDeadPrimaryWithLiveLease checks that Status and Watch report a dead primary long before a
// 30-second lease expires.
func TestDeadPrimaryWithLiveLease(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3, withSettings(ha.Careful(), ha.Durability{K: 1}))
		l.noAlarms()
		ctx, cancel := context.WithTimeout(l.Context(), 11*time.Second)
		defer cancel()
		watch := l.admin.Watch(ctx)
		l.crash(primary)
		if a := l.blockedWithin(10*time.Second, "stopped renewing its lease"); a.Member != primary || a.Since.IsZero() {
			t.Errorf("alarm = %+v, want one for the primary with a start time", a)
		}
		for s := range watch {
			if _, blocked := s.WritesBlocked(); blocked {
				return
			}
		}
		t.Error("Watch did not report blocked writes")
	})
}

// TestBlockedAlarmHasNoGapAtFailover covers a failover in a two-member cluster with K = 1. The new
// primary has no standby, so commits stay blocked.
func TestBlockedAlarmHasNoGapAtFailover(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(2, withSettings(ha.Careful(), ha.Durability{K: 1}))
		l.noAlarms()
		l.crash(primary)
		l.blockedWithin(10*time.Second, "")
		for range 400 {
			l.pass(100 * time.Millisecond)
			l.blockedWithin(0, "")
		}
		l.blockedWithin(0, "0 of 1 required")
	})
}

// TestFormerPrimaryRaisesNoSplitBrainAlarm covers quorum mode, where the failover ends long before
// the lost primary's lease expires.
func TestFormerPrimaryRaisesNoSplitBrainAlarm(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3, withSettings(ha.Settings{TTL: 30 * time.Second, Heartbeat: 2 * time.Second}, ha.Durability{K: 1, Quorum: true}))
		l.noAlarms()
		l.pass(5 * time.Second)
		l.crash(old)
		l.eventually(15*time.Second, "a new primary", func() bool { s := l.status(); return s.Writable && s.Primary != old })
		l.pass(6 * time.Second)
		s := l.status()
		for _, m := range s.Members {
			if (m.Role == ha.RolePrimary || m.Status.Writable) != (m.Name == s.Primary) {
				t.Errorf("member = %+v, want only %s reported as primary", m, s.Primary)
			}
			if m.Name == old && (!m.Alive || !m.Former || !m.Stale || m.SilentSince.IsZero()) {
				t.Errorf("former primary = %+v, want it alive, former, stale and silent", m)
			}
		}
		if got := alarmCodes(s); !slices.Equal(got, []ha.AlarmCode{ha.AlarmFormerPrimary}) {
			t.Errorf("alarms = %q, want only former-primary", s.Alarms())
		}
	})
}

// TestQuorumPrimaryWithoutManagerIsNotBlocked checks that writes are not reported as blocked in
// quorum mode when the primary's manager is down but its server keeps committing.
func TestQuorumPrimaryWithoutManagerIsNotBlocked(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3, withSettings(ha.Settings{}, ha.Durability{K: 1, Quorum: true}))
		l.pass(5 * time.Second)
		l.killManager(primary)
		l.pass(15 * time.Second)
		l.write(primary, "row")
		s := l.status()
		if got := alarmCodes(s); !slices.Equal(got, []ha.AlarmCode{ha.AlarmPrimaryUnmanaged, ha.AlarmManagerDown}) {
			t.Errorf("alarms = %q, want primary-unmanaged and manager-down", s.Alarms())
		}
		s.Warnings = s.Warnings.With(ha.AlarmStoreFull, "full")
		if slices.Contains(alarmCodes(s), ha.AlarmPrimaryUnmanaged) {
			t.Error("reports that cannot be updated are taken as proof that the primary works")
		}
	})
}

// TestStatusOfAnEarlierRunIsMarkedStale covers a power failure, after which a standby's old status
// still says that it is streaming.
func TestStatusOfAnEarlierRunIsMarkedStale(t *testing.T) {
	s := ha.StatusOf("c1", &ha.Cluster{
		Reign: ha.Reign{Term: 1, Holder: "m1", Promoted: true, Quorum: true},
		Members: []ha.Member{{Name: "m1", Known: true}, {
			Name: "m2", Known: true, SessionRev: 1, Session: ha.Session{Instance: "new"},
			Status: ha.MemberStatus{Instance: "old", State: ha.StateStandby, Role: ha.RoleStandby, Running: true, Streaming: true, Upstream: "m1"},
		}},
	})
	if m := s.Members[1]; !m.Stale || m.Status.Streaming || alarmCodes(s)[0] != ha.AlarmNoPrimary {
		t.Errorf("alarms = %q with the member %+v, want no-primary and a stale member", s.Alarms(), m)
	}
}

func TestNoPrimaryHasStartTimeAndCause(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		if err := l.admin.Pause(l.Context(), "work"); err != nil {
			t.Fatal(err)
		}
		l.crash(primary)
		l.pass(15 * time.Second)
		if a := l.blockedWithin(0, "automatic failover is paused"); a.Code != ha.AlarmNoPrimary || time.Since(a.Since) < 8*time.Second || time.Since(a.Since) > 15*time.Second {
			t.Errorf("alarm at %v = %+v, want no-primary, raised 8 to 15 s earlier", time.Now(), a)
		}
	})
}

// TestNodeWithoutStoreDoesNotShowOldRecordsAsFact covers a primary that has lost its lease and
// stepped down, but cannot reach the store to record the change.
func TestNodeWithoutStoreDoesNotShowOldRecordsAsFact(t *testing.T) {
	inLab(t, func(l *lab) {
		l.healthy(1)
		l.lines["m1"].cut(true)
		l.pass(10 * time.Second)
		s, _ := l.nodes["m1"].Cluster()
		if _, blocked := s.WritesBlocked(); !blocked || s.Writable || !slices.Contains(alarmCodes(s), ha.AlarmStoreUnreachable) {
			t.Errorf("writable = %v with the alarms %q, want blocked writes and store-unreachable", s.Writable, s.Alarms())
		}
	})
}

func TestForgottenPauseAndDowntime(t *testing.T) {
	hourly := withSettings(ha.Settings{TTL: time.Hour}, ha.Durability{})
	inLab(t, func(l *lab) {
		standby := l.other(l.healthy(3, hourly))
		after := func(wait time.Duration, want ...ha.AlarmCode) {
			t.Helper()
			<-time.After(wait)
			if got := alarmCodes(l.status()); !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
		}
		testkit.Must(t, l.admin.PauseUntil(l.Context(), "with an end", time.Now().Add(90*time.Minute)))
		after(80 * time.Minute)
		after(20 * time.Minute)
		testkit.Must(t, l.admin.Pause(l.Context(), "forgotten"))
		after(59 * time.Minute)
		after(2*time.Minute, ha.AlarmLongPause)
		testkit.Must(t, l.admin.Resume(l.Context()))
		testkit.Must(t, l.admin.BeginDowntime(l.Context(), standby, "forgotten", time.Time{}))
		after(time.Second)
		after(25*time.Hour, ha.AlarmLongDowntime)
	})
}

// TestFirstStartRaisesOnlyInformation checks that the first start raises only informational alarms.
// This includes a slow copy, during which the data is incomplete.
func TestFirstStartRaisesOnlyInformation(t *testing.T) {
	inLab(t, func(l *lab) {
		l.members(3, func(c *ha.Config) {
			c.Engine = incompleteEngine{l.engines[c.Name], new(atomic.Bool)}
			l.engines[c.Name].set(func(ctx context.Context, call string) error {
				if call == "init" || call == "rejoin" || call == "start" {
					select {
					case <-time.After(4 * time.Second):
					case <-ctx.Done():
					}
				}
				return nil
			})
		})
		seen := map[ha.AlarmCode]bool{}
		l.eventually(time.Minute, "a healthy cluster", func() bool {
			s := l.status()
			for _, a := range s.ActiveAlarms() {
				// AlarmNotStreaming is allowed, because it is accurate for a standby that has
				// finished copying the data but has not received any WAL yet.
				if a.Code != ha.AlarmNoCluster && a.Code != ha.AlarmNotStreaming && a.Severity != ha.SeverityInfo && !seen[a.Code] {
					t.Errorf("the first start raised %+v, want only informational alarms", a)
				}
				seen[a.Code] = true
			}
			return len(s.Alarms()) == 0
		})
		if !seen[ha.AlarmStarting] || !seen[ha.AlarmRejoining] {
			t.Errorf("alarms during the first start = %v, want starting and rejoining among them", seen)
		}
	})
}

// incompleteEngine reports a missing file while the primary is being copied, as the PostgreSQL
// engine does.
type incompleteEngine struct {
	*engine
	copying *atomic.Bool
}

func (e incompleteEngine) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := e.engine.Observe(ctx)
	if o.Data == ha.DataNone && e.copying.Load() {
		o.Problem = "stat global/pg_control: no such file or directory"
	}
	return o, err
}

func (e incompleteEngine) Rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	e.copying.Store(true)
	defer e.copying.Store(false)
	return e.engine.Rejoin(ctx, spec)
}

// TestBlockedAlarmHasNoGapAfterPowerFailure checks that the blocked-writes alarm stays active when
// the primary restarts, although its new manager does not know when the outage began.
func TestBlockedAlarmHasNoGapAfterPowerFailure(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(2, withSettings(ha.Settings{}, ha.Durability{K: 1, Quorum: true}))
		l.noAlarms()
		l.crash(l.other(primary))
		l.crash(primary)
		l.pass(time.Minute)
		l.start(l.config(primary))
		for range 200 {
			l.pass(100 * time.Millisecond)
			l.blockedWithin(0, "")
		}
		l.blockedWithin(0, "0 of 1 required")
	})
}
