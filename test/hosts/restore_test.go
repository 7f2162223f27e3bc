// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

// onOwnHost runs the gausskit command with the tablespace directory of the host whose network it is in.
const onOwnHost = `#!/bin/sh -e
own=%[1]s/m$(ip -o -4 address | sed -n 's/.* 10\.77\.0\.\([123]\)\/.*/\1/p')/space
install -d -o postgres $own $own/untidy $own/later %[1]s/space
[ "$1" != member ] || as="setpriv --reuid postgres --regid postgres --init-groups"
exec unshare -m sh -ec 'mount --bind "$0" %[1]s/space; exec "$@"' $own $as %[2]s "$@"
`

// startWithBackup starts a cluster with the untidy database and a backup, as docs/operate/backup.md
// describes. Each host has its own tablespace directory under the same path.
func startWithBackup(t *testing.T, tool string) *newcomer {
	if tool == "pgbackrest" {
		fixture.Programs(t, tool)
	}
	n := newNewcomer(t, fixture.PostgreSQL)
	if n == nil {
		return nil
	}
	n.WriteFile(n.Dir+"/on-own-host", fmt.Sprintf(onOwnHost, n.Dir, n.Program), 0o755)
	n.Program = n.Path("on-own-host")
	n.Launch = func(h *host) *exec.Cmd { return n.Command(h, "member") }
	n.oldNew = []string{"    archive_timeout: 60s\n", "    " + strings.ReplaceAll(untidy.Parameters, ", ", "\n    ") + "\n    wal_keep_size: 0\n"}
	n.writeFiles("")
	n.addKeys("setup: {initOptions: [--wal-segsize=1]}")
	n.enter(n.Hosts[0], "install -d -o postgres /mnt/backup /mnt/backup/wal")
	if tool == "pgbackrest" {
		n.installPgBackRest()
		n.addKeys(n.example(backupManual, "archive-push"))
	} else {
		n.addKeys(n.example(backupManual, tool))
	}
	n.Boot(n.Hosts...)
	primary := n.awaitFullRedundancy()
	if tool == "pgbackrest" {
		n.enter(primary, strings.Split(n.example(backupManual, "stanza-create"), "\n")[0])
	}
	n.createUntidy(untidy.Config{Tablespace: n.Path("space/untidy")})
	n.enter(primary, "gausskit backup")
	return n
}

// nextSegment writes to a WAL segment, waits until it is archived, and returns its file in the archive.
func (n *newcomer) nextSegment() string {
	n.Helper()
	segment := n.query("CREATE TABLE step (); DROP TABLE step; SELECT pg_walfile_name(pg_switch_wal())")
	return n.enter(n.Hosts[0], `timeout 120 sh -c 'until find /mnt/backup -name "`+segment+`*" ! -name "*.tmp" ! -name "*.backup" | grep .; do sleep 0.1; done'`)
}

func (n *newcomer) hasNoScratch(h *host) {
	n.Helper()
	if left, err := filepath.Glob(h.Dir + "/lib/data.run/gausskit-verify-*"); err != nil || len(left) > 0 {
		n.Errorf("got the scratch directories %q, %v, want none", left, err)
	}
}

// TestVerifyPgBackRest verifies a backup beside a workload, with gaps of three kinds in the archive.
func TestVerifyPgBackRest(t *testing.T) {
	n := startWithBackup(t, "pgbackrest")
	if n == nil {
		return
	}
	h := n.standby()
	n.nextSegment()
	middle := n.nextSegment()
	n.nextSegment()
	n.enter(h, "mv "+middle+" /mnt/backup/kept")
	n.Expect(h, 7, "the archive goes on", "backup", "verify")
	n.AwaitOutput(h, 7, "backup-unusable", "status", "--check")
	n.enter(h, "head -c 100 /mnt/backup/kept > "+middle)
	n.Expect(h, 7, "repair the archive", "backup", "verify")
	n.enter(h, "mv /mnt/backup/kept "+middle+"; gausskit switchover")

	n.nextSegment()
	history := n.enter(h, "find /mnt/backup -name '0*.history' | sort | tail -1")
	n.enter(h, "mv "+history+" /mnt/backup/kept")
	n.Expect(h, 7, "on the later timeline", "backup", "verify")
	n.enter(h, "mv /mnt/backup/kept "+history)

	h = n.standby()
	n.sees(h, n.example(backupManual, "gausskit backup verify"), "last transaction at")
	n.hasNoScratch(h)
	n.AwaitOutput(h, 0, "ago: the backup of", "status", "--check")
	n.sees(h, "gausskit status", "\nbackup ")
	n.sees(h, "gausskit status -o json", `"verified"`)
	if last := n.enter(h, "find /mnt/backup -name '0*.history' | sort | tail -1"); last != history {
		t.Errorf("the scratch server has archived %s", last)
	}
	exported := n.metrics(h)
	for _, name := range regexp.MustCompile(`gausskit_backup_\w+`).FindAllString(fixture.Page(t, "operate/backup.md"), -1) {
		if !strings.Contains(exported, "\n"+name+"{") {
			t.Errorf("the member does not export %s", name)
		}
	}
	n.checkUntidy("the verifications", n.Hosts...)
}

