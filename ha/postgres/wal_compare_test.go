// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const lostAndNew = "SELECT count(*) FILTER (WHERE key LIKE 'lost%') || ' ' || count(*) FILTER (WHERE key = 'new') FROM rows"

// rewrittenTimeline returns a primary that went back to a snapshot and was started by hand, and a detached
// standby with 25 rows that the primary has lost.
func rewrittenTimeline(t *testing.T, rewritten int) (ctx context.Context, primary, standby *member) {
	ctx, primary, standby = newPair(t)
	rewriteTimeline(ctx, t, primary, standby, rewritten, func() { testkit.Must(t, standby.engine.Detach(ctx)) })
	return ctx, primary, standby
}

// rewriteTimeline is like rewrittenTimeline, and calls down instead of detaching the standby. The
// last argument adds to the new side.
func rewriteTimeline(ctx context.Context, t *testing.T, primary, standby *member, rewritten int, down func(), more ...func()) {
	dir := primary.cfg.DataDir
	primary.commitRows(ctx, t, "shared", 5)
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, exec.Command("cp", "-a", dir, dir+".snapshot").Run())
	primary.start(ctx, t)
	primary.commitRows(ctx, t, "lost", 25)
	standby.has(ctx, t, "lost24")
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	down()
	testkit.Must(t, errors.Join(os.RemoveAll(dir), os.Rename(dir+".snapshot", dir)))
	testkit.Must(t, primary.command(ctx, t, "pg_ctl", "start", "-D", dir, "-l", primary.engine.LogFile()).Run())
	testkit.Must(t, primary.Write(ctx, "new"))
	primary.commitRows(ctx, t, "other", rewritten)
	for _, write := range more {
		write()
	}
}

// wantHeld checks that a standby has kept its side of a rewritten timeline, also in its WAL.
func (m *member) wantHeld(ctx context.Context, t *testing.T, up ha.Upstream) {
	t.Helper()
	testkit.Must(t, m.engine.Stop(ctx, ha.StopKill))
	if err := m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}); !errors.Is(err, ha.ErrDataAtRisk) {
		t.Fatalf("Rejoin: %v, want %v", err, ha.ErrDataAtRisk)
	}
	eventually(ctx, t, func() bool { return m.observe(ctx, t).Answers })
	if got := m.ask(ctx, t, lostAndNew); got != "25 0" {
		t.Fatalf("the standby has %s lost and new rows, want 25 0", got)
	}
}

// observeFor observes a server as its manager would.
func (m *member) observeFor(ctx context.Context, t *testing.T, d time.Duration) {
	began := time.Now()
	eventually(ctx, t, func() bool { m.observe(ctx, t); return time.Since(began) > d })
}

func TestStandbyComparesItsWALBeforeItConnectsByItself(t *testing.T) {
	for name, down := range map[string]func(context.Context, *testing.T, *member, ha.Upstream){
		"lost connection": func(ctx context.Context, t *testing.T, m *member, _ ha.Upstream) { m.observeFor(ctx, t, 5*time.Second) },
		"follow": func(ctx context.Context, t *testing.T, m *member, up ha.Upstream) {
			testkit.Must(t, errors.Join(m.engine.Detach(ctx), m.engine.Follow(ctx, up)))
		},
		"start and new manager": func(ctx context.Context, t *testing.T, m *member, up ha.Upstream) {
			testkit.Must(t, errors.Join(m.engine.Stop(ctx, ha.StopFast), m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up})))
			m.replaceEngine()
			_, err := m.engine.Claim(ctx)
			testkit.Must(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, primary, standby := newPair(t)
			rewriteTimeline(ctx, t, primary, standby, 300, func() { down(ctx, t, standby, primary.Upstream()) })
			standby.observeFor(ctx, t, 2*time.Second)
			standby.wantHeld(ctx, t, primary.Upstream())
		})
		t.Run(name+", same WAL", func(t *testing.T) {
			ctx, primary, standby := newPair(t)
			testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
			down(ctx, t, standby, primary.Upstream())
			primary.start(ctx, t)
			testkit.Must(t, primary.Write(ctx, "a"))
			standby.streams(ctx, t)
			standby.has(ctx, t, "a")
		})
	}
}

func TestStandbyComparesItsWALWithAnUnhelpfulUpstream(t *testing.T) {
	for name, statement := range map[string]string{
		"slow":   "ALTER SYSTEM SET pre_auth_delay = 1",
		"denied": "REVOKE EXECUTE ON FUNCTION pg_read_binary_file(text, bigint, bigint, boolean) FROM gausskit",
	} {
		t.Run(name, func(t *testing.T) {
			ctx, primary, standby := rewrittenTimeline(t, 300)
			primary.exec(ctx, t, statement, "SELECT pg_reload_conf()")
			if err := standby.engine.Follow(ctx, primary.Upstream()); !errors.Is(err, ha.ErrNeedsRejoin) {
				testkit.Must(t, err)
			}
			standby.observeFor(ctx, t, 4*time.Second)
			primary.exec(ctx, t, "ALTER SYSTEM RESET pre_auth_delay", "SELECT pg_reload_conf()")
			standby.wantHeld(ctx, t, primary.Upstream())
		})
	}
}

