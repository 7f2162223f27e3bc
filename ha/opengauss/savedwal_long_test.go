// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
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
	ctx, c := t.Context(), newMembers(t, 2)
	old, next := c[0], c[1]
	testkit.Must(t, old.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
	testkit.Must(t, next.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: old.Upstream()}))
	next.streams(t)
	testkit.Must(t, next.engine.Detach(ctx))
	fork, err := next.engine.Observe(ctx)
	testkit.Must(t, err)
	testkit.Must(t, old.Write(ctx, "lost"))
	testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, next.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Timeline: 3}))

	r := &reviewer{fork: fork.LSN, refuse: ha.ErrDataAtRisk}
	spec := ha.RejoinSpec{Upstream: next.Upstream(), Term: 2, Reviewer: r}
	if err := old.engine.Rejoin(ctx, spec); !errors.Is(err, ha.ErrDataAtRisk) {
		t.Fatalf("refused rejoin: %v; want ErrDataAtRisk", err)
	}
	r.fork += 1 << 30 // a primary in the same term has written past the member's WAL
	restarted := old.newEngine()
	if o, err := restarted.Observe(ctx); err != nil || o.Unfit == "" || !hasWarning(ha.AlarmRejoinHeld)(o) {
		t.Errorf("after a restart of the manager, Observe = %+v, %v; want an unfit member with the alarm", o, err)
	}
	if err := old.engine.Rejoin(ctx, spec); !errors.Is(err, ha.ErrDataAtRisk) {
		t.Fatalf("repeated rejoin: %v; want ErrDataAtRisk", err)
	}
	segment, err := os.ReadFile(filepath.Join(old.cfg.DataDir, "pg_xlog", "000000010000000000000002"))
	testkit.Must(t, err)
	r.refuse = nil
	testkit.Must(t, old.engine.Rejoin(ctx, spec))
	old.streams(t)
	testkit.Must(t, old.engine.Detach(ctx))
	old.awaitObservation(t, "a fit standby without an upstream", func(o ha.Observation) bool { return !o.Streaming && o.Unfit == "" })
	testkit.Must(t, old.engine.Follow(ctx, next.Upstream()))
	old.streams(t)
	spec.Copy = true
	testkit.Must(t, old.engine.Rejoin(ctx, spec)) // a standby has no diverged WAL

	sets, err := old.engine.SavedWAL(ctx)
	if testkit.Must(t, err); len(sets) != 1 || len(r.saved) != 3 || (sets[0].Commits == ha.CommitsUnknown) != shared.simulated {
		t.Fatalf("saved %+v, reviewed %+v", sets, r.saved)
	}
	if saved, err := os.ReadFile(filepath.Join(sets[0].Path, "000000010000000000000002")); err != nil || string(saved) != string(segment) {
		t.Errorf("the saved segment differs from the one before the build: %v", err)
	}
}

// TestSavedWALDatesConfirmedCommits gives the reviewer what it needs to hold the rejoin of a primary that kept
// committing after a forced failover. A real server's WAL has the time of each commit. The simulated server's
// WAL cannot be read, so the time at which the engine saw the confirmation takes its place.
func TestSavedWALDatesConfirmedCommits(t *testing.T) {
	ctx, c := t.Context(), newMembers(t, 3)
	old, next := c[0], c[2]
	noError(t, old.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
	for _, m := range c[1:] {
		noError(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: old.Upstream()}))
		m.streams(t)
	}
	noError(t, old.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{c[1].cfg.Member}}), next.engine.Detach(ctx))
	fork := next.awaitObservation(t, "the end of the stream", func(o ha.Observation) bool { return !o.Streaming })
	noError(t, next.engine.Promote(ctx, ha.PromoteSpec{Term: 2, Timeline: 3}))

	promoted := time.Now()
	noError(t, old.Write(ctx, "acknowledged"))
	end := old.awaitObservation(t, "the primary's position", func(o ha.Observation) bool { return o.Writable }).LSN
	old.awaitObservation(t, "the record of the confirmation", func(ha.Observation) bool {
		var noted struct{ LSN ha.LSN }
		text, _ := os.ReadFile(old.cfg.DataDir + ".run/confirmed.json") // absent at first
		return json.Unmarshal(text, &noted) == nil && noted.LSN >= end
	})
	noError(t, old.engine.Stop(ctx, ha.StopKill))
	stopped := time.Now()

	r := &reviewer{fork: fork.LSN, refuse: ha.ErrDataAtRisk}
	if err := old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream(), Term: 2, Reviewer: r}); !errors.Is(err, ha.ErrDataAtRisk) {
		t.Fatalf("Rejoin = %v, want ErrDataAtRisk", err)
	}
	saved := r.saved[0]
	if last := time.Unix(0, saved.LastConfirmed); last.Before(promoted) || last.After(stopped) || !saved.Confirmed {
		t.Errorf("the saved WAL is %#v; want a confirmed commit between %v and %v", saved, promoted, stopped)
	}
}

// damagedSource refuses the upstream's data.
type damagedSource struct{ ha.RejoinEvidence }

func (*damagedSource) CheckUpstream(context.Context) error { return ha.ErrCannotCopy }

func TestCopyChecksItsSource(t *testing.T) {
	ctx, c := t.Context(), newMembers(t, 2)
	primary, standby := c[0], c[1]
	noError(t, primary.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
	noError(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
	standby.streams(t)
	spec := ha.RejoinSpec{Upstream: primary.Upstream(), Term: 1, Copy: true, Reviewer: &reviewer{}, Evidence: &damagedSource{}}
	for _, state := range []string{"streaming", "stopped"} {
		if err := standby.engine.Rejoin(ctx, spec); !errors.Is(err, ha.ErrCannotCopy) {
			t.Fatalf("copy of a damaged source to a %s standby = %v, want ErrCannotCopy", state, err)
		}
		standby.streams(t)
		noError(t, standby.engine.Stop(ctx, ha.StopKill))
	}
}

// TestRequestedCopyKeepsUncomparedWAL copies a crashed standby from a primary that has removed all WAL that they share.
func TestRequestedCopyKeepsUncomparedWAL(t *testing.T) {
	ctx, c := t.Context(), realMembers(t, 2, nil)
	primary, standby := c[0], c[1]
	noError(t, primary.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
	noError(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
	standby.streams(t)
	noError(t, primary.Write(ctx, "shared"))
	standby.awaitRow(t, "shared")
	noError(t, standby.engine.Stop(ctx, ha.StopKill))
	primary.removeWAL(t)
	noError(t, primary.Write(ctx, "later"))

	noError(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Term: 1, Copy: true, Reviewer: &reviewer{}}))
	standby.awaitRow(t, "later")
	kept, err := filepath.Glob(standby.cfg.DataDir + ".run/saved-wal/uncompared/*/0*")
	if err != nil || len(kept) == 0 {
		t.Errorf("uncompared segments = %v, %v; want the standby's newest", kept, err)
	}
}

// removeWAL restarts a primary of term 1 without the segments that it has now.
func (m *member) removeWAL(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	segments, err := filepath.Glob(m.path("pg_xlog/0*"))
	testkit.Must(t, err)
	for i := range segments {
		noError(t, m.Write(ctx, strconv.Itoa(i)), m.execute(ctx, "SELECT pg_switch_xlog()"))
	}
	noError(t, m.engine.Stop(ctx, ha.StopFast)) // its checkpoint follows the switches
	for _, segment := range segments {
		noError(t, os.RemoveAll(segment))
	}
	noError(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
}
