// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/server"
)

// logs returns the server's log output so far, from all of its log files.
func (m *member) logs() string {
	m.t.Helper()
	var all strings.Builder
	files, err := filepath.Glob(filepath.Join(m.cfg.DataDir, "pg_log", "*"))
	if err != nil {
		m.t.Fatal(err)
	}
	for _, name := range append(files, m.engine.LogFile()) {
		text, err := os.ReadFile(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			m.t.Fatal(err)
		}
		all.Write(text)
	}
	return all.String()
}

// TestDetachWaitsForAStartingReceiver verifies that the connection lock is requested only while no
// receiver is starting, whether the upstream is running or down. If the lock terminates a starting
// receiver, the standby cannot connect to any upstream for several seconds.
func TestDetachWaitsForAStartingReceiver(t *testing.T) {
	const rounds = 10
	c := newMembers(t, 2)
	c.pair(t)
	ctx := t.Context()
	detach := func() {
		t.Helper()
		if err := c[1].engine.Detach(ctx); err != nil {
			t.Fatal(err)
		}
	}
	for range rounds {
		detach()
		if err := c[1].engine.Follow(ctx, c[0].Upstream()); err != nil {
			t.Fatal(err)
		}
		c[1].streams(t)
	}
	if err := c[0].engine.Stop(ctx, ha.StopKill); err != nil {
		t.Fatal(err)
	}
	for range rounds {
		if err := c[1].engine.Follow(ctx, c[0].Upstream()); err != nil {
			t.Fatal(err)
		}
		detach()
	}
	// This is a race with the server, so a busy machine can cause an occasional collision.
	if met := strings.Count(c[1].logs(), "Refuse WAL streaming when starting"); met > rounds/5 {
		t.Errorf("%d of %d locks have met a receiver that was starting", met, 2*rounds)
	}
}

// TestNewUpstreamClearsNeedForBuild verifies that a standby that needs a build to follow one
// upstream stops reporting that need after it switches to another upstream.
func TestNewUpstreamClearsNeedForBuild(t *testing.T) {
	c := newMembers(t, 3)
	c.pair(t)
	ctx := t.Context()
	other := c[2].engine // same database, diverged history
	if err := other.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"a", "b", "c"} {
		if err := errors.Join(c[2].Write(ctx, key), c[0].Write(ctx, key+key)); err != nil {
			t.Fatal(err)
		}
	}
	if err := c[1].engine.Follow(ctx, c[2].Upstream()); err != nil {
		t.Fatal(err)
	}
	await(t, "the verdict", func() bool {
		o, err := c[1].engine.Observe(ctx)
		return err == nil && strings.Contains(o.Problem, "needs a build")
	})
	if err := c[1].engine.Follow(ctx, c[0].Upstream()); err != nil {
		t.Fatal(err)
	}
	c[1].streams(t)
}

// TestHigherTermIsRewound verifies that a member whose promotion was abandoned can rejoin, although
// its term is higher than the primary's.
func TestHigherTermIsRewound(t *testing.T) {
	c := newMembers(t, 2)
	c.pair(t)
	ctx := t.Context()
	steps := []func() error{
		func() error { return c[0].engine.Stop(ctx, ha.StopFast) },
		func() error { return c[1].engine.Promote(ctx, ha.PromoteSpec{Term: 2, Timeline: 9}) },
		func() error { return c[1].Write(ctx, "given up") },
		func() error { return c[1].engine.Stop(ctx, ha.StopKill) },
		func() error { return c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}) },
		func() error { return c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream()}) },
	}
	for i, step := range steps {
		if err := step(); err != nil {
			t.Fatalf("step %d: %v", i+1, err)
		}
	}
	c[1].streams(t)
	if found, err := c[1].Has(ctx, "given up"); err != nil || found {
		t.Errorf("a row that the primary does not have: %v, %v", found, err)
	}
}

// TestFailedPromotionIsForgotten verifies that a server whose promotion timed out can follow a
// primary with a lower term again.
func TestFailedPromotionIsForgotten(t *testing.T) {
	c := newMembers(t, 2)
	c.pair(t)
	if !shared.simulated {
		t.Skip("needs the simulator, which can delay a promotion")
	}
	ctx := t.Context()
	if err := os.WriteFile(filepath.Join(c[1].cfg.DataDir, server.SlowPromotion), []byte("1h"), 0o644); err != nil {
		t.Fatal(err)
	}
	short, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	if err := c[1].engine.Promote(short, ha.PromoteSpec{Term: 2, Timeline: 9}); !ha.Uncertain(err) {
		t.Fatalf("promotion: %v; want an uncertain outcome", err)
	}
	if err := c[1].engine.Follow(ctx, c[0].Upstream()); err != nil {
		t.Fatal(err)
	}
	c[1].streams(t)
}

// TestEndOfTheStreamIsReported verifies that a listener is notified when the stream ends. The
// standby must then report that its upstream was alive until just before the stream ended.
func TestEndOfTheStreamIsReported(t *testing.T) {
	c := newMembers(t, 2)
	c.pair(t)
	standby := c[1].engine
	observe := func() ha.Observation {
		o, err := standby.Observe(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return o
	}
	if o := observe(); o.Watched || o.Alarm != 0 {
		t.Errorf("observation without a listener = %+v, want the stream not watched and no alarm", o)
	}
	listening, stop := context.WithCancel(t.Context())
	defer stop()
	poke := standby.Notify(listening)
	await(t, "a watched stream", func() bool { o := observe(); return o.Streaming && o.Watched && o.Alarm != 0 })
	select {
	case <-poke: // discard a notification about an earlier receiver
	default:
	}
	began := time.Now()
	if err := c[0].Kill(); err != nil {
		t.Fatal(err)
	}
	select {
	case <-poke:
		t.Logf("told after %v", time.Since(began))
	case <-time.After(limit):
		t.Fatal("no notification after the receiver exited")
	}
	await(t, "the end of the stream", func() bool { return !observe().Streaming })
	if o := observe(); o.Silent == 0 || o.Silent > time.Since(began) {
		t.Errorf("%v after the end of the upstream: silent for %v", time.Since(began), o.Silent)
	}
}

// TestRejoinReturnsIfTheServerDies verifies that Rejoin returns if the standby dies or hangs while it
// waits for its upstream. The server cannot be restarted while Rejoin is blocked.
func TestRejoinReturnsIfTheServerDies(t *testing.T) {
	for name, harm := range map[string]func(*member) error{"killed": (*member).Kill, "hung": (*member).Freeze} {
		t.Run(name, func(t *testing.T) {
			c := newMembers(t, 2)
			c.pair(t)
			port := freePort(t)
			door(t, port, c[0].cfg.Port, 0)
			cut := door(t, port+1, c[0].cfg.Port+1, 1<<30) // the replication port
			done := make(chan error, 1)
			go func() {
				up := ha.Upstream{Member: "m-1", Address: "127.0.0.1:" + strconv.Itoa(port)}
				done <- c[1].engine.Rejoin(t.Context(), ha.RejoinSpec{Upstream: up})
			}()
			await(t, "the standby to try", func() bool { return cut.Load() > 2 })
			if err := harm(c[1]); err != nil {
				t.Fatal(err)
			}
			if err := <-done; !ha.Uncertain(err) {
				t.Errorf("Rejoin: %v, want an uncertain outcome", err)
			}
		})
	}
}
