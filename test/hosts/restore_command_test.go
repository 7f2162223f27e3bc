// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/test/fixture"
)

const restoreManual = "operate/point-in-time-recovery.md"

// withoutVerification leaves the processors to the test.
const withoutVerification = "backupRepository: {verify: off}\n"

// startWithRepository starts a cluster that has the table "steps" with the row 1, and a backup of it. It has a tablespace,
// which each host has under the same path. The keys are added to the member files together with the repository.
func (n *newcomer) startWithRepository(keys string) {
	addRepository := func() {
		n.enter(n.Hosts[0], "install -d -o "+n.Engine.User()+" /mnt/backup")
		n.addKeys(n.example(gaussBackupManual, "backupRepository"))
		n.addKeys(keys)
	}
	if n.IsOpenGauss() { // it needs no restart for a repository
		n.writeFiles("")
		n.start()
		n.query("CREATE TABLE steps AS SELECT 1 AS n")
		n.addLostAndFound()
		addRepository()
		n.Signal(syscall.SIGHUP, n.Hosts...)
	} else {
		fixture.Programs(n, "pgbackrest")
		n.WriteFile(n.Path("on-own-host"), fmt.Sprintf(onOwnHost, n.Dir, n.Program), 0o755)
		n.Program = n.Path("on-own-host")
		n.Launch = func(h *host) *exec.Cmd { return n.Command(h, "member") }
		n.writeFiles("")
		addRepository()
		n.start()
		n.query("CREATE TABLESPACE far LOCATION '" + n.Path("space/later") + "'")
		n.query("CREATE TABLE steps TABLESPACE far AS SELECT 1 AS n")
		n.enter(n.awaitFullRedundancy(), "gausskit backup")
	}
	n.awaitEndOfBackups(1)
}

// addLostAndFound makes openGauss's absolute tablespace look like a volume of its own.
func (n *newcomer) addLostAndFound() {
	n.CheckTables() // the standbys have created the directory
	for _, h := range n.Hosts {
		n.Must(os.Mkdir(h.Dir+"/volume/far/lost+found", 0o700))
	}
}

// awaitEndOfBackups is like awaitBackups, and also waits until the present time is a valid target for the last backup.
func (n *newcomer) awaitEndOfBackups(count int) member.BackupArchive {
	n.Helper()
	archive := n.awaitBackups(count)
	n.Until("the end of the backup", func() bool { return time.Now().After(archive.Backups[len(archive.Backups)-1].Finished) })
	return archive
}

// fromManual runs a command of the manual with --yes.
func (n *newcomer) fromManual(h *host, with string, oldNew ...string) string {
	n.Helper()
	return n.enter(h, strings.TrimSpace(n.Replace(n.example(restoreManual, with), oldNew...))+" --yes --timeout="+n.Timeout.String())
}

func (n *newcomer) setAside() []string {
	found, err := filepath.Glob(n.Dir + "/m?/*/*.before-*")
	inside, ierr := filepath.Glob(n.Dir + "/m?/*/*/replaced-before-*")
	n.Must(errors.Join(err, ierr))
	return append(found, inside...)
}

// giveParentsToRoot keeps the managers from creating a directory beside a tablespace.
func (n *newcomer) giveParentsToRoot() {
	if !n.IsOpenGauss() {
		n.WriteFile(n.Program, n.Replace(n.ReadFile(n.Program), "install -d -o postgres $own ", "install -d -o postgres "), 0o755)
	}
	for _, h := range n.Hosts {
		n.Must(os.Chown(h.Dir+fixture.ForEngine(n.Engine, "/space", "/volume"), 0, 0))
	}
}

// TestRestoreCommand follows the manual, and kills the command and the managers on the way.
func TestRestoreCommand(t *testing.T) {
	fixture.EachEngine(t, newNewcomer, (*newcomer).restoreByCommand)
}

