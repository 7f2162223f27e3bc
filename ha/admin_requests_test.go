// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestPauseExpires checks that the nodes end a pause when it expires, and that the status shows the
// expiry time.
func TestPauseExpires(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3)
		end := time.Now().Add(time.Minute)
		if err := l.admin.PauseUntil(l.Context(), "new switch", end); err != nil {
			l.Fatal(err)
		}
		l.pass(time.Second)
		if s := l.status(); s.Pause == nil || s.Pause.Until != end.UnixNano() || s.Pause.Reason != "new switch" {
			l.Errorf("pause = %+v, want its reason and the end %v", s.Pause, end)
		}
		if s := l.nodes[old].Status(); !s.Paused || !s.PausedUntil.Equal(end) {
			l.Errorf("status = %+v, want a pause until %v", s, end)
		}
		l.crash(old) // so that a standby has to end the pause
		l.pass(50 * time.Second)
		if s := l.status(); s.Pause == nil || s.Term != 1 {
			l.Fatalf("%+v in term %v", s.Pause, s.Term)
		}
		if took := l.eventually(time.Minute, "the next primary", func() bool { return l.status().Writable }); took < 8*time.Second {
			l.Errorf("a primary %v before the end of the pause", took)
		}
		if s := l.status(); s.Pause != nil || s.Term != 2 {
			l.Errorf("%+v in term %v", s.Pause, s.Term)
		}
	})
}

func TestRequestsWithInvalidTimesAreRefused(t *testing.T) {
	inLab(t, func(l *lab) {
		standby := l.other(l.healthy(2))
		for want, err := range map[string]error{
			"has already passed":       l.admin.PauseUntil(l.Context(), "x", time.Now()),
			"more than a year ahead":   l.admin.PauseUntil(l.Context(), "x", time.Now().Add(10000*time.Hour)),
			"1999-01-01T00:00:00Z has": l.admin.BeginDowntime(l.Context(), standby, "x", time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC)),
		} {
			if !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), want) {
				l.Errorf("%v; want %q", err, want)
			}
		}
		if _, err := l.admin.ScheduleSwitchover(l.Context(), "", time.Now().Add(-time.Second)); !errors.Is(err, ha.ErrRefused) {
			l.Errorf("scheduled in the past: %v", err)
		}
		if s := l.status(); s.Pause != nil || s.Scheduled != nil {
			l.Errorf("status = %+v, want no pause and no schedule", s)
		}
	})
}

// TestSwitchoverAtATime checks that a scheduled switchover is saved in the store, does not block
// other operations, and eventually reports its result.
func TestSwitchoverAtATime(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3)
		to := l.other(old)
		when := time.Now().Add(time.Hour)
		a, err := l.admin.ScheduleSwitchover(l.Context(), to, when)
		if err != nil || a.Code != ha.AnswerScheduled {
			l.Fatalf("answer = %+v, %v; want scheduled", a, err)
		}
		if s := l.status(); s.Scheduled == nil || s.Scheduled.To != to || s.Request != nil {
			l.Errorf("schedule = %+v, want one to %s and no request in progress", s.Scheduled, to)
		}
		if _, err := l.admin.ScheduleSwitchover(l.Context(), "", when); !errors.Is(err, ha.ErrRefused) {
			l.Errorf("scheduled twice: %v; want ErrRefused", err)
		}
		third := l.other(old, to)
		if _, err := l.admin.Switchover(l.Context(), third); err != nil {
			l.Errorf("another order has to wait: %v", err)
		}
		l.settled(3)
		answer, err := l.admin.AwaitAnswer(l.Context(), a.ID)
		if late := time.Since(when); err != nil || answer.Code != ha.AnswerDone || answer.Primary != to || late < 0 || late > 2*time.Second {
			l.Errorf("%+v, %v, %v after its time", answer, err, late)
		}
		if now := l.settled(3); now != to || l.status().Scheduled != nil {
			l.Errorf("primary is %s", now)
		}
	})
}

func TestCancelledSwitchover(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3)
		a, err := l.admin.ScheduleSwitchover(l.Context(), "", time.Now().Add(time.Minute))
		if err != nil {
			l.Fatal(err)
		}
		if err := l.admin.Cancel(l.Context()); err != nil {
			l.Fatal(err)
		}
		answer, err := l.admin.AwaitAnswer(l.Context(), a.ID)
		if !errors.Is(err, ha.ErrRefused) || answer.Code != ha.AnswerCancelled || answer.Why != "cancelled by test" {
			l.Errorf("answer = %+v, %v; want a cancellation by test", answer, err)
		}
		l.pass(2 * time.Minute)
		if now := l.settled(3); now != old {
			l.Errorf("primary is %s", now)
		}
		if err := l.admin.Cancel(l.Context()); !errors.Is(err, ha.ErrRefused) {
			l.Errorf("cancelled twice: %v; want ErrRefused", err)
		}
	})
}

