// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func TestMeasureReportsWhatTheTestsMiss(t *testing.T) {
	t.Setenv("GOWORK", "off")
	o := options{
		root: t.TempDir(), scope: []target{{"p", []string{"p.go:clamp"}}}, equivalent: []string{"p/p.go clamp: n < 0 => boundary", "renamed"},
		only: *regexp.MustCompile(""), run: *regexp.MustCompile(""), skip: *regexp.MustCompile("^$"), slowest: time.Minute,
	}
	err := os.CopyFS(o.root, fstest.MapFS{
		"go.mod":     {Data: []byte("module m\ngo 1.27\n")},
		"dcs/dcs.go": {Data: []byte("package dcs\ntype Cond struct{ Key string }\n")},
		"p/p.go": {Data: []byte(`package p
import "m/dcs"
func clamp(n int, on bool) int {
	if on && n < 0 {
		n = 0
	}
	return min(n, 9)
}
func with(more ...dcs.Cond) []dcs.Cond { return append([]dcs.Cond{{Key: "a"}}, more...) }
func conditions() []dcs.Cond { return append(with(dcs.Cond{Key: "b"}), dcs.Cond{Key: "c"}) }
`)},
		"p/p_test.go": {Data: []byte(`package p
import "testing"
func TestP(t *testing.T) {
	if clamp(-1, true) != 0 || clamp(10, true) != 9 || conditions()[1].Key != "b" {
		t.Fail()
	}
}
`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	const want = `outdated entry in equivalent.txt: renamed
p: using 1 tests; 0 others take more than 1m0s
SURVIVED at line 4: p/p.go clamp: on => true
SURVIVED at line 10: p/p.go conditions: dcs.Cond{Key: "c"} => dropped
seed 0, 10 of 10 mutants: 7 caught (70.0%), 1 equivalent, 2 survived
`
	var out strings.Builder
	if err := measure(t.Context(), &out, &o); err == nil || out.String() != want {
		t.Errorf("measure() = %v, and printed\n%s\nwant an error, and\n%s", err, &out, want)
	}
	o.scope[0].code = []string{"p.go:renamed"}
	if err := measure(t.Context(), &out, &o); err == nil || !strings.Contains(err.Error(), "p.go:renamed") {
		t.Errorf("measure() = %v, want an error about the outdated scope", err)
	}
}

func TestSeedDeterminesTheSample(t *testing.T) {
	all := make([]mutant, 100)
	for i := range all {
		all[i].id = i + 1
	}
	sample := func(seed uint64) []mutant {
		return draw(all, &options{seed: seed, sample: 10, only: *regexp.MustCompile("")})
	}
	if first := sample(1); len(first) != 10 || !slices.Equal(first, sample(1)) || slices.Equal(first, sample(2)) {
		t.Errorf("seeds 1, 1 and 2 drew %v, %v and %v; want ten mutants that depend only on the seed", first, sample(1), sample(2))
	}
}
