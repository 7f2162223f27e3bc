// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package longtest divides the tests: "make test" runs them with -short, which leaves out
// what takes long; "make check" runs all.
package longtest

import (
	"slices"
	"strings"
	"testing"
)

// Skip leaves a test to "make check" and says why it takes long. The tests that are named
// run in "make test" all the same, as examples of their kind: Test, or Test/part.
func Skip(t testing.TB, why string, unless ...string) {
	t.Helper()
	if !testing.Short() {
		return
	}
	whole, _, _ := strings.Cut(t.Name(), "/")
	if !slices.Contains(unless, t.Name()) && !slices.Contains(unless, whole) {
		t.Skip("make check runs it: " + why)
	}
}
