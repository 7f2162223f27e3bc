// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/version"
	"github.com/gausskit/gausskit/test/fixture"
)

// install replaces the program as a package manager does, so that running processes keep the old one.
func (n *newcomer) install(program string) {
	n.Helper()
	n.WriteFile(n.Program+".new", n.ReadFile(program), 0o755)
	n.Must(os.Rename(n.Program+".new", n.Program))
}

// installNewestRelease returns the paths of that release's program and of this version's.
func (n *newcomer) installNewestRelease() (released, current string) {
	releases := version.Releases()
	released, current = fixture.Released(n.T, releases[len(releases)-1].Commit, "cmd/gausskit"), n.Path("current")
	n.Must(os.Symlink(n.Program, current))
	n.Program = n.Path("installed") // the file of -program must not be replaced
	n.install(released)
	return released, current
}

func (n *newcomer) addDirectoryRepository() {
	n.enter(n.Hosts[0], "install -d -o "+n.Engine.User()+" /mnt/backup")
	n.addKeys(n.Replace(n.example(repositoryManual, "location: /mnt"), "14d", "14d, verify: off"))
}

// TestStoredDataOfTheNewestRelease lets that release write the member files, certificates, store and backup
// repository of a cluster. This version must use all of them, and the release must accept the result.
func TestStoredDataOfTheNewestRelease(t *testing.T) {
	fixture.EachEngine(t, newNewcomer, (*newcomer).useStoredData)
}

func (n *newcomer) useStoredData() {
	if !n.IsOpenGauss() {
		fixture.Programs(n, "pgbackrest")
	}
	released, current := n.installNewestRelease()
	n.writeFiles("")
	n.addDirectoryRepository()
	n.start()
	before := n.awaitBackups(1)
	n.healthy(n.Hosts...)
	n.query("CREATE TABLE steps (n int); INSERT INTO steps DEFAULT VALUES")

	for i, program := range []string{current, released} {
		n.install(program)
		for _, h := range n.Hosts {
			n.Restart(h)
			n.healthy(n.Hosts...)
		}
		n.metrics(n.standby()) // verifies the member's certificate with the release's authority
		n.enter(n.Hosts[0], "gausskit switchover")
		n.query("INSERT INTO steps DEFAULT VALUES")
		if got, want := n.query("SELECT count(*) FROM steps"), fmt.Sprint(i+2); got != want {
			n.Errorf("under %s, the table has %s rows, want %s", program, got, want)
		}
		n.enter(n.awaitFullRedundancy(), "gausskit backup")
		after := n.awaitBackups(len(before.Backups) + 1)
		for _, old := range before.Backups {
			if !slices.ContainsFunc(after.Backups, func(b member.StoredBackup) bool { return b.Label == old.Label }) {
				n.Errorf("under %s, the list %+v lacks the backup %s", program, after.Backups, old.Label)
			}
		}
		before = after
		n.healthy(n.Hosts...)
	}
}

// TestRestoredPairOfTheNewestRelease lets that release restore a cluster of two hosts in place, and lose one of them. This
// version must rejoin that host, survive the loss of the other, undo the restore, and own the archive. So must the release then.
func TestRestoredPairOfTheNewestRelease(t *testing.T) {
	create := func(t *testing.T, e fixture.Engine) *newcomer { return newNewcomerOf(t, 2, e) }
	fixture.EachEngine(t, create, (*newcomer).upgradeRestoredPair)
}

func (n *newcomer) upgradeRestoredPair() {
	if !n.IsOpenGauss() {
		fixture.Programs(n, "pgbackrest")
	}
	released, current := n.installNewestRelease()
	power := n.writePairFiles()
	n.addDirectoryRepository()
	n.Boot(n.Hosts...)
	n.awaitEndOfBackups(1)
	n.query("CREATE TABLE steps AS SELECT 1 AS n")
	target := n.query("SELECT now()")
	n.query("INSERT INTO steps VALUES (2)")
	n.fromManual(n.Hosts[0], "--to", "2026-12-31 14:10:37+00", target)
	n.awaitBackups(1)

	// losePrimary leaves the survivor with a store of its own, and boots the lost host with a program.
	losePrimary := func(step int, program string) {
		n.healthyPair()
		lost, survivor := n.awaitFullRedundancy(), n.standby()
		n.PowerOff(lost)
		power[lost].CutPower()
		n.AwaitOutput(survivor, 0, "INSERT", "sql", "-d", "orders", fmt.Sprintf("INSERT INTO steps SELECT %d EXCEPT SELECT n FROM steps", step))
		n.install(program)
		power[lost].PowerOn()
		n.Start(lost)
		n.healthyPair()
	}
	losePrimary(3, current)
	losePrimary(4, current)
	n.hasSteps("1 3 4")
	n.fromManual(n.Hosts[0], "--undo")
	n.hasSteps("1 2")
	n.enter(n.awaitFullRedundancy(), "gausskit backup")

	losePrimary(5, released)
	losePrimary(6, released)
	n.hasSteps("1 2 5 6")
	n.enter(n.awaitFullRedundancy(), "gausskit backup")
	n.fromManual(n.Hosts[0], "--discard")
	if found := n.setAside(); found != nil {
		n.Errorf("the release's discard has left %q", found)
	}
}

