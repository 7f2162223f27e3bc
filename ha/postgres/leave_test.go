// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestManagerIsReplaced covers the case in which the managers of all three members are replaced in
// turn while one session writes. The session is not affected, and all servers get the new managers'
// parameters.
func TestManagerIsReplaced(t *testing.T) {
	longtest.Timed(t)
	needPostgres(t)
	for name, durability := range map[string]ha.Durability{"lease": {K: 1}, "quorum": {K: 1, Quorum: true}} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			base, store := tempDir(t), memory.New()
			admin := ha.NewAdmin(store, "c1", "test")
			members, nodes := map[ha.MemberID]*member{}, map[ha.MemberID]*ha.Node{}
			run := func(m *member) {
				t.Helper()
				dog, err := guard.New(guard.Config{Helper: helper, DataDir: m.cfg.DataDir})
				testkit.Must(t, err)
				n, err := ha.Start(ctx, ha.Config{
					Cluster: "c1", Name: m.cfg.Member, Address: m.Upstream().Address, Engine: m.engine, Store: store, Logger: logger(), Watchdog: dog,
					Settings: ha.Settings{TTL: 8 * time.Second, Durability: durability},
				})
				testkit.Must(t, err)
				nodes[m.cfg.Member] = n
				t.Cleanup(func() {
					end, cancel := context.WithTimeout(context.Background(), limit)
					defer cancel()
					if err := n.Close(end); err != nil {
						t.Error(err)
					}
				})
			}
			for _, id := range []ha.MemberID{"m1", "m2", "m3"} {
				members[id] = newCopy(t, base, id).withFsync()
				run(members[id])
			}
			status := func() ha.ClusterStatus {
				s, err := admin.Status(ctx)
				testkit.Must(t, err)
				return s
			}
			well := func() bool {
				s := status()
				if !s.Writable || len(s.Members) != 3 || len(s.Alarms()) != 0 || s.Reign.Quorum != durability.Quorum {
					return false
				}
				armed := nodes[s.Primary].Status().Watchdog == ha.GuardArmed
				return armed != durability.Quorum && nodes[s.Primary].Status().TakesWrites
			}
			eventually(ctx, t, well)
			began := status()
			primary := members[began.Primary]
			pid, err := primary.pid()
			testkit.Must(t, err)
			w := primary.writes(ctx, t)

			for id, m := range members {
				testkit.Must(t, nodes[id].Leave(ctx))
				testkit.Must(t, m.engine.Close())
				// Start the replacement manager.
				m.cfg.Parameters = m.with(map[string]string{"work_mem": "7MB"})
				m.replaceEngine()
				run(m)
				if waiting, err := m.engine.SetParameters(ctx, m.cfg.Parameters); err != nil || len(waiting) != 0 {
					t.Errorf("%s: waiting %q, %v; want len(waiting) = 0 and no error", id, waiting, err)
				}
				eventually(ctx, t, well)
				if got := m.ask(ctx, t, "SHOW work_mem"); got != "7MB" {
					t.Errorf("%s: work_mem is %s; want \"7MB\"", id, got)
				}
			}
			w.Stop()
			gap := w.Gap()
			now, err := primary.pid()
			testkit.Must(t, err)
			if s := status(); now != pid || s.Primary != began.Primary || w.Err() != nil || w.Len() < 2 || gap > 3*time.Second {
				t.Errorf("server %d, was %d; primary %s, was %s; %d writes, the longest pause %v, %v", now, pid, s.Primary, began.Primary, w.Len(), gap, w.Err())
			}
			t.Logf("%d writes, the longest pause %v", w.Len(), gap)
		})
	}
}