// TestFailoverBeforeScheduledSwitchover schedules a switchover to the best standby, and replaces the
// primary before the switchover is due.
func TestFailoverBeforeScheduledSwitchover(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3)
		a, err := l.admin.ScheduleSwitchover(l.Context(), "", time.Now().Add(time.Hour))
		if err != nil {
			l.Fatal(err)
		}
		l.crash(old)
		answer, err := l.admin.AwaitAnswer(l.Context(), a.ID)
		if !errors.Is(err, ha.ErrRefused) || answer.Why != "void: "+string(old)+" is no longer the primary" {
			l.Errorf("answer = %+v, %v; want a refusal because %s is no longer the primary", answer, err, old)
		}
	})
}

// TestDowntime checks that a member in downtime is left alone, and that it is back in service
// afterwards.
func TestDowntime(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3, func(c *ha.Config) { c.Settings.Durability.K = 1 })
		down := l.other(primary)
		if err := l.admin.BeginDowntime(l.Context(), down, "new disks", time.Now().Add(2*time.Minute)); err != nil {
			l.Fatal(err)
		}
		l.pass(5 * time.Second)
		l.servers.Server(down).Kill()
		l.pass(30 * time.Second)
		s := l.status()
		if len(s.Rules) != 1 || len(s.Rules[0].Members) != 1 || s.Rules[0].Members[0] == down {
			l.Errorf("it counts for writes: %+v", s.Rules)
		}
		local := l.nodes[down].Status()
		if local.Running || !local.Downtime {
			l.Errorf("status = %+v, want a downtime and a stopped server", local)
		}
		if a := s.Alarms(); len(a) != 0 {
			l.Errorf("alarms = %q, want none", a)
		}
		var m ha.MemberReport
		for _, x := range s.Members {
			if x.Name == down {
				m = x
			}
		}
		if m.Downtime == nil || m.Downtime.By != "test" || m.Downtime.Reason != "new disks" {
			l.Errorf("downtime = %+v, want its author and reason", m.Downtime)
		}
		if _, err := l.admin.Switchover(l.Context(), down); !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), "in downtime") {
			l.Errorf("switchover to it: %v; want ErrRefused and the text \"in downtime\"", err)
		}
		l.pass(2 * time.Minute)
		l.settled(3) // the downtime expired, and the server was started
		if err := l.admin.EndDowntime(l.Context(), down); !errors.Is(err, ha.ErrRefused) {
			l.Errorf("ended twice: %v; want ErrRefused", err)
		}
	})
}

// TestFailoverPausesAtItsLimit checks that automatic failover pauses once the failover limit is reached. Operator
// requests must still work, and resuming must reset the failover count.
func TestFailoverPausesAtItsLimit(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3, func(c *ha.Config) { c.Settings.FailoverLimit = 1 })
		fail := func(name ha.MemberID) {
			l.crash(name)
			l.pass(7 * time.Second) // until its lease has expired
			l.start(l.config(name))
		}
		fail(primary)
		second := l.settled(3)
		if second == primary || len(l.status().Failovers) != 1 {
			l.Fatalf("primary = %s after the failovers %+v, want a new one after one failover", second, l.status().Failovers)
		}
		f := l.status().Failovers[0]
		if f.From != primary || f.To != second || f.Failure != ha.FailureNode || !f.Automatic || f.Term != 2 {
			l.Errorf("failover = %+v, want an automatic one from %s to %s in term 2", f, primary, second)
		}
		l.crash(second)
		l.eventually(time.Minute, "automation to pause itself", func() bool { return l.status().Pause != nil })
		s := l.status()
		if !s.Pause.Automatic || !strings.HasPrefix(s.Pause.Reason, "1 automatic failovers within 1h0m0s: term 2 ") {
			l.Errorf("pause = %+v, want an automatic one that lists the failover", s.Pause)
		}
		if a := strings.Join(s.Alarms(), "\n"); !strings.Contains(a, "automatic failover has paused itself") || !strings.Contains(a, "there is no primary") {
			l.Errorf("alarms = %s, want the automatic pause and the missing primary", a)
		}
		l.pass(20 * time.Second)
		if s := l.status(); s.Primary != "" {
			l.Fatalf("%s is primary during the pause", s.Primary)
		}
		third := l.other(second, primary)
		if a, err := l.admin.Failover(l.Context(), third); err != nil || a.Primary != third {
			l.Fatalf("failover = %+v, %v; want the primary %s\n%s", a, err, third, l.picture())
		}
		if err := l.admin.Resume(l.Context()); err != nil {
			l.Fatal(err)
		}
		if s := l.status(); len(s.Failovers) != 0 || s.Pause != nil {
			l.Errorf("failovers = %+v and pause = %+v, want neither", s.Failovers, s.Pause)
		}
		l.start(l.config(second))
		l.settled(3)
		l.crash(third)
		l.eventually(time.Minute, "a failover after the resume", func() bool { return l.status().Writable && l.status().Primary != third })
	})
}

