// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package longtest marks tests that do not run everywhere: long tests, which "make test" skips, and
// tests whose prerequisites may be missing. It also marks the kind of a failure, from which the
// command longtests decides whether a test may run again.
package longtest

import (
	"fmt"
	"os"
	"testing"
)

// Attribute is the key of the attribute that a skipped long test has in the output of "go test
// -json". A test with it has not run in full.
const Attribute = "long"

// Skip marks a test as long. Under -short it skips the test, and logs why the test takes long.
func Skip(t testing.TB, why string) {
	t.Helper()
	if testing.Short() {
		t.Attr(Attribute, "true")
		t.Skip("long test: " + why)
	}
}

// Size returns the number of cases of a test that computes: short under -short, and otherwise full.
// The test then also counts as a long test, so that CI runs it at its full size.
func Size[N any](t testing.TB, short, full N) N {
	if testing.Short() {
		t.Attr(Attribute, "true")
		return short
	}
	return full
}

// NeedsNewer skips a test that needs a later version of PostgreSQL than the one in PATH. The command
// longtests then runs it with the programs in PGBIN.
func NeedsNewer(t testing.TB, why string) {
	t.Helper()
	t.Attr(Attribute, "true")
	t.Attr(newerAttribute, "true")
	t.Skip(why)
}

// TimedOut ends a test because a wait has expired. A busy machine can cause that, so the test may
// run once more alone, unless it has failed before or is in a [DataCheck].
func TimedOut(t testing.TB, format string, args ...any) {
	t.Helper()
	if !t.Failed() {
		t.Attr(timeoutAttribute, "true")
	}
	t.Fatalf(format, args...)
}

// DataCheck is deferred by a function that waits for rows to appear or to become equal. Lost data
// shows as a timeout there, and DataCheck prevents the test from running again.
func DataCheck(t testing.TB) {
	if t.Failed() {
		t.Attr(dataAttribute, "true")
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
