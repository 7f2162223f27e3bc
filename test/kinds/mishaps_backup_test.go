// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/fixture"
)

func backupBatches() []batch {
	one := kindNamed(single).withKeys(repositoryKeys)
	return []batch{
		on(one, mishap{"backup-failed", unmountRepository}).
			then(mishap{"archive-damaged", deleteArchiveInfo}).
			then(mishap{"backup-unusable", damageBackup}).
			then(mishap{"archive-not-owned", giveArchiveToOtherHosts}),
		on(one, mishap{"recovery-point-late", deleteSegment}).
			then(mishap{"backup-in-future", backUpAtAWrongDate}),
		on(one, mishap{"backups-unrelated", reinstallOnlyHost}).replacing(),
		on(kindNamed(quorum).withKeys(repositoryKeys), mishap{"restore-absent", restoreWithoutAStandby}).
			then(mishap{"restore-stalled", loseRestoringHost}).replacing(),
		on(kindNamed(single), mishap{"no-database", setDatabaseAside}, mishap{"restoring", watchRestore},
			mishap{"archive-disabled", keepArchiveCommand}).replacing(),
	}
}

// repositoryKeys also gives the backup tool the host's clock.
func repositoryKeys(c *cluster, h *host) string {
	fixture.Programs(c, "pgbackrest")
	env := strings.ReplaceAll(strings.Join(h.clock.Env(), ", "), "=", ": ")
	return fmt.Sprintf("{backupRepository: {location: %s, retention: 7d, verify: 'off'}, server: {parameters: {archive_timeout: 10s}, env: {%s}}}",
		c.makeDir(c.Path("backups")), env)
}

func (c *cluster) backUp(flags ...string) {
	c.Helper()
	c.AwaitOutput(c.primary().Host, 0, "backed up", append([]string{"backup"}, flags...)...)
}

// inRepository returns the sorted paths that match a pattern below the cluster's directory in the repository. It waits for the first.
func (c *cluster) inRepository(pattern string) (paths []string) {
	c.Helper()
	c.Until(pattern+" in the repository", func() bool {
		paths, _ = filepath.Glob(c.Path("backups/orders/" + pattern)) // the patterns are valid
		return len(paths) > 0
	})
	return paths
}

// newFullBackup takes a backup, and returns its directory.
func (c *cluster) newFullBackup() string {
	c.backUp("--full")
	return slices.Max(c.inRepository("backup/*/*F"))
}

// The members read the repository once a minute, and after a reload.

func unmountRepository(c *cluster) func() {
	c.backUp()
	undo := c.hide(c.Path("backups"))
	c.reload(c.primary())
	return undo
}

func deleteArchiveInfo(c *cluster) func() {
	c.backUp()
	for _, file := range c.inRepository("archive/*/archive.info*") {
		c.Must(os.Remove(file))
	}
	c.reload(c.primary())
	c.given("the files are lost")
	return nil
}

func damageBackup(c *cluster) func() {
	files := strings.Fields(c.MustRun(exec.Command("find", c.newFullBackup(), "-type", "f", "-size", "+30k", "!", "-name", "backup.manifest*")))
	for _, file := range files {
		c.WriteFile(file, strings.Repeat("x", len(c.ReadFile(file))), 0o600)
	}
	c.try(c.primary(), "backup", "verify")
	c.given("the backup is damaged")
	return nil
}

// giveArchiveToOtherHosts leaves the record of hosts that this cluster has replaced.
func giveArchiveToOtherHosts(c *cluster) func() {
	backup := c.newFullBackup()
	c.Stop(syscall.SIGTERM, c.primary().Host)
	c.MustRun(c.asServerUser("pgbackrest", "--no-config", "--repo1-path="+c.Path("backups/orders"), "--lock-path="+c.makeDir(c.Path("locks")),
		"--log-level-file=off", "--stanza="+filepath.Base(filepath.Dir(backup)), "--set="+filepath.Base(backup), "--annotation=gausskit-owners=10.77.0.99:5432", "annotate"))
	c.start(c.primary())
	c.given("has replaced the hosts")
	return nil
}