// TestVerifyBaseBackup verifies a backup beside a workload, and makes the usual mistakes.
func TestVerifyBaseBackup(t *testing.T) {
	n := startWithBackup(t, "pg_basebackup")
	if n == nil {
		return
	}
	h := n.standby()
	n.nextSegment()
	n.addKeys("backupVerify: {run: [/bin/cp, -a, /mnt/backup/latest/., /var/lib/gausskit/data]}")
	n.Expect(h, 2, "holds this member's database", "backup", "verify")
	n.addKeys("backupVerify: {run: [/bin/cp, -a, /mnt/backup/misspelled/., .]}")
	n.Expect(h, 7, "No such file", "backup", "verify")
	// The change is in a page that the quick check need not sample.
	n.addKeys("backupVerify: {run: [/bin/sh, -c, 'cp -a /mnt/backup/latest/. . && sed -i s/text_pattern_ops/text_pattern_opz/ base.tar']}")
	n.Expect(h, 7, "checksum mismatch", "backup", "verify")

	// The replay waits for a file, so that the signals arrive while the server runs.
	n.addKeys("backupVerify: {run: [/bin/cp, -a, /mnt/backup/latest/., .], walCommand: 'touch /mnt/backup/asked; while [ -e /mnt/backup/hold ]; do sleep 0.1; done; cp /mnt/backup/wal/%f %p'}")
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		n.enter(h, "rm -f /mnt/backup/asked; touch /mnt/backup/hold")
		cmd := n.Command(h, "backup", "verify")
		n.Must(cmd.Start())
		n.enter(h, "timeout 120 sh -c 'until [ -e /mnt/backup/asked ]; do sleep 0.1; done'")
		n.Expect(h, 1, "another verification is running", "backup", "verify")
		n.Must(cmd.Process.Signal(signal))
		if err := cmd.Wait(); err == nil {
			t.Errorf("the command succeeded after %v", signal)
		}
		if signal == syscall.SIGINT {
			n.hasNoScratch(h)
		}
	}
	n.enter(h, "rm /mnt/backup/hold")
	n.Expect(h, 0, "verified the backup", "backup", "verify")
	n.hasNoScratch(h)

	n.query("CREATE TABLESPACE later LOCATION '" + n.Dir + "/space/later'")
	n.query("CREATE TABLE later TABLESPACE later AS SELECT 1 AS n")
	n.nextSegment()
	n.Stop(syscall.SIGTERM, h) // no running server shows that the directory is in use
	before := n.fingerprint(h.Dir + "/space")
	n.Expect(h, 1, "a tablespace was created after the backup", "backup", "verify")
	if n.fingerprint(h.Dir+"/space") != before {
		t.Error("the verification has changed the member's tablespaces")
	}
	n.Boot(h)
	n.AwaitOutput(n.awaitFullRedundancy(), 0, "ago: the backup of", "status", "--check")
	n.checkUntidy("the verifications", n.Hosts...)
}

// markPoint creates the restore point of the manual, and pauses the workload after some more writes. The results check the rows
// after a restore to that point, and after its undo.
func (n *newcomer) markPoint() (isRestored, isUndone func()) {
	create := func() { n.enter(n.awaitFullRedundancy(), n.example(backupManual, "pg_create_restore_point")) }
	if n.IsOpenGauss() {
		tables := n.ChangeTables()
		create()
		n.archiveAll(n.Engine.WAL())
		later := n.ChangeTables()
		return func() { n.ExpectTables(tables) }, func() { n.ExpectTables(later) }
	}
	resume := n.db.Pause()
	point := n.db.Mark()
	create()
	resume()
	n.checkUntidy("the restore point", n.Hosts...)
	resume = n.db.Pause()
	n.Cleanup(resume)
	return func() { n.isRestored(point) }, func() {
		resume()
		n.checkUntidy("the undo", n.Hosts...)
	}
}

