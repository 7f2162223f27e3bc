// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

// TestManualListsEachMakeTarget checks that docs/internals/testing.md lists exactly the targets of the Makefile, and that
// each variable named on that page is in use.
func TestManualListsEachMakeTarget(t *testing.T) {
	page, err := os.ReadFile(root + "/docs/internals/testing.md")
	if err != nil {
		t.Fatal(err)
	}
	makefile, err := os.ReadFile(root + "/Makefile")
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
		t.Errorf("docs/internals/testing.md has the targets\n%v, the Makefile\n%v", told, there)
	}
	files, _ := tree(t)
	for _, name := range names("`((?:GAUSSKIT|DSSSTUB)_[A-Z_]+)", page) {
		if !slices.ContainsFunc(files, func(f *layout.File) bool { return strings.Contains(string(f.Src), `"`+name) }) {
			t.Errorf("docs/internals/testing.md names %s, which nothing reads", name)
		}
	}
}
