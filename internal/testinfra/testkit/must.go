// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testkit

import (
	"errors"
	"testing"
)

// Must ends the test if any of the errors is not nil.
func Must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}
