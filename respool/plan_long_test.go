// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package respool_test

import (
	"testing"
	"testing/synctest"

	"github.com/gausskit/gausskit/plan"
)

// TestRunsAndResumes runs each plan in memory. It then repeats the run, interrupting an executor
// call before, while or after the call takes effect. A new runner resumes each interrupted run and
// must reach the same final state.
func TestRunsAndResumes(t *testing.T) {
	t.Parallel()
	for name, p := range plans(t, "/srv/x") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// A resumed run waits for the steps that started before the interruption. With synctest,
			// these waits take no real time.
			synctest.Test(t, func(t *testing.T) { cutEverywhere(t, p) })
		})
	}
}

func cutEverywhere(t *testing.T, p plan.Plan) {
	whole := &world{files: memory{}}
	if err := runner(p, whole, new(plan.MemoryStore)).Run(t.Context()); err != nil {
		t.Fatalf("the uninterrupted run failed: %v\n%s", err, whole)
	}
	want := whole.String()
	// Each call is interrupted once: before, while or after it takes effect. The dual-cluster plan
	// repeats the single-cluster steps, so only every second call is interrupted there.
	stride := 3
	if whole.calls > 150 {
		stride = 6
	}
	cuts := 0
	for _, when := range []moment{before, midway, after} {
		for at := 1 + int(when)*stride/3; at <= whole.calls; at += stride {
			w := &world{files: memory{}, failAt: at, when: when}
			store := new(plan.MemoryStore)
			first := runner(p, w, store).Run(t.Context())
			if first != nil {
				cuts++
			}
			w.failAt = 0
			if err := runner(p, w, store).Run(t.Context()); err != nil {
				t.Fatalf("cut at %d (moment %d) with %v: %v\n%s", at, when, first, err, w)
			}
			if got := w.String(); got != want {
				t.Fatalf("cut at %d (moment %d) with %v: got\n%s\nwant\n%s", at, when, first, got, want)
			}
		}
	}
	t.Logf("%d steps, %d calls, %d runs cut and resumed", len(p.Steps), whole.calls, cuts)
	if cuts < 2*whole.calls/stride {
		t.Errorf("only %d of %d cuts ended a run", cuts, 3*whole.calls/stride)
	}
}
