// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestReplacementBesideTheOldServer starts a second m2 while the first one's server still streams.
func TestReplacementBesideTheOldServer(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	primary, old, replacement := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, tempDir(t), "m2")
	primary.start(ctx, t)
	old.follow(ctx, t, primary)
	testkit.Must(t, replacement.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
	testkit.Must(t, primary.Write(ctx, "a"))
	old.has(ctx, t, "a")
	eventually(ctx, t, func() bool { return replacement.observe(ctx, t).ConfirmedByOther != 0 })
	if o := replacement.observe(ctx, t); o.ConfirmedByOther <= o.LSN || !strings.Contains(o.Problem, "another server") {
		t.Errorf("the replacement observes %+v, want a position ahead of its own, and a problem", o)
	}
	if o := old.observe(ctx, t); o.ConfirmedByOther != 0 {
		t.Errorf("the server that streams observes %+v, want no other server", o)
	}

	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, old.engine.Stop(ctx, ha.StopFast))
	replacement.observeFor(ctx, t, 2*time.Second)
	if o := replacement.observe(ctx, t); o.ConfirmedByOther == 0 {
		t.Errorf("without the primary, the replacement observes %+v, want it to remember the other server", o)
	}
	primary.start(ctx, t)
	eventually(ctx, t, func() bool { return replacement.observe(ctx, t).ConfirmedByOther == 0 })
	replacement.has(ctx, t, "a")
}

func TestCopyWaitsForTheOldServer(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	primary, old, replacement := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newMember(t, tempDir(t), "m2")
	primary.start(ctx, t)
	old.follow(ctx, t, primary)
	eventually(ctx, t, func() bool {
		return primary.ask(ctx, t, "SELECT count(*)::text FROM pg_stat_replication WHERE backend_start < now() - interval '1 second'") == "1"
	})
	spec := ha.RejoinSpec{Upstream: primary.Upstream()}
	if err := replacement.engine.Rejoin(ctx, spec); err == nil || !strings.Contains(err.Error(), "another server") {
		t.Fatalf("Rejoin: %v, want an error about another server", err)
	}
	if o := replacement.observe(ctx, t); o.Data != ha.DataNone {
		t.Errorf("the data of the replacement is %v, want none", o.Data)
	}
	testkit.Must(t, old.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, replacement.engine.Rejoin(ctx, spec))
}
