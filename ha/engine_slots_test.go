// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"fmt"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestSlotSpec(t *testing.T) {
	cascade := of("m3", func(s *ha.MemberStatus) { s.Tags.Cascade, s.Parent, s.Upstream = true, "m2", "m2" })
	down := member("m3", func(m *ha.Member) { m.SessionRev = 0 })
	const unknown = "unknown"
	for _, c := range []struct {
		name    string
		records *ha.Cluster
		self    ha.MemberID
		state   ha.State
		want    string // the expected Keep and Successors fields, as text
	}{
		{"primary", led(3), "m1", ha.StatePrimary, "[m2 m3] [m2 m3]"},
		{"primary of a member that is down", led(3, down), "m1", ha.StatePrimary, "[m2 m3] [m2 m3]"},
		{"primary of a member that is never promoted", led(3, of("m3", func(s *ha.MemberStatus) { s.Tags.NeverPromote = true })), "m1", ha.StatePrimary, "[m2 m3] [m2]"},
		{"primary of a cascade standby", led(3, cascade), "m1", ha.StatePrimary, "[m2] [m2]"},
		{"parent of a cascade standby that is down", led(3, cascade, down), "m2", ha.StateStandby, "[m3] []"},
		{"former primary", led(3, down, of("m3", func(s *ha.MemberStatus) { s.Upstream = "m2" })), "m2", ha.StateStandby, "[] []"},
		{"store not read", nil, "m1", ha.StatePrimary, unknown},
		{"empty store", &ha.Cluster{}, "m1", ha.StatePrimary, unknown},
		{"no primary", led(3, noGrant), "m2", ha.StateStandby, unknown},
		{"promotion under way", led(3, reign(func(r *ha.Reign) { r.Promoted = false })), "m2", ha.StateStandby, unknown},
		{"deposed primary", led(3), "m2", ha.StatePrimary, unknown},
		{"shadow mode", led(3), "m2", ha.StateShadow, unknown},
	} {
		got := unknown
		if spec, ok := ha.SlotSpecOf(c.records, c.self, c.state); ok {
			got = fmt.Sprint(spec.Keep, spec.Successors)
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
