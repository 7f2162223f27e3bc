// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testkit

import (
	"testing"
	"time"
)

// Await polls a condition until it holds. When the timeout expires, it fails the test with "timed
// out waiting for" and the description.
func Await(t testing.TB, timeout time.Duration, what string, holds func() bool) {
	t.Helper()
	if !Poll(timeout, holds) {
		t.Fatalf("timed out after %v waiting for %s", timeout, what)
	}
}

// Poll checks a condition every 10 ms, and reports whether it held before the timeout expired. Use
// it instead of Await to add details to the failure.
func Poll(timeout time.Duration, holds func() bool) bool {
	deadline := time.Now().Add(timeout)
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for !holds() {
		if time.Now().After(deadline) {
			return false
		}
		<-tick.C
	}
	return true
}

// Eventually polls check until it returns nil. After two minutes it fails the test with the last error.
func Eventually(t testing.TB, check func() error) {
	t.Helper()
	deadline := time.After(2 * time.Minute)
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for err := check(); err != nil; err = check() {
		select {
		case <-tick.C:
		case <-deadline:
			t.Fatal(err)
		}
	}
}
