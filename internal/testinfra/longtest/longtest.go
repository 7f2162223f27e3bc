// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package longtest separates the long tests. "make test" runs with -short and skips them; "make
// check" runs all tests.
package longtest

import (
	"slices"
	"strings"
	"testing"
)

// Skip skips a test under -short, and reports why the test is slow. The tests named in the last
// argument, in the form Test or Test/part, still run, as representatives of their group.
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
