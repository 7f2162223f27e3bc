// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/readiness"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// hasWarning reports whether a member currently raises a warning.
func (m *member) hasWarning(ctx context.Context, t testing.TB, code ha.AlarmCode) bool {
	t.Helper()
	_, raised := m.observe(ctx, t).Warnings.Get(code)
	return raised
}

// receives waits until a standby has a row.
func (m *member) receives(ctx context.Context, t testing.TB, key string) {
	t.Helper()
	eventually(ctx, t, func() bool {
		found, err := m.Has(ctx, key)
		return err == nil && found
	})
}

// TestArchiveOutageDelaysOnlyBackups runs a failover, a rewind, a switchover and a crash restart while the archive's
// commands do not return or fail.
func TestArchiveOutageDelaysOnlyBackups(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	for name, fault := range map[string]string{"hanging": `trap "" TERM; sleep 0.2`, "failing": "exit 1"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, base := testContext(t), tempDir(t)
			a, m1, m2, m3 := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
			for _, m := range []*member{m1, m2, m3} {
				a.use(m, true)
				for _, setting := range []string{"archive_command", "restore_command", "archive_cleanup_command"} {
					m.cfg.Parameters[setting] = "while test -e " + a.dir + "/away; do " + fault + "; done; " + m.cfg.Parameters[setting]
				}
				m.replaceEngine()
			}
			m1.start(ctx, t)
			m2.follow(ctx, t, m1)
			m3.follow(ctx, t, m1)
			before, err := m2.pid()
			must(t, err)
			back := a.away(t)
			m1.fill(ctx, t, "unarchived", 2)
			unarchived := m1.waiting(t)
			must(t, m3.engine.Detach(ctx))
			must(t, m1.Write(ctx, "kept"))
			m2.receives(ctx, t, "kept")
			must(t, m2.engine.Detach(ctx))
			must(t, m1.Write(ctx, "lost"))
			must(t, m1.engine.Stop(ctx, ha.StopImmediate))

			must(t, m2.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
			if after, err := m2.pid(); err != nil || after != before {
				t.Errorf("postmaster after the promotion = %d, %v; want %d, without a restart", after, err, before)
			}
			must(t, m3.engine.Follow(ctx, m2.Upstream()))
			must(t, m2.Write(ctx, "failover"))
			m3.receives(ctx, t, "failover")
			must(t, m1.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: m2.Upstream(), Term: 2, NoCopy: true}))
			m1.receives(ctx, t, "failover")

			must(t, m2.engine.Stop(ctx, ha.StopFast))
			must(t, m3.engine.Promote(ctx, ha.PromoteSpec{Term: 3}))
			m2.follow(ctx, t, m3)

			must(t, m3.engine.Stop(ctx, ha.StopImmediate))
			must(t, m3.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
			eventually(ctx, t, func() bool { o := m3.observe(ctx, t); return o.Answers && !o.Recovering })
			must(t, m3.engine.Promote(ctx, ha.PromoteSpec{Term: 4}))
			must(t, m3.Write(ctx, "crash"))
			m2.receives(ctx, t, "crash")

			eventually(ctx, t, func() bool { return name == "failing" || m2.hasWarning(ctx, t, readiness.ArchiveUnreachable) })
			back()
			eventually(ctx, t, func() bool {
				_, err := os.Stat(filepath.Join(m2.cfg.DataDir, "pgsql_tmp.skip-archive"))
				return err != nil && a.has(unarchived...) && !m2.hasWarning(ctx, t, readiness.ArchiveUnreachable)
			})
		})
	}
}

// A standby without an upstream must still get a segment whose transfer takes longer than the first timeout.
func TestSlowArchiveStillDeliversWAL(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	a, m1, m2 := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
	a.use(m1, false)
	m1.start(ctx, t)
	m1.fill(ctx, t, "fast", 2)
	must(t, m1.Write(ctx, "slow"))
	slow := m1.ask(ctx, t, "SELECT pg_walfile_name(pg_switch_wal())")
	eventually(ctx, t, func() bool { return a.has(slow) })
	m2.cfg.Parameters["restore_command"] = "test %f = " + slow + " && sleep 3; cp " + a.dir + "/%f %p # with a comment"
	m2.cfg.Parameters["wal_retrieve_retry_interval"] = "250ms"
	m2.replaceEngine()
	must(t, m2.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
	m2.receives(ctx, t, "slow")
}
