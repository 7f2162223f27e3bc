// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestBuildOfAnotherProgramIsNoPermit covers a gs_ctl build that was run by hand on a former primary, and failed
// before it had changed anything.
func TestBuildOfAnotherProgramIsNoPermit(t *testing.T) {
	ctx, c := t.Context(), newMembers(t, 2)
	old, next := c[0], c[1]
	noError(t, old.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
	noError(t, next.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: old.Upstream()}))
	next.streams(t)
	noError(t, next.engine.Detach(ctx))
	fork := next.awaitObservation(t, "the end of the stream", func(o ha.Observation) bool { return !o.Streaming })
	noError(t, old.Write(ctx, "only here"))
	noError(t, old.engine.Stop(ctx, ha.StopKill))
	noError(t, next.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Timeline: 3}))
	noError(t, os.WriteFile(filepath.Join(old.cfg.DataDir, "build_completed.start"), nil, 0o600))

	r := &reviewer{fork: fork.LSN, refuse: ha.ErrDataAtRisk}
	spec := ha.RejoinSpec{Upstream: next.Upstream(), Term: 2, Reviewer: r}
	if err := old.engine.Rejoin(ctx, spec); !errors.Is(err, ha.ErrDataAtRisk) || len(r.saved) != 1 {
		t.Fatalf("Rejoin = %v after %d reviews, want a hold after one review", err, len(r.saved))
	}
	r.refuse = nil
	noError(t, old.engine.Rejoin(ctx, spec))
	old.streams(t)
}
