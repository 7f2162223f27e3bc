// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

func TestPromotionAwaitsOnlyStandbysThatCanConnect(t *testing.T) {
	for name, x := range map[string]struct {
		change func(*ha.MemberReport)
		awaits bool
	}{
		"streams":              {func(*ha.MemberReport) {}, false},
		"restarts":             {func(m *ha.MemberReport) { m.Status.Streaming = false }, true},
		"is still a cascade":   {func(m *ha.MemberReport) { m.Status.Role = ha.RoleCascade }, true},
		"has the old timeline": {func(m *ha.MemberReport) { m.Status.Timeline = 1 }, true},
		"is still electing":    {func(m *ha.MemberReport) { m.Status.State, m.Status.Streaming = ha.StateElecting, false }, true},
		"is lost":              {func(m *ha.MemberReport) { m.Alive, m.Status.Streaming = false, false }, false},
		"is being copied":      {func(m *ha.MemberReport) { m.Status.State, m.Status.Streaming = ha.StateRebuilding, false }, false},
	} {
		standby := ha.MemberReport{Name: "m2", Alive: true, Status: ha.MemberStatus{State: ha.StateStandby, Role: ha.RoleStandby, Streaming: true, Upstream: "m1", Timeline: 2}}
		x.change(&standby)
		st := ha.ClusterStatus{Primary: "m1", Writable: true, Members: []ha.MemberReport{{Name: "m1", Alive: true, Status: ha.MemberStatus{SyncK: 1, Timeline: 2}}, standby}}
		if got := awaitsStandbys(&st); got != x.awaits {
			t.Errorf("awaitsStandbys() with a standby that %s = %t, want %t", name, got, x.awaits)
		}
	}
}

func TestPromotionIsAwaitedUntilThePrimaryReports(t *testing.T) {
	status := func(writable, streaming bool) ha.ClusterStatus {
		return ha.ClusterStatus{Primary: "m1", Writable: writable, Members: []ha.MemberReport{
			{Name: "m1", Alive: true, Status: ha.MemberStatus{SyncK: 1}},
			{Name: "m2", Alive: true, Status: ha.MemberStatus{State: ha.StateStandby, Role: ha.RoleStandby, Streaming: streaming, Upstream: "m1"}},
		}}
	}
	silent, blocked, confirmed := status(false, false), status(true, false), status(true, true)
	for name, x := range map[string]struct {
		statuses []ha.ClusterStatus
		want     bool
	}{
		"the primary has not reported": {[]ha.ClusterStatus{silent}, false},
		"the standby restarts":         {[]ha.ClusterStatus{silent, blocked}, false},
		"the standby streams":          {[]ha.ClusterStatus{silent, blocked, confirmed}, true},
	} {
		statuses := make(chan ha.ClusterStatus, len(x.statuses))
		for _, st := range x.statuses {
			statuses <- st
		}
		close(statuses)
		if got := awaitCommits(statuses, make(chan time.Time)); got != x.want {
			t.Errorf("awaitCommits() when %s = %t, want %t", name, got, x.want)
		}
	}

	if !awaitCommits(nil, time.After(0)) {
		t.Error("awaitCommits() without a writable primary after the time to settle = false, want true")
	}
}
