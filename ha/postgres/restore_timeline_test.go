// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestRestoreBesideAForeignTimeline restores from an archive to which a restored copy has added a timeline.
func TestRestoreBesideAForeignTimeline(t *testing.T) {
	p := newArchivingPair(t, "")
	run := func(name ha.MemberID, env ...string) (*member, error) {
		m := newMember(t, p.base, name)
		m.cfg.Restore = ha.Restore{Run: []string{"/bin/cp", "-a", p.backup + "/.", "."}, Env: env}
		p.archive.use(m, true)
		return m, m.engine.Init(p.ctx)
	}
	beforeCopy := time.Now()
	copied := p.restoreElsewhere("copy", "00000002.history")
	// So far, the archive is that of a deliberate restore.
	_, err := run("r0")
	testkit.Must(t, err)

	// The start of a timeline is known only to a second.
	next := time.Now().Truncate(time.Second).Add(time.Second)
	eventually(p.ctx, t, func() bool { return time.Now().After(next) })
	p.primary.fill(p.ctx, t, "own", 3)
	eventually(p.ctx, t, func() bool { return len(p.primary.waiting(t)) == 0 })
	if _, err := run("r1"); !strings.Contains(fmt.Sprint(err), "set timeline: 1 in setup.restore") {
		t.Fatalf("got %v, want an error that names timeline 1", err)
	}
	// A later commit of the copy does not make its timeline the cluster's.
	copied.byHand(p.ctx, t, "-c", "archive_mode=on")
	eventually(p.ctx, t, func() bool { return copied.Write(p.ctx, "later") == nil })
	copied.fill(p.ctx, t, "later copy", 1)
	eventually(p.ctx, t, func() bool { return len(copied.waiting(t)) == 0 })
	testkit.Must(t, copied.engine.Stop(p.ctx, ha.StopImmediate))
	if _, err := run("r4"); !strings.Contains(fmt.Sprint(err), "set timeline: 1 in setup.restore") {
		t.Fatalf("after a later commit of the copy: got %v, want an error that names timeline 1", err)
	}
	runUntil := func(name ha.MemberID, target time.Time) error {
		m := newMember(t, p.base, name)
		m.cfg.Restore = ha.Restore{Run: []string{"/bin/cp", "-a", p.backup + "/.", "."}, Time: target}
		p.archive.use(m, true)
		return m.engine.Init(p.ctx)
	}
	testkit.Must(t, runUntil("r2", beforeCopy))
	promotion, err := os.Stat(filepath.Join(copied.cfg.DataDir, "pg_wal/00000002.history"))
	testkit.Must(t, err)
	if err := runUntil("r3", promotion.ModTime()); !strings.Contains(fmt.Sprint(err), "set timeline: 1 in setup.restore") {
		t.Fatalf("a restore to a time on the copy's timeline got %v, want an error that names timeline 1", err)
	}
	for timeline, row := range map[string]string{"1": "own2", "2": "foreigncopy"} {
		m, err := run(ha.MemberID("t"+timeline), restore.TimelineVariable+"="+timeline)
		testkit.Must(t, err)
		m.start(p.ctx, t)
		m.has(p.ctx, t, row)
		testkit.Must(t, m.engine.Stop(p.ctx, ha.StopImmediate))
	}
}

// TestRestoreToJustBeforeAFailover ends in a segment that the archive has only on the next timeline.
func TestRestoreToJustBeforeAFailover(t *testing.T) {
	p := newArchivingPair(t, "")
	for _, m := range []*member{p.standby, p.primary} {
		m.exec(p.ctx, t, "ALTER SYSTEM SET max_prepared_transactions = 2")
		testkit.Must(t, m.engine.Stop(p.ctx, ha.StopFast))
	}
	p.primary.start(p.ctx, t)
	testkit.Must(t, p.standby.engine.Start(p.ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: p.primary.Upstream()}))
	p.backup = p.primary.backup(p.ctx, t, filepath.Join(p.base, "later"))
	p.primary.exec(p.ctx, t, "BEGIN; CREATE TABLE pending (); PREPARE TRANSACTION 'open'", "SELECT pg_create_restore_point('before')", "CREATE TABLE later ()")
	p.primary.lose(p.ctx, t, p.standby)
	testkit.Must(t, p.standby.engine.Promote(p.ctx, ha.PromoteSpec{}))
	p.standby.fill(p.ctx, t, "next", 1)
	eventually(p.ctx, t, func() bool { return len(p.standby.waiting(t)) == 0 })

	m := newMember(t, p.base, "r")
	m.cfg.Restore = ha.Restore{Run: []string{"/bin/cp", "-a", p.backup + "/.", "."}, Name: "before"}
	p.archive.use(m, true)
	testkit.Must(t, m.engine.Init(p.ctx))
	m.start(p.ctx, t)
	if got := m.ask(p.ctx, t, "SELECT gid || (to_regclass('later') IS NULL) FROM pg_prepared_xacts"); got != "opentrue" {
		t.Errorf("got %q, want the prepared transaction and no later table", got)
	}
}
