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

import (
	"strings"
	"m/frozen"
	"m/texts"
)

const silent = "does not answer"
const denied Detail = "access denied"

var viaConstant = strings.HasPrefix(problem, silent)
var viaPackage = strings.HasPrefix(problem, texts.Full)
var storedData = strings.HasPrefix(problem, frozen.Poll)
var code = e.Why == denied
`, "texts/t.go", `package texts

const Full = "is full"
`, "frozen/f.go", `package frozen

const Poll = "needs a copy"
`)
	expect(t, layout.WordingAsData(layout.Wording{Module: "m", Frozen: "frozen", Fields: []string{"Why"}, Closed: []string{"closed"}}, files),
		`a/a.go:6 depends on the wording "needs a reason"`, `a/a.go:7 depends on the wording "a pause needs a reason"`,
		"a/a.go:8 depends on the text of a sentinel error", `closed/c.go:12 depends on the wording "does not answer"`,
		`closed/c.go:13 depends on the wording "is full"`)
}

// TestNoCodeDependsOnWording checks that a message can be reworded without changing behaviour.
func TestNoCodeDependsOnWording(t *testing.T) {
	files, _ := tree(t)
	shipped := slices.DeleteFunc(slices.Clone(files), func(f *layout.File) bool {
		simulates := f.Dir() == "ha/hatest" || f.Dir() == "sdr/omsite/internal/sitesim"
		return f.IsTest() || simulates || strings.HasPrefix(f.Path, "internal/testinfra/") || strings.HasPrefix(f.Path, "test/")
	})
	rule := layout.Wording{
		Module: module, Frozen: "internal/message/frozen",
		Fields: []string{"Why", "Refused", "Risk", "Problem", "StoreProblem", "Unfit", "Detail", "Reason", "Error"},
		Closed: []string{"cmd/gausskit", "ha", "ha/httpapi", "ha/params", "ha/upgrade", "ha/topology/monitor", "ha/topology/recovery", "plan", "sdr", "sdr/hasite",
			"ha/internal/logbook"},
	}
	report(t, layout.WordingAsData(rule, shipped))
}
