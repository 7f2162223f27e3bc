// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package command

import (
	"bytes"
	"slices"
	"testing"
)

// TestLineFilter verifies that the result does not depend on how the output is split into writes.
func TestLineFilter(t *testing.T) {
	const output = "progress\nwarning\n\nprogress\nprogress\nerror"
	for size := 1; size <= len(output); size++ {
		f := lineFilter{kept: &bytes.Buffer{}, consume: func(line string) bool { return line == "progress" }}
		for chunk := range slices.Chunk([]byte(output), size) {
			if n, err := f.Write(chunk); n != len(chunk) || err != nil {
				t.Fatalf("Write = %d, %v; want %d", n, err, len(chunk))
			}
		}
		if got := f.kept.String(); got != "warning\n\nerror" {
			t.Errorf("writes of %d bytes: kept %q", size, got)
		}
	}
}
