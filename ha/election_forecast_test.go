// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// confirmedByBoth lets either m2 or m3 confirm the commits of m1.
func confirmedByBoth(c *ha.Cluster) {
	c.Settings.Durability.K = 1
	rule("m1", 1, "m2", "m3")(c)
}

func rehearsalFails(name ha.MemberID, code ha.AlarmCode) func(*ha.Cluster) {
	return of(name, func(s *ha.MemberStatus) { s.Warnings = s.Warnings.With(code, "permission denied") })
}

func TestForecast(t *testing.T) {
	thrice := failedOver(randomWall, 3)
	promotable := func(s *ha.MemberStatus) { s.Tags.Cascade, s.Tags.Promotable = true, true }
	hangs := func(s *ha.MemberStatus) { s.Streaming, s.ProblemCode = false, cause.Unresponsive }
	damagedIndex := func(s *ha.MemberStatus) {
		s.Unfit, s.DataCheck = "damaged", ha.DataCheck{State: ha.DataCheckFailed, Unfit: "damaged", IndexesOnly: true}
	}
	replayPaused := func(s *ha.MemberStatus) { s.Unfit, s.UnfitFor = "replay is paused", 15*time.Second }
	bothMustConfirm := func(c *ha.Cluster) {
		c.Settings.Durability, c.Reign.Quorum = ha.Durability{K: 2, Quorum: true}, true
		rule("m1", 2, "m2", "m3")(c)
	}
	for _, c := range []struct {
		name      string
		records   *ha.Cluster
		successor ha.MemberID
		reason    ha.LossReason
		delay     float64
		alarm     ha.AlarmCode
	}{
		{name: "synchronous", records: led(3, confirmedByBoth), successor: "m2"},
		{name: "asynchronous", records: led(3, of("m2", at(0x4000))), successor: "m3", reason: "asynchronous"},
		{name: "unconfirmed commits", records: led(3, rule("m1", 0), confirmedByBoth), successor: "m2", reason: "unconfirmed-commits"},
		{name: "a newer report of an ineligible member", records: led(3, confirmedByBoth, of("m3", tagged), of("m3", at(0x6000))), successor: "m2"},
		{name: "a voter is down", records: led(3, confirmedByBoth, member("m3", dead)), alarm: ha.AlarmNoCandidate},
		{name: "a voter cannot detach", records: led(3, confirmedByBoth, rehearsalFails("m3", readiness.DetachBlocked)), alarm: ha.AlarmNoCandidate},
		{name: "one promotion would fail", records: led(3, confirmedByBoth, rehearsalFails("m2", readiness.PromotionBlocked)), successor: "m3"},
		{name: "the only promotion would fail", records: led(2, rehearsalFails("m2", readiness.PromotionBlocked)), alarm: ha.AlarmNoCandidate},
		{name: "an optional device fails", records: led(2, rehearsalFails("m2", readiness.FenceBlocked)), successor: "m2", reason: "asynchronous"},
		{name: "a required device fails", records: led(2, rehearsalFails("m2", readiness.FenceBlocked),
			setting(func(s *ha.Settings) { s.Fencing = ha.FenceDevice })), alarm: ha.AlarmNoCandidate},
		{name: "one member cannot reach a required device", records: led(3, confirmedByBoth, rehearsalFails("m2", readiness.FenceBlocked),
			setting(func(s *ha.Settings) { s.Fencing = ha.FenceDevice })), successor: "m3"},
		{name: "degraded", records: led(2, markedDegraded), alarm: ha.AlarmNoCandidate},
		{name: "default limit", records: led(3, confirmedByBoth, thrice), successor: "m2", delay: 4},
		{name: "far beyond the default limit", records: led(3, confirmedByBoth, failedOver(randomWall, 7)), successor: "m2", delay: 8},
		{name: "default limit, asynchronous", records: led(3, thrice), alarm: ha.AlarmFailoverLimit},
		{name: "explicit limit", records: led(3, confirmedByBoth, thrice, setting(func(s *ha.Settings) { s.FailoverLimit = 3 })), alarm: ha.AlarmFailoverLimit},
		{name: "expired failovers", records: led(3, failedOver(randomWall-int64(time.Hour), 3)), successor: "m2", reason: "asynchronous"},
		{name: "damaged index", records: led(3, confirmedByBoth, of("m2", damagedIndex)), successor: "m3"},
		{name: "last resort", records: led(3, confirmedByBoth, of("m2", damagedIndex), of("m3", damagedIndex)), successor: "m2"},
		{name: "paused replay", records: led(3, confirmedByBoth, of("m2", replayPaused)), successor: "m3"},
		{name: "paused replay on both", records: led(3, confirmedByBoth, of("m2", replayPaused), of("m3", replayPaused)), successor: "m2"},
		{name: "the last resort with the shorter delay", records: led(3, confirmedByBoth, of("m2", replayPaused), of("m3", damagedIndex)), successor: "m3"},
		{name: "last resort that is unfit too", records: led(2, of("m2", damagedIndex), of("m2", func(s *ha.MemberStatus) { s.Unfit = "paused" })), alarm: ha.AlarmNoCandidate},
		{name: "promotable cascade standby", records: led(2, of("m2", promotable)), successor: "m2", reason: "asynchronous"},
		{name: "cascade standby that sorts first", records: led(2, of("m2", promotable), func(c *ha.Cluster) {
			c.Members[1].Name = "m0"
			slices.Reverse(c.Members)
		}), successor: "m0", reason: "asynchronous"},
		{name: "k is 2", records: led(3, bothMustConfirm), successor: "m2"},
		{name: "k is 2, and a standby is down", records: led(3, bothMustConfirm, member("m3", dead)), successor: "m2"},
		{name: "k is 2, and a standby hangs", records: led(3, bothMustConfirm, of("m3", hangs)), alarm: ha.AlarmNoCandidate},
		{name: "single member", records: led(1)},
		{name: "paused", records: led(3, paused)},
		{name: "approval", records: led(3, setting(func(s *ha.Settings) { s.Approve = true }))},
		{name: "tags and downtime", records: led(3, of("m2", tagged), inDowntime("m3", 0))},
	} {
		before := slices.Clone(c.records.Members)
		s := ha.StatusAt("c1", c.records, time.Unix(0, randomWall))
		f, promotes := s.Failover, c.successor != ""
		if f.Successor != c.successor || f.LossReason != c.reason || f.DelaySeconds != c.delay {
			t.Errorf("%s: forecast = %+v, want the successor %q, the reason %q and a delay of %v s", c.name, f, c.successor, c.reason, c.delay)
		}
		resumes := promotes && c.records.Settings.Durability.K < 2
		if f.Lossless != (promotes && c.reason == "") || (f.Obstacle == "") != promotes || (f.HostLostSeconds > 0) != resumes {
			t.Errorf("%s: the forecast contradicts itself: %+v", c.name, f)
		}
		for _, code := range []ha.AlarmCode{ha.AlarmNoCandidate, ha.AlarmFailoverLimit} {
			if slices.Contains(alarmCodes(s), code) != (code == c.alarm) {
				t.Errorf("%s: alarms = %q, want %q as the only one about failover", c.name, s.Alarms(), c.alarm)
			}
		}
		if !reflect.DeepEqual(before, c.records.Members) {
			t.Errorf("%s: the forecast has modified the records", c.name)
		}
	}
}

