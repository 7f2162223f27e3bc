// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// away makes the archive unavailable until the returned function is called.
func (a archive) away(t testing.TB) (back func()) {
	t.Helper()
	file := filepath.Join(a.dir, "away")
	testkit.Must(t, os.WriteFile(file, nil, 0o644))
	return func() { testkit.Must(t, os.Remove(file)) }
}

func (a archive) has(names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		_, err := os.Stat(filepath.Join(a.dir, name))
		return err != nil
	})
}

// fill writes a row and switches the segment, n times.
func (m *member) fill(ctx context.Context, t testing.TB, key string, n int) {
	t.Helper()
	for i := range n {
		testkit.Must(t, m.Write(ctx, fmt.Sprint(key, i)))
		m.ask(ctx, t, "SELECT pg_switch_wal()::text")
	}
}

// TestUnarchivedWALOfALostPrimary verifies that the WAL is archived before the former primary
// follows another server or has its data rewound or replaced, even if the archive is unavailable at
// first.
func TestUnarchivedWALOfALostPrimary(t *testing.T) {
	for _, c := range []struct {
		name     string
		diverged bool // the former primary has WAL that its successor lacks
		fetch    bool // the members have a restore_command
		copied   bool
		late     bool // the archive comes back after the rejoin
	}{{name: "followed"}, {name: "rewound", diverged: true}, {name: "rewound, restore_command", diverged: true, fetch: true},
		{name: "copied", copied: true}, {name: "followed, archive away", late: true}, {name: "copied, archive away", copied: true, late: true}} {
		t.Run(c.name, func(t *testing.T) {
			needPostgres(t)
			ctx := testContext(t)
			base := tempDir(t)
			a, old, heir := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
			a.use(old, c.fetch)
			a.use(heir, c.fetch)
			old.start(ctx, t)
			heir.follow(ctx, t, old)
			back := a.away(t)
			old.fill(ctx, t, "row", 3)
			waits := old.waiting(t)
			if len(waits) < 3 {
				t.Fatalf("waiting for the archive: %v", waits)
			}
			end := old.observe(ctx, t).LSN
			eventually(ctx, t, func() bool { return heir.observe(ctx, t).LSN >= end })
			if c.diverged {
				testkit.Must(t, heir.engine.Detach(ctx))
				testkit.Must(t, old.Write(ctx, "lost"))
				testkit.Must(t, old.engine.Checkpoint(ctx))
			}
			testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
			testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
			if !c.late {
				back()
				eventually(ctx, t, func() bool { return a.has("00000002.history") })
			}
			testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: heir.Upstream(), Term: 2, Copy: c.copied, NoCopy: !c.copied}))
			old.streams(ctx, t)
			if c.late {
				back()
			}
			eventually(ctx, t, func() bool { return a.has(waits...) })
			if left := old.waiting(t); len(left) > 0 {
				t.Errorf("the standby would archive %v when it is promoted", left)
			}
		})
	}
}

// TestWALOfADestroyedPrimaryIsArchived covers a primary whose machine never returns. The successor
// has the WAL and archives what is missing.
func TestWALOfADestroyedPrimaryIsArchived(t *testing.T) {
	ctx := testContext(t)
	needPostgres(t)
	base := tempDir(t)
	a, old, heir := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
	a.use(old, true)
	a.use(heir, true)
	old.start(ctx, t)
	heir.follow(ctx, t, old)
	old.fill(ctx, t, "archived", 2)
	eventually(ctx, t, func() bool { return len(old.waiting(t)) == 0 })
	back := a.away(t)
	old.fill(ctx, t, "not archived", 3)
	waits := old.waiting(t)
	end := old.observe(ctx, t).LSN
	eventually(ctx, t, func() bool { return heir.observe(ctx, t).LSN >= end })
	testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 4}))
	back()
	eventually(ctx, t, func() bool {
		return a.has(waits...) && a.has("00000002.history", "00000003.history", "00000004.history")
	})
}

// TestSuccessorRecordsAGapThatItCannotFill covers a successor that has already removed some of the
// segments that the former primary had not archived.
func TestSuccessorRecordsAGapThatItCannotFill(t *testing.T) {
	ctx := testContext(t)
	needPostgres(t)
	base := tempDir(t)
	a, old, heir := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
	a.use(old, true)
	a.use(heir, true)
	old.start(ctx, t)
	heir.follow(ctx, t, old)
	records := restore.Records{DataDir: heir.cfg.DataDir, RunDir: heir.cfg.DataDir + ".run"}
	testkit.Must(t, records.Update(ctx, func(b *ha.Backups, now time.Time) { b.Last = now.UnixNano() }))
	old.fill(ctx, t, "archived", 1)
	eventually(ctx, t, func() bool { return len(old.waiting(t)) == 0 })
	back := a.away(t)
	old.fill(ctx, t, "not archived", 3)
	testkit.Must(t, old.Write(ctx, "last"))
	waits, end := old.waiting(t), old.observe(ctx, t).LSN
	eventually(ctx, t, func() bool { return heir.observe(ctx, t).LSN >= end })
	testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 3}))
	testkit.Must(t, os.RemoveAll(filepath.Join(heir.cfg.DataDir, "pg_wal", waits[0]))) // as a checkpoint does
	back()

	gaps := func() []string { return restore.SegmentsAfter(filepath.Join(records.RunDir, restore.GapDir), 0) }
	eventually(ctx, t, func() bool {
		return slices.ContainsFunc(gaps(), func(name string) bool { return slices.Contains(waits, name) })
	})
	heir.replaceEngine() // a restart of the manager
	testkit.Must(t, heir.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 3}))
	testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: heir.Upstream(), Term: 3, Copy: true}))
	eventually(ctx, t, func() bool { return len(gaps()) == 0 })
	if !a.has(waits...) {
		t.Errorf("the record of the gap is gone, but the archive lacks some of %v", waits)
	}
}

