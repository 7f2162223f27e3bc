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

// TestPromotionIsVerified promotes a standby that has not yet replayed up to the position it
// reported in the election. Whether the promotion succeeds depends on the state of the remaining
// WAL.
func TestPromotionIsVerified(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	old := newCopy(t, base, "m1")
	old.start(ctx, t)
	standbys := map[string]*member{}
	for _, name := range []string{"damaged", "delayed", "torn"} {
		m := newCopy(t, base, ha.MemberID(name))
		m.follow(ctx, t, old)
		standbys[name] = m
	}
	damaged, delayed, torn := standbys["damaged"], standbys["delayed"], standbys["torn"]
	damaged.blockReplay(ctx, t, old)
	delayed.exec(ctx, t, "ALTER SYSTEM SET recovery_min_apply_delay = '1h'", "SELECT pg_reload_conf()")
	before := old.observe(ctx, t).LSN
	old.commitRows(ctx, t, "row", 200)
	committed := old.observe(ctx, t).LSN
	old.exec(ctx, t, "SELECT pg_logical_emit_message(true, 'large', repeat('x', 50000))")
	end := old.observe(ctx, t).LSN
	for _, m := range standbys {
		eventually(ctx, t, func() bool { return m.observe(ctx, t).LSN >= end })
		testkit.Must(t, m.engine.Detach(ctx))
	}

	t.Run("damaged WAL is refused before a timeline begins", func(t *testing.T) {
		damaged.zeroWAL(t, 1, before+8192)
		for _, when := range []string{"running", "restarted"} {
			err := damaged.engine.Promote(ctx, ha.PromoteSpec{Term: 2, LSN: end})
			if o := damaged.observe(ctx, t); !errors.Is(err, ha.ErrShortPromotion) || ha.Uncertain(err) || o.Writable || o.Timeline != 1 {
				t.Fatalf("%s: Promote = %v with observation %+v; want a definite ErrShortPromotion, and no writes on timeline 1", when, err, o)
			}
			testkit.Must(t, damaged.engine.Stop(ctx, ha.StopImmediate))
			testkit.Must(t, damaged.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
		}
	})
	t.Run("WAL that the promotion itself applies", func(t *testing.T) {
		set := ha.SyncSet{K: 1, Members: []ha.MemberID{"m1"}}
		testkit.Must(t, delayed.engine.Promote(ctx, ha.PromoteSpec{Term: 2, LSN: end, Sync: set}))
		if o := delayed.observe(ctx, t); !o.Sync.Equal(set) || o.TimelineStart < end {
			t.Errorf("set %v, timeline begins at %v, want %v", o.Sync, o.TimelineStart, end)
		}
	})
	t.Run("one incomplete record is no loss", func(t *testing.T) {
		testkit.Must(t, torn.engine.Stop(ctx, ha.StopKill))
		cut := (committed + 30000) &^ 8191 // a sender stops at the end of a page
		torn.zeroWAL(t, 1, cut)
		testkit.Must(t, torn.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
		testkit.Must(t, torn.engine.Promote(ctx, ha.PromoteSpec{Term: 2, LSN: cut}))
		if start := torn.observe(ctx, t).TimelineStart; start < committed || start >= cut {
			t.Errorf("timeline begins at %v, want before the record that follows %v", start, committed)
		}
	})
}
