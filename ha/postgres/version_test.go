// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
)

func TestOnlyANewerVersionIsUntested(t *testing.T) {
	for major, want := range map[int]bool{12: false, 18: false, 19: true} {
		if got := postgres.UntestedVersion(major); (got != "") != want {
			t.Errorf("UntestedVersion(%d) = %q, want a warning: %v", major, got, want)
		}
	}
}
