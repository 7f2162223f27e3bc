// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal_test

import (
	"context"
	"errors"
	"testing"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// verdict is a reviewer with a fixed result.
type verdict struct {
	recorder
	result error
}

func (v *verdict) Review(_ context.Context, s ha.SavedWAL) error { v.last = s; return v.result }

func TestReviewerLearnsSinceWhenTheSameWALIsHeld(t *testing.T) {
	s := savedwal.New(ha.WALSaving{}, "m1", t.TempDir(), atomicfile.Owner{}, zap.NewNop())
	for i, step := range []struct {
		commits int
		result  error
		heldIn  ha.Term
	}{
		{2, ha.ErrDataAtRisk, 0},
		{2, context.DeadlineExceeded, 1},
		{2, ha.ErrDataAtRisk, 1},
		{3, ha.ErrDataAtRisk, 0}, // other WAL
		{3, nil, 4},
		{3, nil, 0},
	} {
		wal, reviewer := tail(t, step.commits), verdict{result: step.result}
		wal.Term = ha.Term(i + 1)
		if err := s.Preserve(t.Context(), wal, &reviewer); !errors.Is(err, step.result) || reviewer.last.Term != step.heldIn {
			t.Errorf("term %d: Preserve returned %v and reported a hold since term %d, want %v and %d", wal.Term, err, reviewer.last.Term, step.result, step.heldIn)
		}
	}
}

func TestHoldKeepsItsFork(t *testing.T) {
	s, wal := savedwal.New(ha.WALSaving{}, "m1", t.TempDir(), atomicfile.Owner{}, zap.NewNop()), tail(t, 2)
	wal.Term = 1
	if err := s.Preserve(t.Context(), wal, &verdict{result: ha.ErrDataAtRisk}); !errors.Is(err, ha.ErrDataAtRisk) {
		t.Fatalf("Preserve returned %v, want a hold", err)
	}
	const later = 1 << 40
	for commits, want := range map[int]ha.LSN{2: wal.Known.Fork, 3: later} {
		again := tail(t, commits)
		again.Known.Fork = later
		if got, err := s.WithHeldFork(t.Context(), again); err != nil || got.Known.Fork != want {
			t.Errorf("with %d commits, the fork is %v (%v), want %v", commits, got.Known.Fork, err, want)
		}
	}
}
