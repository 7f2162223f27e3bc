// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

const restoreManual = "operate/point-in-time-recovery.md"

// startWithRepository starts a cluster that has the table "steps" with the row 1, and a backup of it. With PostgreSQL,
// the table is in a tablespace, which each host has under the same path.
func startWithRepository(t *testing.T, engine, keys string) *newcomer {
	account, options, where := "omm", " --engine opengauss --timing careful", ""
	if engine == "postgresql" {
		fixture.Programs(t, "pgbackrest")
		account, options = "postgres", ""
	} else {
		probackupHome(t)
	}
	n := newNewcomer(t, account)
	if n == nil {
		return nil
	}
	if engine == "postgresql" {
		n.WriteFile(n.Path("on-own-host"), fmt.Sprintf(onOwnHost, n.Dir, n.Program), 0o755)
		n.Program = n.Path("on-own-host")
		n.Launch = func(h *host) *exec.Cmd { return n.Command(h, "member") }
	}
	n.writeFiles(options)
	n.enter(n.Hosts[0], "install -d -o "+account+" /mnt/backup")
	n.addKeys("backupRepository: {location: /mnt/backup, retention: 14d, verify: off}\n" + keys)
	n.Boot(n.Hosts...)
	if engine == "postgresql" {
		n.query("CREATE TABLESPACE far LOCATION '" + n.Path("space/later") + "'")
		where = " TABLESPACE far"
	}
	n.query("CREATE TABLE steps" + where + " AS SELECT 1 AS n")
	if where != "" {
		n.enter(n.awaitFullRedundancy(), "gausskit backup")
	}
	backups := n.awaitBackups(1).Backups
	n.Until("the end of the backup", func() bool { return time.Now().After(backups[len(backups)-1].Finished) })
	return n
}

// fromManual runs a command of the manual with --yes.
func (n *newcomer) fromManual(h *host, with string, oldNew ...string) string {
	n.Helper()
	return n.enter(h, strings.TrimSpace(n.Replace(n.example(restoreManual, with), oldNew...))+" --yes --timeout="+n.Timeout.String())
}

func (n *newcomer) setAside() []string {
	found, err := filepath.Glob(n.Dir + "/m?/*/*.before-*")
	n.Must(err)
	return found
}

// TestRestoreCommand follows the manual on PostgreSQL, and kills the command and the managers on the way.
func TestRestoreCommand(t *testing.T) { testRestoreCommand(t, "postgresql") }

// TestRestoreCommandWithOpenGauss is like TestRestoreCommand.
func TestRestoreCommandWithOpenGauss(t *testing.T) { testRestoreCommand(t, "opengauss") }

func testRestoreCommand(t *testing.T, engine string) {
	n := startWithRepository(t, engine, "")
	if n == nil {
		return
	}
	n.query("INSERT INTO steps VALUES (2)")
	target := n.query("SELECT now()")
	n.query("INSERT INTO steps VALUES (3)")
	primary := n.awaitFullRedundancy()
	standby, third := n.Others(primary)[0], n.Others(primary)[1]
	n.enter(standby, "gausskit edit-config --yes --set maxLag=77MiB")

	n.Expect(standby, 3, "no backup reaches", "restore", "--yes", "--to", "2020-01-01 00:00Z")
	n.Expect(standby, 3, "in the future", "restore", "--yes", "--to", time.Now().Add(time.Hour).Format(time.RFC3339))
	n.Expect(standby, 3, "not confirmed", "restore", "--to", target)
	n.Expect(standby, 0, primary.Name+" restores the backup", "restore", "--dry-run", "--to", target)
	n.Expect(standby, 0, "no restore is recorded", "restore", "--status")
	if found := n.setAside(); found != nil || n.awaitFullRedundancy() != primary {
		t.Fatalf("the refused requests have changed the cluster, or set aside %q", found)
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
		t.Fatal("the repeated command has not followed the first to its end")
	}
	n.hasSteps("1 2")
	n.sees(standby, "gausskit show-config", "77")
	n.query("INSERT INTO steps VALUES (4)")
	n.awaitBackups(1)
	n.healthy(n.Hosts...)

	n.fromManual(standby, "--undo")
	n.hasSteps("1 2 3")
	if n.awaitFullRedundancy() != primary {
		t.Error("the former database has another primary")
	}
	n.query("INSERT INTO steps VALUES (5)")
	n.healthy(n.Hosts...)
	if engine == "postgresql" { // it is fast enough for another restore
		n.restoreWithout(primary)
	}

	n.fromManual(third, "--discard")
	if found := n.setAside(); found != nil {
		t.Errorf("the discard has left %q", found)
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
	n := startWithRepository(t, "postgresql", "server: {parameters: {archive_timeout: 0}}")
	if n == nil {
		return
	}
	first := n.Hosts[0]
	n.WriteFile(n.Path("values"), "{parameters: {max_connections: 60}, access: []}", 0o644)
	n.enter(first, "gausskit edit-config --server --restart --yes --file "+n.Path("values"))
	n.enter(n.awaitFullRedundancy(), "gausskit backup")
	backups := n.awaitBackups(1).Backups
	n.Until("the end of the backup", func() bool { return time.Now().After(backups[len(backups)-1].Finished) })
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

// TestRestoreCommandHasEveryTablespace restores in place and undoes that, with every kind of table in both kinds of tablespace.
func TestRestoreCommandHasEveryTablespace(t *testing.T) {
	g := newGaussVolumes(t)
	if g == nil {
		return
	}
	g.createTables()
	g.addKeys(g.Replace(g.example(gaussBackupManual, "backupRepository"), "14d", "14d, verify: off"))
	g.Signal(syscall.SIGHUP, g.Hosts...)
	backups := g.awaitBackups(1).Backups
	g.Until("the end of the backup", func() bool { return time.Now().After(backups[len(backups)-1].Finished) })
	restored := g.change(1)
	target := g.query("SELECT now()")
	former := g.change(2)
	g.gausskit(g.standby(), true, "restored up to", "restore", "--yes", "--timeout="+g.Timeout.String(), "--to", target)
	g.hasRows(restored)
	g.gausskit(g.standby(), true, "", "restore", "--undo", "--yes", "--timeout="+g.Timeout.String())
	g.hasRows(former)
	g.healthy(g.Hosts...)
}
