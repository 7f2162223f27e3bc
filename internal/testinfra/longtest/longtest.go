// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package longtest marks tests that do not run everywhere: long tests, which "make test" skips, and
// tests whose prerequisites may be missing.
package longtest

import (
	"fmt"
	"os"
	"testing"
)

// Attribute is the key of the attribute that a skipped long test has in the output of "go test
// -json". CI collects the long tests by it.
const Attribute = "long"

// Skip marks a test as long. Under -short it skips the test, and logs why the test takes long.
func Skip(t testing.TB, why string) {
	t.Helper()
	if testing.Short() {
		t.Attr(Attribute, "true")
		t.Skip("long test: " + why)
	}
}

// Missing skips a test that lacks a prerequisite. If the environment variable CI is set, it fails
// the test instead. Use it for everything that .ci/run provides.
func Missing(t testing.TB, format string, args ...any) {
	t.Helper()
	what := fmt.Sprintf(format, args...)
	if os.Getenv("CI") != "" {
		t.Fatal("missing prerequisite in CI: " + what)
	}
	t.Skip("missing prerequisite: " + what)
}
