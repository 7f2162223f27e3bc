// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

func TestForecastCountsTheStoresVoters(t *testing.T) {
	for _, c := range []struct {
		name      string
		all, down string
		fence     []ha.MemberID // the members that would fence the other voter
		obstacle  string
		alarm     bool
	}{
		{name: "external store"},
		{name: "three voters", all: "m1,m2,m3"},
		{name: "a standby's voter is down", all: "m1,m2,m3", down: "m3", obstacle: "1 of its 3 voters", alarm: true},
		{name: "the witness is down", all: "m1,m2,w", down: "w", obstacle: "store node of w", alarm: true},
		{name: "the primary's voter is down", all: "m1,m2,m3", down: "m1"},
		{name: "the primary has no vote", all: "m2,m3,w", down: "w"},
		{name: "one of five is down", all: "m1,m2,m3,w1,w2", down: "w1"},
		{name: "one of four is down", all: "m1,m2,m3,w", down: "w", obstacle: "2 of its 4 voters", alarm: true},
		{name: "two voters", all: "m1,m2", obstacle: "add a member or a witness"},
		{name: "a recovery has dropped the witness", all: "m1,m2", down: "w", obstacle: "store node of w", alarm: true},
		{name: "two voters that fence", all: "m1,m2", fence: []ha.MemberID{"m1", "m2", "m3"}},
		{name: "the standby has not rejoined", all: "m1", fence: []ha.MemberID{"m1"}, obstacle: "not a voter yet", alarm: true},
	} {
		voters := of("m1", func(s *ha.MemberStatus) { s.StoreVoters = ha.StoreVoters{All: c.all, Down: c.down} })
		records := led(3, confirmedByBoth, voters)
		for _, name := range c.fence {
			records.Member(name).Status.StoreVoters.Fences = true
		}
		s := ha.StatusOf("c1", records)
		if f := s.Failover; (f.Successor == "") != (c.obstacle != "") || !strings.Contains(f.Obstacle, c.obstacle) {
			t.Errorf("%s: forecast = %+v, want the obstacle %q", c.name, f, c.obstacle)
		}
		if slices.Contains(alarmCodes(s), ha.AlarmNoCandidate) != c.alarm {
			t.Errorf("%s: alarms = %q, want no-failover-candidate: %t", c.name, s.Alarms(), c.alarm)
		}
	}
}

func TestReportedVotersReachTheForecast(t *testing.T) {
	inLab(t, func(l *lab) {
		primary, all := l.healthy(3), []ha.MemberID{"m1", "m2", "m3"}
		l.nodes[primary].SetStoreVoters(all, []ha.MemberID{l.other(primary)})
		l.eventually(time.Minute, "no-failover-candidate", func() bool { return l.raised(ha.AlarmNoCandidate) })
		l.nodes[primary].SetStoreVoters(all, nil)
		l.eventually(time.Minute, "a successor", func() bool { return l.status().Failover.Successor != "" })
	})
}

func TestMainStandbyPublishesTheVoters(t *testing.T) {
	in := idlePrimary()
	c, o := in.View.Cluster, &in.View.Obs
	c.FollowingRev, c.Following = 65, ha.Following{Source: ha.Source{Cluster: "far", Addresses: []string{"s1:5432"}}}
	c.Reign.Main, c.Reign.Promoted = true, false
	in.Self.CanSeek, in.Machine.State = true, ha.StateMainStandby
	o.Role, o.Writable = ha.RoleStandby, false
	in.View.StoreVoters = ha.StoreVoters{All: "m1,m2,w", Down: "w"}
	if got := ha.Decide(in).Machine.Publishing; got.State != ha.StateMainStandby || got.StoreVoters != in.View.StoreVoters {
		t.Errorf("the member is %s with the voters %+v, want a main standby with %+v", got.State, got.StoreVoters, in.View.StoreVoters)
	}
}

func TestForecastWithAFullStore(t *testing.T) {
	s := ha.WithWarnings(ha.StatusOf("c1", led(3, confirmedByBoth)), ha.Warnings{}.With(ha.AlarmStoreFull, "etcd is full"))
	if codes := alarmCodes(s); s.Failover.Successor != "" || !slices.Contains(codes, ha.AlarmStoreFull) || slices.Contains(codes, ha.AlarmNoCandidate) {
		t.Errorf("forecast = %+v with the alarms %q, want no successor, and store-full as the only alarm about that", s.Failover, s.Alarms())
	}
}

func TestForecastForTwoHostsFollowsTheirTurns(t *testing.T) {
	forecast := func(timeout time.Duration) ha.ClusterStatus {
		c := led(2, rule("m1", 1, "m2"))
		c.Settings = ha.Settings{Durability: ha.Durability{K: 1, Degrade: time.Second}, TTL: 15 * time.Second, Heartbeat: time.Second}
		for i := range c.Members {
			s := &c.Members[i].Status
			s.RecoveryTime, s.StoreVoters = 10*time.Millisecond, ha.StoreVoters{All: "m1,m2", Fences: true, FenceTimeout: timeout}
		}
		return ha.StatusOf("c1", c)
	}
	if o := forecast(15 * time.Second).ExpectedOutage; o.HostLostSeconds != 2.85 || o.HostHungSeconds != 24.6 {
		t.Errorf("outage = %+v, want 2.85 s after a power loss, and 24.6 s after a hang", o)
	}
	if s := forecast(5 * time.Minute); s.Failover.HostLostSeconds < s.ExpectedOutage.HostHungSeconds+300 {
		t.Errorf("the bound is %v s, want the %v s of a hang and the device's timeout", s.Failover.HostLostSeconds, s.ExpectedOutage.HostHungSeconds)
	}
}
