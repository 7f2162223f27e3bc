// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"os"
	"strings"
	"syscall"
	"testing"
)

// TestRestoreWithProbackup runs the examples for gs_probackup in docs/operate/backup.md. The full backup and the
// incremental one are taken on different members, and the restore also needs the archive and a tablespace.
func TestRestoreWithProbackup(t *testing.T) {
	home := probackupHome(t)
	n := newNewcomer(t, "omm")
	if n == nil {
		return
	}
	first := n.Hosts[0]
	n.oldNew = []string{"-- gs_probackup", "-- env LD_LIBRARY_PATH=" + home + "/lib " + home + "/bin/gs_probackup"}
	n.writeFiles(" --engine opengauss")
	n.Boot(n.Hosts...)
	n.healthy(n.Hosts...)
	n.enter(first, "install -d -o omm /mnt/backup")
	n.enter(first, n.example(backupManual, "add-instance"))
	script := n.Path("restore.sh")
	n.WriteFile(script, n.localize(first, n.example(backupManual, "tablespace_map")), 0o644)
	n.WriteFile(n.Path("backup.sh"), n.localize(first, n.example(backupManual, "pg_tblspc/*")), 0o644)
	withScript := strings.NewReplacer("/etc/gausskit/restore.sh", script, "/etc/gausskit/backup.sh", n.Path("backup.sh")).Replace
	n.addKeys(withScript(n.example(backupManual, "enable_cbm_tracking")))
	n.Signal(syscall.SIGHUP, n.Hosts...)
	for _, h := range n.Hosts {
		n.AwaitOutput(h, 0, " on", "sql", "SHOW enable_cbm_tracking")
	}
	rows := func() string {
		return n.query("SELECT count(*), md5(string_agg(n || body, ',' ORDER BY n)) FROM items")
	}
	change := func(step string) string {
		n.query("UPDATE items SET body = md5(body) WHERE n % 7 = " + step + "; DELETE FROM items WHERE n % 100 = " + step)
		return rows()
	}

	n.query("CREATE TABLESPACE near RELATIVE LOCATION 'near'")
	n.query("CREATE TABLE items TABLESPACE near AS SELECT n, md5(n::text) AS body FROM generate_series(1, 20000) n")
	full, incremental, _ := strings.Cut(n.example(backupManual, "-b FULL"), "\n")
	n.sees(n.awaitFullRedundancy(), full, "backed up")
	change("1")
	n.enter(first, "gausskit switchover")
	change("2")
	n.sees(n.awaitFullRedundancy(), incremental, "backed up")
	atPoint := change("3")
	n.query("SELECT pg_create_restore_point('third')")
	atEnd := change("4")
	n.archiveAll("xlog")
	n.enter(n.standby(), "gausskit backup verify")

	restore := n.example("opengauss/opengauss-backup.md", "restore:\n    run: [/bin/sh, /etc")
	restore, walCommand, _ := strings.Cut(withScript(restore), "    walCommand: ")
	n.WriteFile(script+".wal", strings.TrimSpace(n.ReadFile(script))+" --restore-command='"+n.localize(first, strings.TrimSpace(walCommand))+"'\n", 0o644)
	byTool := n.Replace(restore, script, script+".wal") + "    name: third\n"
	restore += "    walCommand: " + walCommand
	if strings.HasPrefix(n.query("SELECT opengauss_version()"), "5.") { // its tool ignores --restore-command
		byTool = strings.TrimRight(restore, "\n") + "\n    name: third\n"
	}
	for _, c := range []struct{ keys, want string }{{byTool, atPoint}, {restore, atEnd}} {
		n.loseEverything()
		n.addKeys(c.keys)
		n.Boot(n.Hosts...)
		if got := rows(); got != c.want {
			t.Errorf("the restored table has the count and hash %s, want %s, after\n%s", got, c.want, c.keys)
		}
	}
}

// probackupHome returns GAUSSHOME, and skips the test unless that installation has gs_probackup.
func probackupHome(t *testing.T) string {
	home := os.Getenv("GAUSSHOME")
	if _, err := os.Stat(home + "/bin/gs_probackup"); err != nil || home == "" {
		t.Skip("GAUSSHOME is not set to an installation with gs_probackup")
	}
	return home
}