// TestArchiverThatTakesOnlyReadyFiles covers an archive command that behaves like pgBackRest with
// archive-async. Neither the backlog nor a successor's copy of a segment is marked as ready.
func TestArchiverThatTakesOnlyReadyFiles(t *testing.T) {
	needPostgres(t)
	for name, rejoins := range map[string]bool{"former primary": true, "successor": false} {
		t.Run(name, func(t *testing.T) {
			ctx, base := testContext(t), tempDir(t)
			a, old, heir := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
			for _, m := range []*member{old, heir} {
				a.use(m, !rejoins) // only a successor with restore_command completes the archive
				m.cfg.Parameters["archive_command"] = "case %p in pg_wal/*|" + m.cfg.DataDir + "/*) test -f $(dirname %p)/archive_status/%f.ready;; *) false;; esac && " + m.cfg.Parameters["archive_command"]
				m.replaceEngine()
			}
			old.start(ctx, t)
			heir.follow(ctx, t, old)
			back := a.away(t)
			old.fill(ctx, t, "row", 3)
			waits, end := old.waiting(t), old.observe(ctx, t).LSN
			eventually(ctx, t, func() bool { return heir.observe(ctx, t).LSN >= end })
			testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
			testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
			if rejoins {
				testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: heir.Upstream(), Term: 2}))
			}
			back()
			eventually(ctx, t, func() bool { return len(waits) >= 3 && a.has(waits...) })
		})
	}
}

// TestPlaceholdersThatWereNeverArchived covers placeholder history files that older versions of the
// engine did not archive. They are archived when the primary's manager is upgraded, and when a
// standby that received them from such a primary is promoted.
func TestPlaceholdersThatWereNeverArchived(t *testing.T) {
	needPostgres(t)
	for _, fetch := range []bool{true, false} {
		t.Run(fmt.Sprintf("restore_command %v", fetch), func(t *testing.T) {
			ctx := testContext(t)
			base := tempDir(t)
			a, m1, m2 := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
			a.use(m1, fetch)
			a.use(m2, fetch)
			m1.start(ctx, t)
			m2.follow(ctx, t, m1)
			m1.lose(ctx, t, m2)
			testkit.Must(t, m2.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 4}))
			gap := []string{"00000002.history", "00000003.history"}
			eventually(ctx, t, func() bool { return a.has(gap...) })
			testkit.Must(t, m1.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: m2.Upstream(), Term: 3}))
			m1.streams(ctx, t)

			// Recreate the state that the older version leaves behind.
			testkit.Must(t, m2.engine.Close())
			for _, name := range gap {
				testkit.Must(t, os.Remove(filepath.Join(a.dir, name)))
				testkit.Must(t, os.Remove(filepath.Join(m2.cfg.DataDir, "pg_wal", "archive_status", name+".done")))
				testkit.Must(t, os.WriteFile(filepath.Join(m2.cfg.DataDir, "pg_wal", name), []byte("# left out\n"), 0o600))
			}
			m2.replaceEngine()
			testkit.Must(t, m2.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 3}))
			eventually(ctx, t, func() bool { return a.has(gap...) })
			for _, name := range gap {
				if text, err := os.ReadFile(filepath.Join(a.dir, name)); err != nil || string(text) != pgdata.Placeholder {
					t.Errorf("%s in the archive: %q, %v; want string(text) = Placeholder and no error", name, text, err)
				}
			}

			testkit.Must(t, m2.engine.Close())
			for _, name := range gap {
				testkit.Must(t, os.Remove(filepath.Join(a.dir, name)))
			}
			m2.replaceEngine()
			m2.lose(ctx, t, m1)
			testkit.Must(t, m1.engine.Promote(ctx, ha.PromoteSpec{Term: 5, Timeline: 6}))
			eventually(ctx, t, func() bool { return a.has(append(gap, "00000005.history", "00000006.history")...) })
		})
	}
}

