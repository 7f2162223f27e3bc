// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/test/fixture"
)

// backupManual lists the pages about backups, in the order in which examples are looked up.
const backupManual = "operate/backup-tools.md operate/backup.md operate/restore.md operate/point-in-time-recovery.md opengauss/opengauss-backup.md"

// addKeys merges the sections of a YAML example into the member files.
func (n *newcomer) addKeys(example string) {
	n.Helper()
	for _, h := range n.Hosts {
		var file map[string]any
		var sections map[string]map[string]any
		text, err := os.ReadFile(h.File)
		n.Must(err)
		n.Must(yaml.Load(text, &file))
		n.Must(yaml.Load([]byte(n.localize(h, example)), &sections))
		for name, keys := range sections {
			if old, ok := file[name].(map[string]any); ok {
				maps.Copy(old, keys)
			} else {
				file[name] = keys
			}
		}
		text, err = yaml.Dump(file)
		n.Must(err)
		n.Must(os.WriteFile(h.File, text, 0o644))
	}
}

// enableArchive applies an example that turns archiving on, and runs the commands that follow it.
func (n *newcomer) enableArchive(keys, commands string) {
	n.addKeys(n.example(backupManual, keys))
	n.Signal(syscall.SIGHUP, n.Hosts...)
	n.enter(n.Hosts[0], `timeout 120 sh -c 'until [ $(gausskit status | grep -c "^ *m[1-3] .*restart pending") = 3 ]; do sleep 1; done'`)
	n.enter(n.awaitFullRedundancy(), n.example(backupManual, commands))
	n.healthy(n.Hosts...)
}

// query runs a statement as the superuser on the primary.
func (n *newcomer) query(statement string) string {
	n.Helper()
	return n.enter(n.awaitFullRedundancy(), `gausskit sql -d orders "`+statement+`" -- -Atq`)
}

// archiveAll switches to a new WAL segment, and waits until the previous one is archived.
func (n *newcomer) archiveAll(wal string) {
	segment := n.query(fmt.Sprintf("SELECT pg_%sfile_name(pg_switch_%[1]s())", wal))
	n.enter(n.Hosts[0], `timeout 120 sh -c 'until find /mnt/backup -name "`+segment+`*" ! -name "*.tmp" ! -size -2 | grep -q .; do sleep 1; done'`)
	n.enter(n.awaitFullRedundancy(), `timeout 120 sh -c 'while [ -e /var/lib/gausskit/data/pg_`+wal+`/archive_status/`+segment+`.ready ]; do sleep 1; done'`)
}

// loseEverything stops all hosts, and deletes their databases and their store. The member files remain.
func (n *newcomer) loseEverything() {
	n.PowerOff(n.Hosts...)
	for _, h := range n.Hosts {
		n.enter(h, "rm -r /var/lib/gausskit/*")
	}
	if n.IsOpenGauss() {
		n.FormatVolumes(n.Hosts...)
	}
}

// fingerprint returns a value that changes when a file in a directory changes.
func (n *newcomer) fingerprint(dir string) string {
	return n.enter(n.Hosts[0], "find "+dir+" -type f -printf '%p %s %T@\\n' | sort | sha256sum")
}

func (n *newcomer) hasSteps(want string) {
	n.Helper()
	if got := n.query("SELECT string_agg(n::text, ' ' ORDER BY n) FROM steps"); got != want {
		n.Fatalf("the table has the rows %q, want %q", got, want)
	}
}

// installPgBackRest gives each host its own configuration of pgBackRest.
func (n *newcomer) installPgBackRest() {
	program, err := exec.LookPath("pgbackrest")
	n.Must(err)
	for _, h := range n.Hosts {
		private := "[global]\nlog-level-file=off\ncompress-type=lz4\nlock-path=/var/lib/gausskit/lock\nspool-path=/var/lib/gausskit/spool"
		text := strings.Replace(n.example(backupManual, "[global]"), "[global]", private, 1)
		n.WriteFile(filepath.Join(h.Dir, "pgbackrest.conf"), n.localize(h, text), 0o644)
		n.WriteFile(filepath.Join(h.Dir, "pgbackrest"), fmt.Sprintf("#!/bin/sh\nexec %s --config=%s/pgbackrest.conf \"$@\"\n", program, h.Dir), 0o755)
	}
}

