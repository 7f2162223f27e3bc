// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// TestTheGuardHoldsWrites verifies that a standby that is promoted without the manager acknowledges
// no writes.
func TestTheGuardHoldsWrites(t *testing.T) {
	c := newMembers(t, 2)
	c.pair(t)
	if err := c[0].Kill(); err != nil {
		t.Fatal(err)
	}
	if _, err := c[1].engine.Tool().Failover(t.Context(), 77, limit); err != nil {
		t.Fatal(err)
	}
	short, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := c[1].Write(short, "behind the back"); err == nil {
		t.Error("a write was acknowledged")
	}
	o, err := c[1].engine.Observe(t.Context())
	if err != nil || o.Role != ha.RolePrimary || o.Sync.K != 1 || len(o.Sync.Members) != 0 || o.Timeline != 77 {
		t.Errorf("Observe = %+v, %v; want a primary on timeline 77 that requires 1 standby and names none", o, err)
	}
	// The manager adopts the promoted server.
	if err := c[1].engine.Promote(t.Context(), ha.PromoteSpec{Term: 2}); err != nil {
		t.Fatal(err)
	}
	if err := c[1].Write(t.Context(), "after"); err != nil {
		t.Error(err)
	}
}

// TestRejoinPreservesForeignData verifies that the data of another database system is not replaced.
func TestRejoinPreservesForeignData(t *testing.T) {
	c := newMembers(t, 2)
	ctx := t.Context()
	if err := errors.Join(c[1].Wipe(), c[1].engine.Init(ctx),
		c[1].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), c[1].engine.Stop(ctx, ha.StopFast)); err != nil {
		t.Fatal(err)
	}
	if err := c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	before, err := c[1].engine.Observe(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream()}); !errors.Is(err, opengauss.ErrForeignData) {
		t.Errorf("rejoin: %v; want ErrForeignData", err)
	}
	if o, err := c[1].engine.Observe(ctx); err != nil || o.SystemID != before.SystemID || o.Data != ha.DataPresent {
		t.Errorf("afterwards: %+v, %v; want the same database as before", o, err)
	}
	if err := c[1].engine.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(c[1].cfg.DataDir, "global", "pg_control"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if o, err := c[1].engine.Observe(ctx); err != nil || o.Problem == "" || o.LSN != 0 {
		t.Errorf("without a control file: %+v, %v", o, err)
	}
}
