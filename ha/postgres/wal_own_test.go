// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestStandbyReportsWhereItsOwnWALEnded(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	a, primary, standby := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
	a.use(primary, false)
	a.use(standby, true)
	primary.start(ctx, t)
	restartDetached := func() (o ha.Observation) {
		t.Helper()
		testkit.Must(t, errors.Join(standby.engine.Stop(ctx, ha.StopKill), standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby})))
		eventually(ctx, t, func() bool { o = standby.observe(ctx, t); return o.Answers && !o.Recovering })
		return o
	}
	standby.follow(ctx, t, primary)
	var own ha.LSN
	for _, last := range []string{"SELECT pg_switch_wal()", "SELECT pg_logical_emit_message(true, 'x', 'odd size')"} {
		testkit.Must(t, primary.Write(ctx, last))
		primary.exec(ctx, t, last)
		end, err := ha.ParseLSN(primary.ask(ctx, t, "SELECT pg_current_wal_flush_lsn()::text"))
		testkit.Must(t, err)
		testkit.Must(t, standby.engine.Follow(ctx, primary.Upstream()))
		eventually(ctx, t, func() bool { o := standby.observe(ctx, t); return o.Streaming && o.Applied >= end })
		o := restartDetached()
		if own = o.Applied; o.OwnEnd != 0 || own < end {
			t.Fatalf("after %s: replayed %v with OwnEnd %v, want at least %v and no OwnEnd", last, own, o.OwnEnd, end)
		}
	}

	testkit.Must(t, standby.engine.Stop(ctx, ha.StopKill))
	primary.fill(ctx, t, "archived", 2)
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	for range 2 {
		restartDetached()
		eventually(ctx, t, func() bool { standby.observe(ctx, t); found, _ := standby.Has(ctx, "archived1"); return found })
		if o := standby.observe(ctx, t); o.OwnEnd != own {
			t.Fatalf("after a replay of the archive up to %v: OwnEnd = %v, want %v", o.Applied, o.OwnEnd, own)
		}
	}
	primary.start(ctx, t)
	testkit.Must(t, standby.engine.Follow(ctx, primary.Upstream()))
	standby.streams(ctx, t)
	if o := standby.observe(ctx, t); o.OwnEnd != 0 {
		t.Errorf("OwnEnd = %v while the standby streams, want 0", o.OwnEnd)
	}
}
