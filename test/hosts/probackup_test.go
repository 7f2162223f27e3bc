// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

const gaussBackupManual = "opengauss/opengauss-backup.md"

// TestRestoreWithProbackup runs the manual's scripts for gs_probackup. The full backup and the incremental one are taken
// on different members, and the restores also need the archive.
func TestRestoreWithProbackup(t *testing.T) {
	fixture.OnOpenGauss(t, newNewcomer, (*newcomer).restoreWithProbackup)
}

func (n *newcomer) restoreWithProbackup() {
	first, home := n.Hosts[0], fixture.GaussHome(n)
	n.oldNew = []string{"-- gs_probackup", "-- env LD_LIBRARY_PATH=" + home + "/lib " + home + "/bin/gs_probackup"}
	n.Tables.Exhaustive = true
	n.writeFiles("")
	n.start()
	n.enter(first, "install -d -o omm /mnt/backup")
	n.enter(first, n.example(gaussBackupManual, "add-instance"))
	backup, script := n.Path("backup.sh"), n.Path("restore.sh")
	n.WriteFile(script, n.localize(first, n.example(gaussBackupManual, "tablespace_map")), 0o644)
	withScripts := strings.NewReplacer("/etc/gausskit/restore.sh", script, "/etc/gausskit/backup.sh", backup).Replace
	n.WriteFile(backup, n.localize(first, `exec gs_probackup backup -B /mnt/backup/catalog --instance=orders -D "$PGDATA" "$@"`), 0o644)
	n.addKeys(withScripts(n.example(gaussBackupManual, "enable_cbm_tracking")))
	n.Signal(syscall.SIGHUP, n.Hosts...)
	for _, h := range n.Hosts {
		n.AwaitOutput(h, 0, " on", "sql", "SHOW enable_cbm_tracking")
	}

	// Without the manual's script, the tool omits the absolute tablespace.
	full, incremental, _ := strings.Cut(n.example(gaussBackupManual, "-b FULL"), "\n")
	n.sees(n.awaitFullRedundancy(), full, "backed up")
	n.sees(n.standby(), "! gausskit backup verify", "no files of the tablespace")

	n.WriteFile(backup, n.localize(first, n.example(gaussBackupManual, "readlink")), 0o644)
	n.sees(n.awaitFullRedundancy(), full, "backed up")
	n.ChangeTables()
	n.enter(first, "gausskit switchover")
	n.ChangeTables()
	n.sees(n.awaitFullRedundancy(), incremental, "backed up")
	atPoint := n.ChangeTables()
	n.query("SELECT pg_create_restore_point('third')")
	atEnd := n.ChangeTables()
	n.archiveAll("xlog")
	n.sees(n.standby(), "gausskit backup verify", "found no damage")

	restore := n.example(gaussBackupManual, "restore:\n    run: [/bin/sh, /etc")
	restore, walCommand, _ := strings.Cut(withScripts(restore), "    walCommand: ")
	n.WriteFile(script+".wal", strings.TrimSpace(n.ReadFile(script))+" --restore-command='"+n.localize(first, strings.TrimSpace(walCommand))+"'\n", 0o644)
	byTool := n.Replace(restore, script, script+".wal") + "    name: third\n"
	restore += "    walCommand: " + walCommand
	if strings.HasPrefix(n.query("SELECT opengauss_version()"), "5.") { // its tool ignores --restore-command
		byTool = strings.TrimRight(restore, "\n") + "\n    name: third\n"
	}
	restoreWith := func(keys string, want untidy.Digest) {
		n.loseEverything()
		n.addKeys(keys)
		n.Boot(n.Hosts...)
		n.awaitFullRedundancy()
		n.ExpectTables(want)
	}
	restoreWith(byTool, atPoint)
	restoreWith(restore, atEnd)
}
