// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestShardsTakeTurns(t *testing.T) {
	var tests []test
	for i := range 200 {
		tests = append(tests, test{suite: &suite{dir: "a"}, name: fmt.Sprint("Test", i)})
	}
	file, now := filepath.Join(t.TempDir(), "shards.txt"), time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	runs := map[string]int{}
	for range 3 { // the tests take longer than assumed, so the boundaries move
		h, err := readHistory(file)
		testkit.Must(t, err)
		s, err := chooseShard(tests, h, "next")
		testkit.Must(t, err)
		rep := &report{outcomes: map[test]outcome{}, costs: map[test]time.Duration{}}
		for _, each := range s.tests {
			rep.outcomes[each], rep.costs[each] = passed, 12*time.Second
			runs[each.name]++
		}
		if slices.Contains(s.tests, tests[0]) {
			rep.outcomes[tests[0]] = failed
		}
		now = now.Add(time.Hour)
		h.add(rep, now)
		testkit.Must(t, h.write(file, tests))
		if again, err := readHistory(file); err != nil || !maps.Equal(again, h) {
			t.Fatalf("the history after writing and reading = %v, %v; want %v", again, err, h)
		}
	}
	if len(runs) != len(tests) {
		t.Errorf("%d tests have run in three turns, want all %d although the first fails", len(runs), len(tests))
	}
	h, err := readHistory(file)
	testkit.Must(t, err)
	for i, s := range shards(tests, h) {
		if hasPassed := !s.passed.IsZero(); hasPassed != (i > 0) || s.cost > shardLength {
			t.Errorf("shard %d takes %v and passed at %v, want at most %v, and only the first without a pass", i+1, s.cost, s.passed, shardLength)
		}
	}
}

func TestDamagedHistoryNamesItsLine(t *testing.T) {
	file := filepath.Join(t.TempDir(), "shards.txt")
	testkit.Must(t, os.WriteFile(file, []byte(historyHeading+"<<<<<<< HEAD\n"), 0o644))
	if _, err := readHistory(file); err == nil || !strings.Contains(err.Error(), "shards.txt:2") {
		t.Errorf("readHistory of a merge conflict = %v, want an error about line 2", err)
	}
}
