// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// maxCoreLines limits the non-test files of package ha, including comments and blank lines. Lower it
// when the package shrinks.
const maxCoreLines = 29_800

// maxCoreInternalLines is the same limit for all packages under ha/internal together.
const maxCoreInternalLines = 7_200

// TestCoreStaysWithinItsBudget keeps package ha and its private packages from growing unnoticed.
func TestCoreStaysWithinItsBudget(t *testing.T) {
	files, _ := tree(t)
	lines, internalLines := 0, 0
	for _, f := range files {
		switch {
		case f.IsTest():
		case f.Dir() == "ha":
			lines += bytes.Count(f.Src, []byte("\n"))
		case strings.HasPrefix(f.Path, "ha/internal/"):
			internalLines += bytes.Count(f.Src, []byte("\n"))
		}
	}
	if internalLines == 0 || internalLines > maxCoreInternalLines {
		t.Errorf("the packages under ha/internal have %d lines, want 1 to %d", internalLines, maxCoreInternalLines)
	}
	if lines > maxCoreLines {
		t.Errorf("package ha has %d lines, want at most %d; put code that does not need its types under ha/internal", lines, maxCoreLines)
	}
}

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

// TestOperatorStaysAModel keeps the operator short, and limited to what other programs can import.
func TestOperatorStaysAModel(t *testing.T) {
	const maxLines = 7000
	files, _ := tree(t)
	lines, private := 0, regexp.MustCompile(`"github.com/gausskit/gausskit/(\w+/)*internal/`)
	for _, f := range files {
		isSupport := strings.Contains(f.Path, "/kubelab/") || strings.Contains(f.Path, "/zz_generated")
		if !strings.HasPrefix(f.Path, "operator/") || f.IsTest() || isSupport {
			continue
		}
		lines += bytes.Count(f.Src, []byte("\n"))
		for _, spec := range f.AST.Imports {
			if name := spec.Path.Value; private.MatchString(name) && !strings.Contains(name, "/operator/") {
				t.Errorf("%s imports %s, want only the SDK's exported packages", f.Path, name)
			}
		}
	}
	if t.Logf("the operator has %d lines", lines); lines == 0 || lines > maxLines {
		t.Errorf("the operator has %d lines, want 1 to %d", lines, maxLines)
	}
}
