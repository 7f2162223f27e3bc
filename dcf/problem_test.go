// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/dcf"
)

// TestEmptyProblemsGiveNilError verifies that an empty list reports no problem, even if it is used
// directly as an error.
func TestEmptyProblemsGiveNilError(t *testing.T) {
	none := dcf.Problems(nil)
	if err := none.Err(); err != nil {
		t.Errorf("Err: %v; want no error", err)
	}
	if err := error(none); errors.Is(err, dcf.ErrInvalid) || !strings.Contains(err.Error(), "no problems found") {
		t.Errorf("as an error: %v", err)
	}
}
