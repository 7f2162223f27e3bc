// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package testbed_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/testbed"
)

// goesOn checks that the same server process keeps acknowledging rows for the duration d.
func (s *scene) goesOn(as testbed.Ack, d time.Duration, when string) {
	s.t.Helper()
	for began := time.Now(); time.Since(began) < d; {
		testkit.Must(s.t, s.writer.AwaitWrite(s.ctx))
		if now := s.last(); now.Member != as.Member || now.Run != as.Run {
			s.t.Fatalf("%s: %s acknowledges in run %s, want %s in run %s", when, now.Member, now.Run, as.Member, as.Run)
		}
	}
}

// TestManagerRestartsWithoutStore kills and restarts the primary's manager in quorum mode while
// etcd is unreachable. The server and the writes must be unaffected.
func TestManagerRestartsWithoutStore(t *testing.T) {
	s := newScene(t, needPostgres(t), func(set *ha.Settings) { set.Durability.Quorum = true })
	p := s.primary()
	before := s.last()
	start := s.StopEtcd()
	s.goesOn(before, 3*time.Second, "without etcd")
	testkit.Must(s.t, p.(*testbed.Real).KillManager())
	s.goesOn(before, time.Second, "without the manager")
	testkit.Must(s.t, p.Start(s.ctx))
	s.goesOn(before, 10*time.Second, "with a new manager")
	testkit.Must(s.t, start())
	testkit.Must(s.t, s.Settle(s.ctx))
	s.goesOn(before, 3*time.Second, "with etcd")
	s.judge()
}

// TestManagersRestartInPause stops and restarts each manager, as in an upgrade. No role may change,
// and all servers must be running once the last manager has restarted.
func TestManagersRestartInPause(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		t.Run(fmt.Sprintf("quorum %v", quorum), func(t *testing.T) {
			s := newScene(t, needPostgres(t), func(set *ha.Settings) { set.Durability.Quorum = quorum })
			p := s.primary()
			testkit.Must(s.t, s.Admin.Pause(s.ctx, "upgrade of the managers"))
			for _, m := range s.Members {
				testkit.Must(s.t, m.Stop(s.ctx))
				testkit.Must(s.t, m.Start(s.ctx))
			}
			_, err := s.Status.Await(s.ctx, func(st *ha.ClusterStatus) bool { // the cluster is still paused
				back := 0
				for i := range st.Members {
					if m := &st.Members[i]; m.Alive && (m.Name == p.Name() && m.Status.Writable || m.Status.Streaming) {
						back++
					}
				}
				return st.Pause != nil && st.Primary == p.Name() && back == len(s.Members)
			})
			testkit.Must(s.t, err)
			testkit.Must(s.t, s.writer.AwaitWrite(s.ctx))
			if now := s.last().Member; now != p.Name() {
				t.Errorf("%s acknowledges, and %s was primary", now, p.Name())
			}
			testkit.Must(s.t, s.Admin.Resume(s.ctx))
			s.judge()
		})
	}
}

// TestManagersExitWithoutStore stops all managers while etcd is unreachable. Each manager must exit
// as soon as its lease is certain to have expired.
func TestManagersExitWithoutStore(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		t.Run(fmt.Sprintf("quorum %v", quorum), func(t *testing.T) {
			s := newScene(t, needPostgres(t), func(set *ha.Settings) { set.Durability.Quorum = quorum })
			s.still()
			s.StopEtcd()
			const most = 15 * time.Second // allows for the 2 s lease and a busy machine
			ctx, cancel := context.WithTimeout(s.ctx, most)
			defer cancel()
			var ends sync.WaitGroup
			for _, m := range s.Members {
				ends.Go(func() {
					began := time.Now()
					if err := m.Stop(ctx); err != nil {
						t.Errorf("after %v: %v", time.Since(began), err)
					}
					t.Logf("%s ended after %v", m.Name(), time.Since(began))
				})
			}
			ends.Wait()
		})
	}
}