func TestResumeResetsAReachedLimit(t *testing.T) {
	for n, allowed := range map[int]bool{2: false, 3: true} {
		if p := ha.MakePlan("c1", led(3, failedOver(randomWall, n)), ha.Order{Kind: ha.OrderResume}, nil); (p.Refused == "") != allowed {
			t.Errorf("resume after %d failovers: refusal %q, want allowed = %t", n, p.Refused, allowed)
		}
	}
}

func TestFailoverPlanJudgesAsTheElection(t *testing.T) {
	for _, c := range []struct {
		name          string
		records       *ha.Cluster
		to            ha.MemberID
		refused, risk string
	}{
		{name: "safe", records: records(3, confirmedByBoth), to: "m3"},
		{name: "behind another standby", records: records(3, confirmedByBoth, of("m3", at(0x4000))), to: "m3", refused: "m3: it lacks WAL"},
		{name: "beyond maxLag", records: records(3, of("m1", at(0x5000000))), refused: "too far behind"},
		{name: "a voter does not respond", records: records(3, confirmedByBoth, of("m3", starting)), to: "m2", risk: "m3: its server cannot report"},
		{name: "a standby is starting", records: records(3, of("m3", starting)), risk: "waits up to 1m0s for the server of m3"},
		{name: "fencing", records: records(3, setting(func(s *ha.Settings) { s.Fencing = ha.FenceStopped })), refused: "fencing level"},
		{name: "no standby remains", records: records(2, rule("m1", 1, "m2"), setting(func(s *ha.Settings) { s.Durability.K = 1 })), risk: "commits will wait"},
		{name: "busy primary", records: led(3, confirmedByBoth, of("m3", at(0x4000))), to: "m3", risk: "a switchover waits"},
		{name: "disconnected target", records: led(3, confirmedByBoth, of("m3", func(s *ha.MemberStatus) { s.LSN, s.Streaming = 0x4000, false })), to: "m3", refused: "m3: it lacks WAL"},
		{name: "failed rehearsal", records: led(3, confirmedByBoth, rehearsalFails("m3", readiness.PromotionBlocked)), to: "m3", risk: "permission denied"},
	} {
		matches := func(got, want string) bool { return strings.Contains(got, want) && (got == "") == (want == "") }
		p := ha.MakePlan("c1", c.records, ha.Order{Kind: ha.OrderFailover, To: c.to}, nil)
		if !matches(p.Refused, c.refused) || !matches(p.Risk, c.risk) {
			t.Errorf("%s: refusal %q and risk %q, want %q and %q", c.name, p.Refused, p.Risk, c.refused, c.risk)
		}
	}
}

