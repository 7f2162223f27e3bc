// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestExplore tries each possible deviation, one at a time, at the first events of each scenario.
// The command haexplore covers more events and also tries pairs of deviations.
func TestExplore(t *testing.T) {
	window := longtest.Size(1, 10)
	if raceEnabled {
		window = min(window, 3)
	}
	runs, states := 0, 0
	for _, x := range hatest.Explorations(window, false) {
		found := x.Run(2)
		if found.Broken != "" {
			t.Fatalf("the exploration broke a rule: %s", found.Broken)
		}
		if found.Runs != 1+window*(len(x.Faults)+len(x.Delays)) || found.States < 10 {
			t.Errorf("%s, %v: %d runs and %d states, want one run for each deviation and at least 10 states", x.Mode, x.Begin, found.Runs, found.States)
		}
		runs, states = runs+found.Runs, states+found.States
	}
	t.Logf("%d runs, %d states", runs, states)
}

// TestExploreReportsTheViolation uses an invalid command to violate a rule.
func TestExploreReportsTheViolation(t *testing.T) {
	x := hatest.Exploration{Mode: "quorum", Begin: []string{"crash primary"}, Window: 2, Faults: []string{"explode"}}
	found := x.Run(1)
	for _, want := range []string{"quorum mode, crash primary", "at event 0: explode", hatest.StoryHeader, "machine crashes", "no such command"} {
		if !strings.Contains(found.Broken, want) {
			t.Errorf("the trace lacks %q:\n%s", want, found.Broken)
		}
	}
}
