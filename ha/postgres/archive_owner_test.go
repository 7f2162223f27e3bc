// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestNewDatabaseRejectsUsedArchive covers a cluster that is created again with its old member files. The server
// would replace the new database's WAL with the archived segment of the same name.
func TestNewDatabaseRejectsUsedArchive(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	used, m := newArchive(t, base), newMember(t, base, "m1")
	used.use(m, true)
	testkit.Must(t, m.engine.Init(ctx))
	segments, err := filepath.Glob(filepath.Join(m.cfg.DataDir, "pg_wal", "00000001*"))
	testkit.Must(t, err)
	for _, path := range segments {
		segment, err := os.ReadFile(path)
		testkit.Must(t, err)
		binary.NativeEndian.PutUint64(segment[24:], 42) // the system identifier
		testkit.Must(t, os.WriteFile(filepath.Join(used.dir, filepath.Base(path)), segment, 0o644))
	}

	const want = "the WAL archive belongs to another database"
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}); err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("Start with another database's archive: %v, want an error with %q", err, want)
	}
	for _, path := range segments {
		testkit.Must(t, os.Remove(filepath.Join(used.dir, filepath.Base(path))))
	}
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}); err != nil {
		t.Fatalf("Start with an empty archive: %v", err)
	}
}

// TestReplacedDatabaseStaysOutOfTheArchive covers a member that has created a database of its own before it
// learns of the cluster's. Its segments have the names of the cluster's first ones.
func TestReplacedDatabaseStaysOutOfTheArchive(t *testing.T) {
	needPostgres(t)
	for name, served := range map[string]bool{"new": false, "given up": true} {
		t.Run(name, func(t *testing.T) {
			ctx, base := testContext(t), tempDir(t)
			shared, m, primary := newArchive(t, base), newMember(t, base, "m1"), newCopy(t, base, "m2")
			primary.start(ctx, t)
			shared.use(m, false)
			testkit.Must(t, m.engine.Init(ctx))
			spec := ha.RejoinSpec{Upstream: primary.Upstream()}
			if served {
				back := shared.away(t)
				m.start(ctx, t)
				spec.GivenUp, spec.Copy = m.observe(ctx, t).SystemID, true
				testkit.Must(t, m.engine.Stop(ctx, ha.StopImmediate))
				back()
			}
			if len(m.waiting(t)) == 0 {
				t.Fatal("no segment waits for the archiver, so the test would prove nothing")
			}
			if !served { // as for an election
				testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
			}
			testkit.Must(t, m.engine.Rejoin(ctx, spec))
			for _, dir := range []string{shared.dir, filepath.Join(m.cfg.DataDir+".run", "unarchived")} {
				if found, _ := filepath.Glob(filepath.Join(dir, "0*")); len(found) > 0 {
					t.Errorf("found %q, want no WAL of the replaced database", found)
				}
			}
		})
	}
}

// TestBacklogOfAReplacedDatabaseStaysOutOfTheArchive covers WAL that was set aside while the archive was unavailable.
func TestBacklogOfAReplacedDatabaseStaysOutOfTheArchive(t *testing.T) {
	needPostgres(t)
	for name, byHand := range map[string]bool{"by a copy": false, "by hand": true} {
		t.Run(name, func(t *testing.T) {
			ctx, base := testContext(t), tempDir(t)
			shared, m, primary := newArchive(t, base), newMember(t, base, "m1"), newCopy(t, base, "m2")
			primary.start(ctx, t)
			shared.use(m, false)
			back, run := shared.away(t), m.cfg.DataDir+".run"
			testkit.Must(t, m.engine.Init(ctx))
			m.start(ctx, t)
			m.exec(ctx, t, "CREATE TABLE old ()", "SELECT pg_switch_wal()")
			old := m.observe(ctx, t).SystemID
			testkit.Must(t, errors.Join(m.engine.Stop(ctx, ha.StopImmediate), m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}), m.engine.Stop(ctx, ha.StopFast), m.engine.Close()))
			testkit.Must(t, os.WriteFile(filepath.Join(run, "unarchived", "00000002.history"), []byte("1\t0/1000000\tno reason\n"), 0o644))
			waiting := len(glob(t, run, "unarchived", "0*"))
			if waiting < 2 {
				t.Fatal("no segment was set aside, so the test would prove nothing")
			}
			back()
			m.engine = m.newEngine()
			if byHand {
				testkit.Must(t, errors.Join(os.RemoveAll(m.cfg.DataDir), os.Rename(newCopy(t, base, "other").cfg.DataDir, m.cfg.DataDir)))
				testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
			} else {
				testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), GivenUp: old, Copy: true}))
			}
			eventually(ctx, t, func() bool { return len(glob(t, run, "unarchived", "0*")) == 0 })
			if archived, kept := glob(t, shared.dir, "0*"), glob(t, run, "foreign-wal-"+old, "0*"); len(archived) > 0 || len(kept) != waiting {
				t.Errorf("archived %q and kept %q, want all %d files kept", archived, kept, waiting)
			}
		})
	}
}
