// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testkit

import (
	"errors"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// Await polls a condition until it holds. When the timeout expires, it fails the test with "timed
// out waiting for" and the description.
func Await(t testing.TB, timeout time.Duration, what string, holds func() bool) {
	t.Helper()
	if !Poll(timeout, holds) {
		longtest.TimedOut(t, "timed out after %v waiting for %s", timeout, what)
	}
}

// Poll checks a condition every 10 ms, and reports whether it held before the timeout expired. Use
// it instead of Await to add details to the failure.
func Poll(timeout time.Duration, holds func() bool) bool {
	return Retry(timeout, 10*time.Millisecond, Check(holds)) == nil
}

// Eventually polls check until it returns nil. After two minutes it fails the test with the last error.
func Eventually(t testing.TB, check func() error) {
	t.Helper()
	if err := Retry(2*time.Minute, 50*time.Millisecond, check); err != nil {
		longtest.TimedOut(t, "timed out: %v", err)
	}
}

// Retry calls check until it returns nil, with a pause between the calls. When the timeout has
// expired, it returns the last error.
func Retry(timeout, pause time.Duration, check func() error) error {
	for deadline := time.Now().Add(timeout); ; time.Sleep(pause) {
		if err := check(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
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
