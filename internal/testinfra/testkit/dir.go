// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testkit

import (
	"os"
	"testing"
)

// ShortDir is t.TempDir for a directory that holds Unix sockets, whose paths are limited to 107 bytes.
// The path from t.TempDir contains the test's name and a random number, so it can exceed that in some runs.
func ShortDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "gk")
	Must(t, err)
	t.Cleanup(func() { Must(t, os.RemoveAll(dir)) })
	return dir
}
