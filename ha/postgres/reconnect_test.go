// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestLateReceiverDeposesNoPrimary verifies that a healthy primary keeps its role when its only
// standby loses the replication connection and is configured to wait a minute before reconnecting.
func TestLateReceiverDeposesNoPrimary(t *testing.T) {
	f := newFamily(t, 2)
	a := newArchive(t, tempDir(t))
	for _, m := range f.members {
		m.cfg.Parameters["wal_retrieve_retry_interval"] = "1min"
		a.use(m, true)
	}
	f.startAll()
	f.until("quorum mode", func() bool { return f.status().Reign.Quorum })
	primary, term := f.members["m-1"], f.status().Term
	for range 3 { // the server's first retry is immediate
		f.arrives("m-1", "m-2")
		primary.exec(f.ctx, t, "SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
	}
	f.arrives("m-1", "m-2")
	_, err := f.admin.Restart(f.ctx, "m-2", true, false)
	testkit.Must(t, err)
	f.arrives("m-1", "m-2")
	if s := f.status(); s.Term != term {
		t.Errorf("%s leads in term %d, after term %d", s.Primary, s.Term, term)
	}
}

// TestRefusedPartialSegmentDoesNotBlockTheArchive covers the case in which an earlier promotion in
// the same segment has archived a partial segment with the same name but different content.
func TestRefusedPartialSegmentDoesNotBlockTheArchive(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	a, old, next := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
	a.use(old, false)
	a.use(next, false)
	old.start(ctx, t)
	next.follow(ctx, t, old)
	testkit.Must(t, old.Write(ctx, "a"))
	partial := old.ask(ctx, t, "SELECT pg_walfile_name(pg_current_wal_lsn())") + ".partial"
	testkit.Must(t, os.WriteFile(filepath.Join(a.dir, partial), []byte("another"), 0o644))
	old.lose(ctx, t, next)
	testkit.Must(t, next.engine.Promote(ctx, ha.PromoteSpec{Term: 1, Timeline: 2}))
	_, err := os.Stat(filepath.Join(next.cfg.DataDir, "pg_wal", partial))
	testkit.Must(t, err)
	next.fill(ctx, t, "b", 1)
	eventually(ctx, t, func() bool { return a.has("00000002" + partial[8:24]) })
}
