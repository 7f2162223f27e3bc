// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

var update = flag.Bool("update", false, "rewrite golden files")

// golden compares got with a file in testdata. With -update, it rewrites the file instead.
func golden(t *testing.T, path, got string) {
	t.Helper()
	testkit.Golden(t, *update, path, got)
}

// goldenBlock compares got with the text between two marker lines of a file. With -update, it
// replaces that text instead.
func goldenBlock(t *testing.T, path, marker, got string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	begin, end := "<!-- "+marker+":begin -->\n", "<!-- "+marker+":end -->"
	head, rest, ok := strings.Cut(string(text), begin)
	block, tail, ok2 := strings.Cut(rest, end)
	if !ok || !ok2 {
		t.Fatalf("%s: no block between %q and %q", path, begin, end)
	}
	switch {
	case block == got:
	case *update:
		if err := os.WriteFile(path, []byte(head+begin+got+end+tail), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s: the block %s differs; go test ./ha -run %s -update rewrites it", path, marker, t.Name())
	}
}