func (n *newcomer) restoreByCommand() {
	n.Tables.Exhaustive = true
	n.startWithRepository(withoutVerification + fixture.ForEngine(n.Engine, "server: {parameters: {max_prepared_transactions: 5}}", ""))
	n.giveParentsToRoot()
	restored := n.ChangeTables()
	n.query("INSERT INTO steps VALUES (2)")
	n.query("BEGIN; INSERT INTO steps VALUES (3); PREPARE TRANSACTION 'third'")
	target := n.query("SELECT now()")
	n.query("COMMIT PREPARED 'third'")
	former := n.ChangeTables()
	primary := n.awaitFullRedundancy()
	standby, third := n.Others(primary)[0], n.Others(primary)[1]
	n.enter(standby, "gausskit edit-config --yes --set maxLag=77MiB")

	n.Expect(standby, 3, "no backup reaches", "restore", "--yes", "--to", "2020-01-01 00:00Z")
	n.Expect(standby, 3, "in the future", "restore", "--yes", "--to", time.Now().Add(time.Hour).Format(time.RFC3339))
	n.Expect(standby, 3, "not confirmed", "restore", "--to", target)
	n.Expect(standby, 0, primary.Name+" restores the backup", "restore", "--dry-run", "--to", target)
	n.Expect(standby, 0, "no restore is recorded", "restore", "--status")
	if found := n.setAside(); found != nil || n.awaitFullRedundancy() != primary {
		n.Fatalf("the refused requests have changed the cluster, or set aside %q", found)
	}

	command := n.Spawn(n.Command(standby, "restore", "--yes", "--to", target), n.Path("restore.log"))
	n.Until("the first move", func() bool { return n.setAside() != nil || !command.IsRunning() })
	command.Kill()
	n.Kill(third)
	n.Start(third)
	n.Until("the restore of the files", func() bool {
		_, err := os.Stat(primary.Data + "/gausskit.restoring")
		return err == nil
	})
	n.Kill(primary)
	n.Start(primary)
	if out := n.fromManual(third, "--to", "2026-12-31 14:10:37+00", target); !strings.Contains(out, "Continuing") || !strings.Contains(out, "restored up to") {
		n.Fatal("the repeated command has not followed the first to its end")
	}
	n.query("ROLLBACK PREPARED 'third'") // it fails if the commit was replayed
	n.hasSteps("1 2")
	n.ExpectTables(restored)
	n.sees(standby, "gausskit show-config", "77")
	undone := n.awaitEndOfBackups(1).Name
	meanwhile := n.query("SELECT now()")
	n.query("INSERT INTO steps VALUES (4)")
	n.query("SELECT pg_switch_" + n.Engine.WAL() + "()")
	n.awaitRecoveryPoint() // the undo stops the archiver, and the backup is usable only with its WAL
	n.healthy(n.Hosts...)

	n.fromManual(standby, "--undo")
	n.hasSteps("1 2 3")
	n.ExpectTables(former)
	if n.awaitFullRedundancy() != primary {
		n.Error("the former database has another primary")
	}
	n.query("INSERT INTO steps VALUES (5)")
	n.healthy(n.Hosts...)
	n.Expect(standby, 3, "choose one with --archive", "restore", "--yes", "--to", meanwhile)
	n.Expect(standby, 0, "of archive "+undone, "restore", "--dry-run", "--to", meanwhile, "--archive", undone)
	n.sees(standby, "gausskit backup list", "needs --archive from")
	if !n.IsOpenGauss() { // it is fast enough for another restore
		n.restoreWithout(primary)
	}

	n.fromManual(third, "--discard")
	if found := n.setAside(); found != nil {
		n.Errorf("the discard has left %q", found)
	}
	n.Expect(third, 3, "no former database", "restore", "--undo", "--yes")
	n.hasSteps("1 2 3 5")
}

// restoreWithout restores an idle database to the present time while the host of its former primary is off.
func (n *newcomer) restoreWithout(lost *host) {
	others := n.Others(lost)
	n.PowerOff(lost)
	h := n.wholeAmong(others)
	n.AwaitOutput(h, 3, "--without "+lost.Name, "restore", "--dry-run", "--to", "latest")
	n.Expect(h, 0, "restored up to", "restore", "--yes", "--timeout="+n.Timeout.String(), "--without", lost.Name, "--to", time.Now().Format(time.RFC3339Nano))
	n.Boot(lost)
	n.healthy(n.Hosts...)
}

// TestRestoreReadsTheEndOfATimeline loses all hosts before a new primary has archived a segment. The restore runs
// confined, with a tablespace whose directory is missing, and inherits a limit that is below the default.
func TestRestoreReadsTheEndOfATimeline(t *testing.T) {
	t.Setenv("GAUSSKIT_CONFINE_COPY", "on")
	t.Setenv("TMPDIR", "/tmp") // a confined server cannot create shared memory in /dev/shm if its data is below that directory
	n := newNewcomer(t, fixture.PostgreSQL)
	if n == nil {
		return
	}
	n.startWithRepository(withoutVerification + "server: {parameters: {archive_timeout: 0}}")
	first := n.Hosts[0]
	n.WriteFile(n.Path("values"), "{parameters: {max_connections: 60}, access: []}", 0o644)
	n.enter(first, "gausskit edit-config --server --restart --yes --file "+n.Path("values"))
	n.enter(n.awaitFullRedundancy(), "gausskit backup")
	n.awaitEndOfBackups(1)
	n.query("INSERT INTO steps VALUES (2)")
	target := n.query("SELECT now()")
	segment := n.query("INSERT INTO steps VALUES (3); SELECT pg_walfile_name(pg_current_wal_lsn())")
	later := time.Now().Add(2 * time.Second) // the repository has the times of its files in whole seconds
	n.Until("a later second", func() bool { return time.Now().After(later) })
	n.PowerOff(n.awaitFullRedundancy())
	archived := func(pattern string) []string {
		files, err := filepath.Glob(n.Dir + "/backup/orders/archive/*/*/*/" + pattern)
		n.Must(err)
		return files
	}
	n.Until("the end of the timeline in the archive", func() bool { return archived(segment+".partial-*.zst") != nil })
	n.loseEverything()
	for _, file := range archived("*") {
		if name := filepath.Base(file); name > segment && !strings.HasPrefix(name, segment+".partial") {
			n.Must(os.Remove(file))
		}
	}
	for _, h := range n.Hosts {
		n.Must(os.RemoveAll(h.Dir + "/space/later"))
	}
	// The hosts no longer create the tablespace's directory, and their new data directories are beside it.
	for _, h := range n.Hosts {
		n.Configure(h, n.Replace(n.ReadFile(h.File), "dataDir: "+h.Data, "dataDir: "+n.Path("space/data")))
		n.Must(os.Chmod(h.File, 0o644))
	}
	n.WriteFile(n.Program, n.Replace(n.ReadFile(n.Program), " $own/later ", " "), 0o755)
	n.restoreToTime(target)
	n.hasSteps("1 2")
	n.healthy(n.Hosts...)
	if got := n.query("SHOW max_connections"); got != "60" || strings.Contains(n.enter(first, "gausskit status"), "restart pending") {
		t.Errorf("the restored primary has max_connections %s or needs a restart, want 60", got)
	}
}
