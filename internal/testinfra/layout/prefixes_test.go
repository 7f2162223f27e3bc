// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestFilesOfHAFollowTheMap checks that docs/internals/code.md describes the first word of each file name in package ha.
func TestFilesOfHAFollowTheMap(t *testing.T) {
	page, err := os.ReadFile(root + "/docs/internals/code.md")
	testkit.Must(t, err)
	files, _ := tree(t)
	firstWord := regexp.MustCompile(`^[a-z]+`)
	for _, f := range packages(files)["ha"] {
		prefix := firstWord.FindString(path.Base(f.Path))
		conventional := prefix == "doc" || prefix == "example" || prefix == "export"
		if !conventional && !strings.Contains(string(page), "\n| `"+prefix+"` |") {
			t.Errorf("%s begins with %q, want one of the prefixes in docs/internals/code.md", f.Path, prefix)
		}
	}
}
