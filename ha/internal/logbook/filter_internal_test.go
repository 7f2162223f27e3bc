// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package logbook

import (
	"testing"
	"time"
)

func TestRepeatedMessageIsSuppressed(t *testing.T) {
	var l limiter
	for _, c := range []struct {
		second    time.Duration
		text      string
		recovered bool
		want      bool
	}{
		{1, "timeout after 3s", false, true},
		{2, "timeout after 4s", false, false},
		{3, "disk full", false, true},
		{600, "timeout after 3s", false, false},
		{601, "timeout after 3s", false, true},
		{605, "timeout after 3s", true, false},
		{611, "timeout after 3s", false, true},
	} {
		if c.recovered {
			l.Recovered(c.second * time.Second)
		}
		if got := l.Allow(c.second*time.Second, c.text); got != c.want {
			t.Errorf("Allow(%d s, %q) = %v, want %v", c.second, c.text, got, c.want)
		}
	}
}

func TestOnlyLastingChangesAreReported(t *testing.T) {
	var c condition
	const holds, want = "+-+++-+---", "....b....e"
	for i := range holds {
		is, took := c.Step(time.Duration(i+1), holds[i] == '+', 2)
		if got := ".be"[is]; got != want[i] || (is == ended && took != 5) {
			t.Errorf("step %d = %c after %d, want %c, and a duration of 5 at the end", i, got, took, want[i])
		}
	}
}
