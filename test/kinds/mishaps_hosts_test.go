// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

func hostBatches() []batch {
	one, pair := kindNamed(single), kindNamed(witness)
	return []batch{
		on(one, mishap{"no-new-connections", lockSharedCatalog}).
			then(mishap{"restore-skipped", configureLateRestore}).
			then(mishap{"crash-loop", keepKillingSessions}),
		on(one, mishap{"data-unchecked", deleteLibrary}).
			then(mishap{"files-missing", unmountTablespace}).
			then(mishap{"tablespace-shared", startCopyOfDataDirectory}),
		on(pair, mishap{"store-degraded", loseWitness}).
			then(mishap{"replay-backlog", pauseReplayUnderLoad}).
			then(mishap{"clock-skew", setClockAhead}).
			then(mishap{"checksums-differ", disableChecksums}),
		on(pair.withKeys(restoreCommand), mishap{"archive-unreachable", hangArchive}).
			then(mishap{"foreign-timeline", archiveForeignTimeline}),
		on(kindNamed(quorum), mishap{"sync-restored", weakenRoleForAWhile}).
			then(mishap{"data-checking", copyLargeDatabase}).
			then(mishap{"parameters-not-applied", changeParameterWithoutAStandby}).
			then(mishap{"manager-silent", silenceStandby}),
		on(pair, mishap{"logical-slots-at-risk", createLogicalSlot}),
		on(kindNamed(devices), mishap{"host-fenced", powerStandbyOff}).
			then(mishap{"host-unreachable", loseStandbyWithItsDevice}),
	}
}

// lockSharedCatalog blocks all logins. The manager must not end that by restarting the server.
func lockSharedCatalog(c *cluster) func() {
	c.run(c.primary(), "edit-config", "--yes", "--set", "hangLimit=2m")
	cmd := c.Command(c.primary().Host, "sql")
	input, err := cmd.StdinPipe()
	c.Must(err)
	c.Spawn(cmd, c.Path("session.log"))
	_, err = io.WriteString(input, "BEGIN; LOCK pg_db_role_setting;\n")
	c.Must(err)
	return func() { c.Must(input.Close()) }
}

// changeParameterWithoutAStandby sets a command for the cluster while the only member that does not allow it is down.
func changeParameterWithoutAStandby(c *cluster) func() {
	const consent = "server: {allowFromCluster: [archive_cleanup_command]}"
	h := c.standbys()[0]
	c.reconfigure(consent, fixture.Without(c.hosts, h)...)
	c.Stop(syscall.SIGTERM, h.Host)
	c.awaitAlarm("manager-down")
	c.try(c.primary(), "edit-config", "--yes", "-p", "archive_cleanup_command=/bin/true")
	c.start(h)
	return func() { c.reconfigure(consent, h) }
}

func configureLateRestore(c *cluster) func() {
	return c.configure("setup: {restore: {run: [/bin/false], walCommand: none}}", c.primary())
}

// keepKillingSessions runs a job whose session is killed each time, as by the kernel for lack of memory.
func keepKillingSessions(c *cluster) func() {
	query := c.SQL(c.primary().Host)
	return c.Go(func(ctx context.Context) {
		for ; ctx.Err() == nil; testbed.Wait(ctx, 3*time.Second) {
			_, _ = query("orders", "COPY (SELECT) TO PROGRAM 'kill -KILL $PPID'") // it always fails
		}
	})
}

// hide moves a file or a directory away, and returns the function that puts it back.
func (c *cluster) hide(path string) (undo func()) {
	c.Must(os.Rename(path, path+".away"))
	return func() { c.Must(os.Rename(path+".away", path)) }
}

// deleteLibrary removes the library of an operator class, and lets a check find that out.
func deleteLibrary(c *cluster) func() {
	h, library := c.primary(), c.Path("extension.so")
	c.WriteFile(library, c.ReadFile(c.query(h, "SELECT setting || '/citext.so' FROM pg_config WHERE name = 'PKGLIBDIR'")), 0o755)
	c.query(h, fmt.Sprintf(`CREATE FUNCTION fold(text, text) RETURNS int AS '%s', 'citext_cmp' LANGUAGE C IMMUTABLE STRICT;
		CREATE OPERATOR CLASS folded FOR TYPE text USING btree AS FUNCTION 1 fold(text, text)`, library))
	undo := c.hide(library)
	c.try(h, "verify")
	return undo
}

func unmountTablespace(c *cluster) func() {
	h := c.primary()
	dir := c.makeDir(h.Dir + "/space")
	c.query(h, fmt.Sprintf("CREATE TABLESPACE space LOCATION '%s'", dir))
	c.query(h, "CREATE TABLE cold TABLESPACE space AS SELECT 1 AS n")
	c.query(h, "CHECKPOINT")
	return c.hide(dir)
}

