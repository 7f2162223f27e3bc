// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestRestoreFailsAtAGapInTheArchive damages a copy of the archive, and restores from it with a
// command whose directory can be listed and with one that hides its directory.
func TestRestoreFailsAtAGapInTheArchive(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	a, source := newArchive(t, base), newCopy(t, base, "m1")
	a.use(source, true)
	source.start(ctx, t)
	backup := filepath.Join(base, "backup")
	source.backup(ctx, t, backup)
	var segments []string
	for i := range 4 {
		testkit.Must(t, source.Write(ctx, fmt.Sprint("row", i)))
		segments = append(segments, source.ask(ctx, t, "SELECT pg_walfile_name(pg_switch_wal())"))
	}
	eventually(ctx, t, func() bool { return len(source.waiting(t)) == 0 })

	for i, c := range []struct {
		name, damage string
		hidden       bool
	}{
		{"intact", "true", false},
		{"intact and hidden", "true", true},
		{"unreadable", "chmod 0 " + segments[3], false},
		{"missing", "rm " + segments[1] + " " + segments[2], false},
		{"missing and hidden", "rm " + segments[1] + " " + segments[2], true},
		{"partial", "mv " + segments[3] + " " + segments[3] + ".partial; printf '1\\t0/7F000000\\tx\\n' > 00000002.history", true},
		{"partial before a gap", "mv " + segments[1] + " " + segments[1] + ".partial; dd if=/dev/zero of=" + segments[1] + ".partial bs=1 seek=40 count=8192 conv=notrunc", true},
		{"damaged", "dd if=/dev/zero of=" + segments[3] + " bs=1 seek=60 count=8 conv=notrunc", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			run := func(name string, accept ha.LSN) (*member, error) {
				m := newMember(t, base, ha.MemberID(fmt.Sprint(name, i)))
				wal := filepath.Join(m.cfg.DataDir, "archive")
				m.cfg.Restore = ha.Restore{WALCommand: "cp " + wal + "/%f %p", AcceptEnd: accept,
					Run: []string{"/bin/sh", "-ec", "cp -a " + backup + "/. .; cp -r " + a.dir + " archive; cd archive; " + c.damage}}
				if c.hidden {
					m.cfg.Restore.WALCommand = "cp archive/%f %p"
				}
				a.use(m, true)
				return m, m.engine.Init(ctx)
			}
			m, err := run("r", 0)
			intact := c.damage == "true" || c.name == "partial"
			if !intact {
				end := regexp.MustCompile(`the archive goes on.*acceptEnd: (\S+)`).FindStringSubmatch(fmt.Sprint(err))
				if left, _ := os.ReadDir(m.cfg.DataDir); end == nil || len(left) > 0 {
					t.Fatalf("got the error %v and %d files, want an error that the archive goes on and no files", err, len(left))
				}
				accept, perr := ha.ParseLSN(strings.TrimSpace(end[1]))
				testkit.Must(t, perr)
				m, err = run("s", accept)
			}
			testkit.Must(t, err)
			m.start(ctx, t)
			for key, want := range map[string]bool{"row0": true, "row3": intact} {
				if got, err := m.Has(ctx, key); err != nil || got != want {
					t.Errorf("%s exists: got %v, %v, want %v", key, got, err, want)
				}
			}
			o, err := m.engine.Observe(ctx)
			if end := o.Backups.Restored; err != nil || end.LSN == 0 || end.LastCommit == 0 || end.Incomplete == intact {
				t.Errorf("got the end %+v, %v, want a position, a time and Incomplete = %v", end, err, !intact)
			}
			testkit.Must(t, m.engine.Stop(ctx, ha.StopImmediate))
		})
	}
}

// The first commit after the target is that of the drop, so the replay has already deleted the files.
func TestRestoreIntoADropDatabaseRaisesAnAlarm(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	a, source := newArchive(t, base), newCopy(t, base, "m1")
	a.use(source, true)
	source.start(ctx, t)
	exec := func(m *member, statement string) {
		t.Helper()
		conn, err := m.connect(ctx)
		testkit.Must(t, err)
		defer conn.Close(ctx)
		_, err = conn.Exec(ctx, statement)
		testkit.Must(t, err)
	}
	exec(source, `CREATE DATABASE "Shop"`)
	backup := filepath.Join(base, "backup")
	source.backup(ctx, t, backup)
	exec(source, "SELECT pg_sleep(1)") // a target must not be in the backup's last second
	testkit.Must(t, source.Write(ctx, "last"))
	target := time.Now()
	exec(source, `DROP DATABASE "Shop"`)
	source.fill(ctx, t, "late", 1)
	eventually(ctx, t, func() bool { return len(source.waiting(t)) == 0 })

	restoreTo := func(name ha.MemberID, target time.Time) *member {
		m := newMember(t, base, name)
		m.cfg.Restore = ha.Restore{Time: target, Run: []string{"/bin/cp", "-a", backup + "/.", "."}}
		a.use(m, true)
		testkit.Must(t, m.engine.Init(ctx))
		m.start(ctx, t)
		return m
	}
	m := restoreTo("late", target)
	var end ha.RestoreEnd
	warning := func() string {
		o, _ := m.engine.Observe(ctx)
		w, _ := o.Warnings.Get(ha.AlarmMemberProblem)
		end = o.Backups.Restored
		return w.Text
	}
	eventually(ctx, t, func() bool { return strings.Contains(warning(), `"Shop"`) })
	exec(m, `DROP DATABASE "Shop"`)
	eventually(ctx, t, func() bool { return warning() == "" })

	m = restoreTo("advised", time.Unix(0, end.LastCommit).Add(-time.Microsecond))
	const usable = `SELECT (datconnlimit = -1 AND pg_database_size(oid) > 0)::text FROM pg_database WHERE datname = 'Shop'`
	if got := m.ask(ctx, t, usable); got != "true" {
		t.Errorf("after a restore to the advised time, the database is usable: %s", got)
	}
}
