// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// pair starts members 0 and 1 as primary and standby, and waits until the standby streams.
func (c cluster) pair(t testing.TB) {
	t.Helper()
	ctx := t.Context()
	if err := c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	if err := c[1].engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: c[0].Upstream()}); err != nil {
		t.Fatal(err)
	}
	c[1].streams(t)
}

// await waits until ok returns true.
func await(t testing.TB, what string, ok func() bool) {
	t.Helper()
	testkit.Await(t, limit, what, ok)
}
