// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walstall_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/walstall"
)

func TestOnlyAStalledStandbyGetsAWarning(t *testing.T) {
	type status = ha.MemberStatus
	for name, c := range map[string]struct {
		change func(second ha.LSN, up, s *status)
		want   int // samples with the warning, of 100
	}{
		"stalled":                    {func(ha.LSN, *status, *status) {}, 81},
		"stalled and reconnecting":   {func(n ha.LSN, _, s *status) { s.Streaming = n%2 == 0 }, 62},
		"repaired":                   {func(n ha.LSN, _, s *status) { s.LSN += n / 90 }, 71},
		"repaired under the warning": {func(n ha.LSN, _, s *status) { s.LSN, s.Streaming = s.LSN+n/90, n < 20 }, 71},
		"idle":                       {func(_ ha.LSN, up, s *status) { s.LSN = up.LSN }, 0},
		"first write after idling":   {func(n ha.LSN, up, s *status) { up.LSN = s.LSN + n/95 }, 0},
		"delayed or paused":          {func(n ha.LSN, _, s *status) { s.LSN, s.Applied = s.LSN+n, 1 }, 0},
		"slow":                       {func(n ha.LSN, _, s *status) { s.LSN += n / 15 }, 0},
		"long recovery":              {func(n ha.LSN, _, s *status) { s.Streaming = n == 0 || n > 90 }, 0},
		"stopped upstream":           {func(_ ha.LSN, up, _ *status) { up.Running = false }, 0},
		"below a delayed standby":    {func(_ ha.LSN, up, s *status) { up.Role, up.Applied = ha.RoleStandby, s.LSN }, 0},
		"stalled below a standby":    {func(_ ha.LSN, up, _ *status) { up.Role, up.Applied = ha.RoleStandby, up.LSN }, 81},
	} {
		var watch walstall.Watch
		got := 0
		for second := range ha.LSN(100) {
			up := status{Role: ha.RolePrimary, Running: true, Timeline: 1, LSN: 9000}
			s := status{Data: ha.DataPresent, Streaming: true, Upstream: "m1", Timeline: 1, LSN: 1000}
			c.change(second, &up, &s)
			if watch.Sample("m2", &ha.ClusterStatus{Members: []ha.MemberReport{{Name: "m1", Alive: true, Status: up}, {Name: "m2", Alive: true, Status: s}}}) != "" {
				got++
			}
		}
		if got != c.want {
			t.Errorf("%s: %d samples have the warning, want %d", name, got, c.want)
		}
	}
}
