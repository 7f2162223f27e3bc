// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package wait_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

func TestAttemptsFollowTheirPace(t *testing.T) {
	every := func() wait.Pace { return wait.Every(10 * time.Second) }
	doubling := func() wait.Pace { return wait.Doubling(5*time.Second, 15*time.Second) }
	for _, c := range []struct {
		name    string
		pace    func() wait.Pace
		first   time.Duration // how long the first attempt takes
		timeout time.Duration
		want    []float64 // when each attempt starts, in seconds
	}{
		{"fixed rate", every, 3 * time.Second, 35 * time.Second, []float64{0, 10, 20, 30}},
		{"fixed rate after a slow attempt", every, 34 * time.Second, 55 * time.Second, []float64{0, 34, 40, 50}},
		{"doubling", doubling, time.Second, 55 * time.Second, []float64{0, 6, 16, 31, 46}},
		{"expired context", every, 0, 0, []float64{0}},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
			defer cancel()
			start := time.Now()
			var got []float64
			for range wait.Attempts(ctx, c.pace()) {
				got = append(got, time.Since(start).Seconds())
				if len(got) == 1 {
					wait.For(ctx, c.first)
				}
			}
			if took := time.Since(start); !slices.Equal(got, c.want) || took != c.timeout {
				t.Errorf("%s: attempts at %v until %v, want %v until %v", c.name, got, took, c.want, c.timeout)
			}
		})
	}
}
