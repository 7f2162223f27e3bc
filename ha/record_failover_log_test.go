// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"testing"
	"time"
)

func TestRecentCountsAutomaticFailoversInTheWindow(t *testing.T) {
	const now, minute = int64(24 * time.Hour), int64(time.Minute)
	log := failoverLog{
		{Automatic: true, Wall: now - 60*minute}, // too old
		{Automatic: true, Wall: now - 5*minute},
		{Wall: now - 30*minute},                  // requested
		{Automatic: true, Wall: now + minute},    // from a clock that is slightly ahead
		{Automatic: true, Wall: now + 60*minute}, // from a wrong clock
	}
	if n, oldest := log.recent(now, time.Hour); n != 2 || oldest != now-5*minute {
		t.Errorf("recent() = %d, %d; want 2, %d", n, oldest, now-5*minute)
	}
}

func TestSurplusDropsAnEntryOfTheSameKind(t *testing.T) {
	auto, a, b := Failover{Automatic: true}, Failover{From: "a"}, Failover{From: "b"}
	for _, c := range []struct {
		name string
		log  failoverLog
		want int
	}{
		{"within the limit", failoverLog{auto, auto, a, b}, -1},
		{"the oldest automatic one", failoverLog{a, auto, auto, auto}, 1},
		{"a requested one that no cool-down needs", failoverLog{auto, a, b, b}, 2},
	} {
		if got := c.log.surplus(2, 1); got != c.want {
			t.Errorf("%s: surplus() = %d, want %d", c.name, got, c.want)
		}
	}
}
