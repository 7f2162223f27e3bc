// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import "regexp"

// batchSize is large enough to outweigh the set-up of a test program, and small enough to keep all
// workers busy until the end.
const batchSize = 8

// batch is the tests that one process runs.
type batch struct {
	*suite
	tests []test
	newer bool // runs with PostgreSQL from PGBIN
	alone bool // runs while no other batch does
}

// with returns a batch like b with other tests.
func (b batch) with(tests ...test) batch {
	b.tests = tests
	return b
}

func (b batch) serial() string { return b.tests[0].serial }

// accepts reports whether a test can join the batch.
func (b batch) accepts(t test) bool {
	first := b.tests[0]
	return b.suite == t.suite && first.line == t.line && len(b.tests) < batchSize
}

// batches groups consecutive tests of a package. Each test that matches alone gets the whole machine: one that runs
// several clusters itself would starve the tests beside it.
func batches(tests []test, alone *regexp.Regexp) []batch {
	var all, single []batch
	for _, t := range tests {
		if alone.MatchString(t.String()) {
			single = append(single, batch{suite: t.suite, tests: []test{t}, alone: true})
			continue
		}
		if len(all) == 0 || !all[len(all)-1].accepts(t) {
			all = append(all, batch{suite: t.suite})
		}
		last := &all[len(all)-1]
		last.tests = append(last.tests, t)
	}
	return append(all, single...)
}
