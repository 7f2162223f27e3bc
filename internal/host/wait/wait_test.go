// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package wait_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

func TestForReturnsAtTheEarlierOfDurationAndDeadline(t *testing.T) {
	const deadline = time.Minute
	for _, d := range []time.Duration{0, time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), deadline)
			defer cancel()
			start := time.Now()
			got := wait.For(ctx, d)
			if took := time.Since(start); got != (d < deadline) || took != min(d, deadline) {
				t.Errorf("For(%v) = %v after %v, want %v after %v", d, got, took, d < deadline, min(d, deadline))
			}
		})
	}
}
