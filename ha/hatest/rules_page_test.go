// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/mutation"
)

// withoutBug names the implementing file in package ha for rules that no mutation test covers.
// Rules that concern the whole cluster or the database have no single file and are omitted.
var withoutBug = map[string]string{
	"N4": "decide_leave.go", "N5": "decide_leave.go", "G6": "mode_group_survivor.go",
}

// decidedIn maps each rule to the files of package ha whose planted bugs violate it. The files with
// the most bugs come first.
func decidedIn(t *testing.T) map[string][]string {
	t.Helper()
	bugs := map[string]map[string]int{}
	for _, b := range mutation.Bugs() {
		for _, code := range b.Breaks {
			for _, e := range b.Edits {
				if path.Dir(e.File) != "ha" && !strings.HasPrefix(e.File, "ha/internal/") {
					continue
				}
				if bugs[code] == nil {
					bugs[code] = map[string]int{}
				}
				bugs[code][strings.TrimPrefix(e.File, "ha/")]++
			}
		}
	}
	where := map[string][]string{}
	for code, files := range bugs {
		where[code] = slices.SortedFunc(maps.Keys(files), func(a, b string) int {
			return cmp.Or(cmp.Compare(files[b], files[a]), cmp.Compare(a, b))
		})
	}
	for code, name := range withoutBug {
		if _, err := os.Stat("../" + name); err != nil {
			t.Errorf("rule %s names a file that does not exist: %v", code, err)
		}
		if where[code] == nil {
			where[code] = []string{name}
		}
	}
	return where
}

// TestManualListsEachRule checks that the table in docs/reference/rules.md matches [hatest.Rules]. The -update flag
// rewrites the table. The table lists at most three files per rule, and adding a planted bug does
// not require an update.
func TestManualListsEachRule(t *testing.T) {
	const page, begin, end, most = "../../docs/reference/rules.md", "<!-- rules:begin -->\n", "<!-- rules:end -->", 3
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	head, rest, ok := strings.Cut(string(text), begin)
	old, tail, ok2 := strings.Cut(rest, end)
	if !ok || !ok2 {
		t.Fatalf("%s: nothing between %q and %q", page, begin, end)
	}
	said := map[string][]string{}
	for line := range strings.Lines(old) {
		if cells := strings.Split(line, " | "); len(cells) == 4 {
			said[strings.TrimPrefix(cells[0], "| ")] = strings.Split(cells[2], ", ")
		}
	}
	var table strings.Builder
	table.WriteString("| code | rule | decided in | checked by |\n|---|---|---|---|\n")
	told, where := toldRules(t), decidedIn(t)
	for _, r := range hatest.Rules() {
		by, files := told[r.Code], where[r.Code]
		slices.Sort(by)
		if files == nil {
			files = []string{"–"}
		}
		wrong := slices.ContainsFunc(said[r.Code], func(name string) bool { return !slices.Contains(files, name) })
		if files = files[:min(len(files), most)]; !wrong && len(said[r.Code]) > 0 && !*update {
			files = said[r.Code]
		}
		fmt.Fprintf(&table, "| %s | %s | %s | %s |\n", r.Code, r.Says, strings.Join(files, ", "), strings.Join(by, ", "))
	}
	switch {
	case old == table.String():
	case *update:
		if err := os.WriteFile(page, []byte(head+begin+table.String()+end+tail), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s: the register differs from the code; go test ./ha/hatest -run TestManualListsEachRule -update regenerates it", page)
	}
}
