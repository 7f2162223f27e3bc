// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausskit_test

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

// TestTestingPage checks that docs/testing.md lists exactly the targets of the Makefile, and that
// each variable named on that page is in use.
func TestTestingPage(t *testing.T) {
	page, err := os.ReadFile("docs/testing.md")
	if err != nil {
		t.Fatal(err)
	}
	makefile, err := os.ReadFile("Makefile")
	if err != nil {
		t.Fatal(err)
	}
	names := func(pattern string, text []byte) []string {
		var out []string
		for _, m := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
			out = append(out, string(m[1]))
		}
		slices.Sort(out)
		return slices.Compact(out)
	}
	there, told := names(`(?m)^([a-z]+):.*## `, makefile), names("(?m)^\\| `make ([a-z]+)` \\|", page)
	there = slices.DeleteFunc(there, func(name string) bool { return name == "help" })
	if len(there) == 0 || !slices.Equal(there, told) {
		t.Errorf("docs/testing.md has the targets\n%v, the Makefile\n%v", told, there)
	}
	files, _ := tree(t)
	for _, name := range names("`((?:GAUSSKIT|DSSSTUB)_[A-Z_]+)", page) {
		if !slices.ContainsFunc(files, func(f *layout.File) bool { return strings.Contains(string(f.Src), `"`+name) }) {
			t.Errorf("docs/testing.md names %s, which nothing reads", name)
		}
	}
}

// TestArbitersOnPages checks that the arbiters listed in docs/architecture.md are exactly those
// defined in package ha.
func TestArbitersOnPages(t *testing.T) {
	page, err := os.ReadFile("docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	files, _ := tree(t)
	var there []string
	for _, f := range files {
		if f.Dir() != "ha" {
			continue
		}
		for _, m := range regexp.MustCompile(`(?m)^type (\w+Arbiter) struct`).FindAllSubmatch(f.Src, -1) {
			if name := string(m[1]); name != "databaseArbiter" { // this type only holds code shared by two arbiters
				there = append(there, name)
			}
		}
	}
	var told []string
	for _, m := range regexp.MustCompile("`(\\w+Arbiter)`").FindAllSubmatch(page, -1) {
		told = append(told, string(m[1]))
	}
	slices.Sort(there)
	slices.Sort(told)
	if told = slices.Compact(told); len(there) == 0 || !slices.Equal(there, told) {
		t.Errorf("docs/architecture.md has the arbiters %v, the code %v", told, there)
	}
}

// TestFilesOnPages checks that docs/architecture.md assigns each file of package ha to exactly one
// subject.
func TestFilesOnPages(t *testing.T) {
	page, err := os.ReadFile("docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "\n### Files of package ha\n")
	table, _, _ = strings.Cut(table, "\n#")
	subjects := map[string]int{} // number of files that match each pattern
	for _, row := range regexp.MustCompile(`(?m)^\| (.*?) \|`).FindAllStringSubmatch(table, -1) {
		for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row[1], -1) {
			subjects[m[1]] = 0
		}
	}
	files, _ := tree(t)
	for _, f := range files {
		name := path.Base(f.Path)
		if f.Dir() != "ha" || f.IsTest() || name == "doc.go" {
			continue
		}
		found := 0
		for pattern := range subjects {
			if ok, err := path.Match(pattern, name); err != nil {
				t.Fatal(err)
			} else if ok {
				found++
				subjects[pattern]++
			}
		}
		if found != 1 {
			t.Errorf("docs/architecture.md has %d subjects for ha/%s", found, name)
		}
	}
	for pattern, n := range subjects {
		if n == 0 {
			t.Errorf("docs/architecture.md: no file of package ha is called %s", pattern)
		}
	}
}
