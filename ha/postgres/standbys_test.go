// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestPrimaryRaisesItsLimits covers the case in which an operator raises settings on the primary
// only and restarts it. The primary is then lost. The standbys have raised their settings in the
// meantime, and one takes over.
func TestPrimaryRaisesItsLimits(t *testing.T) {
	for _, setting := range []string{"max_connections = 60", "max_locks_per_transaction = 200"} {
		t.Run(setting, func(t *testing.T) {
			ctx := testContext(t)
			hosts, admin := newHosts(ctx, t, func(c *ha.Config) { c.Settings.RejoinAfter = 3 * time.Second })
			before, err := admin.Status(ctx)
			testkit.Must(t, err)
			old := hosts[before.Primary]
			old.exec(ctx, t, "ALTER SYSTEM SET "+setting)
			if _, err := admin.Restart(ctx, before.Primary, true, true); err != nil {
				t.Fatal(err)
			}
			eventually(ctx, t, func() bool { return old.Write(ctx, "more room") == nil })
			eventually(ctx, t, func() bool {
				s, err := admin.Status(ctx)
				testkit.Must(t, err)
				fit := 0
				for i := range s.Members {
					if m := &s.Members[i]; m.Status.Streaming && m.Status.Unfit == "" {
						fit++
					}
				}
				return fit == 2 && s.Primary == before.Primary
			})
			old.cutOff()
			var heir *host
			eventually(ctx, t, func() bool {
				s, err := admin.Status(ctx)
				testkit.Must(t, err)
				heir = hosts[s.Primary]
				return s.Writable && heir != old
			})
			heir.has(ctx, t, "more room")
			testkit.Must(t, heir.Write(ctx, "new"))
		})
	}
}

// TestMemberThatWasDownForTooLong covers the case in which the upstream has removed the WAL that a
// member needs. The member's node makes a full copy automatically.
func TestMemberThatWasDownForTooLong(t *testing.T) {
	needPostgres(t)
	if release() < 13 {
		t.Skip("max_slot_wal_keep_size needs PostgreSQL 13 or later")
	}
	ctx := testContext(t)
	hosts, admin := newHosts(ctx, t, func(c *ha.Config) { c.Settings.RejoinAfter = 3 * time.Second })
	before, err := admin.Status(ctx)
	testkit.Must(t, err)
	primary := hosts[before.Primary]
	var away *host
	for _, h := range hosts {
		if h != primary {
			away = h
		}
	}
	testkit.Must(t, away.node.Close(ctx))
	primary.exec(ctx, t, "ALTER SYSTEM SET max_slot_wal_keep_size = '2MB'", "ALTER SYSTEM SET wal_keep_size = 0", "ALTER SYSTEM SET max_wal_size = '2MB'", "SELECT pg_reload_conf()")
	eventually(ctx, t, func() bool {
		primary.exec(ctx, t, "SELECT pg_logical_emit_message(false, 'x', repeat('x', 100000))", "SELECT pg_switch_wal()", "CHECKPOINT")
		return primary.ask(ctx, t, "SELECT coalesce(bool_or(wal_status = 'lost'), false)::text FROM pg_replication_slots") == "true"
	})
	testkit.Must(t, primary.Write(ctx, "after"))
	away.run()
	away.has(ctx, t, "after")
	away.streams(ctx, t)
}

// TestDeadProbeWithoutASuccessor verifies that a primary with a failing probe keeps running while
// no standby can take over, because the standbys are in maintenance or lag too far behind.
func TestDeadProbeWithoutASuccessor(t *testing.T) {
	for name, hinder := range map[string]func(context.Context, *testing.T, *ha.Admin, *host, *host) (end func()){
		"downtime": func(ctx context.Context, t *testing.T, admin *ha.Admin, _, standby *host) func() {
			testkit.Must(t, admin.BeginDowntime(ctx, standby.cfg.Member, "new disks", time.Now().Add(2*time.Hour)))
			return func() { testkit.Must(t, admin.EndDowntime(ctx, standby.cfg.Member)) }
		},
		"lag": func(ctx context.Context, t *testing.T, _ *ha.Admin, primary, standby *host) func() {
			receiver := standby.background(ctx, t, "walreceiver")
			testkit.Must(t, syscall.Kill(receiver, syscall.SIGSTOP))
			primary.exec(ctx, t, "SELECT pg_logical_emit_message(false, 'x', repeat('x', 4000000))")
			return func() { testkit.Must(t, syscall.Kill(receiver, syscall.SIGCONT)) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			var dead atomic.Value
			dead.Store(ha.MemberID(""))
			hosts, admin := newHosts(ctx, t, func(c *ha.Config) {
				id := c.Name
				c.Settings.Durability, c.Settings.MaxLag = ha.Durability{}, ha.MiB
				c.Probes = []ha.Probe{{Name: "data", Every: 100 * time.Millisecond, Patience: time.Second, Uses: ha.ProbeTriggers, Check: func(context.Context) (ha.ProbeVerdict, string) {
					if dead.Load() == id {
						return ha.ProbeDead, "as told"
					}
					return ha.ProbeHealthy, "well"
				}}}
			})
			before, err := admin.Status(ctx)
			testkit.Must(t, err)
			primary := hosts[before.Primary]
			var ends []func()
			for _, h := range hosts {
				if h != primary {
					ends = append(ends, hinder(ctx, t, admin, primary, h))
				}
			}
			<-time.After(time.Second) // wait until the standbys have published a fresh status
			dead.Store(before.Primary)
			for began := time.Now(); time.Since(began) < 12*time.Second; <-time.After(50 * time.Millisecond) {
				testkit.Must(t, primary.Write(ctx, rowKey()))
			}
			for _, end := range ends {
				end()
			}
			eventually(ctx, t, func() bool {
				s, err := admin.Status(ctx)
				testkit.Must(t, err)
				return s.Writable && s.Primary != before.Primary
			})
		})
	}
}
