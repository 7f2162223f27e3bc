// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/jackc/pgx/v5"
)

// A defect puts a dependency of failovers or rejoins out of order.
type defect struct {
	dependency, how string
	inject          func(*cluster, defect) (repair func())
	// preventsStart means that a host cannot start its server. Such a defect is repaired when writes have resumed, and
	// any other only when all members replicate.
	preventsStart bool
}

func (f defect) String() string { return f.dependency + "-" + f.how }

func defects() []defect {
	return []defect{
		{dependency: "archive", how: "fails", inject: closeArchive},
		{dependency: "archive", how: "hangs", inject: closeArchive},
		{dependency: "hooks", how: "fails", inject: closeGate},
		{dependency: "hooks", how: "hangs", inject: closeGate},
		{dependency: "dns", how: "fails", inject: func(c *cluster, _ defect) func() { return raise(&c.dns.fails) }, preventsStart: true},
		{dependency: "dns", how: "hangs", inject: func(c *cluster, _ defect) func() { return raise(&c.dns.hangs) }, preventsStart: true},
		{dependency: "log", how: "fails", inject: breakJournals((*journal).disconnect)},
		{dependency: "log", how: "hangs", inject: breakJournals((*journal).stall)},
		{dependency: "rundir", how: "full", inject: fillRunDirectory, preventsStart: true},
		{dependency: "process", how: "unrelated", inject: startUnrelatedServer},
		{dependency: "check", how: "fails", inject: removeLibrary},
		{dependency: "check", how: "hangs", inject: lockTable},
		{dependency: "replay", how: "conflicts", inject: blockReplay},
	}
}

// defectSchema installs a library, and returns the statements that create the objects of removeLibrary, lockTable
// and blockReplay.
func (c *cluster) defectSchema() string {
	libraries := strings.TrimSpace(c.MustRun(exec.Command(filepath.Join(c.engine.programs, "pg_config"), "--pkglibdir")))
	c.WriteFile(c.Path("extension.so"), c.ReadFile(filepath.Join(libraries, "fuzzystrmatch.so")), 0o755)
	return fmt.Sprintf(`
		CREATE FUNCTION sound(text) RETURNS text IMMUTABLE STRICT LANGUAGE c AS '%s', 'soundex';
		CREATE TABLE names AS SELECT 'Smith' AS name; CREATE INDEX ON names (name) WHERE name > sound('Jones');
		CREATE TABLE locked (id int PRIMARY KEY); INSERT INTO locked VALUES (1);
		CREATE TABLE report (id int)`, c.Path("extension.so"))
}

func raise(flag *atomic.Bool) (lower func()) {
	flag.Store(true)
	return func() { flag.Store(false) }
}

// closeGate affects the commands that run through gateScript.
func closeGate(c *cluster, f defect) func() {
	file := c.Path(f.dependency + "." + f.how)
	c.WriteFile(file, "", 0o644)
	return func() { c.Must(os.Remove(file)) }
}

func closeArchive(c *cluster, f defect) func() {
	repair := closeGate(c, f)
	c.query(c.primary(), "SELECT pg_switch_wal()")
	return repair
}

func breakJournals(damage func(*journal)) func(*cluster, defect) func() {
	return func(c *cluster, _ defect) func() {
		for _, h := range c.withWitness(c.members()) {
			damage(h.journal)
		}
		return func() {
			for _, h := range c.withWitness(c.members()) {
				h.journal.resume()
			}
		}
	}
}

// fillRunDirectory fills the volume of a standby's run directory, as a growing server log does.
func fillRunDirectory(c *cluster, _ defect) func() {
	h := c.candidate()
	c.logf("fill the run directory of %s", h)
	file, err := os.Create(filepath.Join("/proc", string(h.mounts), "root", c.Path("volume/ballast")))
	c.Must(err)
	defer file.Close()
	for block := make([]byte, 1<<20); err == nil; {
		_, err = file.Write(block)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		c.Fatal(err)
	}
	return func() { c.Must(os.Remove(file.Name())) }
}

// startUnrelatedServer starts a server as a container does: with the members' user ID, another group, and no data
// directory in its arguments. The hosts share one process table, so all managers see it.
func startUnrelatedServer(c *cluster, _ defect) func() {
	dir := c.Path("unrelated")
	command := func(program string, args ...string) *exec.Cmd {
		prefix := []string{"--reuid=postgres", "--regid=65534", "--clear-groups", "--pdeathsig=QUIT", filepath.Join(c.engine.programs, program)}
		cmd := exec.Command("setpriv", append(prefix, args...)...)
		cmd.Dir, cmd.Env = c.Dir, []string{"PGDATA=" + dir}
		return cmd
	}
	if _, err := os.Stat(dir); err != nil {
		c.createDir(dir)
		c.MustRun(command("initdb", "--no-sync", "--wal-segsize=1"))
	}
	server := c.Spawn(command("postgres", "-F", "-h", "", "-k", dir), c.Path("unrelated.log"))
	c.Await("the unrelated server", func() error { return command("pg_isready", "-h", dir).Run() })
	return func() {
		c.Must(server.Process.Signal(syscall.SIGINT))
		c.Must(server.Wait())
	}
}

// removeLibrary removes a library that an index needs, and lets the data check find that.
func removeLibrary(c *cluster, _ defect) func() {
	library := c.Path("extension.so")
	c.Must(os.Rename(library, library+".removed"))
	c.logf("gausskit verify --quick: %v", c.command("verify", "--quick").Run())
	return func() { c.Must(os.Rename(library+".removed", library)) }
}

// lockTable blocks the data check with a lock that survives a failover.
func lockTable(c *cluster, _ defect) func() {
	c.query(c.primary(), "BEGIN; LOCK locked; PREPARE TRANSACTION 'lock'")
	return func() { c.query(c.primary(), "ROLLBACK PREPARED 'lock'") }
}

// blockReplay opens a transaction on each standby that conflicts with the primary's next WAL.
func blockReplay(c *cluster, _ defect) func() {
	var readers []*pgx.Conn
	for _, h := range c.others(c.primary()) {
		conn, err := connect(c.Context(), h, "any")
		c.Must(err)
		_, err = conn.Exec(c.Context(), "BEGIN; TABLE report")
		c.Must(err)
		readers = append(readers, conn)
	}
	c.query(c.primary(), "TRUNCATE report")
	return func() {
		for _, conn := range readers {
			_ = conn.Close(context.Background()) // the server may have closed the session
		}
	}
}
