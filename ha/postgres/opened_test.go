// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestStandbyThatWasOpenedByHandIsNotPromoted(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	eventually(ctx, t, func() bool {
		primary.exec(ctx, t, "SELECT pg_logical_emit_message(true, 'x', 'before')")
		standby.observe(ctx, t)
		_, err := os.Stat(filepath.Join(standby.cfg.DataDir+".run", "last-record.json"))
		return err == nil
	})
	unfitAfterRestart := func(m *member) string {
		t.Helper()
		testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
		testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
		return m.observe(ctx, t).Unfit
	}
	for _, m := range []*member{primary, standby} {
		if why := unfitAfterRestart(m); why != "" {
			t.Fatalf("%s is unfit after a normal restart: %s", m.cfg.Member, why)
		}
	}

	shared := standby.observe(ctx, t).LSN
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, os.Remove(filepath.Join(standby.cfg.DataDir, "standby.signal")))
	standby.byHand(ctx, t)
	eventually(ctx, t, func() bool { return standby.observe(ctx, t).Writable })
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
	if o := standby.observe(ctx, t); o.Unfit == "" || o.LSN > shared {
		t.Fatalf("the stopped standby reports %v and unfit %q, want at most %v and a reason", o.LSN, o.Unfit, shared)
	}
	for range 2 {
		if unfitAfterRestart(standby) == "" {
			t.Fatal("the standby can be promoted after it has written its own WAL")
		}
		if o := standby.observe(ctx, t); o.LSN > shared || o.ConfirmedByOther <= shared {
			t.Fatalf("the standby reports %v and withholds its vote up to %v, but the cluster's WAL ends at %v", o.LSN, o.ConfirmedByOther, shared)
		}
	}

	testkit.Must(t, standby.engine.Promote(ctx, ha.PromoteSpec{}))
	if why := unfitAfterRestart(standby); why != "" {
		t.Errorf("the standby is still unfit after a forced promotion: %s", why)
	}
}
