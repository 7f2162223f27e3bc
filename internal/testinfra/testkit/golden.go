// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package testkit holds helpers that the tests of several packages share.
package testkit

import (
	"os"
	"testing"
)

// Golden compares got with a golden file, or updates the file.
func Golden(t testing.TB, update bool, path, got string) {
	t.Helper()
	if update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s differs; go test -run %s -update rewrites it. Got:\n%s\nwant\n%s", path, t.Name(), got, want)
	}
}
