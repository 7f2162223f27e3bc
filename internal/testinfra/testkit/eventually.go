// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testkit

import (
	"errors"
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

// Poll checks a condition repeatedly, and reports whether it held before the timeout expired. Use
// it instead of Await to add details to the failure.
func Poll(timeout time.Duration, holds func() bool) bool {
	return Retry(timeout, 10*time.Millisecond, Check(holds)) == nil
}

// Eventually polls check until it returns nil. After two minutes it fails the test with the last error.
func Eventually(t testing.TB, check func() error) {
	t.Helper()
	if err := Retry(2*time.Minute, 50*time.Millisecond, check); err != nil {
		t.Fatalf("timed out: %v", err)
	}
}

// Retry calls check until it returns nil, with at least the given pause between the calls. When the
// timeout has expired, it returns the last error.
func Retry(timeout, pause time.Duration, check func() error) error {
	for began := time.Now(); ; time.Sleep(Backoff(began, pause)) {
		if err := check(); err == nil || time.Since(began) > timeout {
			return err
		}
	}
}

// Backoff returns the pause before the next check of a wait. It grows with the wait, because the checks
// would otherwise use more processor time than the servers.
func Backoff(began time.Time, least time.Duration) time.Duration {
	return max(least, min(time.Since(began)/10, 100*time.Millisecond))
}

// Check turns a condition into a check for Retry.
func Check(holds func() bool) func() error {
	return func() error {
		if !holds() {
			return errors.New("the condition does not hold")
		}
		return nil
	}
}