// TestWALIsArchivedThroughALibrary covers archiving through an archive library. In that setup, only
// the server itself can archive the remaining WAL. The server must do so before it follows another
// server, or later as a primary.
func TestWALIsArchivedThroughALibrary(t *testing.T) {
	needPostgres(t)
	bin, err := postgres.FindBinaries(t.Context())
	testkit.Must(t, err)
	if _, err := os.Stat(filepath.Join(bin.Dir, "..", "lib", "basic_archive.so")); err != nil {
		t.Skipf("needs an archive library: %v", err)
	}
	for _, late := range []bool{false, true} {
		t.Run(fmt.Sprintf("late %v", late), func(t *testing.T) {
			ctx := testContext(t)
			base := tempDir(t)
			a, old, heir := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
			for _, m := range []*member{old, heir} {
				m.cfg.Parameters["archive_mode"] = "on"
				m.cfg.Parameters["archive_library"] = "basic_archive"
				m.cfg.Parameters["basic_archive.archive_directory"] = a.dir
				m.replaceEngine()
			}
			old.start(ctx, t)
			heir.follow(ctx, t, old)
			testkit.Must(t, os.Chmod(a.dir, 0o555))
			old.fill(ctx, t, "row", 3)
			waits := old.waiting(t)
			old.lose(ctx, t, heir)
			testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
			if !late {
				testkit.Must(t, os.Chmod(a.dir, 0o777))
			}
			testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: heir.Upstream(), Term: 2}))
			old.streams(ctx, t)
			if late {
				testkit.Must(t, os.Chmod(a.dir, 0o777))
				heir.lose(ctx, t, old)
				testkit.Must(t, old.engine.Promote(ctx, ha.PromoteSpec{Term: 3}))
			}
			eventually(ctx, t, func() bool { return len(waits) >= 3 && a.has(waits...) })
		})
	}
}

// TestOldSegmentsAreMovedToTheBacklog verifies that old segments are moved instead of copied. After
// a long archive outage, there may be no space for a second copy of the WAL. Segments that the
// server still reads stay in place.
func TestOldSegmentsAreMovedToTheBacklog(t *testing.T) {
	needPostgres(t)
	base := tempDir(t)
	m := newMember(t, base, "m1")
	wal := filepath.Join(m.cfg.DataDir, "pg_wal")
	testkit.Must(t, os.MkdirAll(wal, 0o755))
	testkit.Must(t, os.Mkdir(m.cfg.DataDir+".run", 0o755))
	for name, stays := range map[string]bool{
		"000000020000000000000004": false, "000000010000000000000005": true, "000000010000000100000000": true,
		"000000010000000000000003.partial": false, "00000002.history": true,
	} {
		testkit.Must(t, os.WriteFile(filepath.Join(wal, name), []byte(name), 0o600))
		testkit.Must(t, m.engine.PutAside(name, "0000000000000005"))
		if _, err := os.Stat(filepath.Join(wal, name)); (err == nil) != stays {
			t.Errorf("Stat of %s = %v, want the file to stay: %v", name, err, stays)
		}
		if text, err := os.ReadFile(filepath.Join(m.cfg.DataDir+".run", "unarchived", name)); err != nil || string(text) != name {
			t.Errorf("%s put aside: %q, %v", name, text, err)
		}
	}
}

// A standby that changes timelines through the archive keeps the file that it had preallocated for the old one.
func TestUnusedSegmentOfAnOldTimelineIsNotArchived(t *testing.T) {
	ctx := testContext(t)
	needPostgres(t)
	base := tempDir(t)
	a, first, second, late := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
	late.cfg.Parameters[map[bool]string{true: "wal_keep_size", false: "wal_keep_segments"}[release() >= 13]] = "0"
	for _, m := range []*member{first, second, late} {
		a.use(m, true)
	}
	first.start(ctx, t)
	second.follow(ctx, t, first)
	late.follow(ctx, t, first)
	const currentSegment = "SELECT pg_walfile_name(pg_current_wal_insert_lsn())"
	previous := first.ask(ctx, t, currentSegment)
	testkit.Must(t, late.engine.Stop(ctx, ha.StopFast))
	first.fill(ctx, t, "first", 1)
	testkit.Must(t, first.Write(ctx, "last"))
	unused, end := first.ask(ctx, t, currentSegment), first.observe(ctx, t).LSN
	eventually(ctx, t, func() bool { return a.has(previous) && second.observe(ctx, t).LSN >= end })
	testkit.Must(t, first.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, second.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	second.fill(ctx, t, "second", 1)
	eventually(ctx, t, func() bool { return a.has("00000002" + unused[8:]) })

	recycled, err := os.ReadFile(filepath.Join(a.dir, previous))
	testkit.Must(t, err)
	path := filepath.Join(late.cfg.DataDir, "pg_wal", unused)
	testkit.Must(t, os.WriteFile(path, recycled, 0o666))
	testkit.Must(t, os.Chmod(path, 0o666)) // the server runs as another user
	late.follow(ctx, t, second)
	testkit.Must(t, second.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, late.engine.Promote(ctx, ha.PromoteSpec{Term: 3}))
	eventually(ctx, t, func() bool {
		late.fill(ctx, t, fmt.Sprint("late", late.observe(ctx, t).LSN), 1)
		late.exec(ctx, t, "CHECKPOINT")
		_, err := os.Stat(path)
		return err != nil
	})
	if a.has(unused) {
		t.Errorf("the archive has %s, which contains no WAL of that position", unused)
	}
}
