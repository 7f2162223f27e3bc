// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// background returns the pid of one of the server's own processes.
func (m *member) background(ctx context.Context, t testing.TB, kind string) int {
	t.Helper()
	pid, err := strconv.Atoi(m.ask(ctx, t, "SELECT coalesce(max(pid), 0)::text FROM pg_stat_activity WHERE backend_type = '"+kind+"'"))
	testkit.Must(t, err)
	return pid
}

// TestSyncSetOfASessionIsNotTrusted suspends the checkpointer, the process that switches
// synchronous replication on after a reload. Sessions then show the new synchronous_standby_names,
// but commits still do not wait for standbys. SetSync must report an uncertain outcome if it loses
// its session or times out. No engine may report the new setting as in effect until the
// checkpointer responds.
func TestSyncSetOfASessionIsNotTrusted(t *testing.T) {
	ctx, m := newPrimary(t)
	checkpointer := m.background(ctx, t, "checkpointer")
	testkit.Must(t, syscall.Kill(checkpointer, syscall.SIGSTOP))
	t.Cleanup(func() { _ = syscall.Kill(checkpointer, syscall.SIGCONT) }) // the process may have exited
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}

	// The connection is cut after the request was sent.
	done := make(chan error, 1)
	go func() { done <- m.engine.SetSync(ctx, set) }()
	const cut = "SELECT coalesce(bool_or(pg_terminate_backend(pid)), false)::text FROM pg_stat_activity WHERE query = 'CHECKPOINT' AND state = 'active'"
	eventually(ctx, t, func() bool { return m.ask(ctx, t, cut) == "true" })
	select {
	case err := <-done:
		if !ha.Uncertain(err) {
			t.Errorf("cut: %v, want an uncertain error", err)
		}
	case <-ctx.Done():
		t.Fatal("cut: no end")
	}
	shows := func() {
		t.Helper()
		if o := m.observe(ctx, t); !o.Sync.Equal(set) {
			t.Errorf("a session shows %v", o.Sync)
		}
	}
	shows()
	testkit.Must(t, m.Write(ctx, "acknowledged alone")) // this is why the session's value must not be trusted

	for name, e := range map[string]*postgres.Engine{"the same engine": m.engine, "another manager": m.newEngine()} {
		calls := map[string]func(context.Context) error{
			"set": func(ctx context.Context) error { return e.SetSync(ctx, set) },
			"take": func(ctx context.Context) error {
				return e.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1, Sync: set})
			},
		}
		for call, do := range calls {
			short, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
			if err := do(short); !ha.Uncertain(err) {
				t.Errorf("%s, %s: %v, want an uncertain error", name, call, err)
			}
			cancel()
			shows()
		}
	}
	testkit.Must(t, m.Write(ctx, "acknowledged alone, still"))

	testkit.Must(t, syscall.Kill(checkpointer, syscall.SIGCONT))
	testkit.Must(t, m.engine.SetSync(ctx, set))
	short, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	if err := m.Write(short, "alone"); err == nil {
		t.Error("acknowledged alone after SetSync has returned")
	}
}

// TestStandbyIsDetachedManually verifies that only the state machine can make a detached standby
// stream again. The standby must stay detached after an abandoned Follow call, a manual start, a
// reload or a manager restart.
func TestStandbyIsDetachedManually(t *testing.T) {
	ctx, primary, standby := newPair(t)
	testkit.Must(t, primary.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
	testkit.Must(t, primary.Write(ctx, "heard"))
	deaf := func(when string) {
		t.Helper()
		eventually(ctx, t, func() bool { return standby.observe(ctx, t).Answers })
		before := standby.observe(ctx, t)
		short, cancel := context.WithTimeout(ctx, 500*time.Millisecond) // several times wal_retrieve_retry_interval
		defer cancel()
		if err := primary.Write(short, when); err == nil {
			t.Errorf("%s: a write was acknowledged; want an error", when)
		}
		if o := standby.observe(ctx, t); o.Upstream != "" || o.Streaming || !before.Recovering && o.LSN != before.LSN {
			t.Errorf("%s: %+v, before it was %+v", when, o, before)
		}
	}

	given, cancel := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() { done <- standby.engine.Follow(given, primary.Upstream()) }()
	cancel()
	if err := <-done; err != nil && !ha.Uncertain(err) {
		t.Errorf("follow that was given up: %v", err)
	}
	testkit.Must(t, standby.engine.Detach(ctx))
	deaf("after a follow that was given up")

	pid, err := standby.pid()
	testkit.Must(t, err)
	for range 3 {
		testkit.Must(t, syscall.Kill(pid, syscall.SIGHUP))
	}
	deaf("after a reload")

	testkit.Must(t, standby.engine.Close())
	standby.replaceEngine()
	deaf("with another manager")

	testkit.Must(t, standby.Kill())
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopKill)) // kill the server's child processes
	standby.byHand(ctx, t)
	deaf("started by hand")

	if o := standby.observe(ctx, t); o.Role != ha.RoleStandby {
		t.Fatalf("started by hand: %+v; want o.Role = RoleStandby", o)
	}
	testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Term: 1}))
	standby.streams(ctx, t)
	testkit.Must(t, primary.Write(ctx, "heard again"))
}

// TestServerOnTheWrongAddress covers the case in which an administrator has started a standby on
// another address for maintenance, and left it running. As primary it would have no clients and no
// standbys.
func TestServerOnTheWrongAddress(t *testing.T) {
	ctx, a, b := newPair(t)
	for _, options := range [][]string{{"-p", strconv.Itoa(freePort(t))}, {"-c", "listen_addresses="}} {
		testkit.Must(t, b.engine.Stop(ctx, ha.StopFast))
		b.byHand(ctx, t, options...)
		eventually(ctx, t, func() bool {
			o := b.observe(ctx, t)
			return o.Streaming && o.NeedsRestart && strings.Contains(o.Unfit, "the server was started ")
		})
		testkit.Must(t, b.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: a.Upstream(), Term: 1}))
		b.streams(ctx, t)
		if o := b.observe(ctx, t); o.Unfit != "" || o.NeedsRestart || o.Problem != "" {
			t.Errorf("%v, after the rejoin: %+v", options, o)
		}
	}
}
