// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package failovers_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/internal/failovers"
)

func TestRecentCountsAutomaticFailoversInTheWindow(t *testing.T) {
	const now, minute = int64(24 * time.Hour), int64(time.Minute)
	log := failovers.Log{
		{Automatic: true, Wall: now - 60*minute}, // too old
		{Automatic: true, Wall: now - 5*minute},
		{Wall: now - 30*minute},                  // requested
		{Automatic: true, Wall: now + minute},    // from a clock that is slightly ahead
		{Automatic: true, Wall: now + 60*minute}, // from a wrong clock
	}
	if n, oldest := log.Recent(now, time.Hour); n != 2 || oldest != now-5*minute {
		t.Errorf("Recent() = %d, %d; want 2, %d", n, oldest, now-5*minute)
	}
}

func TestSurplusDropsAnEntryOfTheSameKind(t *testing.T) {
	auto, a, b := failovers.Entry{Automatic: true}, failovers.Entry{From: "a"}, failovers.Entry{From: "b"}
	for _, c := range []struct {
		name string
		log  failovers.Log
		want int
	}{
		{"within the limit", failovers.Log{auto, auto, a, b}, -1},
		{"the oldest automatic one", failovers.Log{a, auto, auto, auto}, 1},
		{"a requested one that no cool-down needs", failovers.Log{auto, a, b, b}, 2},
	} {
		if got := c.log.Surplus(2, 1); got != c.want {
			t.Errorf("%s: Surplus() = %d, want %d", c.name, got, c.want)
		}
	}
}