// startCopyOfDataDirectory follows unmountTablespace, and forgets that the copy links to the same tablespace.
func startCopyOfDataDirectory(c *cluster) func() {
	h := c.primary()
	copied, ctl := h.Dir+"/copy", filepath.Join(c.programs, "pg_ctl")
	c.Stop(syscall.SIGTERM, h.Host)
	c.MustRun(exec.Command("cp", "-a", h.Data, copied))
	c.start(h)
	c.awaitCommit()
	options := "-c listen_addresses= -c port=5544 -c unix_socket_directories=" + h.Dir
	c.MustRun(c.asServerUser(ctl, "start", "-D", copied, "-l", h.Dir+"/copy.log", "-o", options))
	c.Cleanup(func() { _ = c.asServerUser(ctl, "stop", "-D", copied, "-m", "immediate").Run() }) // only if the test has failed
	return func() {
		c.MustRun(c.asServerUser(ctl, "stop", "-D", copied))
		c.Must(os.RemoveAll(copied))
	}
}

func loseWitness(c *cluster) func() {
	c.powerOff(c.hosts[2])
	return nil
}

func pauseReplayUnderLoad(c *cluster) func() {
	h := c.standbys()[0]
	c.query(h, "SELECT pg_wal_replay_pause()")
	for range 14 {
		c.query(c.primary(), "SELECT txid_current(), pg_switch_wal()")
	}
	return func() { c.query(h, "SELECT pg_wal_replay_resume()") }
}

func setClockAhead(c *cluster) func() {
	clock := c.standbys()[0].clock
	clock.Set(10 * time.Second)
	return func() { clock.Set(0) }
}

func disableChecksums(c *cluster) func() {
	h := c.standbys()[0]
	c.Stop(syscall.SIGTERM, h.Host)
	c.MustRun(c.asServerUser(filepath.Join(c.programs, "pg_checksums"), "--disable", "-D", h.Data))
	c.start(h)
	c.given("the primary has checksums")
	return nil
}

// restoreCommand reads an archive that does not respond while its directory is locked.
func restoreCommand(c *cluster, _ *host) string {
	return fmt.Sprintf("server: {parameters: {restore_command: 'flock -s %[1]s cp %[1]s/%%f %%p'}}", c.makeDir(c.Path("archive")))
}

func hangArchive(c *cluster) func() {
	dir, err := os.Open(c.Path("archive"))
	c.Must(err)
	c.Must(syscall.Flock(int(dir.Fd()), syscall.LOCK_EX))
	return func() { c.Must(dir.Close()) }
}

// archiveForeignTimeline adds the file that a restored copy archives when it is promoted.
func archiveForeignTimeline(c *cluster) func() {
	timeline := c.status().Reign.Timeline
	c.WriteFile(c.Path(fmt.Sprintf("archive/%08X.history", timeline+1)), fmt.Sprintf("%d\t0/2000100\tno recovery target specified\n", timeline), 0o644)
	c.given("no longer archives")
	return nil
}

func weakenRoleForAWhile(c *cluster) func() {
	undo := weakenRole(c)
	c.awaitAlarm("unconfirmed-commits")
	undo()
	c.followAtOnce("sync-restored", c.fromCommand)
	return nil
}

func copyLargeDatabase(c *cluster) func() {
	c.query(c.primary(), "CREATE TABLE large AS SELECT generate_series(1, 500000) n; CREATE INDEX ON large (n)")
	c.Spawn(c.Command(c.primary().Host, "reinit", c.standbys()[0].Name, "--yes"), c.Path("reinit.log"))
	c.Pause = 100 * time.Millisecond // the check is short
	c.followAtOnce("data-checking", c.fromCommand)
	return nil
}

// silenceStandby first lengthens the leases, because the alarm lasts only until one expires.
func silenceStandby(c *cluster) func() {
	c.run(c.primary(), "edit-config", "--yes", "--set", "ttl=30s")
	c.awaitRows(50)
	c.isolate(c.standbys()[0])
	c.followAtOnce("manager-silent", c.fromCommand)
	return nil
}

func powerStandbyOff(c *cluster) func() {
	c.powerOff(c.standbys()[0])
	return nil
}

func loseStandbyWithItsDevice(c *cluster) func() {
	c.mayFailOver()
	primary, standby := c.primary(), c.standbys()[0]
	restore := standby.power.Silence()
	c.powerOff(standby)
	c.given()
	c.followAtOnce("host-unreachable", c.fromManager(primary))
	c.awaitCommit()
	restore()
	return nil
}
