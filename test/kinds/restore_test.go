// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"fmt"
	"os/exec"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// restoreToATime turns backups on, and returns the cluster to an earlier time. It is the last event, because the backups stay on.
func (c *cluster) restoreToATime() {
	const page, example = "operate/point-in-time-recovery.md", "2026-12-31 14:10:37+00"
	const command = `gausskit restore --to "` + example + `"`
	if c.is(pool) {
		c.doesNotApply(page, "On shared storage, the command is refused", command)
		return
	}
	c.turnOnBackups()
	c.awaitRows(30)
	c.trial.safe = time.Now().Truncate(time.Second)
	c.awaitRows(20)
	before := c.ledger.Snapshot()
	c.trial.warning = "the plan"
	c.asPrinted(c.primary(), page, command, example, c.trial.safe.UTC().Format("2006-01-02 15:04:05+00"))
	c.awaitCommit()
	late := before[len(before)-1].N
	for _, n := range c.Rows(c.client(c.primary())) {
		if n == late {
			c.Errorf("the restored database has row %d, which was written after the target", late)
		}
	}
	c.checkLoss()
	c.given("has a new database") // for a second site
	c.asPrinted(c.primary(), page, "gausskit restore --discard")
}

func (c *cluster) turnOnBackups() {
	const page = "operate/backup.md"
	primary := c.primary()
	c.MustRun(exec.Command("install", "-d", "-o", c.Engine.User(), c.Path("backups")))
	for _, h := range members(primary.site.hosts) {
		c.appendTo(h.File, fmt.Sprintf("backupRepository: {location: %s, retention: 14d, verify: off}\n", c.Path("backups")))
		c.Signal(syscall.SIGHUP, h.Host)
	}
	if !c.IsOpenGauss() {
		c.Until("a pending restart of all members", func() bool { return allPending(c.status().Members) })
		c.asPrinted(primary, page, "gausskit restart --pending --primary")
	}
	c.AwaitOutput(primary.Host, 0, "restorable from", c.printed(page, "gausskit backup list")...)
}

func allPending(members []ha.MemberReport) bool {
	for _, m := range members {
		if !m.Status.PendingRestart {
			return false
		}
	}
	return true
}
