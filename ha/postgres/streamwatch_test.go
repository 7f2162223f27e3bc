// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestEndOfTheStreamIsReported verifies that the end of the stream is reported immediately, and
// only to listeners.
func TestEndOfTheStreamIsReported(t *testing.T) {
	needPostgres(t)
	if !postmaster.EndsAreTold() {
		t.Skip("this kernel does not report the exit of a process")
	}
	ctx, base := testContext(t), tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	eventually(ctx, t, func() bool { return standby.observe(ctx, t).Streaming })
	if standby.observe(ctx, t).Watched {
		t.Error("the stream is reported as watched without a listener")
	}
	listening, stop := context.WithCancel(ctx)
	poke := standby.engine.Notify(listening)
	for range 2 { // check both the first and the second receiver
		eventually(ctx, t, func() bool { o := standby.observe(ctx, t); return o.Streaming && o.Watched })
		select {
		case <-poke: // discard an earlier notification
		default:
		}
		began := time.Now()
		pid, err := strconv.Atoi(standby.ask(ctx, t, "SELECT pid::text FROM pg_stat_wal_receiver"))
		testkit.Must(t, err)
		testkit.Must(t, syscall.Kill(pid, syscall.SIGTERM))
		select {
		case <-poke:
			t.Logf("told after %v", time.Since(began))
		case <-ctx.Done():
			t.Fatal("no notification after the receiver exited")
		}
	}
	stop()
	for range poke { // wait until the channel is closed
	}
}

// TestSilentStreamIsReported verifies that silence is reported after the standby's timeout, but not
// while the upstream is merely idle.
func TestSilentStreamIsReported(t *testing.T) {
	needPostgres(t)
	if !postmaster.EndsAreTold() {
		t.Skip("this kernel does not report the exit of a process")
	}
	ctx, base := testContext(t), tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	const patience = 2 * time.Second // the receiver pings after 1s; leave time for a slow reply
	up := primary.engine.Upstream()
	up.Patience = patience
	testkit.Must(t, standby.engine.Follow(ctx, up))
	poke := standby.engine.Notify(ctx)
	eventually(ctx, t, func() bool { o := standby.observe(ctx, t); return o.Streaming && o.Alarm == patience })
	idle := time.NewTimer(3 * patience)
	defer idle.Stop()
	for told := true; told; { // drain notifications from before streaming began
		select {
		case <-poke:
			if o := standby.observe(ctx, t); !o.Streaming || o.Silent >= patience {
				t.Fatalf("an idle upstream counts as silent: %+v", o)
			}
		case <-idle.C:
			told = false
		}
	}

	testkit.Must(t, primary.Freeze())
	began := time.Now()
	select {
	case <-poke:
	case <-ctx.Done():
		t.Fatal("no notification after the upstream became silent")
	}
	if o := standby.observe(ctx, t); o.Silent < patience || o.Alarm != 0 {
		t.Errorf("%v after the upstream was frozen: %+v", time.Since(began), o)
	}
	eventually(ctx, t, func() bool { return !standby.observe(ctx, t).Streaming }) // the receiver times out
	if o := standby.observe(ctx, t); !o.Streaming && o.Silent < patience {
		t.Errorf("given up after a silence that was %v long", o.Silent)
	}
	testkit.Must(t, primary.Thaw())

	eventually(ctx, t, func() bool { o := standby.observe(ctx, t); return o.Streaming && o.Alarm == patience })
	testkit.Must(t, primary.Kill())
	eventually(ctx, t, func() bool { return !standby.observe(ctx, t).Streaming })
	if o := standby.observe(ctx, t); o.Silent == 0 || o.Silent >= patience {
		t.Errorf("a killed upstream was silent for %v", o.Silent)
	}
}
