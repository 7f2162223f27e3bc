// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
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

// pgBackRestWithoutS3 returns the command of a pgBackRest whose repository is a local port that refuses connections.
func (m *member) pgBackRestWithoutS3(t *testing.T) string {
	t.Helper()
	program, err := exec.LookPath("pgbackrest")
	if err != nil {
		longtest.Missing(t, "pgBackRest: %v", err)
	}
	if release() > 15 {
		t.Skip("the pgBackRest of Debian 12 does not support this server")
	}
	port := strconv.Itoa(freePort(t))
	file := m.cfg.DataDir + ".pgbackrest"
	testkit.Must(t, os.WriteFile(file, []byte(strings.Join([]string{
		"[global]", "repo1-type=s3", "repo1-s3-endpoint=127.0.0.1", "repo1-storage-port=" + port, "repo1-s3-uri-style=path", "repo1-s3-bucket=wal",
		"repo1-s3-region=local", "repo1-s3-key-type=shared", "repo1-s3-key=test", "repo1-s3-key-secret=test", "log-level-file=off", "lock-path=" + m.cfg.DataDir + ".run",
		"[orders]", "pg1-path=" + m.cfg.DataDir,
	}, "\n")), 0o644))
	return program + " --config=" + file + " --stanza=orders"
}

// TestArchiveOutageDelaysOnlyBackups runs a failover, a rewind, a switchover and a crash restart while the archive's
// commands do not return or fail.
func TestArchiveOutageDelaysOnlyBackups(t *testing.T) {
	needPostgres(t)
	for name, fault := range map[string]string{"hanging": `trap "" TERM; sleep 0.2`, "failing": "exit 1", "pgBackRest": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, base := testContext(t), tempDir(t)
			a, m1, m2, m3 := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
			for _, m := range []*member{m1, m2, m3} {
				a.use(m, true)
				faults := map[string]string{"archive_command": fault, "restore_command": fault, "archive_cleanup_command": fault}
				if fault == "" {
					tool := m.pgBackRestWithoutS3(t)
					faults = map[string]string{"archive_command": tool + " archive-push %p; exit", "restore_command": tool + " archive-get %f %p; exit"}
				}
				for setting, fault := range faults {
					m.cfg.Parameters[setting] = "while test -e " + a.dir + "/away; do " + fault + "; done; " + m.cfg.Parameters[setting]
				}
				m.replaceEngine()
			}
			m1.start(ctx, t)
			m2.follow(ctx, t, m1)
			m3.follow(ctx, t, m1)
			before, err := m2.pid()
			testkit.Must(t, err)
			back := a.away(t)
			m1.fill(ctx, t, "unarchived", 2)
			unarchived := m1.waiting(t)
			testkit.Must(t, m3.engine.Detach(ctx))
			testkit.Must(t, m1.Write(ctx, "kept"))
			m2.receives(ctx, t, "kept")
			testkit.Must(t, m2.engine.Detach(ctx))
			testkit.Must(t, m1.Write(ctx, "lost"))
			testkit.Must(t, m1.engine.Stop(ctx, ha.StopImmediate))

			testkit.Must(t, m2.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
			if after, err := m2.pid(); err != nil || after != before {
				t.Errorf("postmaster after the promotion = %d, %v; want %d, without a restart", after, err, before)
			}
			testkit.Must(t, m3.engine.Follow(ctx, m2.Upstream()))
			testkit.Must(t, m2.Write(ctx, "failover"))
			m3.receives(ctx, t, "failover")
			testkit.Must(t, m1.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: m2.Upstream(), Term: 2, NoCopy: true}))
			m1.receives(ctx, t, "failover")

			testkit.Must(t, m2.engine.Stop(ctx, ha.StopFast))
			testkit.Must(t, m3.engine.Promote(ctx, ha.PromoteSpec{Term: 3}))
			m2.follow(ctx, t, m3)

			testkit.Must(t, m3.engine.Stop(ctx, ha.StopImmediate))
			testkit.Must(t, m3.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
			eventually(ctx, t, func() bool { o := m3.observe(ctx, t); return o.Answers && !o.Recovering })
			testkit.Must(t, m3.engine.Promote(ctx, ha.PromoteSpec{Term: 4}))
			testkit.Must(t, m3.Write(ctx, "crash"))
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
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	a, m1, m2 := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
	a.use(m1, false)
	m1.start(ctx, t)
	m1.fill(ctx, t, "fast", 2)
	testkit.Must(t, m1.Write(ctx, "slow"))
	slow := m1.ask(ctx, t, "SELECT pg_walfile_name(pg_switch_wal())")
	eventually(ctx, t, func() bool { return a.has(slow) })
	padding := ""
	if release() >= 13 { // these versions do not cut a long command
		padding = strings.Repeat("true; ", 200)
	}
	m2.cfg.Parameters["restore_command"] = padding + "test %f = " + slow + " && sleep 3; cp " + a.dir + "/%f %p # with a comment"
	m2.cfg.Parameters["wal_retrieve_retry_interval"] = "250ms"
	m2.replaceEngine()
	testkit.Must(t, m2.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
	m2.receives(ctx, t, "slow")
}

// After three failures, the server's archiver sleeps for a minute.
func TestFailingArchiverIsWoken(t *testing.T) {
	needPostgres(t)
	t.Parallel()
	ctx, base := testContext(t), tempDir(t)
	a, m := newArchive(t, base), newCopy(t, base, "m1")
	a.use(m, false)
	m.start(ctx, t)
	back := a.away(t)
	m.fill(ctx, t, "row", 1)
	waiting := m.waiting(t)
	eventually(ctx, t, func() bool {
		log, _ := os.ReadFile(m.engine.LogFile())
		return strings.Contains(string(log), "failed too many times")
	})
	back()
	testkit.Await(t, 45*time.Second, "the archiver's next attempt", func() bool {
		m.observe(ctx, t)
		return len(waiting) > 0 && a.has(waiting...)
	})
}

func TestHangingRecoveryEndCommandDoesNotBlockAPromotion(t *testing.T) {
	t.Parallel()
	ctx, m1, m2 := newPair(t)
	m2.exec(ctx, t, "ALTER SYSTEM SET recovery_end_command = 'touch began; while kill -0 $PPID; do sleep 0.2; done'", "SELECT pg_reload_conf()")
	testkit.Must(t, m1.Write(ctx, "kept"))
	m2.receives(ctx, t, "kept")
	testkit.Must(t, m1.engine.Stop(ctx, ha.StopImmediate))
	promotion, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	testkit.Must(t, m2.engine.Promote(promotion, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, os.Remove(filepath.Join(m2.cfg.DataDir, "began")))
	testkit.Must(t, m2.Write(ctx, "after"))
	m2.receives(ctx, t, "kept")
}
