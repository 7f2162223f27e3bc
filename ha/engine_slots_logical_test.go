// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"strings"
	"testing"
	"time"
)

func TestLogicalSlotsAtRisk(t *testing.T) {
	c := &Cluster{Members: []Member{
		{Name: "m1", Status: MemberStatus{LogicalSlots: "audit cdc"}},
		{Name: "m2", Status: MemberStatus{Streaming: true}},
		{Name: "m3", Status: MemberStatus{Streaming: true, LogicalSlots: "cdc"}},
		{Name: "m4"},
	}}
	for i := range c.Members {
		c.Members[i].SessionRev, c.Members[i].Known = 1, true
	}
	uncopied, start := uncopiedSlots(c, "m1", []MemberID{"m2", "m3", "m4"}), time.Unix(1, 0)
	early, since := slotsAtRisk(uncopied, nil, start)
	late, since := slotsAtRisk(uncopied, since, start.Add(slotCopyGrace))
	if early != "" || !strings.HasSuffix(late, ": audit (missing on m2, m3); cdc (missing on m2)") {
		t.Errorf("the alarm is %q at first, and %q later", early, late)
	}
	if text, since := slotsAtRisk(nil, since, start.Add(time.Hour)); text != "" || len(since) > 0 {
		t.Errorf("after the slots were copied: %q, %v", text, since)
	}
	without, with := c.Member("m2").candidate(c), c.Member("m3").candidate(c)
	if DefaultPolicy(with, without) >= 0 {
		t.Error("the standby with the slot is not preferred")
	}
	if without.LSN++; DefaultPolicy(with, without) <= 0 {
		t.Errorf("DefaultPolicy prefers the member with a slot, want the one with more WAL")
	}
}
