// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package layout_test

import (
	"bytes"
	"path"
	"regexp"
	"strings"
	"testing"
)

// TestExamplesOnPagesCompile type-checks all Go examples in the documentation, including their
// parameters, fields and results.
func TestExamplesOnPagesCompile(t *testing.T) {
	packages, err := exportedPackages()
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("(?ms)^( *)```go\n(.*?)^ *```")
	_, texts := tree(t)
	found := 0
	for _, page := range texts {
		if path.Ext(page.Path) != ".md" || !strings.HasPrefix(page.Path, "docs/") && page.Path != "README.md" {
			continue
		}
		for _, m := range block.FindAllSubmatchIndex(page.Src, -1) {
			found++
			line := 1 + bytes.Count(page.Src[:m[4]], []byte("\n"))
			for _, err := range packages.check(string(page.Src[m[4]:m[5]])) {
				t.Errorf("%s: the example at line %d: %v", page.Path, line, err)
			}
		}
	}
	if found == 0 {
		t.Error("no examples found")
	}
}
