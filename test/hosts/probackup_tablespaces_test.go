// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

const gaussBackupManual = "opengauss/opengauss-backup.md"

// gaussVolumes is an openGauss cluster whose hosts each have their own volume at the same path.
type gaussVolumes struct {
	*newcomer
	tables []string
}

// newGaussVolumes starts the cluster. Like newLab, it may return nil.
func newGaussVolumes(t *testing.T) *gaussVolumes {
	home := probackupHome(t)
	n := newNewcomer(t, "omm")
	if n == nil {
		return nil
	}
	g := &gaussVolumes{newcomer: n}
	n.oldNew = []string{"-- gs_probackup", "-- env LD_LIBRARY_PATH=" + home + "/lib " + home + "/bin/gs_probackup"}
	n.Launch = func(h *host) *exec.Cmd {
		return g.withVolume(h, "setpriv", "--reuid", "omm", "--regid", "omm", "--init-groups", n.Program, "member", "-c", h.File)
	}
	n.enter(n.Hosts[0], "install -d -o omm /mnt/backup "+g.volume())
	g.formatVolumes()
	n.writeFiles(" --engine opengauss --timing careful") // a backup and a verification share one machine with the servers
	n.Boot(n.Hosts...)
	return g
}

func (g *gaussVolumes) volume() string { return g.Path("volume") }

func (g *gaussVolumes) formatVolumes() {
	for _, h := range g.Hosts {
		g.enter(h, "cd "+h.Dir+"; rm -rf volume; install -d -o omm volume")
	}
}

func (g *gaussVolumes) withVolume(h *host, args ...string) *exec.Cmd {
	mount := []string{"-m", "--ipc", "sh", "-c", `mount --bind "$1" "$2" && shift 2 && exec "$@"`, "sh", h.Dir + "/volume", g.volume()}
	return h.Command(g.Context(), "unshare", append(mount, args...)...)
}

// gausskit runs a command that needs the host's volume, and checks its result and its output.
func (g *gaussVolumes) gausskit(h *host, succeeds bool, want string, args ...string) string {
	g.Helper()
	cmd := g.withVolume(h, append([]string{g.Program}, args...)...)
	cmd.Env = append(os.Environ(), "GAUSSKIT_CONFIG="+h.File)
	out, err := cmd.CombinedOutput()
	g.Note("%s$ gausskit %s\n%s", h.Name, strings.Join(args, " "), out)
	if (err == nil) != succeeds || !strings.Contains(string(out), want) {
		g.Fatalf("the command ended with %v; want success %t, and %q in its output", err, succeeds, want)
	}
	return string(out)
}

// createTables creates every kind of table in the default tablespace, a relative one and an absolute one. Two more
// databases, one of whose names needs quotes, live in the absolute one.
func (g *gaussVolumes) createTables() {
	g.query("CREATE TABLESPACE near RELATIVE LOCATION 'near'")
	g.query("CREATE TABLESPACE far LOCATION '" + g.volume() + "/far'")
	g.query(`CREATE DATABASE \"FarAway\" TABLESPACE far`)
	g.query("CREATE DATABASE remote TABLESPACE far")
	kinds := map[string]string{
		"heap": "", "ustore": "WITH (storage_type = ustore)", "columns": "WITH (orientation = column)", "segments": "WITH (segment = on)",
		"parts": "", "columnparts": "WITH (orientation = column)", "segmentparts": "WITH (segment = on)",
	}
	var statements []string
	for _, space := range []string{"pg_default", "near", "far"} {
		for kind, options := range kinds {
			table, partitions, local := space+"_"+kind, "", ""
			if strings.HasSuffix(kind, "parts") {
				partitions = "PARTITION BY RANGE (n) (PARTITION low VALUES LESS THAN (1000), PARTITION high VALUES LESS THAN (MAXVALUE))"
				local = "LOCAL"
			}
			g.tables = append(g.tables, table)
			statements = append(statements, fmt.Sprintf("CREATE TABLE %s (n int, body text) %s TABLESPACE %s %s", table, options, space, partitions),
				fmt.Sprintf("CREATE INDEX ON %s (n) %s TABLESPACE %s", table, local, space),
				fmt.Sprintf("INSERT INTO %s SELECT n, md5(n::text) FROM generate_series(1, 2000) n", table))
		}
	}
	for _, statement := range statements {
		g.query(statement)
	}
	g.inRemote("CREATE TABLE steps (n int)")
}

func (g *gaussVolumes) inRemote(statement string) string {
	return g.enter(g.awaitFullRedundancy(), `gausskit sql -d remote "`+statement+`" -- -Atq`)
}

// change modifies every table, and returns the result of rows.
func (g *gaussVolumes) change(step int) string {
	var statements string
	for _, table := range g.tables {
		statements += fmt.Sprintf("UPDATE %[1]s SET body = md5(body) WHERE n %% 7 = %[2]d; DELETE FROM %[1]s WHERE n %% 100 = %[2]d; "+
			"INSERT INTO %[1]s SELECT n + 10000 * %[2]d, md5(n::text) FROM generate_series(1, 300) n; ", table, step)
	}
	g.query(statements)
	g.inRemote(fmt.Sprintf("INSERT INTO steps VALUES (%d)", step))
	return g.rows()
}

// rows returns the size and a hash of every table.
func (g *gaussVolumes) rows() string {
	var queries []string
	for _, table := range g.tables {
		queries = append(queries, fmt.Sprintf("SELECT '%s', count(*), md5(string_agg(n || body, ',' ORDER BY n)) FROM %[1]s", table))
	}
	return g.query(strings.Join(queries, " UNION ALL ")+" ORDER BY 1") + "\n" + g.inRemote("SELECT string_agg(n::text, ' ' ORDER BY n) FROM steps")
}

func (g *gaussVolumes) hasRows(want string) {
	g.Helper()
	if got := g.rows(); got != want {
		g.Fatalf("the restored tables are\n%s\nwant\n%s", got, want)
	}
}

func (g *gaussVolumes) replaceHosts() {
	g.loseEverything()
	g.formatVolumes()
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
