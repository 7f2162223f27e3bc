// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

var (
	clustersFlag = flag.String("clusters", "quorum,witness,asynchronous", "TestHealing: the kinds of clusters, which run side by side")
	eventsFlag   = flag.Int("events", 3, "TestHealing: number of events on each cluster")
)

// TestHealing plays ordinary events on stock clusters, where no operator helps. It checks time bounds, so it needs an
// idle machine.
func TestHealing(t *testing.T) {
	longtest.Timed(t)
	var names []string
	for i, name := range strings.Split(*clustersFlag, ",") {
		names = append(names, fmt.Sprint(name, "-", i+1)) // a kind may be listed twice
	}
	sideBySide(t, names, func(t *testing.T, name string) {
		heal(t, name[:strings.LastIndex(name, "-")], slices.Index(names, name))
	})
}

func heal(t *testing.T, name string, stream int) {
	i := slices.IndexFunc(kinds(), func(k kind) bool { return k.name == name })
	if i < 0 {
		t.Fatalf("-clusters %q: want quorum, witness or asynchronous", name)
	}
	r := newRun(t, name, stream)
	if r == nil {
		return
	}
	trials := drawTrials(r.rand, *eventsFlag)
	if *playFlag != "" {
		trials = namedTrials(t, *playFlag)
	}
	for _, trial := range trials {
		r.deck = append(r.deck, card{scenario: scenario{name: trial.String(), min: 2, max: 3, run: trial.play}})
	}
	r.ending = true
	r.create = func(t *testing.T, _ bool) *cluster { return newStockCluster(t, r, kinds()[i]) }
	r.playAll(t)
	t.Logf("RESULT %s, seed %d: %d events healed, %d missed %v", name, *seedFlag, r.results.passed, len(r.results.failed), r.results.failed)
	if outages := slices.Sorted(slices.Values(r.results.outages)); len(outages) > 0 {
		t.Logf("RESULT %s: median outage %.1f s, longest %.1f s", name, outages[len(outages)/2].Seconds(), slices.Max(outages).Seconds())
	}
}
