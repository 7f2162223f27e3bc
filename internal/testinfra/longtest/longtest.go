// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package longtest describes tests that do not run everywhere.
//
// A long test is in a file with the build tag "long", so that a plain "go test" does not compile it.
// The functions of this package cover the rest: short tests that have more cases with that tag, and
// tests whose prerequisites may be missing.
package longtest

import (
	"fmt"
	"os"
	"testing"
)

// Skip skips a case of a short test, unless the long tests are enabled.
func Skip(t testing.TB, why string) {
	t.Helper()
	if !Enabled {
		t.Skip("needs -tags long: " + why)
	}
}

// Size returns the number of cases of a test that computes: full if the long tests are enabled, and
// otherwise short.
func Size[N any](short, full N) N {
	if Enabled {
		return full
	}
	return short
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
