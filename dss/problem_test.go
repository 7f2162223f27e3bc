// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/dss"
)

// TestEmptyProblemsGiveNilError verifies that an empty list reports no problem, even if it is used
// directly as an error.
func TestEmptyProblemsGiveNilError(t *testing.T) {
	none := dss.Problems(nil)
	if err := none.Err(); err != nil {
		t.Errorf("Err: %v; want no error", err)
	}
	if err := error(none); errors.Is(err, dss.ErrInvalid) || !strings.Contains(err.Error(), "no problems found") {
		t.Errorf("as an error: %v", err)
	}
}
