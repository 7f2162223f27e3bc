// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"text/tabwriter"
	"time"
)

const (
	shardLength = 15 * time.Minute
	// unknownCost is assumed for a test that has not been measured.
	unknownCost = 10 * time.Second
)

// shard is a run of consecutive long tests. The history is kept by test, so it stays valid when the boundaries move.
type shard struct {
	tests []test
	cost  time.Duration
	// ran and passed are the times of the test that has waited longest. Skipped tests do not count for passed.
	ran, passed     time.Time
	failed, skipped int
}

// shards divides the tests.
func shards(tests []test, h history) (all []shard) {
	for _, t := range tests {
		r := h[t.String()]
		cost := cmp.Or(r.cost, unknownCost)
		if len(all) == 0 || all[len(all)-1].cost+cost > shardLength {
			all = append(all, shard{})
		}
		all[len(all)-1].add(t, r, cost)
	}
	return all
}

func (s *shard) add(t test, r result, cost time.Duration) {
	if len(s.tests) == 0 || r.ran.Before(s.ran) {
		s.ran = r.ran
	}
	switch {
	case r.outcome == skipped:
		s.skipped++
	case len(s.tests) == s.skipped, r.passed.Before(s.passed):
		s.passed = r.passed
	}
	if r.outcome == failed {
		s.failed++
	}
	s.tests = append(s.tests, t)
	s.cost += cost
}

// chooseShard returns the shard with a number, or for "next" a shard of the tests that have waited longest for a run. Neither a
// failing test nor a boundary that has moved therefore keeps the others from their turn.
func chooseShard(tests []test, h history, which string) (shard, error) {
	if which == "next" && len(tests) > 0 {
		oldestFirst := slices.SortedStableFunc(slices.Values(tests), func(a, b test) int { return h[a.String()].ran.Compare(h[b.String()].ran) })
		return shards(oldestFirst, h)[0], nil
	}
	all := shards(tests, h)
	n, err := strconv.Atoi(which)
	if err != nil || n < 1 || n > len(all) {
		return shard{}, fmt.Errorf("-shard is %q, want next, list, or a number from 1 to %d", which, len(all))
	}
	return all[n-1], nil
}

func printShards(out io.Writer, all []shard) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "SHARD\tTESTS\tMINUTES\tLAST RUN\tLAST PASSED\tFAILED\tSKIPPED\tPACKAGES")
	for i, s := range all {
		fmt.Fprintf(w, "%d\t%d\t%.0f\t%s\t%s\t%d\t%d\t%s to %s\n",
			i+1, len(s.tests), s.cost.Minutes(), minute(s.ran), minute(s.passed), s.failed, s.skipped, s.tests[0].dir, s.tests[len(s.tests)-1].dir)
	}
	return w.Flush()
}
