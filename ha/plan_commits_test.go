// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestPlansStateWhatHappensToCommits takes m2 away from each kind of cluster.
func TestPlansStateWhatHappensToCommits(t *testing.T) {
	pair := func(degrade time.Duration) func(*ha.Cluster) {
		return func(c *ha.Cluster) {
			c.Settings.Durability = ha.Durability{K: 1, Degrade: degrade}
			rule("m1", 1, "m2")(c)
		}
	}
	alone := func(c *ha.Cluster) {
		c.Rules = append(c.Rules, ha.SyncRule{Primary: "m1", Degraded: true})
		c.Member("m1").Status.Degraded, c.Member("m2").Status.Streaming = true, false
	}
	group := func(c *ha.Cluster) {
		c.Settings.Arbitration = ha.ArbitrationDCF
		for i := range c.Members {
			c.Members[i].Status.Group = ha.GroupStatus{Node: i + 1, Weight: 1, Total: 3, Voters: 3, Majority: true}
		}
	}
	site := func(c *ha.Cluster) { c.Settings.Durability.K, c.FollowingRev = 1, 8 }
	held := rehearsalFails("m2", ha.AlarmRejoinHeld)
	restart := ha.Order{Kind: ha.OrderRestart, Member: "m2", Force: true}
	reinit := ha.Order{Kind: ha.OrderReinit, Member: "m2"}
	downtime := ha.Order{Kind: ha.OrderDowntime, Member: "m2", Reason: "patch"}
	for name, c := range map[string]struct {
		records       *ha.Cluster
		order         ha.Order
		refused, risk string
	}{
		"restart in a pair":                  {records: led(2, pair(0)), order: restart, risk: "writes are blocked"},
		"restart in a pair that degrades":    {records: led(2, pair(time.Second)), order: restart, risk: "commits wait for up to 1s"},
		"restart in a degraded pair":         {records: led(2, pair(time.Second), alone), order: restart},
		"restart beside another standby":     {records: led(3, confirmedByBoth), order: restart},
		"restart beside a spare":             {records: led(3, pair(0), of("m3", tagged)), order: restart, risk: "for a few seconds"},
		"restart beside another restart":     {records: led(3, confirmedByBoth, bidden("m3", ha.MemberOrder{Kind: ha.OrderRestart})), order: restart, risk: "writes are blocked"},
		"restart in a group":                 {records: led(3, group), order: restart},
		"restart of a group's last follower": {records: led(3, group, member("m3", dead)), order: restart, risk: "the group has no majority"},
		"downtime in a pair":                 {records: led(2, pair(0)), order: downtime, refused: "writes would be blocked"},
		"downtime in a pair that degrades":   {records: led(2, pair(time.Second)), order: downtime, risk: "need no confirmation"},
		"downtime beside a spare":            {records: led(3, pair(0), of("m3", tagged)), order: downtime, risk: "no other member can take over"},
		"downtime at a standby site":         {records: led(2, site), order: downtime, risk: "if the main standby fails"},
		"reinit in a pair that degrades":     {records: led(2, pair(time.Second)), order: reinit, refused: "only copy"},
		"reinit of a held standby":           {records: led(2, pair(0), held), order: reinit, refused: "only copy"},
		"reinit of a disconnected standby":   {records: led(2, pair(time.Second), alone), order: reinit, refused: "only copy"},
		"reinit, held in a degraded pair":    {records: led(2, pair(time.Second), alone, held), order: reinit, risk: "m1 is degraded"},
		"reinit of a group's last follower":  {records: led(3, group, member("m3", dead)), order: reinit, refused: "the group has no majority"},
	} {
		p := ha.MakePlan("c", c.records, c.order, nil)
		matches := func(got, want string) bool { return strings.Contains(got, want) && (got == "") == (want == "") }
		if !matches(p.Refused, c.refused) || !matches(p.Risk, c.risk) {
			t.Errorf("%s: refusal %q and risk %q, want %q and %q", name, p.Refused, p.Risk, c.refused, c.risk)
		}
	}
}

func TestReinitAgreesWithTheAlarmsAboutTheOtherStandby(t *testing.T) {
	for name, change := range map[string]func(*ha.MemberStatus){
		"healthy":          func(*ha.MemberStatus) {},
		"lagging":          func(s *ha.MemberStatus) { s.Lags = true },
		"never promoted":   tagged,
		"receives nothing": func(s *ha.MemberStatus) { s.Dry = true },
		"disconnected":     func(s *ha.MemberStatus) { s.Streaming = false },
	} {
		c := led(3, confirmedByBoth, of("m3", change))
		p, alarms := ha.MakePlan("c", c, ha.Order{Kind: ha.OrderReinit, Member: "m2"}, nil), ha.StatusOf("c", c).Alarms()
		if (p.Refused == "") != (len(alarms) == 0) || (p.Refused != "" && !strings.Contains(p.Refused, "m3 is not connected")) {
			t.Errorf("m3 is %s: refusal %q with the alarms %q, want neither, or both with the state of m3", name, p.Refused, alarms)
		}
	}
}

func TestReinitOfTheHeldMemberOfADegradedPair(t *testing.T) {
	inLab(t, func(l *lab) {
		degrades := func(c *ha.Config) { c.Settings.Durability = ha.Durability{K: 1, Degrade: time.Second} }
		old := l.healthy(2, degrades)
		l.write(old, "a")
		l.pass(5 * time.Second)
		l.crash(old)
		primary := l.other(old)
		l.eventually(time.Minute, "a degraded successor", func() bool { s := l.status(); return s.Primary == primary && s.Degraded != nil })
		l.write(primary, "b")

		var requested atomic.Bool
		cfg := l.config(old)
		degrades(&cfg)
		l.engines[old].set(func(_ context.Context, call string) error {
			if call == "rejoin" && !requested.Load() {
				return ha.ErrDataAtRisk
			}
			return nil
		})
		l.start(cfg)
		l.eventually(time.Minute, "rejoin-held", func() bool { return l.raised(ha.AlarmRejoinHeld) })
		requested.Store(true)
		if answer, err := l.admin.Reinit(l.Context(), old, false); err != nil || answer.Code != ha.AnswerDone {
			l.Fatalf("Reinit = %+v, %v; want it done\n%s", answer, err, l.picture())
		}
		l.eventually(time.Minute, "no alarm", func() bool { return len(l.status().Alarms()) == 0 })
		l.has(old, "a", "b")
	})
}