// TestRepositoryOfTheNewestRelease upgrades one member at a time, while primaries of both versions archive in turn. This version
// must verify the release's backup meanwhile, restore it through the segments of both, and add incremental backups.
func TestRepositoryOfTheNewestRelease(t *testing.T) {
	fixture.EachEngine(t, newNewcomer, (*newcomer).continueRepository)
}

func (n *newcomer) continueRepository() {
	if !n.IsOpenGauss() {
		fixture.Programs(n, "pgbackrest")
	}
	_, current := n.installNewestRelease()
	n.writeFiles("")
	n.addDirectoryRepository()
	n.addKeys("server: {parameters: {archive_timeout: 20}}")
	n.start()
	n.query("CREATE TABLE steps AS SELECT 1 AS n")
	primary := n.awaitFullRedundancy()
	n.enter(primary, "gausskit backup")
	released := n.awaitEndOfBackups(1).Backups

	rows := "1"
	archive := func(row int) {
		n.query(fmt.Sprintf("INSERT INTO steps VALUES (%d)", row))
		rows += fmt.Sprint(" ", row)
		n.query("SELECT pg_switch_" + n.Engine.WAL() + "()")
		n.awaitRecoveryPoint()
	}
	upgrade := func(h *host) {
		n.Restart(h)
		n.healthy(n.Hosts...)
	}
	archive(2)
	n.install(current)
	standbys := n.Others(primary)
	upgrade(standbys[0])
	archive(3)
	n.Expect(standbys[0], 0, "found no damage", "backup", "verify")
	n.enter(primary, "gausskit switchover "+standbys[0].Name)
	archive(4)
	n.enter(primary, "gausskit switchover "+standbys[1].Name)
	archive(5) // by the release again
	upgrade(primary)
	upgrade(standbys[1])
	tables := n.ChangeTables()
	archive(6)
	target, want := n.query("SELECT now()"), rows
	n.archiveWithoutAManager(standbys[1])

	if n.IsOpenGauss() { // this one is full after a backup of 0.6.0, which does not record the databases
		n.enter(n.awaitFullRedundancy(), "gausskit backup")
	}
	n.enter(n.awaitFullRedundancy(), "gausskit backup")
	all := n.awaitBackups(len(released) + 1).Backups
	if last := all[len(all)-1]; last.Full || all[0].Label != released[0].Label {
		n.Errorf("the backups are %+v, want those of the release and an incremental one", all)
	}
	n.Expect(n.standby(), 0, "found no damage", "backup", "verify")
	n.Expect(primary, 0, "", "restore", "--to", target, "--backup", released[len(released)-1].Label, "--yes", "--timeout="+n.Timeout.String())
	n.hasSteps(want)
	n.ExpectTables(tables)
}

// archiveWithoutAManager checks that a primary's server archives a segment while its manager is being replaced.
func (n *newcomer) archiveWithoutAManager(primary *host) {
	n.enter(primary, "gausskit pause --yes --reason upgrade")
	n.Stop(syscall.SIGUSR1, primary)
	sql := n.SQL(primary)
	_, err := sql("orders", "INSERT INTO steps VALUES (0)")
	n.Must(err)
	segment, err := sql("orders", strings.ReplaceAll("SELECT pg_WALfile_name(pg_switch_WAL())", "WAL", n.Engine.WAL()))
	n.Must(err)
	n.Until("the segment "+segment+" in the repository", func() bool {
		return n.MustRun(exec.CommandContext(n.Context(), "find", n.Path("backup"), "-ignore_readdir_race", "-name", segment+"*")) != ""
	})
	n.Start(primary)
	n.enter(n.awaitFullRedundancy(), "gausskit resume --yes")
}
