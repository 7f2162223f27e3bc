// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/walfile"
	"github.com/gausskit/gausskit/internal/walfile/waltest"
)

// reviewer stands in for the manager, and reports a fixed point of WAL divergence.
type reviewer struct {
	fork   ha.LSN
	refuse error
	saved  []ha.SavedWAL
}

func (r *reviewer) ForkPoint(context.Context, uint32) (ha.LSN, error) { return r.fork, nil }

func (r *reviewer) Review(_ context.Context, s ha.SavedWAL) error {
	r.saved = append(r.saved, s)
	return r.refuse
}

// TestBuildSavesWAL checks that diverged WAL is saved before a build. The number of commits is
// unknown on the simulated server, which has its own WAL format.
func TestBuildSavesWAL(t *testing.T) {
	longtest.Skip(t, "starts servers several times")
	ctx, c := t.Context(), newMembers(t, 2)
	old, next := c[0], c[1]
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(old.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
	must(next.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: old.Upstream()}))
	next.streams(t)
	must(next.engine.Detach(ctx))
	fork, err := next.engine.Observe(ctx)
	must(err)
	must(old.Write(ctx, "lost"))
	must(old.engine.Stop(ctx, ha.StopKill))
	must(next.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Timeline: 3}))

	r := &reviewer{fork: fork.LSN, refuse: ha.ErrDataAtRisk}
	spec := ha.RejoinSpec{Upstream: next.Upstream(), Term: 2, Reviewer: r}
	if err := old.engine.Rejoin(ctx, spec); !errors.Is(err, ha.ErrDataAtRisk) {
		t.Fatalf("refused rejoin: %v", err)
	}
	segment, err := os.ReadFile(filepath.Join(old.cfg.DataDir, "pg_xlog", "000000010000000000000002"))
	must(err)
	r.refuse = nil
	must(old.engine.Rejoin(ctx, spec))
	old.streams(t)
	spec.Copy = true
	must(old.engine.Rejoin(ctx, spec)) // a standby has no diverged WAL

	sets, err := old.engine.SavedWAL(ctx)
	if must(err); len(sets) != 1 || len(r.saved) != 2 || sets[0].Commits != ha.CommitsUnknown {
		t.Fatalf("saved %+v, reviewed %+v", sets, r.saved)
	}
	if saved, err := os.ReadFile(filepath.Join(sets[0].Path, "000000010000000000000002")); err != nil || string(saved) != string(segment) {
		t.Errorf("the saved segment differs from the one before the build: %v", err)
	}
}

func TestDamagedWALPreventsAPromotion(t *testing.T) {
	b, dir := waltest.New(walfile.OpenGauss), t.TempDir()
	applied, damaged := b.Commit(10), b.Commit(100)
	b.Change(2 * waltest.PageSize)
	elected := b.Commit(10)
	b.Write(t, dir)
	if err := opengauss.CheckReplayable(t.Context(), dir, applied, elected); err != nil {
		t.Errorf("intact WAL: %v", err)
	}
	b.Flip(damaged - 50)
	b.Write(t, dir)
	if err := opengauss.CheckReplayable(t.Context(), dir, applied, elected); !errors.Is(err, ha.ErrShortPromotion) {
		t.Errorf("damaged WAL: %v", err)
	}
	if err := opengauss.CheckReplayable(t.Context(), dir, damaged, elected); err != nil {
		t.Errorf("damage in WAL that was applied: %v", err)
	}
}
