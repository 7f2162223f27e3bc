// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

func TestWordingAsData(t *testing.T) {
	files := parse(t, "a/a.go", `package a

import "strings"

var err = errors.New("a pause needs a reason")
var inError = strings.Contains(err.Error(), "needs a reason")
var inField = e.Why == "a pause needs a reason"
var sentinel = strings.Contains(text, dcs.ErrFull.Error())
var ofAnotherProgram = strings.Contains(err.Error(), "no space left")
var inOutput = strings.Contains(line, "needs a reason")
var packagePrefix = strings.HasPrefix(err.Error(), "a: ")
var changed = last != err.Error()
`, "closed/c.go", `package closed

import "strings"

const silent = "does not answer"

var viaConstant = strings.HasPrefix(problem, silent)
`)
	expect(t, layout.WordingAsData(layout.Wording{Fields: []string{"Why"}, Closed: []string{"closed"}}, files),
		`a/a.go:6 depends on the wording "needs a reason"`, `a/a.go:7 depends on the wording "a pause needs a reason"`,
		"a/a.go:8 depends on the text of a sentinel error", `closed/c.go:7 depends on the wording "does not answer"`)
}

// TestNoCodeDependsOnWording checks that a message can be reworded without changing behaviour.
func TestNoCodeDependsOnWording(t *testing.T) {
	files, _ := tree(t)
	shipped := slices.DeleteFunc(slices.Clone(files), func(f *layout.File) bool {
		return f.IsTest() || f.Dir() == "ha/hatest" || strings.HasPrefix(f.Path, "internal/testinfra/") || strings.HasPrefix(f.Path, "test/")
	})
	rule := layout.Wording{
		Fields: []string{"Why", "Refused", "Risk", "Problem", "StoreProblem", "Unfit", "Detail", "Reason", "Error"},
		Closed: []string{"cmd/gausskit", "ha", "ha/httpapi", "ha/params", "ha/upgrade", "ha/topology/monitor", "ha/topology/recovery", "plan", "sdr", "sdr/hasite",
			"ha/internal/alarms", "ha/internal/failovers", "ha/internal/logbook", "ha/internal/planner", "ha/internal/walloss", "ha/internal/walreview"},
	}
	found := map[string][]layout.Finding{}
	for _, f := range layout.WordingAsData(rule, shipped) {
		file, _, _ := strings.Cut(f.Pos, ":")
		found[file] = append(found[file], f)
	}
	report(t, layout.Except(found, map[string]int{
		"ha/released_texts.go":  1, // the frozen text of an earlier release
		"ha/group_copy.go":      4, // frozen prefixes that members exchange in the store
		"sdr/hasite/site.go":    1, // a frozen reason in the store
		"ha/opengauss/query.go": 1, // the text is from gs_ctl
		"plan/local.go":         1, // a marker that the same function has sent to a shell
		"ha/member/renewed.go":  1, // the text is from crypto/tls
	}))
}
