// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// cloneByFiles returns the command that creates a database by copying the files of template1.
func cloneByFiles() string {
	if release() < 15 {
		return "CREATE DATABASE clone"
	}
	return "CREATE DATABASE clone STRATEGY FILE_COPY"
}

// dueCheck returns the record of the last operation that needs a data check, or "".
func (m *member) dueCheck() string {
	text, _ := os.ReadFile(filepath.Join(m.cfg.DataDir+".run", "data-changed.json"))
	return string(text)
}

func TestRewindAcrossAFileCopyBecomesAFullCopy(t *testing.T) {
	for command, want := range map[string]string{"SELECT 1": `"rewind"`, cloneByFiles(): `"copy"`} {
		ctx := testContext(t)
		old, next := divergedBy(ctx, t, 2)
		next.exec(ctx, t, command)
		testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream()}))
		if old.streams(ctx, t); !strings.Contains(old.dueCheck(), want) {
			t.Errorf("after %s, the rejoin recorded %s, want the operation %s", command, old.dueCheck(), want)
		}
	}
}

func TestStandbyThatRepeatsAFileCopyChecksItsData(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	for i, command := range []string{"SELECT 1", cloneByFiles()} {
		// Dropping a table advances the standby's minimum recovery point.
		primary.exec(ctx, t, command, "CREATE TABLE gone ()", "DROP TABLE gone")
		end := primary.observe(ctx, t).LSN
		// An observation of the standby could cause a restartpoint.
		eventually(ctx, t, func() bool {
			return standby.ask(ctx, t, fmt.Sprintf("SELECT (pg_last_wal_replay_lsn() >= '%v')::text", end)) == "true"
		})
		testkit.Must(t, standby.engine.Stop(ctx, ha.StopKill))
		testkit.Must(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
		if due := strings.Contains(standby.dueCheck(), "crash recovery"); due != (i == 1) {
			t.Errorf("after %s and a crash, the standby recorded %q", command, standby.dueCheck())
		}
	}
}

func TestStandbyWritesARestartpointAfterAFileCopy(t *testing.T) {
	p := newArchivingPair(t, "")
	for i := range 2 { // before and after the first check
		p.primary.exec(p.ctx, t, strings.Replace(cloneByFiles(), "clone", fmt.Sprint("clone", i), 1))
		const redo = "SELECT redo_lsn::text FROM pg_control_checkpoint()"
		want := p.primary.ask(p.ctx, t, redo)
		eventually(p.ctx, t, func() bool {
			p.standby.observe(p.ctx, t)
			return p.standby.ask(p.ctx, t, redo) == want
		})
	}
	testkit.Must(t, p.standby.engine.Stop(p.ctx, ha.StopKill))
	testkit.Must(t, p.standby.engine.Start(p.ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: p.primary.Upstream()}))
	if due := p.standby.dueCheck(); strings.Contains(due, "crash recovery") {
		t.Errorf("the standby repeated the copy: %s", due)
	}
}

func TestRestoreReportsAFileCopyDuringTheBackup(t *testing.T) {
	p := newArchivingPair(t, "")
	if release() < 15 {
		t.Skip("needs pg_backup_start")
	}
	p.primary.exec(p.ctx, t, "CREATE DATABASE original")
	const switchWAL = "SELECT pg_switch_wal()"
	for i, c := range []struct {
		during, after []string
		suspect       bool
	}{
		{[]string{"CREATE DATABASE a TEMPLATE original STRATEGY FILE_COPY"}, []string{"DROP DATABASE original"}, false},
		{[]string{"CREATE DATABASE b TEMPLATE a STRATEGY FILE_COPY", switchWAL, "DROP DATABASE a"}, nil, true},
		{[]string{"CREATE DATABASE c TEMPLATE b STRATEGY FILE_COPY", "DROP DATABASE b", "DROP DATABASE c"}, nil, false},
	} {
		backup := filepath.Join(p.base, fmt.Sprint("backup", i))
		conn, err := pgx.Connect(p.ctx, p.primary.engine.ConnString("postgres"))
		testkit.Must(t, err)
		_, err = conn.Exec(p.ctx, "SELECT pg_backup_start('test', true)")
		testkit.Must(t, err)
		p.primary.exec(p.ctx, t, c.during...)
		testkit.Must(t, exec.Command("cp", "-a", p.primary.cfg.DataDir, backup).Run())
		var label string
		testkit.Must(t, conn.QueryRow(p.ctx, "SELECT labelfile FROM pg_backup_stop(false)").Scan(&label))
		testkit.Must(t, errors.Join(conn.Close(p.ctx), os.WriteFile(filepath.Join(backup, "backup_label"), []byte(label), 0o644)))
		p.primary.exec(p.ctx, t, append(c.after, switchWAL)...)
		eventually(p.ctx, t, func() bool { return len(p.primary.waiting(t)) == 0 })

		m := newMember(t, p.base, ha.MemberID(fmt.Sprint("r", i)))
		m.cfg.Restore = ha.Restore{Run: []string{"/bin/sh", "-ec", "cp -a " + backup + "/. .; rm pg_wal/$(sed -n 's/^START WAL.*file \\(.*\\))/\\1/p' backup_label)"}} // as if it had been recycled
		p.archive.use(m, true)
		testkit.Must(t, m.engine.Init(p.ctx))
		m.start(p.ctx, t)
		raised := func() bool {
			o, err := m.engine.Observe(p.ctx)
			testkit.Must(t, err)
			return strings.Contains(fmt.Sprint(o.Warnings.List()), "during the backup")
		}
		if raised() != c.suspect {
			t.Errorf("after %q: alarm raised = %v, want %v", c.during, !c.suspect, c.suspect)
		}
		if testkit.Must(t, os.RemoveAll(m.cfg.DataDir+".run/restore-suspect.txt")); raised() {
			t.Error("the alarm outlasts its file")
		}
		testkit.Must(t, m.engine.Stop(p.ctx, ha.StopImmediate))
	}
}

