// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"cmp"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestCandidatesBesideCM compares elections with those of openGauss's cluster manager
// (cms_arbitrate_datanode_pms.cpp). In these cases, the timeline stands for the openGauss term. A
// standby with a final WAL position corresponds to one that CM has locked (disconnected from the
// primary).
func TestCandidatesBesideCM(t *testing.T) {
	newer := func(s *ha.MemberStatus) { s.Timeline, s.LSN = 5, 0x4000 }
	deaf := func(s *ha.MemberStatus) { s.Final = 0 }
	up := reign(func(r *ha.Reign) { r.Timeline = 5 })
	for _, c := range []struct {
		name   string
		cm     string // CM's choice, or "" for none yet
		chosen ha.MemberID
		hold   ha.Hold
		c      *ha.Cluster
	}{
		{name: "the term goes before the position", cm: "m3", chosen: "m3",
			c: records(3, up, of("m2", at(0x9000)), of("m3", newer))},
		{name: "then the position", cm: "m3", chosen: "m3", c: records(3, of("m2", at(0x4000)))},
		{name: "who still receives is not compared", cm: "m2", chosen: "m2",
			c: records(3, of("m3", func(s *ha.MemberStatus) { deaf(s); s.State = ha.StateStandby; s.LSN = 0x9000 }),
				rule("m1", 1, "m2"))},
		{name: "a cascade standby is none", cm: "m3", chosen: "m3",
			c: records(3, of("m2", func(s *ha.MemberStatus) { s.Tags.Cascade = true; s.LSN = 0x9000 }))},
		{name: "the former primary goes first among equals for CM, healthier servers for us", cm: "m1", chosen: "m2",
			c: records(3, back, reign(func(r *ha.Reign) { r.Lost = true }))},
		// Only one of four standbys must confirm a write, so the confirmation may have come from
		// either of the two members that did not report. CM only requires half of the members that
		// report.
		{name: "half of them is not enough", cm: "m2", hold: ha.HoldSeen,
			c: records(5, of("m4", deaf), of("m5", deaf), member("m4", dead), member("m5", dead), rule("m1", 1, "m2", "m3", "m4", "m5"))},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := ha.Elect(c.c, ha.Settings{}, nil, 10*time.Minute, ha.Request{}, cmp.Or(c.chosen, "m2"))
			if e.Hold != c.hold || e.Chosen != c.chosen && c.hold == ha.HoldNone {
				t.Errorf("CM takes %q; want %q, hold %v, got:\n%s", c.cm, c.chosen, c.hold, wordOf(e))
			}
		})
	}
}
