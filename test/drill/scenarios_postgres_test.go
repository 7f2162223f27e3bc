// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
)

// archiveScript is an archive_command that follows the advice in PostgreSQL's manual: it never
// overwrites a file, and succeeds if the same content is archived already.
const archiveScript = `#!/bin/sh
to=$1/$3
[ -e "$to" ] || { cp "$2" "$to.$$" && mv "$to.$$" "$to"; }
cmp -s "$2" "$to"
`

// backupScript keeps the newest base backup next to the archive. The tar format leaves the directories of
// the tablespaces alone.
const backupScript = `#!/bin/sh -e
"$1"/pg_basebackup --checkpoint=fast --format=tar --no-sync -D "$2/base.$$"
rm -rf "$2/base"
mv "$2/base.$$" "$2/base"
`

// createArchive creates an empty archive, which member files use from now on.
func (c *cluster) createArchive(name string) {
	if c.archive == "" {
		c.WriteFile(c.Path("archive.sh"), archiveScript, 0o755)
		c.WriteFile(c.Path("backup.sh"), backupScript, 0o755)
	}
	c.archive = c.Path(name)
	c.createDir(c.archive)
}

func breakArchive(c *cluster) {
	c.primaryStays()
	c.logf("make the archive read-only")
	c.Must(os.Chmod(c.archive, 0o555))
	c.awaitAlarm(`(?i)archiv`)
	c.Must(os.Chmod(c.archive, 0o755))
}

// onSpare returns a command that runs one of PostgreSQL's programs on the spare host.
func (c *cluster) onSpare(program string, args ...string) *exec.Cmd {
	prefix := []string{"setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", filepath.Join(c.engine.programs, program)}
	cmd := c.onHost(c.spare, append(prefix, args...)...)
	cmd.Env = append(os.Environ(), "PGPASSWORD="+password, "PGSSLCERT="+c.Path("user-dba.crt"), "PGSSLKEY="+c.Path("user-dba.key"))
	return cmd
}

// startCopy takes a base backup of the primary, including its configuration, and starts it on
// the spare host with a signal file and additional server options.
func (c *cluster) startCopy(signalFile string, options ...string) {
	c.spare.Plug(c.T)
	c.formatDisk(c.spare)
	data := c.spare.Data
	c.MustRun(c.onSpare("pg_basebackup", "-h", c.primary().Addr, "-U", "dba", "-D", data, "--checkpoint=fast", "--no-sync"))
	c.WriteFile(filepath.Join(data, signalFile), "", 0o644)
	args := []string{"-D", data, "--listen_addresses=" + c.spare.Addr, "--unix_socket_directories=" + c.spare.disk(),
		"--synchronous_standby_names=", "--primary_slot_name=", "--logging_collector=off", "--max_logical_replication_workers=0"}
	c.Spawn(c.onSpare("postgres", append(args, options...)...), c.spare.Log)
}

// foreignStandby starts an unmanaged standby under a member's name, then cuts the primary off
// from everything but that standby and the application.
func foreignStandby(c *cluster) {
	primary := c.primary()
	name := c.others(primary)[0].Name
	c.logf("start a foreign standby named %s", name)
	c.startCopy("standby.signal", fmt.Sprintf("--primary_conninfo=host=%s user=dba application_name=%s", primary.Addr, name))
	c.Await("the foreign standby", func() error { return execute(c.Context(), c.spare, "SELECT 1") })
	c.observe("")
	reconnect := c.isolate(primary)
	c.survive(primary)
	c.observe("")
	reconnect()
	c.powerOff(c.spare)
}

// restoreIntoArchive restores a backup on the spare host with archiving still on. This puts a
// foreign timeline into the cluster's archive. Then one or all members restart.
func restoreIntoArchive(c *cluster) {
	histories := func() []string {
		names, err := filepath.Glob(c.archive + "/*.history")
		c.Must(err)
		return names
	}
	before := histories()
	c.logf("restore a backup that archives into the same directory")
	c.startCopy("recovery.signal", "--recovery_target=immediate", "--recovery_target_action=promote", "--recovery_target_timeline=current")
	var foreign []string
	c.Await("the history file of the restored copy", func() error {
		if foreign = slices.DeleteFunc(histories(), func(name string) bool { return slices.Contains(before, name) }); len(foreign) == 0 {
			return errors.New("not archived yet")
		}
		return nil
	})
	c.observe("")
	c.powerOff(c.spare)
	c.Must(execute(c.Context(), c.primary(), "CHECKPOINT"))
	c.logf("the archive now has %s", filepath.Base(foreign[0]))
	if c.rand.IntN(2) == 0 {
		blackout(c, func() {})
	} else {
		loseHost(c)
	}
	c.awaitWrites()
	c.checkData()

	// The operator removes the files of the foreign timeline, as the alarm advises.
	files, err := filepath.Glob(foreign[0][:len(foreign[0])-len(".history")] + "*")
	c.Must(err)
	for _, file := range files {
		c.Must(os.Remove(file))
	}
}

// overwriteServerFiles replaces a configuration file with a template, as a configuration tool
// does, and reloads the server.
func overwriteServerFiles(c *cluster) {
	h := c.victim()
	c.primaryStays()
	templates := [][2]string{
		{"postgresql.conf", "listen_addresses = '*'\nwork_mem = 8MB\n"},
		{"postgresql.auto.conf", "synchronous_standby_names = ''\nsynchronous_commit = local\n"},
		{"pg_hba.conf", "local all all peer\nlocal replication all peer\nhost all all samenet scram-sha-256\n"},
	}
	for _, i := range c.rand.Perm(len(templates))[:1+c.rand.IntN(len(templates))] {
		c.logf("overwrite %s of %s", templates[i][0], h.Name)
		c.WriteFile(filepath.Join(h.Data, templates[i][0]), templates[i][1], 0o600)
	}
	c.SignalServer(syscall.SIGHUP, h.Host)
	c.observe("")
	c.verify()
	// If the overwrite had left synchronous replication disabled, the next step would lose rows.
	if len(c.members()) > 1 {
		cutOffPrimary(c)
	}
}
