// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

func TestStopPreparation(t *testing.T) {
	const ms, s = time.Millisecond, time.Second
	none := func(time.Duration) int64 { return 0 }
	for _, c := range []struct {
		name        string
		budget      time.Duration
		checkpoints []time.Duration // all of them must run
		backlog     func(since time.Duration) int64
		took        time.Duration
	}{
		{"idle", 15 * s, []time.Duration{20 * ms}, none, 20 * ms},
		{"shrinks", 15 * s, []time.Duration{4 * s, s, 300 * ms, 90 * ms}, none, 5390 * ms},
		{"levels", 15 * s, []time.Duration{4 * s, s, 900 * ms}, none, 5900 * ms},
		{"slow disk", 15 * s, []time.Duration{13 * s}, none, 13 * s},
		{"large first checkpoint", 15 * s, []time.Duration{10 * s, 3 * s}, none, 13 * s},
		{"late request", -s, []time.Duration{s}, func(time.Duration) int64 { return 1 << 30 }, s},
		{"successor catches up", 15 * s, []time.Duration{200 * ms, 400 * ms, 50 * ms}, func(d time.Duration) int64 { return 2<<20 + int64(5*s-d) }, 5450 * ms},
		{"successor falls behind", 15 * s, []time.Duration{50 * ms, 50 * ms}, func(d time.Duration) int64 { return 1<<30 + int64(d) }, 2120 * ms},
		{"successor is too far behind", 15 * s, []time.Duration{s, s, 80 * ms}, func(d time.Duration) int64 { return int64(time.Hour - d) }, 11080 * ms},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began, left := time.Now(), slices.Clone(c.checkpoints)
				p := stopPreparation{budget: c.budget, backlog: func() int64 { return c.backlog(time.Since(began)) }}
				p.checkpoint = func() error {
					if len(left) == 0 {
						return errors.New("one checkpoint too many")
					}
					wait.For(t.Context(), left[0])
					left = left[1:]
					return nil
				}
				rounds, err := p.run(t.Context())
				if took := time.Since(began); err != nil || len(left) > 0 || took != c.took {
					t.Errorf("run() = %v, %v after %v, want %d rounds in %v", rounds, err, took, len(c.checkpoints), c.took)
				}
			})
		})
	}
}
