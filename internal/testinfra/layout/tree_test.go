// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"os"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

func TestLoadSkipsBuildOutput(t *testing.T) {
	root := t.TempDir()
	tree := fstest.MapFS{"bin/tool": {}, "dist/ci-test.log": {}, "docs/dist/page.md": {}, "README.md": {}}
	if err := os.CopyFS(root, tree); err != nil {
		t.Fatal(err)
	}
	_, texts, err := layout.Load(root)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, text := range texts {
		got = append(got, text.Path)
	}
	if want := []string{"README.md", "docs/dist/page.md"}; !slices.Equal(got, want) {
		t.Errorf("Load read %q, want %q", got, want)
	}
}