func TestForecastWithACustomPolicy(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3, func(c *ha.Config) {
			c.Policy = func(a, b ha.Candidate) int { return strings.Compare(string(b.Member), string(a.Member)) }
		})
		l.pass(5 * time.Second)
		outside := l.status().Failover
		l.crash(old)
		next := l.newPrimary(old).Holder
		if len(outside.Candidates) != 2 || !slices.Contains(outside.Candidates, next) {
			t.Errorf("a reader's forecast = %+v, want both standbys as candidates", outside)
		}
	})
}

func TestForecastNamesTheLastResort(t *testing.T) {
	inLab(t, func(l *lab) {
		standby := l.other(l.healthy(2))
		l.closeInOrder(standby)
		cfg := l.config(standby)
		cfg.CheckData = func(ha.Observation) ha.DataCheck {
			return ha.DataCheck{State: ha.DataCheckFailed, Detail: "damaged", Unfit: "damaged", IndexesOnly: true}
		}
		l.start(cfg)
		l.pass(10 * time.Second)
		s := l.status()
		if got := s.ActiveAlarms(); len(got) != 1 || got[0].ProblemCode != cause.DamagedIndex || !s.Failover.LastResort {
			t.Errorf("alarms = %+v, forecast = %+v; want only the damaged index, and a last resort", got, s.Failover)
		}
	})
}

func TestWatchEndsTheFailoverLimitWithoutAChange(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3, func(c *ha.Config) { c.Settings.FailoverLimit, c.Settings.FailoverWindow = 1, 2*time.Minute })
		l.crash(old)
		l.newPrimary(old)
		statuses := l.admin.Watch(l.Context())
		l.pass(100 * time.Second)
		before := <-statuses
		if !slices.Contains(alarmCodes(before), ha.AlarmFailoverLimit) {
			t.Fatalf("alarms = %q, want failover-limit", before.Alarms())
		}
		if l.pass(45 * time.Second); len(statuses) == 0 {
			t.Fatal("Watch sent no status after the window had passed")
		}
		if s := <-statuses; s.Revision != before.Revision || slices.Contains(alarmCodes(s), ha.AlarmFailoverLimit) {
			t.Errorf("alarms at revision %d = %q, want no failover-limit at revision %d", s.Revision, s.Alarms(), before.Revision)
		}
	})
}
