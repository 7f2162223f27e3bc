// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestListSelectsAndGroupsTests(t *testing.T) {
	a := &suite{dir: "a"}
	b := &suite{dir: "b"}
	all := []test{{suite: a, name: "TestX"}, {suite: a, name: "TestY"}, {suite: b, name: "TestX"}, {suite: b, name: "TestY"}}
	const list = "# a comment\r\n[one]\na TestY/sub -n 2\na TestX\n\n[two]\nb *\n"
	for _, c := range []struct{ list, parts, want string }{
		{list, "", "[a TestY/sub -n 2][a TestX][b TestX b TestY]"},
		{list, "two", "[b TestX b TestY]"},
		{"a TestX,TestY\nb TestX\n", "", "[a TestX a TestY][b TestX]"},
		{"a TestX,TestGone\n", "", `"a TestX,TestGone" names no test`},
		{list, "three", `no part "three"; the parts are one, two`},
		{list + "b TestGone\n", "one", `"b TestGone" names no test`},
		{"a\n", "", `"a" names no test`},
	} {
		file := filepath.Join(t.TempDir(), "list")
		testkit.Must(t, os.WriteFile(file, []byte(c.list), 0o644))
		tests, err := readList(file, strings.Fields(c.parts), all)
		got := ""
		for _, b := range batches(tests, regexp.MustCompile("^$")) {
			got += fmt.Sprint(b.tests)
		}
		if err != nil {
			got = err.Error()
		}
		if !strings.HasSuffix(got, c.want) || (err == nil && got != c.want) {
			t.Errorf("batches of the parts %q in %q = %s, want %s", c.parts, c.list, got, c.want)
		}
	}
}

func TestSerialPartRunsOneProcessAtATime(t *testing.T) {
	a := &suite{dir: "a"}
	file := filepath.Join(t.TempDir(), "list")
	testkit.Must(t, os.WriteFile(file, []byte("[large] serial\na TestX\na TestY\n[small]\na TestZ\n"), 0o644))
	tests, err := readList(file, nil, []test{{suite: a, name: "TestX"}, {suite: a, name: "TestY"}, {suite: a, name: "TestZ"}})
	testkit.Must(t, err)
	queue := batches(tests, regexp.MustCompile("^$"))
	if got := firstReady(queue, []string{""}); got != 0 {
		t.Errorf("firstReady beside an ordinary batch = %d, want 0", got)
	}
	if got := firstReady(queue, []string{"", "large"}); got != 2 {
		t.Errorf("firstReady beside a batch of the serial part = %d, want 2", got)
	}
	if got := firstReady(queue[:2], []string{"large"}); got != -1 {
		t.Errorf("firstReady with only the serial part left = %d, want -1", got)
	}
}

func TestListsOfTheRepositoryNameExistingTests(t *testing.T) {
	const root = "../../../.."
	all, err := findTests(root)
	testkit.Must(t, err)
	for _, file := range []string{"required.txt", "opengauss.txt", "operator.txt", "tls.txt"} {
		if tests, err := readList(filepath.Join(root, ".ci", file), nil, all); len(tests) == 0 {
			t.Errorf("readList(%s) has no tests: %v", file, err)
		}
	}
}

func TestChosenTestsRunAlone(t *testing.T) {
	a, b := &suite{dir: "a"}, &suite{dir: "b"}
	tests := []test{{suite: a, name: "A"}, {suite: b, name: "B"}, {suite: b, name: "Slow"}, {suite: b, name: "Slower"}, {suite: b, name: "C"}}
	var got []any
	for _, b := range batches(tests, regexp.MustCompile("^b Slow")) {
		got = append(got, b.tests, b.alone)
	}
	if want := "[[a A] false [b B b C] false [b Slow] true [b Slower] true]"; fmt.Sprint(got) != want {
		t.Errorf("batches = %v, want %s", got, want)
	}
}
