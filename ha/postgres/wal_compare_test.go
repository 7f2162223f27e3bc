// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

const lostAndNew = "SELECT count(*) FILTER (WHERE key LIKE 'lost%') || ' ' || count(*) FILTER (WHERE key = 'new') FROM rows"

// rewrittenTimeline returns a primary that went back to a snapshot and was started by hand, and a detached
// standby with 25 rows that the primary has lost.
func rewrittenTimeline(t *testing.T, rewritten int) (ctx context.Context, primary, standby *member) {
	ctx, primary, standby = newPair(t)
	dir := primary.cfg.DataDir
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
	return ctx, primary, standby
}

func TestStandbyIsHeldIfItsUpstreamRewroteTheTimeline(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	for name, rewritten := range map[string]int{"upstream behind": 3, "upstream ahead": 300} {
		t.Run(name, func(t *testing.T) {
			ctx, primary, standby := rewrittenTimeline(t, rewritten)
			up := primary.Upstream()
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
			if got := standby.ask(ctx, t, lostAndNew); got != "25 0" {
				t.Errorf("the held standby has %s lost and new rows, want 25 0", got)
			}
			if saved := standby.onlySavedWAL(ctx, t); saved.Commits != 25 {
				t.Errorf("saved WAL: %+v, want 25 commits", saved)
			}

			must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up, Copy: true}))
			standby.has(ctx, t, "new")
			if got := standby.ask(ctx, t, lostAndNew); got != "0 1" {
				t.Errorf("after a reinit the standby has %s lost and new rows, want 0 1", got)
			}
		})
	}
}

func TestOperatorKeepsTheStandbysSideOfARewrittenTimeline(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	ctx, primary, standby := rewrittenTimeline(t, 300)
	f := newFamily(t, 0)
	f.members["m1"], f.members["m2"] = primary, standby
	held := func(text string) func() bool {
		return func() bool { return strings.Contains(strings.Join(f.status().Alarms(), "\n"), text) }
	}
	f.start("m1", ha.Tags{})
	f.until("m1 is the primary", func() bool { return f.status().Writable })
	f.start("m2", ha.Tags{})
	f.until("m2 is held", held("m2 keeps its data, because m1 has different WAL"))

	must(t, f.nodes["m1"].Close(ctx))
	delete(f.nodes, "m1")
	f.until("m1 is gone", func() bool { return !f.report("m1").Alive && f.status().Primary != "m1" })
	if _, err := f.admin.Failover(ctx, "m2"); !errors.Is(err, ha.ErrRefused) || f.status().Primary != "" {
		t.Fatalf("failover without force: %v, and the primary is %q, want a refusal and none", err, f.status().Primary)
	}
	plan, err := f.admin.Plan(ctx, ha.Order{Kind: ha.OrderFailover, To: "m2", Force: true})
	must(t, err)
	_, err = f.admin.Apply(ctx, plan)
	must(t, err)
	if got := standby.ask(ctx, t, lostAndNew); got != "25 0" {
		t.Errorf("the new primary has %s lost and new rows, want 25 0", got)
	}
	primary.replaceEngine()
	f.start("m1", ha.Tags{})
	f.until("m1 is held", held("m1 keeps its data, because m2 has different WAL"))
}
