// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func shortHangLimit(c *ha.Config) { c.Settings.HangLimit = 3 * time.Second }

// TestHungPostmaster covers a hung postmaster: open sessions and replication continue, but no
// client can connect.
func TestHungPostmaster(t *testing.T) {
	hang := func(t *testing.T, h *host) (replaced func() bool) {
		pid := h.signalPostmaster(t, syscall.SIGSTOP)
		t.Cleanup(func() {
			if now, _ := h.pid(); now == pid {
				_ = syscall.Kill(pid, syscall.SIGCONT)
			}
		})
		return func() bool { now, err := h.pid(); return err == nil && now != pid }
	}
	t.Run("primary", func(t *testing.T) {
		c := newQuorumCluster(t, shortHangLimit)
		testkit.Must(t, c.primary.Write(c.ctx, "a"))
		replaced := hang(t, c.primary)
		c.alarm("admits no new connections")
		next := c.hosts[c.failedOver().Primary]
		next.has(c.ctx, t, "a")
		testkit.Must(t, next.Write(c.ctx, "b"))
		testkit.Await(t, time.Minute, "a new server", replaced)
	})
	t.Run("standby", func(t *testing.T) {
		c := newQuorumCluster(t, shortHangLimit)
		h := c.standbys[0]
		replaced := hang(t, h)
		c.alarm("could not become primary: the server admits no new connections")
		testkit.Await(t, time.Minute, "a new server", replaced)
		h.streams(c.ctx, t)
		if s := c.status(); s.Term != c.term {
			t.Errorf("term %d after %d", s.Term, c.term)
		}
	})
}

// TestLoginsThatDoNotCloseTheServer covers login problems that must not be mistaken for a server
// that accepts no new sessions. Each problem lasts longer than the timeout for a hung login.
func TestLoginsThatDoNotCloseTheServer(t *testing.T) {
	for name, trouble := range map[string]func(context.Context, *testing.T, *member){
		"slow": func(ctx context.Context, t *testing.T, m *member) {
			m.exec(ctx, t, "ALTER SYSTEM SET pre_auth_delay = 7", "SELECT pg_reload_conf()")
		},
		"full": func(ctx context.Context, t *testing.T, m *member) {
			for refused := 0; refused < 100; {
				conn, err := m.connect(ctx)
				if err != nil {
					refused++
					continue
				}
				t.Cleanup(func() { conn.Close(ctx) })
			}
		},
		"socket deleted": func(_ context.Context, t *testing.T, m *member) {
			testkit.Must(t, os.Remove(fmt.Sprintf("%s.run/.s.PGSQL.%d", m.cfg.DataDir, m.cfg.Port)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			needPostgres(t)
			t.Parallel()
			ctx, store := testContext(t), memory.New()
			m := newCopy(t, tempDir(t), "m1")
			m.manageWith(ctx, t, store, ha.Settings{HangLimit: 3 * time.Second})
			admin := ha.NewAdmin(store, "c1", "test")
			eventually(ctx, t, func() bool { return statusOf(t, admin).Writable })
			pid, err := m.pid()
			testkit.Must(t, err)
			trouble(ctx, t, m)
			for began := time.Now(); time.Since(began) < 20*time.Second; <-time.After(100 * time.Millisecond) {
				if now, err := m.pid(); now != pid || !statusOf(t, admin).Writable {
					t.Fatalf("the server was given up: process %d, was %d, %v", now, pid, err)
				}
			}
		})
	}
}

// TestStalledStandbysRestartForAnElection covers the case in which max_connections was raised on
// the primary only, and the primary is lost before the standbys are restarted.
func TestStalledStandbysRestartForAnElection(t *testing.T) {
	if release() < 14 {
		t.Skip("standbys before PostgreSQL 14 shut down instead of pausing")
	}
	c := newQuorumCluster(t, func(c *ha.Config) { c.Settings.RejoinAfter = 5 * time.Minute })
	c.primary.exec(c.ctx, t, "ALTER SYSTEM SET max_connections = 60", "CHECKPOINT")
	testkit.Must(t, c.primary.Kill())
	testkit.Await(t, time.Minute, "paused replay on both standbys", func() bool {
		return c.standbys[0].observe(c.ctx, t).NeedsRestart && c.standbys[1].observe(c.ctx, t).NeedsRestart
	})
	testkit.Must(t, c.primary.Write(c.ctx, "a"))
	c.term = c.status().Term
	c.primary.cutOff()
	next := c.hosts[c.failedOver().Primary]
	next.has(c.ctx, t, "a")
	testkit.Must(t, next.Write(c.ctx, "b"))
}

// TestRejoinOfAHungStandby covers a standby whose postmaster hangs and whose receiver has exited.
// The manager starts a rejoin before it knows the cause.
func TestRejoinOfAHungStandby(t *testing.T) {
	ctx, primary, standby := newPair(t)
	pid := standby.signalPostmaster(t, syscall.SIGSTOP)
	primary.exec(ctx, t, "SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
	eventually(ctx, t, func() bool { return !standby.observe(ctx, t).Streaming })
	short, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := standby.engine.Rejoin(short, ha.RejoinSpec{Upstream: primary.Upstream(), NoCopy: true}); err != nil {
		t.Fatalf("Rejoin of a hung standby: %v (resuming the process: %v)", err, syscall.Kill(pid, syscall.SIGCONT))
	}
	standby.streams(ctx, t)
}
