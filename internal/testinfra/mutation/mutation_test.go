// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/mutation"
)

const root = "../../.."

// TestPlantedBugsMatchTheSources is a quick check that the planted bugs still match the sources.
func TestPlantedBugsMatchTheSources(t *testing.T) {
	rules := hatest.Rules()
	for _, bug := range mutation.Bugs() {
		for _, code := range bug.Breaks {
			if !slices.ContainsFunc(rules, func(r hatest.Rule) bool { return r.Code == code }) {
				t.Errorf("%s: breaks %q, which is no rule", bug.Name, code)
			}
		}
		for _, e := range bug.Edits {
			source, err := os.ReadFile(filepath.Join(root, e.File))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := e.Apply(string(source)); err != nil {
				t.Errorf("the bug %q does not apply to %s: %v", bug.Name, e.File, err)
			}
		}
	}
}

func TestApplyRequiresAUniqueMatch(t *testing.T) {
	e := mutation.Edit{File: "f.go", Old: "a", New: "b"}
	for source, want := range map[string]bool{"": false, "a": true, "xax": true, "aa": false} {
		got, err := e.Apply(source)
		if (err == nil) != want {
			t.Errorf("Apply(%q) = %q, %v; want success: %v", source, got, err, want)
		}
	}
}
