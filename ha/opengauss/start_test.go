// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/server"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestSlowStartOfKilledStandby kills a standby and restarts it as a primary. The engine must not
// mistake the stale state in the control file for the state of the new server.
func TestSlowStartOfKilledStandby(t *testing.T) {
	c := newMembers(t, 2)
	c.pair(t)
	ctx := t.Context()
	if err := c[1].Kill(); err != nil {
		t.Fatal(err)
	}
	if shared.simulated { // a real server is slow enough already
		if err := os.WriteFile(filepath.Join(c[1].cfg.DataDir, server.SlowStart), []byte("2s"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := c[1].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	if err := c[1].Write(ctx, "a"); err != nil {
		t.Error(err)
	}
}

// TestMemberWithoutPeers verifies that a standalone server is reported to its manager as a primary.
func TestMemberWithoutPeers(t *testing.T) {
	c := newMembers(t, 1)
	e, ctx := c[0].engine, t.Context()
	if err := e.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	if err := c[0].Write(ctx, "a"); err != nil {
		t.Error(err)
	}
	o, err := e.Observe(ctx)
	if err != nil || o.Role != ha.RolePrimary || !o.Writable || o.PendingRestart {
		t.Errorf("Observe = %+v, %v; want a writable primary without a pending restart", o, err)
	}
	if err := e.SetSync(ctx, ha.SyncSet{}); err != nil {
		t.Error(err)
	}
	if err := e.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2"}}); err == nil {
		t.Error("SetSync accepts a set on a server without peers, whose commits never wait")
	}
	if err := e.Promote(ctx, ha.PromoteSpec{Term: 2}); err != nil {
		t.Error(err)
	}
	if err := e.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	if err := e.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}); err != nil {
		t.Fatal(err)
	}
	if err := e.Promote(ctx, ha.PromoteSpec{Term: 3}); err != nil {
		t.Error(err)
	}
}

// TestStopSoonAfterStart verifies that a clean shutdown does not wait for a sleeping server thread.
func TestStopSoonAfterStart(t *testing.T) {
	longtest.Timed(t)
	const most = 19 * time.Second // the sleep is 20 s unless it was shortened
	c := newMembers(t, 2)
	e, ctx := c[0].engine, t.Context()
	for range 3 {
		if err := e.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if err := e.Stop(ctx, ha.StopFast); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > most {
			t.Fatalf("the stop took %v", took)
		}
	}
	f, err := conf.Open(filepath.Join(c[0].cfg.DataDir, "postgresql.conf"))
	if err != nil {
		t.Fatal(err)
	}
	if s, _ := f.Get("ustore_attr"); s.Value != "ustats_tracker_naptime=1" {
		t.Errorf("ustore_attr = %q; want \"ustats_tracker_naptime=1\"", s.Value)
	}
}

// TestStreamReplicationOff verifies that commits do not wait, and no synchronous set is reported,
// when streaming replication is off.
func TestStreamReplicationOff(t *testing.T) {
	c := newMembers(t, 2)
	e, ctx := c[0].engine, t.Context()
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2"}}
	if err := e.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Sync: set}); err != nil {
		t.Fatal(err)
	}
	if o, err := e.Observe(ctx); err != nil || !o.Sync.Equal(set) {
		t.Fatalf("Observe = %+v, %v; want synchronous set %v", o, err, set)
	}
	path := filepath.Join(c[0].cfg.DataDir, "postgresql.conf")
	if err := conf.Edit(ctx, path, func(f *conf.File) error { return f.Set("enable_stream_replication", "off") }); err != nil {
		t.Fatal(err)
	}
	if err := c[0].signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	await(t, "an observation without a set", func() bool {
		o, err := e.Observe(ctx)
		return err == nil && o.Sync.K == 0 && o.Problem != ""
	})
	if err := c[0].Write(ctx, "alone"); err != nil {
		t.Error(err)
	}
	if err := e.SetSync(ctx, set); err != nil {
		t.Fatal(err)
	}
	if o, err := e.Observe(ctx); err != nil || !o.Sync.Equal(set) {
		t.Errorf("set again: %+v, %v", o, err)
	}
}
