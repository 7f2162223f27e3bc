// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

const gaussBackupManual = "opengauss/opengauss-backup.md"

// gaussVolumes is an openGauss cluster whose hosts each have their own volume at the same path.
type gaussVolumes struct {
	*newcomer
	tables untidy.Gauss
}

// newGaussVolumes starts the cluster. Like newLab, it may return nil.
func newGaussVolumes(t *testing.T) *gaussVolumes {
	home := probackupHome(t)
	n := newNewcomer(t, "omm")
	if n == nil {
		return nil
	}
	g := &gaussVolumes{newcomer: n, tables: untidy.Gauss{Database: "orders", Location: n.AddVolumes("omm") + "/far", Exhaustive: true}}
	n.oldNew = []string{"-- gs_probackup", "-- env LD_LIBRARY_PATH=" + home + "/lib " + home + "/bin/gs_probackup"}
	n.enter(n.Hosts[0], "install -d -o omm /mnt/backup")
	n.writeFiles(" --engine opengauss --timing careful") // a backup and a verification share one machine with the servers
	n.Boot(n.Hosts...)
	return g
}

// gausskit runs a command, and checks its result and its output.
func (g *gaussVolumes) gausskit(h *host, succeeds bool, want string, args ...string) string {
	g.Helper()
	cmd := h.Command(g.Context(), g.Program, args...)
	cmd.Env = append(os.Environ(), "GAUSSKIT_CONFIG="+h.File)
	out, err := cmd.CombinedOutput()
	g.Note("%s$ gausskit %s\n%s", h.Name, strings.Join(args, " "), out)
	if (err == nil) != succeeds || !strings.Contains(string(out), want) {
		g.Fatalf("the command ended with %v; want success %t, and %q in its output", err, succeeds, want)
	}
	return string(out)
}

func (g *gaussVolumes) createTables() { g.Must(g.tables.Create(g.SQL(g.awaitFullRedundancy()))) }

// change modifies every table, and returns the new rows.
func (g *gaussVolumes) change(step int) untidy.Digest {
	primary := g.SQL(g.awaitFullRedundancy())
	g.Must(g.tables.Change(primary, step))
	rows, err := g.tables.Digest(primary)
	g.Must(err)
	return rows
}

func (g *gaussVolumes) hasRows(want untidy.Digest) {
	g.Helper()
	g.Must(g.tables.Check(g.SQL(g.awaitFullRedundancy()), want))
}

func (g *gaussVolumes) replaceHosts() {
	g.loseEverything()
	g.FormatVolumes(g.Hosts...)
}

// TestRepositoryHasEveryTablespace restores a full and an incremental backup from different members to a time, on new hosts.
func TestRepositoryHasEveryTablespace(t *testing.T) {
	g := newGaussVolumes(t)
	if g == nil {
		return
	}
	g.createTables()
	for _, h := range g.Hosts { // as on a volume of its own
		g.Await("the tablespace on "+h.Name, func() error { return os.Mkdir(h.Dir+"/volume/far/lost+found", 0o700) })
	}
	g.addKeys(g.Replace(g.example(gaussBackupManual, "backupRepository"), "14d", "14d, verify: off"))
	g.Signal(syscall.SIGHUP, g.Hosts...)
	g.awaitBackups(1)
	g.change(1)
	if out := g.gausskit(g.awaitFullRedundancy(), true, "backed up", "backup"); strings.Contains(strings.ToLower(out), "warning") {
		t.Error("the output of the backup has a warning, want none")
	}
	g.change(2)
	g.enter(g.Hosts[0], "gausskit switchover")
	g.change(3)
	g.gausskit(g.awaitFullRedundancy(), true, "backed up", "backup")
	backups := g.awaitBackups(3).Backups
	if last := backups[len(backups)-1]; backups[1].Full || last.Omitted != "" {
		t.Errorf("the backups are %+v, want complete ones, of which the second is incremental", backups)
	}
	g.Until("the end of the backup", func() bool { return time.Now().After(backups[len(backups)-1].Finished) })
	want := g.change(4)
	target := g.query("SELECT now()")
	g.change(5)
	g.archiveAll("xlog")
	g.gausskit(g.standby(), true, "found no damage", "backup", "verify")

	g.replaceHosts()
	for _, h := range g.Hosts {
		g.enter(h, "cd "+h.Dir+"/volume; install -d -o omm -m 700 far; install -d -m 700 far/lost+found")
	}
	g.restoreToTime(target)
	g.hasRows(want)
	g.enter(g.Hosts[0], "gausskit switchover")
	g.hasRows(want)
}

