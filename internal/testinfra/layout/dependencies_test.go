// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestManualHasTheForcedVersions compares the versions that the manual states with go.mod.
func TestManualHasTheForcedVersions(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	const page = "docs/sdk/manager.md"
	required := read("go.mod")
	rows := regexp.MustCompile("(?m)^\\| `(\\S+)` \\| (v?\\d+\\.\\d+\\.\\d+) \\|$").FindAllStringSubmatch(read(page), -1)
	if len(rows) == 0 {
		t.Fatalf("%s has no table of module versions", page)
	}
	for _, row := range rows {
		if !strings.Contains(required, row[1]+" "+row[2]) {
			t.Errorf("%s states %s %s, want the version in go.mod", page, row[1], row[2])
		}
	}
}

// TestOperatorStaysAModel limits the operator to what other programs can import.
func TestOperatorStaysAModel(t *testing.T) {
	files, _ := tree(t)
	private := regexp.MustCompile(`"github.com/gausskit/gausskit/(\w+/)*internal/`)
	for _, f := range files {
		isSupport := strings.Contains(f.Path, "/kubelab/") || strings.Contains(f.Path, "/zz_generated")
		if !strings.HasPrefix(f.Path, "operator/") || f.IsTest() || isSupport {
			continue
		}
		for _, spec := range f.AST.Imports {
			if name := spec.Path.Value; private.MatchString(name) && !strings.Contains(name, "/operator/") {
				t.Errorf("%s imports %s, want only the SDK's exported packages", f.Path, name)
			}
		}
	}
}
