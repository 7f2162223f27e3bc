// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// unmountTablespace starts a host whose tablespace volume is not mounted. Its server must stay
// stopped until the volume is back.
func unmountTablespace(c *cluster) {
	h, wholeCluster := c.members()[c.rand.IntN(len(c.members()))], c.rand.IntN(2) == 0
	if wholeCluster {
		c.request("stop")
	} else {
		h = c.victim()
	}
	if c.powerOff(h); !wholeCluster {
		c.survive(h)
	}
	dir := filepath.Join(h.disk(), "tablespace", "cold")
	c.logf("unmount a tablespace of %s", h.Name)
	c.Must(os.Rename(dir, dir+".unmounted"))
	c.createDir(dir)
	c.boot(h)
	if wholeCluster {
		c.awaitManager(h)
		out, code := c.gausskit("start", "--yes", "--timeout=5s")
		c.checkExit("start", code, out)
		c.logf("gausskit start exits with %d: %s", code, lastLine(out))
	}
	c.awaitAlarm("tablespace in [^ ]*/cold is missing")
	if execute(c.Context(), h, "SELECT 1") == nil {
		c.Fatalf("the server of %s runs without its tablespace", h.Name)
	}
	c.logf("mount the tablespace of %s", h.Name)
	c.Must(os.Remove(dir))
	c.Must(os.Rename(dir+".unmounted", dir))
	if wholeCluster {
		c.insist(isPaused, "start")
	}
}

// reinitFromDamagedPrimary removes a table's file on the primary, which no check has seen yet, and
// then asks for a copy of it. The standby must keep its intact data.
func reinitFromDamagedPrimary(c *cluster) {
	const table = "untidy.summary" // the workload does not change it
	primary := c.primary()
	standby := c.others(primary)[0]
	c.query(primary, "VACUUM FREEZE "+table)
	c.query(primary, "CHECKPOINT")
	file := c.query(primary, "SELECT pg_relation_filepath('"+table+"')")
	c.logf("remove the file of %s on %s", table, primary.Name)
	c.Must(os.Remove(filepath.Join(primary.Data, file)))

	out, code := c.gausskit("reinit", standby.Name, "--yes", commandTimeout)
	if _, err := os.Stat(filepath.Join(standby.Data, file)); err != nil {
		c.Fatalf("gausskit reinit has replaced the intact table on %s: %v\n%s", standby.Name, err, out)
	}
	if code == 0 || !strings.Contains(out, "summary") {
		c.Fatalf("gausskit reinit exits with %d, want a failure that names %s:\n%s", code, table, out)
	}
	c.awaitAlarm(primary.Name + ": [^!]*data-damaged")
	c.request("switchover", standby.Name)
	c.awaitWrites()
	c.request("reinit", primary.Name)
}

// damagePage overwrites a page on one member's disk, and follows docs/operate/verify.md#clear-the-alarm.
func damagePage(c *cluster) {
	const table = "untidy.summary" // the workload does not change it
	h := c.victim()
	c.query(c.primary(), "VACUUM FREEZE "+table)
	c.query(c.primary(), "CHECKPOINT")
	c.checkData() // waits for the replay
	c.query(h, "CHECKPOINT")
	c.logf("damage a page of %s on %s", table, h.Name)
	file, err := os.OpenFile(filepath.Join(h.Data, c.query(h, "SELECT pg_relation_filepath('"+table+"')")), os.O_WRONLY, 0)
	c.Must(err)
	defer file.Close()
	_, err = file.WriteAt([]byte(strings.Repeat("damaged ", 1024)), 8192)
	c.Must(err)

	if out, code := c.runVerify(); code != exitAlarm || !strings.Contains(out, "summary") {
		c.Fatalf("gausskit verify exits with %d, want %d and a finding for %s on %s:\n%s", code, exitAlarm, table, h.Name, out)
	}
	c.awaitAlarm(h.Name + ": [^!]*data-damaged")
	if h == c.primary() {
		c.request("switchover")
		c.awaitWrites()
	}
	c.request("reinit", h.Name)
}

// moveDatabase moves a database to another tablespace, which writes no rows to the WAL, and then crashes a
// standby. That standby must not replay the move again, because its source is gone.
func moveDatabase(c *cluster) {
	primary, standby := c.primary(), c.candidate()
	for _, sql := range []string{"CREATE DATABASE moved", "ALTER DATABASE moved SET TABLESPACE untidy"} {
		c.query(primary, sql)
	}
	moved := c.query(primary, "SELECT redo_lsn::text FROM pg_control_checkpoint()")
	c.Await("a restartpoint after the move on "+standby.Name, func() error {
		if c.query(standby, "SELECT (redo_lsn >= '"+moved+"')::text FROM pg_control_checkpoint()") != "true" {
			return errors.New("its last restartpoint is older")
		}
		return nil
	})
	c.powerOff(standby)
	c.boot(standby)
	c.verify()
	if out, code := c.runVerify(); code != 0 {
		c.Fatalf("gausskit verify exits with %d after the move of a database:\n%s", code, out)
	}
	c.Await("the drop of the database", func() error { return execute(c.Context(), c.primary(), "DROP DATABASE IF EXISTS moved") })
}