// TestRestoreWithPgBackRest runs the commands of docs/operate/backup-tools.md. The restored clusters keep
// the source's member files, including its archive settings.
func TestRestoreWithPgBackRest(t *testing.T) {
	fixture.Programs(t, "pgbackrest")
	n := newNewcomer(t, fixture.PostgreSQL)
	if n == nil {
		return
	}
	n.writeFiles("")
	first := n.Hosts[0]
	n.enter(first, "install -d -o postgres /mnt/backup")
	n.installPgBackRest()
	n.Boot(n.Hosts...)
	n.healthy(n.Hosts...)
	n.enableArchive("archive-push", "stanza-create")
	for _, h := range n.Hosts {
		n.sees(h, n.example(backupManual, "--if-primary"), map[bool]string{true: "backed up", false: "skipped"}[h == n.awaitFullRedundancy()])
	}
	n.query("CREATE TABLE steps AS SELECT 1 AS n")
	n.enter(first, "gausskit switchover")
	n.query("INSERT INTO steps VALUES (2)")
	target := n.query("SELECT now()")
	n.query("INSERT INTO steps VALUES (3)")
	n.enter(n.awaitFullRedundancy(), "gausskit backup") // too new for the target
	n.loseEverything()
	source := n.fingerprint("/mnt/backup/orders")

	restoreTo := func(time string) {
		n.addKeys(strings.Replace(n.example(backupManual, "restore]"), "2026-03-14 09:30:00+01", time, 1))
		n.Boot(n.Hosts...)
	}
	restoreTo(time.Now().Format(time.RFC3339Nano))
	n.AwaitOutput(first, 0, "before the target", "status", "-o", "json")
	n.enter(first, "gausskit status")
	n.Stop(syscall.SIGUSR1, n.Hosts...)
	restoreTo(target)
	n.AwaitOutput(first, 0, "restoring a backup", "status")
	n.enter(first, "gausskit status")
	n.PowerOff(n.Hosts...)
	n.Boot(n.Hosts...)
	n.hasSteps("1 2")

	id := n.enter(n.awaitFullRedundancy(), "cat /var/lib/gausskit/data/gausskit.restored")
	n.AwaitOutput(first, 0, id, "status")
	n.Expect(first, 2, id, "backup")
	n.enter(first, "gausskit status; gausskit switchover")
	n.query("INSERT INTO steps VALUES (4); SELECT pg_switch_wal()")
	n.sees(n.awaitFullRedundancy(), "gausskit sql 'SHOW archive_mode'", "off")

	n.oldNew = []string{"20260314-101500", id}
	n.enableArchive("101500, --stanza", "101500 --stanza=orders stanza-create")
	n.query("INSERT INTO steps VALUES (5)")
	n.archiveAll("wal")
	n.loseEverything()
	n.addKeys("setup: {restore: {run: [/usr/bin/pgbackrest, --repo1-path=/mnt/backup/" + id + ", --stanza=orders, restore]}}")
	n.Boot(n.Hosts...)
	n.hasSteps("1 2 4 5")
	n.sees(n.awaitFullRedundancy(), "gausskit sql 'SHOW archive_mode'", "off") // the files contain the ID of the previous restore
	if n.fingerprint("/mnt/backup/orders") != source {
		t.Error("a restored cluster has changed the source's repository")
	}
}

// TestRestoreFromABaseBackup runs the examples for pg_basebackup and gs_basebackup in docs/operate/backup.md.
func TestRestoreFromABaseBackup(t *testing.T) {
	fixture.EachEngine(t, newNewcomer, (*newcomer).restoreBaseBackup)
}

func (n *newcomer) startWithBaseBackup() {
	n.oldNew = []string{"pg_switch_wal", "pg_switch_" + n.Engine.WAL()}
	n.writeFiles("")
	n.enter(n.Hosts[0], "install -d -o "+n.Engine.User()+" /mnt/backup /mnt/backup/wal")
	n.addKeys(n.example(backupManual, fixture.ForEngine(n.Engine, "pg_basebackup", "gs_basebackup")))
	n.start()
	n.healthy(n.Hosts...)
	n.enter(n.awaitFullRedundancy(), "gausskit backup")
}

func (n *newcomer) restoreBaseBackup() {
	first := n.Hosts[0]
	n.startWithBaseBackup()
	n.enter(first, "gausskit switchover")
	restored := n.ChangeTables()
	n.query("CREATE TABLE steps AS SELECT 1 AS n")
	n.enter(n.awaitFullRedundancy(), n.example(backupManual, "pg_create_restore_point"))
	n.query("INSERT INTO steps VALUES (2)")
	n.ChangeTables()
	n.archiveAll(n.Engine.WAL())
	n.loseEverything()
	source := n.fingerprint("/mnt/backup")

	for _, h := range n.Hosts {
		n.enter(h, "echo Another_password_16 > /etc/gausskit/secrets/replication-password")
	}
	n.addKeys(n.example(backupManual, "walCommand"))
	n.Boot(n.Hosts...)
	n.hasSteps("1")
	n.ExpectTables(restored)
	n.AwaitOutput(first, 0, "", "switchover", "--yes")
	n.query("INSERT INTO steps VALUES (3); SELECT pg_switch_wal()")
	n.PowerOff(n.Hosts...)
	n.Boot(n.Hosts...) // setup.restore is still in the files
	n.hasSteps("1 3")
	for _, h := range n.Hosts {
		n.sees(h, "gausskit sql 'SHOW archive_mode'", "off")
	}
	if n.sees(first, "gausskit status", "restored from a backup"); n.fingerprint("/mnt/backup") != source {
		n.Error("the restored cluster has changed the source's archive")
	}
}