func deleteSegment(c *cluster) func() {
	c.backUp()
	archive := func() string {
		c.awaitCommit()
		return c.inRepository("archive/*/*/*/" + c.query(c.primary(), "SELECT pg_walfile_name(pg_switch_wal())") + "-*.zst")[0]
	}
	segment := archive()
	archive()
	c.Must(os.Remove(segment))
	c.given()
	c.followAtOnce("recovery-point-late", c.fromCommand)
	return nil
}

func backUpAtAWrongDate(c *cluster) func() {
	h := c.primary()
	h.clock.Set(30 * 24 * time.Hour)
	c.reload(h)
	c.Until("a scheduled backup at the wrong date", func() bool { return time.Until(time.Unix(0, c.status().Backups.Last)) > time.Hour })
	h.clock.Set(0)
	c.reload(h)
	c.given("the clocks are right")
	return nil
}

// reinstallOnlyHost lets the application continue on the new, empty database.
func reinstallOnlyHost(c *cluster) func() {
	h := c.primary()
	c.backUp()
	c.Stop(syscall.SIGTERM, h.Host)
	c.reinstall(h)
	c.start(h)
	c.Table(c.connection("read-write", h), table)
	c.given("should have the data of those backups", "you accept the loss, and used the restore command")
	return nil
}

func restoreWithoutAStandby(c *cluster) func() {
	absent := c.standbys()[0]
	c.backUp()
	c.powerOff(absent)
	c.awaitAlarm(ha.AlarmManagerDown)
	c.run(c.primary(), "restore", "--to", "latest", "--without", absent.Name, "--yes")
	c.given()
	c.followAtOnce("restore-absent", c.fromCommand)
	return nil
}

func loseRestoringHost(c *cluster) func() {
	c.backUp()
	c.Spawn(c.Command(c.primary().Host, "restore", "--to", "latest", "--yes"), c.Path("restore.log"))
	var progress struct {
		Phase    string
		Restorer ha.MemberID
	}
	c.Pause = 100 * time.Millisecond // the restore is short
	c.Until("the restore of the backup", func() bool {
		return c.read(c.Context(), c.sites[0], &progress, "restore", "--status") == nil && progress.Phase == "restoring"
	})
	c.awaitAlarm(ha.AlarmRestoring)
	c.powerOff(c.host(progress.Restorer))
	c.Pause = time.Second
	c.given()
	return nil
}

// setDatabaseAside begins a restore by hand, from a slow backup, and forgets setup.restore.
func setDatabaseAside(c *cluster) func() {
	h, backup := c.primary(), c.Path("base")
	c.MustRun(c.replicate("pg_basebackup", "backup", backup, "--checkpoint=fast"))
	c.MustRun(exec.Command("chown", "-R", c.Engine.User(), backup))
	c.awaitCommit() // keepArchiveCommand expects an alarm about rows that the backup lacks
	c.Stop(syscall.SIGTERM, h.Host)
	c.run(h, "set-aside", "--yes")
	c.changeFiles("server: {parameters: {archive_command: 'cp %p /archive/%f'}}", c.hosts, func(h *host) { c.start(h) })
	c.given("no member has the data")
	c.addDefect("no-database", func() {
		c.configure(fmt.Sprintf("setup: {restore: {run: [/bin/sh, -c, 'sleep 8; cp -a %s/. .'], walCommand: none}}", backup), h)
	})
	c.followAtOnce("no-database", c.fromCommand)
	return nil
}

// watchRestore follows setDatabaseAside.
func watchRestore(c *cluster) func() {
	c.followAtOnce("restoring", c.fromCommand)
	return nil
}

// keepArchiveCommand follows setDatabaseAside. The operator takes the restore ID from the end of the alarm.
func keepArchiveCommand(c *cluster) func() {
	c.given("you accept the loss, and restored by hand")
	c.addDefect(ha.AlarmMemberProblem, func() { // the backup lacks the last rows
		former, _ := filepath.Glob(c.hosts[0].Data + ".before-*") // the pattern is valid
		c.Must(os.RemoveAll(former[0]))
	})
	return func() {
		alarms := c.status().Active
		words := strings.Fields(alarms[slices.IndexFunc(alarms, func(a ha.Alarm) bool { return a.Code == ha.AlarmArchiveDisabled })].Text)
		c.reconfigure(fmt.Sprintf("server: {parameters: {archive_command: 'cp %%p /archive/%s/%%f'}}", words[len(words)-1]), c.hosts...)
	}
}
