// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import (
	"testing"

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
