// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

func TestStandbyReportsWhereItsOwnWALEnded(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	a, primary, standby := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
	a.use(primary, false)
	a.use(standby, true)
	primary.start(ctx, t)
	restartDetached := func() (o ha.Observation) {
		t.Helper()
		must(t, errors.Join(standby.engine.Stop(ctx, ha.StopKill), standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby})))
		eventually(ctx, t, func() bool { o = standby.observe(ctx, t); return o.Answers && !o.Recovering })
		return o
	}
	standby.follow(ctx, t, primary)
	var own ha.LSN
	for _, last := range []string{"SELECT pg_switch_wal()", "SELECT pg_logical_emit_message(true, 'x', 'odd size')"} {
		must(t, primary.Write(ctx, last))
		primary.exec(ctx, t, last)
		end, err := ha.ParseLSN(primary.ask(ctx, t, "SELECT pg_current_wal_flush_lsn()::text"))
		must(t, err)
		must(t, standby.engine.Follow(ctx, primary.Upstream()))
		eventually(ctx, t, func() bool { o := standby.observe(ctx, t); return o.Streaming && o.Applied >= end })
		o := restartDetached()
		if own = o.Applied; o.OwnEnd != 0 || own < end {
			t.Fatalf("after %s: replayed %v with OwnEnd %v, want at least %v and no OwnEnd", last, own, o.OwnEnd, end)
		}
	}

	must(t, standby.engine.Stop(ctx, ha.StopKill))
	primary.fill(ctx, t, "archived", 2)
	must(t, primary.engine.Stop(ctx, ha.StopFast))
	for range 2 {
		restartDetached()
		eventually(ctx, t, func() bool { standby.observe(ctx, t); found, _ := standby.Has(ctx, "archived1"); return found })
		if o := standby.observe(ctx, t); o.OwnEnd != own {
			t.Fatalf("after a replay of the archive up to %v: OwnEnd = %v, want %v", o.Applied, o.OwnEnd, own)
		}
	}
	primary.start(ctx, t)
	must(t, standby.engine.Follow(ctx, primary.Upstream()))
	standby.streams(ctx, t)
	if o := standby.observe(ctx, t); o.OwnEnd != 0 {
		t.Errorf("OwnEnd = %v while the standby streams, want 0", o.OwnEnd)
	}
}
