// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestArchiveRestoresToAnyMoment goes through a manager crash, a lost primary, an interrupted
// promotion and another role change. One backup and the archive must then be enough to restore the
// database to its final state, to a time between two failovers, and to a named point.
func TestArchiveRestoresToAnyMoment(t *testing.T) {
	for _, fetch := range []bool{true, false} { // whether the members have a restore_command
		t.Run(fmt.Sprintf("restore_command %v", fetch), func(t *testing.T) {
			needPostgres(t)
			ctx := testContext(t)
			base := tempDir(t)
			a, m1, m2 := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
			a.use(m1, fetch)
			a.use(m2, fetch)
			m1.start(ctx, t)
			m2.follow(ctx, t, m1)
			backup := m1.backup(ctx, t, filepath.Join(base, "backup"))
			testkit.Must(t, m1.Write(ctx, "a"))

			// Another manager takes over the server. This starts a new term but no new timeline.
			testkit.Must(t, m1.engine.Close())
			m1.replaceEngine()
			testkit.Must(t, m1.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 2}))
			testkit.Must(t, m1.Write(ctx, "b"))

			// The primary's machine is lost, and comes back.
			m1.lose(ctx, t, m2)
			testkit.Must(t, m2.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 4}))
			testkit.Must(t, m2.Write(ctx, "c"))
			testkit.Must(t, m1.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: m2.Upstream(), Term: 3}))
			m1.streams(ctx, t)
			between := m2.ask(ctx, t, "SELECT clock_timestamp()::text")
			testkit.Must(t, m2.Write(ctx, "d"))

			// The second primary fails too, and its successor fails while being promoted.
			m2.lose(ctx, t, m1)
			testkit.Must(t, m1.engine.Detach(ctx))
			testkit.Must(t, syscall.Kill(m1.background(ctx, t, "startup"), syscall.SIGSTOP))
			short, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
			defer cancel()
			if err := m1.engine.Promote(short, ha.PromoteSpec{Term: 5, Timeline: 6}); err == nil {
				t.Fatal("the promotion was not cut short")
			}
			testkit.Must(t, m1.engine.Stop(ctx, ha.StopKill))
			testkit.Must(t, m1.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
			testkit.Must(t, m1.engine.Promote(ctx, ha.PromoteSpec{Term: 6, Timeline: 7}))
			testkit.Must(t, m1.Write(ctx, "e"))
			m1.ask(ctx, t, "SELECT pg_create_restore_point('here')::text")
			testkit.Must(t, m1.Write(ctx, "f"))

			m1.ask(ctx, t, "SELECT pg_switch_wal()::text")
			names := []string{"00000002.history", "00000003.history", "00000004.history", "00000005.history", "00000006.history", "00000007.history"}
			eventually(ctx, t, func() bool { return a.has(names...) && len(m1.waiting(t)) == 0 })

			for name, c := range map[string]struct{ target, want string }{
				"latest": {"", "a b c d e f"},
				"time":   {"recovery_target_time = '" + between + "'", "a b c"},
				"point":  {"recovery_target_name = 'here'", "a b c d e"},
			} {
				r := restored(t, base, ha.MemberID("r-"+name), backup, a.restore()+c.target+"\nrecovery_target_action = promote\n")
				r.byHand(ctx, t)
				eventually(ctx, t, func() bool {
					conn, err := r.connect(ctx)
					if err != nil {
						return false
					}
					defer conn.Close(ctx)
					var recovers bool
					return conn.QueryRow(ctx, "SELECT pg_is_in_recovery()").Scan(&recovers) == nil && !recovers
				})
				if got := r.ask(ctx, t, "SELECT string_agg(key, ' ' ORDER BY key) FROM rows"); got != c.want {
					t.Errorf("restored to %s: rows %q, want %q", name, got, c.want)
				}
				testkit.Must(t, r.engine.Stop(ctx, ha.StopImmediate))
			}
		})
	}
}

// lose kills a primary once its standby has all WAL.
func (m *member) lose(ctx context.Context, t testing.TB, heir *member) {
	t.Helper()
	end := m.observe(ctx, t).LSN
	eventually(ctx, t, func() bool { return heir.observe(ctx, t).Applied >= end })
	testkit.Must(t, m.engine.Stop(ctx, ha.StopKill))
}