func TestForkStaysHeldAfterTheUpstreamRemovesItsWAL(t *testing.T) {
	ctx, primary, standby := rewrittenTimeline(t, 300)
	standby.wantHeld(ctx, t, primary.Upstream())
	primary.removeWAL(ctx, t, standby)
	standby.wantHeld(ctx, t, primary.Upstream())
	if saved := standby.onlySavedWAL(ctx, t); saved.Commits != 25 {
		t.Errorf("saved WAL: %+v, want 25 commits", saved)
	}
}

// TestManagerHoldsAStandbyThatWasWaitingForItsUpstream covers a standby that no failover gives another upstream.
func TestManagerHoldsAStandbyThatWasWaitingForItsUpstream(t *testing.T) {
	ctx, primary, standby := newPair(t)
	rewriteTimeline(ctx, t, primary, standby, 300, func() { standby.observeFor(ctx, t, 5*time.Second) })
	f := newFamily(t, 0)
	f.members["m1"], f.members["m2"] = primary, standby
	f.start("m1", ha.Tags{})
	f.until("m1 is the primary", func() bool { return f.status().Writable })
	f.start("m2", ha.Tags{})
	f.until("m2 is held", func() bool {
		return strings.Contains(strings.Join(f.status().Alarms(), "\n"), "m2 keeps its data, because m1 has different WAL")
	})
	if got := standby.ask(ctx, t, lostAndNew); got != "25 0" {
		t.Errorf("the held standby has %s lost and new rows, want 25 0", got)
	}
}

func TestStandbyIsHeldIfItsUpstreamRewroteTheTimeline(t *testing.T) {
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
			testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
			want("Start", standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up}), ha.ErrNeedsRejoin)
			want("Rejoin", standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}), ha.ErrDataAtRisk)
			eventually(ctx, t, func() bool { has, err := standby.Has(ctx, "lost24"); return err == nil && has })
			if got := standby.ask(ctx, t, lostAndNew); got != "25 0" {
				t.Errorf("the held standby has %s lost and new rows, want 25 0", got)
			}
			if saved := standby.onlySavedWAL(ctx, t); saved.Commits != 25 {
				t.Errorf("saved WAL: %+v, want 25 commits", saved)
			}

			testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up, Copy: true}))
			standby.has(ctx, t, "new")
			if got := standby.ask(ctx, t, lostAndNew); got != "0 1" {
				t.Errorf("after a reinit the standby has %s lost and new rows, want 0 1", got)
			}
		})
	}
}

func TestOperatorKeepsTheStandbysSideOfARewrittenTimeline(t *testing.T) {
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

	testkit.Must(t, f.nodes["m1"].Close(ctx))
	delete(f.nodes, "m1")
	f.until("m1 is gone", func() bool { return !f.report("m1").Alive && f.status().Primary != "m1" })
	if _, err := f.admin.Failover(ctx, "m2"); !errors.Is(err, ha.ErrRefused) || f.status().Primary != "" {
		t.Fatalf("failover without force: %v, and the primary is %q, want a refusal and none", err, f.status().Primary)
	}
	plan, err := f.admin.Plan(ctx, ha.Order{Kind: ha.OrderFailover, To: "m2", Force: true})
	testkit.Must(t, err)
	_, err = f.admin.Apply(ctx, plan)
	testkit.Must(t, err)
	if got := standby.ask(ctx, t, lostAndNew); got != "25 0" {
		t.Errorf("the new primary has %s lost and new rows, want 25 0", got)
	}
	primary.replaceEngine()
	f.start("m1", ha.Tags{})
	f.until("m1 is held", held("m1 keeps its data, because m2 has different WAL"))
}

// TestForkThatEndsWithTheSameRecordIsDetected covers a quiet cluster with archive_timeout. A segment switch brings
// both sides to the same position, where they write the same records.
func TestForkThatEndsWithTheSameRecordIsDetected(t *testing.T) {
	ctx, primary, standby := newPair(t)
	dir := primary.cfg.DataDir
	testkit.Must(t, errors.Join(primary.engine.Stop(ctx, ha.StopFast), exec.Command("cp", "-a", dir, dir+".snapshot").Run()))
	side := func(key string) {
		primary.start(ctx, t)
		testkit.Must(t, primary.Write(ctx, key))
		primary.exec(ctx, t, "SELECT pg_switch_wal()", "SELECT pg_logical_emit_message(true, 'x', 'x')", "SELECT pg_switch_wal()")
	}
	side("lost")
	end := primary.observe(ctx, t).LSN
	eventually(ctx, t, func() bool { return standby.observe(ctx, t).Applied >= end })
	testkit.Must(t, errors.Join(standby.engine.Detach(ctx), primary.engine.Stop(ctx, ha.StopImmediate), os.RemoveAll(dir), os.Rename(dir+".snapshot", dir)))
	side("new")
	testkit.Must(t, primary.Write(ctx, "later"))
	if err := standby.engine.Follow(ctx, primary.Upstream()); !errors.Is(err, ha.ErrNeedsRejoin) {
		t.Errorf("Follow: %v, want %v", err, ha.ErrNeedsRejoin)
	}
}
