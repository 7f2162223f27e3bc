// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/test/fixture"
)

// TestBackupOfAReplacedPrimaryFails cuts the primary off while its backup program runs.
func TestBackupOfAReplacedPrimaryFails(t *testing.T) {
	n := startWithBackup(t, "pg_basebackup")
	if n == nil {
		return
	}
	former := n.awaitFullRedundancy()
	n.addKeys("backup: {run: [/bin/sh, -c, 'touch /mnt/backup/began; until [ -e /mnt/backup/end ]; do sleep 0.1; done']}")
	var out strings.Builder
	cmd := n.Command(former, "backup")
	cmd.Stdout, cmd.Stderr = &out, &out
	n.Must(cmd.Start())
	n.enter(former, "timeout 120 sh -c 'until [ -e /mnt/backup/began ]; do sleep 0.1; done'")
	former.Unplug(t)
	defer former.Plug(t)
	n.enter(former, "touch /mnt/backup/end")
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 4 || !strings.Contains(out.String(), "may have been replaced") {
		t.Errorf("got %v and %q, want exit code 4", err, out.String())
	}
}

// TestRestoreInPlaceReportsUnarchivedCommits sets the data aside after a clean stop, and after a crash.
func TestRestoreInPlaceReportsUnarchivedCommits(t *testing.T) {
	fixture.EachEngine(t, newWithBaseBackup, (*newcomer).setUnarchivedCommitsAside)
}

func (n *newcomer) setUnarchivedCommitsAside() {
	if !n.IsOpenGauss() {
		defer n.db.Pause()()
	}
	first, procedure := n.Hosts[0], n.inPlace()
	procedure.StopCluster()
	n.Stop(syscall.SIGTERM, n.Hosts...)
	for _, h := range n.Hosts {
		if plan := n.enter(h, "gausskit set-aside --dry-run"); strings.Contains(plan, "Risk") {
			n.Errorf("the plan of %s has a risk after a clean stop:\n%s", h.Name, plan)
		}
	}

	n.Boot(n.Hosts...)
	n.AwaitOutput(first, 0, "", "start", "--yes")
	primary := n.awaitFullRedundancy()
	n.query("CREATE TABLE unarchived (n int)")
	// The archive does not keep what the shutdown adds to it, as if the primary had crashed.
	n.enter(primary, "cp -a /mnt/backup/wal /mnt/backup/wal.kept")
	n.Stop(syscall.SIGTERM, n.Others(primary)...)
	n.Stop(syscall.SIGTERM, primary)
	n.enter(primary, "rm -r /mnt/backup/wal; mv /mnt/backup/wal.kept /mnt/backup/wal")
	for _, h := range n.Others(primary) {
		n.Expect(h, 0, "Risk: the archive may lack", "set-aside", "--dry-run")
	}
	procedure.SetAside()
	procedure.Restore("run: [/bin/cp, -a, /mnt/backup/latest/., .]" + fixture.ForEngine(n.Engine, "", ", walCommand: cp /mnt/backup/wal/%f %p"))
	n.AwaitOutput(first, 0, "the restore lacks commits that are in", "status", "-o", "json")
}
