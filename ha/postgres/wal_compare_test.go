// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"errors"
	"os"
	"os/exec"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// The primary returns to a snapshot and writes on the same timeline, either less or more than it had lost.
func TestStandbyIsHeldIfItsUpstreamRewroteTheTimeline(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	for name, rewritten := range map[string]int{"upstream behind": 3, "upstream ahead": 300} {
		t.Run(name, func(t *testing.T) {
			ctx, primary, standby := newPair(t)
			const count = "SELECT count(*) FILTER (WHERE key LIKE 'lost%') || ' ' || count(*) FILTER (WHERE key = 'new') FROM rows"
			dir, up := primary.cfg.DataDir, primary.Upstream()
			primary.commitRows(ctx, t, "shared", 5)
			must(t, primary.engine.Stop(ctx, ha.StopFast))
			must(t, exec.Command("cp", "-a", dir, dir+".snapshot").Run())
			primary.start(ctx, t)
			primary.commitRows(ctx, t, "lost", 25)
			standby.has(ctx, t, "lost24")
			must(t, errors.Join(standby.engine.Detach(ctx), primary.engine.Stop(ctx, ha.StopFast)))
			must(t, errors.Join(os.RemoveAll(dir), os.Rename(dir+".snapshot", dir)))
			must(t, primary.command(ctx, t, "pg_ctl", "start", "-D", dir, "-l", primary.engine.LogFile()).Run())
			must(t, primary.Write(ctx, "new"))
			primary.commitRows(ctx, t, "other", rewritten)

			want := func(what string, err, want error) {
				t.Helper()
				if !errors.Is(err, want) {
					t.Fatalf("%s: %v, want %v", what, err, want)
				}
			}
			want("Follow", standby.engine.Follow(ctx, up), ha.ErrNeedsRejoin)
			must(t, standby.engine.Stop(ctx, ha.StopFast))
			want("Start", standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up}), ha.ErrNeedsRejoin)
			want("Rejoin", standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}), ha.ErrDataAtRisk)
			eventually(ctx, t, func() bool { has, err := standby.Has(ctx, "lost24"); return err == nil && has })
			if got := standby.ask(ctx, t, count); got != "25 0" {
				t.Errorf("the held standby has %s lost and new rows, want 25 0", got)
			}
			if saved := standby.onlySavedWAL(ctx, t); saved.Commits != 25 {
				t.Errorf("saved WAL: %+v, want 25 commits", saved)
			}

			must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up, Copy: true}))
			standby.has(ctx, t, "new")
			if got := standby.ask(ctx, t, count); got != "0 1" {
				t.Errorf("after a reinit the standby has %s lost and new rows, want 0 1", got)
			}
		})
	}
}
