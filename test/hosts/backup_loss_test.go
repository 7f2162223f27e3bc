// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"strings"
	"syscall"
	"testing"
)

// TestBackupOfAReplacedPrimaryFails cuts the primary off while its backup program runs.
func TestBackupOfAReplacedPrimaryFails(t *testing.T) {
	b := newBackupLab(t, "pg_basebackup")
	if b == nil {
		return
	}
	former := b.whole()
	b.addKeys("backup: {run: [/bin/sh, -c, 'touch /mnt/backup/began; until [ -e /mnt/backup/end ]; do sleep 0.1; done']}")
	var out strings.Builder
	cmd := former.Command(t.Context(), b.program, "backup", "-c", former.file)
	cmd.Stdout, cmd.Stderr = &out, &out
	must(t, cmd.Start())
	b.enter(former, "timeout 120 sh -c 'until [ -e /mnt/backup/began ]; do sleep 0.1; done'")
	former.Unplug(t)
	defer former.Plug(t)
	b.enter(former, "touch /mnt/backup/end")
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 4 || !strings.Contains(out.String(), "may have been replaced") {
		t.Errorf("got %v and %q, want exit code 4", err, out.String())
	}
}

// TestRestoreInPlaceReportsUnarchivedCommits sets the data aside after a clean stop, and after a crash.
func TestRestoreInPlaceReportsUnarchivedCommits(t *testing.T) {
	b := newBackupLab(t, "pg_basebackup")
	if b == nil {
		return
	}
	defer b.db.Pause()()
	first := b.hosts[0]
	b.enter(first, "gausskit stop --yes --reason restore")
	b.stopMembers()
	for _, h := range b.hosts {
		if plan := b.enter(h, "gausskit set-aside --dry-run"); strings.Contains(plan, "Risk") {
			t.Errorf("the plan of %s has a risk after a clean stop:\n%s", h.name, plan)
		}
	}

	b.boot(b.hosts...)
	b.await(first, 0, "", "start", "--yes")
	primary := b.whole()
	b.query("CREATE TABLE unarchived ()")
	// The archive does not keep what the shutdown adds to it, as if the primary had crashed.
	b.enter(primary, "cp -a /mnt/backup/wal /mnt/backup/wal.kept")
	b.stopStandbysFirst(primary)
	b.enter(primary, "rm -r /mnt/backup/wal; mv /mnt/backup/wal.kept /mnt/backup/wal")
	for _, h := range b.hosts {
		if h != primary {
			b.expect(h, 0, "Risk: the archive may lack", "set-aside", "--dry-run")
		}
	}
	b.setAside(b.hosts...)
	b.addKeys("setup: {restore: {run: [/bin/cp, -a, /mnt/backup/latest/., .]}}")
	b.boot(b.hosts...)
	b.await(first, 0, "the restore lacks commits that are in", "status", "-o", "json")
}

func (b *backupLab) stopStandbysFirst(primary *host) {
	for _, h := range b.hosts {
		if h != primary {
			must(b, h.end(syscall.SIGTERM))
		}
	}
	must(b, primary.end(syscall.SIGTERM))
}
