// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package longtest

import (
	"os"
	"testing"
)

// Enabled reports whether the program was built with the tag "long".
const Enabled = true

// NeedsNewer skips a test that needs a later version of PostgreSQL than the one in PATH. The command
// longtests then runs it with the programs in PGBIN.
func NeedsNewer(t testing.TB, why string) {
	t.Helper()
	t.Attr(newerAttribute, "true")
	t.Skip(why)
}

// Timed begins a test that compares real time with a bound. The command longtests postpones such a
// test until no other test runs. Timed exists only with the tag "long", so a short test cannot use it.
func Timed(t testing.TB) {
	t.Helper()
	if os.Getenv(BusyVariable) != "" {
		t.Attr(timedAttribute, "true")
		t.Skip("checks a time bound, and runs alone")
	}
}
