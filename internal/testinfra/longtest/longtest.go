// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package longtest marks long-running tests. "make test" runs with -short and skips them; "make
// check" runs all tests.
package longtest

import (
	"slices"
	"strings"
	"testing"
)

// Skip skips a slow test under -short and logs the given reason. The last argument lists
// exceptions, in the form Test or Test/subtest, so that a few representative cases still run.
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