// TestRepositoryKeepsNoIncompleteBackup takes a backup while the server lacks a table's file.
func TestRepositoryKeepsNoIncompleteBackup(t *testing.T) {
	g := newGaussVolumes(t)
	if g == nil {
		return
	}
	g.query("CREATE TABLE steps AS SELECT 1 AS n")
	g.addKeys(g.Replace(g.example(gaussBackupManual, "backupRepository"), "14d", "14d, verify: off"))
	g.Signal(syscall.SIGHUP, g.Hosts...)
	h := g.awaitFullRedundancy()
	g.AwaitOutput(h, 0, "\nbackup", "status")
	before, file := len(g.awaitBackups(1).Backups), g.query("SELECT pg_relation_filepath('steps')")
	g.Must(os.Remove(h.Data + "/" + file))
	g.gausskit(h, false, file, "backup")
	if after := g.awaitBackups(1).Backups; len(after) != before {
		g.Errorf("after the failure, the backups are %+v, want the earlier %d", after, before)
	}
}

// TestProbackupByHandHasEveryTablespace runs the manual's scripts. A backup without them must fail its verification.
func TestProbackupByHandHasEveryTablespace(t *testing.T) {
	g := newGaussVolumes(t)
	if g == nil {
		return
	}
	first := g.Hosts[0]
	g.healthy(g.Hosts...)
	g.enter(first, g.example(gaussBackupManual, "add-instance"))
	backup, restore := g.Path("backup.sh"), g.Path("restore.sh")
	g.WriteFile(restore, g.localize(first, g.example(gaussBackupManual, "tablespace_map")), 0o644)
	g.WriteFile(backup, g.localize(first, `exec gs_probackup backup -B /mnt/backup/catalog --instance=orders -D "$PGDATA" "$@"`), 0o644)
	scripts := strings.NewReplacer("/etc/gausskit/backup.sh", backup, "/etc/gausskit/restore.sh", restore)
	g.addKeys(scripts.Replace(g.example(gaussBackupManual, "enable_cbm_tracking")))
	g.Signal(syscall.SIGHUP, g.Hosts...)
	for _, h := range g.Hosts {
		g.AwaitOutput(h, 0, " on", "sql", "SHOW enable_cbm_tracking")
	}
	g.createTables()
	g.gausskit(g.awaitFullRedundancy(), true, "backed up", "backup", "--", "-b", "FULL")
	g.gausskit(g.standby(), false, "no files of the tablespace", "backup", "verify")

	g.WriteFile(backup, g.localize(first, g.example(gaussBackupManual, "readlink")), 0o644)
	g.gausskit(g.awaitFullRedundancy(), true, "backed up", "backup", "--", "-b", "FULL")
	g.change(1)
	g.gausskit(g.awaitFullRedundancy(), true, "backed up", "backup", "--", "-b", "PTRACK")
	want := g.change(2)
	g.archiveAll("xlog")
	g.gausskit(g.standby(), true, "found no damage", "backup", "verify")
	g.replaceHosts()
	g.addKeys(scripts.Replace(g.example(gaussBackupManual, "restore:\n    run: [/bin/sh, /etc")))
	g.Boot(g.Hosts...)
	g.hasRows(want)
}