// TestFlappingPauseExpires checks that a cluster paused by the failover limit elects a primary once
// the failover window has passed.
func TestFlappingPauseExpires(t *testing.T) {
	inLab(t, func(l *lab) {
		first := l.healthy(3, func(c *ha.Config) { c.Settings.FailoverLimit, c.Settings.FailoverWindow = 1, 2*time.Minute })
		l.crash(first)
		l.eventually(time.Minute, "a failover", func() bool { return l.status().Term == 2 && l.status().Writable })
		begin := time.Unix(0, l.status().Failovers[0].Wall)
		second := l.status().Primary
		l.crash(second)
		l.eventually(time.Minute, "a pause", func() bool { return l.status().Pause != nil })
		l.eventually(3*time.Minute, "the next failover", func() bool { return l.status().Term == 3 && l.status().Writable })
		if since := time.Since(begin); since < 2*time.Minute || since > 2*time.Minute+10*time.Second {
			l.Errorf("the second failover came %v after the first", since)
		}
	})
}

// TestCrashingServerCoolsDown checks that a server that keeps crashing as primary is not elected
// again, even though it has the most WAL. The member's record must give the reason.
func TestCrashingServerCoolsDown(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3, func(c *ha.Config) { c.Settings.RestartLimit, c.Settings.FailoverLimit = time.Second, -1 })
		broken := l.engines[primary]
		for range 2 {
			if now := l.status().Primary; now != primary {
				if _, err := l.admin.Switchover(l.Context(), primary); err != nil {
					l.Fatal(err)
				}
				l.settled(3)
			}
			before := l.status().Term
			broken.refuse("start", l.servers.Server(primary))
			l.eventually(time.Minute, "a failover", func() bool { s := l.status(); return s.Term > before && s.Writable })
			broken.set(nil)
			l.settled(3)
		}
		s := l.status()
		crashes := 0
		for _, f := range s.Failovers {
			if f.From == primary && f.Failure == ha.FailureCrash {
				crashes++
			}
		}
		if crashes != 2 || s.Primary == primary {
			l.Fatalf("primary = %s after the failovers %+v, want another member after two crashes", s.Primary, s.Failovers)
		}
		l.crash(s.Primary)
		heir := l.other(s.Primary, primary)
		l.eventually(time.Minute, "the member that does not cool down", func() bool { return l.status().Writable && l.status().Primary == heir })
	})
}

func TestApproval(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3, func(c *ha.Config) { c.Settings.Approve = true })
		if err := l.admin.Approve(l.Context()); !errors.Is(err, ha.ErrRefused) {
			l.Errorf("approved in advance: %v; want ErrRefused", err)
		}
		if _, err := l.admin.Switchover(l.Context(), l.other(old)); err != nil {
			l.Errorf("a switchover needs no approval: %v", err)
		}
		second := l.settled(3)
		l.crash(second)
		l.eventually(time.Minute, "the question", func() bool { return l.status().NeedsApproval })
		l.pass(30 * time.Second)
		s := l.status()
		if s.Primary != "" || s.Term != 2 {
			l.Fatalf("%s is primary in term %v", s.Primary, s.Term)
		}
		if a := s.Alarms(); len(a) == 0 || a[0] != "writes are blocked: the failover from "+string(second)+" waits for approval" {
			l.Errorf("alarms = %q, want the wait for approval first", a)
		}
		plan, err := l.admin.Plan(l.Context(), ha.Order{Kind: ha.OrderApprove})
		if err != nil || plan.Refused != "" || plan.Target == "" || len(plan.Verdicts) != 3 || plan.Risk == "" {
			l.Errorf("plan = %+v, %v; want a target, three verdicts and a risk", plan, err)
		}
		if _, err := l.admin.Apply(l.Context(), plan); err != nil {
			l.Fatal(err)
		}
		l.eventually(10*time.Second, "the failover", func() bool { return l.status().Writable })
		if s := l.status(); s.Primary != plan.Target || s.Term != 3 || s.Reign.Actor != "test" || s.NeedsApproval {
			l.Errorf("%s in term %v by %q, planned was %s", s.Primary, s.Term, s.Reign.Actor, plan.Target)
		}
	})
}

func TestRemove(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		gone := l.other(primary)
		if err := l.admin.Remove(l.Context(), gone, true); !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), "its manager is running") {
			l.Errorf("removed alive: %v; want ErrRefused and the text \"its manager is running\"", err)
		}
		l.crash(gone)
		l.pass(7 * time.Second)
		if a := l.status().Alarms(); len(a) != 1 || !strings.Contains(a[0], "its manager is not running") {
			l.Errorf("alarms = %q, want only the stopped manager", a)
		}
		if err := l.admin.Remove(l.Context(), gone, false); err != nil {
			l.Fatal(err)
		}
		if s := l.status(); len(s.Members) != 2 || len(s.Alarms()) != 0 {
			l.Errorf("%d members, alarms %q; want len(s.Members) = 2 and len(s.Alarms()) = 0", len(s.Members), s.Alarms())
		}
		if err := l.admin.Remove(l.Context(), gone, false); !errors.Is(err, ha.ErrRefused) {
			l.Errorf("removed twice: %v; want ErrRefused", err)
		}
		l.start(l.config(gone)) // the removed member starts again
		l.settled(3)
	})
}
