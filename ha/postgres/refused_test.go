// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestPrimaryThatRejectsItsManagerIsKept covers the case in which clients keep writing, but the
// manager has lost its session and cannot open another. This causes no failover and stops no
// server, even if the manager restarts meanwhile.
func TestPrimaryThatRejectsItsManagerIsKept(t *testing.T) {
	const end = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'gausskit:manager'"
	for name, refuse := range map[string]func(context.Context, *testing.T, *host){
		"superusers have all places": func(ctx context.Context, t *testing.T, h *host) {
			var clients []*pgx.Conn
			for full := false; ; {
				conn, err := h.connect(ctx)
				switch {
				case err == nil:
					clients = append(clients, conn)
					t.Cleanup(func() { conn.Close(ctx) })
				case full:
					return
				default:
					full = true
					testkit.Must(t, run(ctx, clients[0], end)) // another client then takes the freed connection slot
				}
			}
		},
		"its database was dropped": func(ctx context.Context, t *testing.T, h *host) {
			h.execIn(ctx, t, "template1", "CREATE DATABASE app", "ALTER DATABASE postgres ALLOW_CONNECTIONS false", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'postgres'")
		},
		"its role may not log in": func(ctx context.Context, t *testing.T, h *host) {
			h.exec(ctx, t, "ALTER ROLE postgres NOLOGIN", end)
		},
		"pg_hba.conf was exchanged": func(ctx context.Context, t *testing.T, h *host) {
			conn, err := h.connect(ctx)
			testkit.Must(t, err)
			defer conn.Close(ctx)
			testkit.Must(t, os.WriteFile(filepath.Join(h.cfg.DataDir, "pg_hba.conf"), []byte("local all app trust\n"), 0o600))
			pid, err := h.pid()
			testkit.Must(t, err)
			testkit.Must(t, syscall.Kill(pid, syscall.SIGHUP))
			testkit.Must(t, run(ctx, conn, end))
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			hosts, admin := newHosts(ctx, t, func(c *ha.Config) {
				quorumWithShortLease(c)
				c.Settings.HangLimit = 2 * time.Second
			})
			before, err := admin.Status(ctx)
			testkit.Must(t, err)
			h := hosts[before.Primary]
			pid, err := h.pid()
			testkit.Must(t, err)
			refuse(ctx, t, h)
			stays := func(when string) {
				t.Helper()
				for began := time.Now(); time.Since(began) < 5*time.Second; {
					if now, err := h.pid(); err != nil || now != pid {
						t.Fatalf("%s: the server was process %d, and is %d, %v", when, pid, now, err)
					}
					s, err := admin.Status(ctx)
					testkit.Must(t, err)
					if s.Primary != "" && s.Primary != before.Primary {
						t.Fatalf("%s: %s is primary, and %s was", when, s.Primary, before.Primary)
					}
					<-time.After(50 * time.Millisecond)
				}
			}
			stays("connection is rejected")
			testkit.Must(t, h.node.Leave(ctx))
			testkit.Must(t, h.engine.Close())
			h.replaceEngine()
			h.run()
			stays("with a new manager")
		})
	}
}

// TestStandbysOfAnUnqueriedPrimaryAreSilent covers a primary that cannot be queried. An
// earlier observation does not prove that the standbys still follow it. They may have elected
// another primary, and the old one would report itself as writable forever.
func TestStandbysOfAnUnqueriedPrimaryAreSilent(t *testing.T) {
	ctx, primary, _ := newPair(t)
	var before ha.Observation
	eventually(ctx, t, func() bool {
		before = primary.observe(ctx, t)
		return len(before.Receivers) == 1
	})
	seen := time.Now()
	primary.exec(ctx, t, "ALTER ROLE postgres NOLOGIN", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'gausskit:manager'")
	eventually(ctx, t, func() bool { return strings.Contains(primary.observe(ctx, t).Problem, "cannot query the server") })
	least := before.Receivers[0].Silent + time.Since(seen)
	if o := primary.observe(ctx, t); !o.Writable || o.Hears != before.Hears || len(o.Receivers) != 1 || o.Receivers[0].Silent < least {
		t.Errorf("want a standby that is silent for %v at least: %+v", least, o)
	}
}
