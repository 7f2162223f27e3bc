// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// heirOf creates a standby that has applied a row, and whose primary has since been lost.
func heirOf(ctx context.Context, t testing.TB, parameters map[string]string) (old, heir *member) {
	t.Helper()
	needPostgres(t)
	base := tempDir(t)
	old, heir = newCopy(t, base, "m1"), newCopy(t, base, "m2")
	for k, v := range parameters {
		heir.cfg.Parameters[k] = v
	}
	heir.replaceEngine()
	old.start(ctx, t)
	heir.follow(ctx, t, old)
	testkit.Must(t, old.Write(ctx, "kept"))
	eventually(ctx, t, func() bool {
		has, err := heir.Has(ctx, "kept")
		return err == nil && has
	})
	return old, heir
}

// TestInterruptedPromotionLeavesStartableData covers the case in which the server exits before it
// has started its new timeline. The placeholders for skipped timelines must not keep the server
// from reading its own WAL, regardless of which manager wrote the placeholders.
func TestInterruptedPromotionLeavesStartableData(t *testing.T) {
	ctx := testContext(t)
	old, heir := heirOf(ctx, t, nil)
	testkit.Must(t, heir.engine.Close())
	log, said := observer.New(zap.InfoLevel)
	heir.cfg.Logger = zap.New(log)
	heir.replaceEngine()
	testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, heir.engine.Detach(ctx))
	startup := heir.background(ctx, t, "startup")
	testkit.Must(t, syscall.Kill(startup, syscall.SIGSTOP)) // keep the startup process from handling the promotion signal
	short, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- heir.engine.Promote(short, ha.PromoteSpec{Term: 3, Timeline: 4}) }()
	eventually(ctx, t, func() bool { return said.FilterMessage("promoting the server").Len() > 0 }) // the server has been told to promote
	cancel()
	if err := <-done; !ha.Uncertain(err) {
		t.Errorf("a promotion that was cut short: %v", err)
	}
	testkit.Must(t, heir.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, heir.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
	eventually(ctx, t, func() bool { return heir.observe(ctx, t).Answers })
	testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 4, Timeline: 5}))
	if has, err := heir.Has(ctx, "kept"); err != nil || !has {
		t.Errorf("the row of the old timeline: %v, %v", has, err)
	}
	if o := heir.observe(ctx, t); !o.Writable || o.Timeline != 5 {
		t.Errorf("after the second promotion: %+v", o)
	}
}

// TestReadersDoNotDelayAPromotion covers queries on a standby that would block replay for
// max_standby_streaming_delay.
func TestReadersDoNotDelayAPromotion(t *testing.T) {
	for name, c := range map[string]struct{ read, write string }{
		"lock":     {"BEGIN; SELECT count(*) FROM rows", "TRUNCATE rows"},
		"snapshot": {"BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM rows", "DELETE FROM rows; VACUUM rows"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			old, heir := heirOf(ctx, t, map[string]string{"max_standby_streaming_delay": "-1"})
			reader, err := heir.connect(ctx)
			testkit.Must(t, err)
			defer reader.Close(ctx)
			bystander, err := heir.connect(ctx)
			testkit.Must(t, err)
			defer bystander.Close(ctx)
			testkit.Must(t, run(ctx, reader, c.read))
			writer, err := old.connect(ctx)
			testkit.Must(t, err)
			defer writer.Close(ctx)
			testkit.Must(t, run(ctx, writer, c.write))
			testkit.Must(t, run(ctx, writer, "CREATE TABLE last ()"))
			end := old.observe(ctx, t).LSN
			eventually(ctx, t, func() bool { return heir.observe(ctx, t).LSN >= end })
			testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
			began := time.Now()
			short, cancel := context.WithTimeout(ctx, limit/2)
			defer cancel()
			testkit.Must(t, heir.engine.Promote(short, ha.PromoteSpec{Term: 2}))
			t.Logf("promoted after %v", time.Since(began))
			if got := heir.ask(ctx, t, "SELECT to_regclass('last')::text || (SELECT count(*) FROM rows)"); got != "last0" {
				t.Errorf("after the promotion: %q; want \"last0\"", got)
			}
			if err := run(ctx, bystander, "SELECT 1"); err != nil {
				t.Errorf("a session that was not in the way: %v", err)
			}
		})
	}
}

// TestCopyHasTheHistoryOfAllTimelines verifies that a copy has every history file. pg_basebackup
// copies only the newest, but a standby that was down for a long time asks its upstream for the
// history of every later timeline.
func TestCopyHasTheHistoryOfAllTimelines(t *testing.T) {
	ctx := testContext(t)
	old, heir := heirOf(ctx, t, nil)
	testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 4}))
	testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: heir.Upstream(), Term: 3, Copy: true}))
	for _, name := range []string{"00000002.history", "00000003.history", "00000004.history"} {
		if _, err := os.Stat(filepath.Join(old.cfg.DataDir, "pg_wal", name)); err != nil {
			t.Error(err)
		}
	}
}
