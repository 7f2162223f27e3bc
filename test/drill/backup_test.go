// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

// restoreKeys returns the keys that fetch the newest backup and its WAL; see docs/operate/backup-tools.md.
func (c *cluster) restoreKeys() string {
	return fmt.Sprintf(`run: [/bin/cp, -a, %s/base/., .], walCommand: 'cp %[1]s/%%f %%p'`, c.archive)
}

func (c *cluster) backUp() {
	c.logf("gausskit backup")
	c.MustRun(c.commandOn(c.primary(), "backup", "--if-primary"))
}

// takeBackup takes a backup, which must also work after a fault has struck the previous one.
func takeBackup(c *cluster) {
	if c.pending != nil {
		c.disturb(step{cmd: c.commandOn(c.primary(), "backup", "--if-primary"), span: time.Second})
		c.verify()
	}
	c.primaryStays()
	c.backUp()
}

// backUpAndVerify verifies a new backup, which must also work after a fault has struck the previous attempt.
func backUpAndVerify(c *cluster) {
	h := c.others(nil)[0]
	c.Configure(h.Host, c.memberText(h)+"backupVerify: {"+c.restoreKeys()+"}\n")
	defer c.configure(h)
	if c.pending != nil {
		c.backUp()
		c.disturb(step{cmd: c.commandOn(h, "backup", "verify"), span: 2 * time.Second})
		c.awaitWrites()
		c.Await("a primary whose standbys stream", func() error { return c.healthyExcept("backup-unusable") })
		c.awaitWrites()
	}
	c.primaryStays()
	c.backUp()
	c.logf("gausskit backup verify: %s", lastLine(c.MustRun(c.commandOn(h, "backup", "verify"))))
}

// restoreInPlace returns the cluster to a restore point on the same hosts, and then repairs its subscription and archive.
func restoreInPlace(c *cluster) {
	c.plantLeftovers()
	c.backUp()
	c.awaitWrites()
	resume := c.app.pause()
	point, name := c.app.mark(), fmt.Sprint("drill-", c.played)
	c.query(c.primary(), "SELECT pg_create_restore_point('"+name+"')")
	resume()
	c.awaitWrites()
	resume = c.app.pause()
	defer resume()
	c.query(c.primary(), "DROP TABLE untidy.history CASCADE")
	c.app.giveUp(point, c.app.mark(), true)

	procedure := fixture.InPlaceRestore{Lab: c.Lab, Members: c.labHosts(), ExternalStore: !c.store.embedded, Run: c.succeed}
	procedure.Start = func(setup string) {
		c.setup = "  " + setup
		for _, h := range c.others(nil) {
			c.configure(h)
			c.boot(h)
		}
	}
	procedure.StopCluster()
	procedure.SetAside()
	procedure.Restore(c.restoreKeys() + ", name: " + name)
	c.Await("the restored cluster", func() error { return c.healthyExcept("archive-disabled") })
	resume()
	c.awaitWrites()
	c.resubscribe()
	c.giveOwnArchive()
	c.store.snapshot()
	for _, h := range c.members() {
		c.removeWhatWasSetAside(h)
	}
}

// plantLeftovers puts a directory into a tablespace of every member, as an earlier copy does.
func (c *cluster) plantLeftovers() {
	if c.engine.simulated {
		return
	}
	for _, h := range c.members() {
		dir := filepath.Join(h.disk(), "tablespace", "cold", fmt.Sprint("replaced-drill-", c.played))
		c.createDir(dir)
		c.Must(os.WriteFile(filepath.Join(dir, "16400"), []byte("pages"), 0o644))
	}
}

func (c *cluster) removeWhatWasSetAside(h *host) {
	for _, pattern := range []string{"*.before-*", "tablespace/*.before-*"} {
		old, err := filepath.Glob(filepath.Join(h.disk(), pattern))
		c.Must(err)
		for _, dir := range old {
			c.Must(os.RemoveAll(dir))
		}
	}
}

// giveOwnArchive follows docs/operate/backup-tools.md#give-the-new-cluster-its-own-archive.
func (c *cluster) giveOwnArchive() {
	id, err := os.ReadFile(filepath.Join(c.primary().Data, "gausskit.restored"))
	c.Must(err)
	c.Must(os.RemoveAll(c.archive))
	c.createArchive("archive-" + strings.TrimSpace(string(id)))
	c.setup = ""
	for _, h := range c.members() {
		c.configure(h)
		c.Signal(syscall.SIGHUP, h.Host)
	}
	c.Await("restart pending on all members", func() error {
		out, _ := c.gausskit("status", "-o", "json")
		if n := strings.Count(out, `"pendingRestart": true`); n != len(c.members()) {
			return fmt.Errorf("%d members", n)
		}
		return nil
	})
	c.request("restart", "--pending", "--primary")
	c.awaitWrites()
	c.backUp()
}

// checkArchive waits until openGauss's archive has every segment before the current one. It has only one timeline.
func (c *cluster) checkArchive() {
	if c.engine.isPostgres() || c.engine.simulated {
		return
	}
	var current string
	c.Await("the current WAL segment", func() error {
		return c.WithTimeout(func(ctx context.Context) error {
			conn, err := connect(ctx, c.primary(), "read-write")
			if err != nil {
				return err
			}
			defer conn.Close(ctx)
			return conn.QueryRow(ctx, "SELECT pg_xlogfile_name(pg_current_xlog_location())").Scan(&current)
		})
	})
	c.Await("an archive without gaps up to "+current, func() error {
		const first, perLog = 3, 256 // gs_initdb does not archive its own WAL
		for n := first; ; n++ {
			name := fmt.Sprintf("%08X%08X%08X", 1, n/perLog, n%perLog)
			if name >= current {
				return nil
			}
			if _, err := os.Stat(filepath.Join(c.archive, name)); err != nil {
				return err
			}
		}
	})
}
