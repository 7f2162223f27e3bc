// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
)

// history has the latest result of each long test, by the test's String.
type history map[string]result

type result struct {
	outcome outcome
	ran     time.Time
	passed  time.Time     // zero if it has never passed
	cost    time.Duration // its share of a run's time
}

const (
	historyHeading = "# The latest run of each long test, written by \"make shard\" or \"make check\": outcome, time, time of the last pass, cost, test.\n"
	minuteLayout   = "2006-01-02T15:04Z"
	never          = "never"
)

// readHistory returns an empty history if the file does not exist.
func readHistory(file string) (history, error) {
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	h := history{}
	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if len(words) != 6 {
			return nil, fmt.Errorf("%s:%d: the line has %d words, want 6", file, i+1, len(words))
		}
		ran, ranErr := parseMinute(words[1])
		lastPass, passErr := parseMinute(words[2])
		cost, costErr := time.ParseDuration(words[3])
		if err := errors.Join(ranErr, passErr, costErr); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
		h[words[4]+" "+words[5]] = result{outcome(words[0]), ran, lastPass, cost}
	}
	return h, nil
}

// write saves the results of the given tests, and so drops those of deleted ones.
func (h history) write(file string, tests []test) error {
	var b strings.Builder
	b.WriteString(historyHeading)
	for _, t := range tests {
		if r, known := h[t.String()]; known {
			fmt.Fprintln(&b, r.outcome, minute(r.ran), minute(r.passed), r.cost.Round(100*time.Millisecond), t)
		}
	}
	return os.WriteFile(file, []byte(b.String()), 0o644)
}

// add records a run. A test that did not finish keeps its entry, so its shard is chosen again.
func (h history) add(rep *report, now time.Time) {
	for t, o := range rep.outcomes {
		if o == unfinished {
			continue
		}
		r := h[t.String()]
		r.outcome, r.ran = o, now
		if o == passed {
			r.passed = now
		}
		if cost, measured := rep.costs[t]; measured {
			r.cost = max(cost, 100*time.Millisecond)
		}
		h[t.String()] = r
	}
}

func minute(t time.Time) string {
	if t.IsZero() {
		return never
	}
	return t.UTC().Format(minuteLayout)
}

func parseMinute(word string) (time.Time, error) {
	if word == never {
		return time.Time{}, nil
	}
	return time.Parse(minuteLayout, word)
}