// newWithBaseBackup starts a cluster with the untidy database, and a backup by the engine's own program.
func newWithBaseBackup(t *testing.T, e fixture.Engine) *newcomer {
	if e == fixture.PostgreSQL {
		return startWithBackup(t, "pg_basebackup")
	}
	n := newNewcomer(t, e)
	if n != nil {
		n.startWithBaseBackup()
	}
	return n
}

// inPlace returns the procedure for a restore on the same hosts.
func (n *newcomer) inPlace() fixture.InPlaceRestore {
	return fixture.InPlaceRestore{Lab: n.Lab, Members: n.Hosts, Run: n.succeed, Start: func(setup string) {
		n.addKeys("setup: {" + setup + "}")
		n.Boot(n.Hosts...)
	}}
}

func (n *newcomer) isRestored(point untidy.Mark) {
	n.Helper()
	n.Must(n.db.CheckRestored(n.Context(), untidyServer(n.awaitFullRedundancy()), point))
	n.AwaitOutput(n.Hosts[0], 0, "", "verify")
}

// TestRestoreInPlaceAfterAFailedAttempt follows the manual with pgBackRest. The first attempt leaves files in
// a tablespace.
func TestRestoreInPlaceAfterAFailedAttempt(t *testing.T) {
	n := startWithBackup(t, "pgbackrest")
	if n == nil {
		return
	}
	first := n.Hosts[0]
	isRestored, _ := n.markPoint()
	n.query("DROP TABLE untidy.history CASCADE")
	procedure := n.inPlace()
	procedure.StopCluster()
	n.Expect(first, 3, "the member is running", "set-aside", "--yes")
	n.Stop(syscall.SIGTERM, n.Hosts...)
	n.Expect(first, 3, "--yes", "set-aside")
	procedure.SetAside()
	const keys = "run: [/usr/bin/pgbackrest, --stanza=orders, restore], name: "
	procedure.Restore(keys + "misspelled")
	n.AwaitOutput(first, 0, "set the files aside on every host", "status", "-o", "json")
	procedure.SetAside()
	procedure.Restore(keys + "before-migration-42")
	isRestored()
}

// TestRestoreInPlaceAndUndo follows the manual with a base backup, at first without some of its steps, and
// then returns to the old database.
func TestRestoreInPlaceAndUndo(t *testing.T) {
	fixture.EachEngine(t, newWithBaseBackup, (*newcomer).restoreInPlaceAndUndo)
}

func (n *newcomer) restoreInPlaceAndUndo() {
	first := n.Hosts[0]
	isRestored, isUndone := n.markPoint()
	procedure := n.inPlace()
	procedure.StopCluster()
	n.Stop(syscall.SIGTERM, n.Hosts...)
	n.addKeys(n.example(backupManual, "walCommand"))
	for _, h := range n.Hosts {
		n.enter(h, "mv /var/lib/gausskit/data /var/lib/gausskit/by-hand; rm -r /var/lib/gausskit/data.store")
	}
	n.Boot(n.Hosts...)
	n.AwaitOutput(first, 0, `"gausskit set-aside" on m1`, "status")
	n.Stop(syscall.SIGTERM, n.Hosts...)
	for _, h := range n.Hosts {
		n.enter(h, "cd /var/lib/gausskit; rm -rf data; mv by-hand data")
	}

	ids := procedure.SetAside()
	n.Boot(n.Hosts...) // the member files already have the target
	isRestored()

	n.Stop(syscall.SIGTERM, n.Hosts...)
	n.Expect(first, 3, ids[0], "set-aside", "--yes", "--undo", "20200101-000000")
	for i, h := range n.Hosts {
		n.enter(h, strings.Replace(strings.TrimSpace(n.example(backupManual, "set-aside --undo")), "20261231-141050", ids[i], 1)+" --yes")
	}
	n.Boot(n.Hosts...)
	n.AwaitOutput(first, 0, "", "start", "--yes")
	isUndone()
}