func TestStandbyKeepsItsSessionWhileTheDatabasesAreLocked(t *testing.T) {
	p := newArchivingPair(t, "")
	p.standby.observe(p.ctx, t)
	conn := p.primary.lock(p.ctx, t, "pg_catalog.pg_database")
	_, err := conn.Exec(p.ctx, "SELECT pg_switch_wal()") // sends the lock to the standby
	testkit.Must(t, err)
	end := time.Now().Add(5 * time.Second) // several inspections
	eventually(p.ctx, t, func() bool {
		if o := p.standby.observe(p.ctx, t); !o.Answers {
			t.Fatalf("the standby does not respond: %s", o.Problem)
		}
		return time.Now().After(end)
	})
}

func TestSpoiledCopiesAreSuspended(t *testing.T) {
	if needPostgres(t); release() < 15 {
		t.Skip("needs pg_backup_start")
	}
	ctx, base := testContext(t), tempDir(t)
	primary, m, backup := newCopy(t, base, "m1"), newMember(t, base, "m2"), filepath.Join(base, "backup")
	primary.start(ctx, t)
	primary.exec(ctx, t, "CREATE DATABASE a", "SELECT pg_create_physical_replication_slot('keep', true)")
	conn, err := pgx.Connect(ctx, primary.engine.ConnString("postgres"))
	testkit.Must(t, err)
	_, err = conn.Exec(ctx, "SELECT pg_backup_start('test', true)")
	testkit.Must(t, err)
	primary.exec(ctx, t, "CREATE DATABASE b TEMPLATE a STRATEGY FILE_COPY", "DROP DATABASE a")
	var label string
	testkit.Must(t, conn.QueryRow(ctx, "SELECT labelfile FROM pg_backup_stop(false)").Scan(&label))
	testkit.Must(t, errors.Join(conn.Close(ctx), exec.Command("cp", "-a", primary.cfg.DataDir, backup).Run()))
	testkit.Must(t, errors.Join(os.WriteFile(filepath.Join(backup, "backup_label"), []byte(label), 0o644), exec.Command("sh", "-c", `rm -r "$0"/postmaster.pid "$0"/pgsql_tmp*`, backup).Run()))
	copies := 0
	m.cfg.FirstCopy = func(context.Context, ha.Upstream) error {
		copies++
		return exec.Command("cp", "-a", backup+"/.", m.cfg.DataDir).Run()
	}
	testkit.Must(t, m.engine.Close())
	m.replaceEngine()
	spec := ha.RejoinSpec{Upstream: primary.Upstream()}
	for attempt := 1; attempt <= 4; attempt++ {
		if attempt <= 3 { // only a member without data restores the backup
			testkit.Must(t, errors.Join(os.RemoveAll(m.cfg.DataDir), os.RemoveAll(filepath.Join(m.cfg.DataDir+".run", pgdata.IncompleteMarker))))
		}
		if err := m.engine.Rejoin(ctx, spec); err == nil || errors.Is(err, ha.ErrCannotCopy) != (attempt >= 3) || copies != min(attempt, 3) {
			t.Fatalf("attempt %d = %v after %d copies, want three copies and then ErrCannotCopy", attempt, err, copies)
		}
	}
	spec.Copy = true
	testkit.Must(t, m.engine.Rejoin(ctx, spec))
	m.streams(ctx, t)
}
