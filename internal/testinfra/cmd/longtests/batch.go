// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

// batchDuration is long enough to outweigh the set-up of a test program, and short enough for the
// number of batches to follow the load.
const batchDuration = 45 * time.Second

// soakTests inject random faults for a fixed time. Each run has every second one.
func soakTests() []string {
	return []string{
		"test/drill TestDrill", "test/torture TestTorture",
		"test/torture TestTortureOnEmbeddedStore", "test/hosts TestTransfers",
	}
}

func hasTurn(t test, seed uint64) bool {
	i := slices.Index(soakTests(), t.String())
	return i < 0 || uint64(i)%2 == seed%2
}

// kind says how a suite shares the machine.
type kind int

const (
	ordinary  kind = iota
	computing      // never waits, and so gets one worker from the start, beside the suites that do
	timed          // checks time bounds, and so runs first and alone
)

func (s *suite) kind() kind {
	switch s.dir {
	case "ha/hatest", "internal/testinfra/mutation", "internal/testinfra/cmd/haexplore":
		return computing
	case "test/healing":
		return timed
	}
	return ordinary
}

// batch is the tests that one process runs.
type batch struct {
	*suite
	tests    []test
	expected time.Duration
	newer    bool // runs with PostgreSQL from PGBIN
	isRetry  bool
}

// with returns a batch like b with other tests.
func (b batch) with(tests ...test) batch {
	b.tests = tests
	return b
}

// batches groups the tests by package, and sorts the groups by their longest test.
func batches(tests []test, known durations) (all []batch) {
	open := map[*suite]int{}
	longestFirst := func(a, b test) int { return cmp.Compare(known.of(b), known.of(a)) }
	for _, t := range slices.SortedStableFunc(slices.Values(tests), longestFirst) {
		i, ok := open[t.suite]
		if !ok || all[i].expected+known.of(t) > batchDuration {
			i, open[t.suite] = len(all), len(all)
			all = append(all, batch{suite: t.suite})
		}
		all[i].tests = append(all[i].tests, t)
		all[i].expected += known.of(t)
	}
	return all
}

// shuffleShort shuffles the batches that follow the long tests. If a machine is too slow for all of
// them, each run then leaves out other ones.
func shuffleShort(all []batch, seed uint64) []batch {
	if first := slices.IndexFunc(all, func(b batch) bool { return b.expected <= batchDuration }); first >= 0 {
		short := all[first:]
		rand.New(rand.NewPCG(seed, 0)).Shuffle(len(short), func(i, j int) { short[i], short[j] = short[j], short[i] })
	}
	return all
}
