// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestFrontPageQuotesTheExample checks that the README's embedding has only lines of the program that the tour runs.
func TestFrontPageQuotesTheExample(t *testing.T) {
	page, err := os.ReadFile("../../README.md")
	testkit.Must(t, err)
	source, err := os.ReadFile("example_streaming_test.go")
	testkit.Must(t, err)
	excerpt := regexp.MustCompile("```go\n(engine, err := opengauss.New[^`]+)```").FindSubmatch(page)
	if excerpt == nil {
		t.Fatal("the README has no call of opengauss.New, want an excerpt of the example")
	}
	for line := range strings.Lines(string(excerpt[1])) {
		if line != "// ...\n" && !strings.Contains(string(source), strings.TrimLeft(line, "\t")) {
			t.Errorf("the README has the line %q, want only lines of the example", line)
		}
	}
}
