// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

func TestStandbyName(t *testing.T) {
	const limit = 61
	long := strings.Repeat("a", limit)
	if got := postmaster.StandbyName(long, limit); got != long {
		t.Errorf("a name that fits became %q", got)
	}
	a, b := postmaster.StandbyName(long+"/m1", limit), postmaster.StandbyName(long+"/m2", limit)
	if len(a) != limit || len(b) != limit || a == b || !strings.HasPrefix(long, a[:limit-17]) {
		t.Errorf("StandbyName = %q and %q, want two different names of %d bytes that keep the prefix", a, b, limit)
	}
}
