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

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/network/certificate"
)

func serverBatches() []batch {
	three := kindNamed(quorum)
	return []batch{
		on(three, mishap{"archive-failing", failArchiving}, mishap{"archiving-differs", archiveOnlyOnThePrimary}),
		on(three, mishap{"hook-unusable", missingHook("changed", 0)}, mishap{"promotion-blocked", missingHook("promote", 1)}, mishap{"copy-blocked", leaveRootsFile}),
		on(three, mishap{"rejoin-blocked", deleteSocket}),
		on(three, mishap{"disk-low", fillDisk("{warning: 10GiB, critical: off}", 0)}, mishap{"disk-full", fillDisk("{warning: 11GiB, critical: 10GiB}", 1)}),
		on(three, mishap{"records-not-saved", protectRecords}, mishap{"detach-blocked", protectDataDirectory}),
		on(three, mishap{"foreign-standby", receiveUnderAMembersName}, mishap{"other-manager", connectAsPatroni}),
		on(three, mishap{"connections-full", useAllConnections}),
		on(three, mishap{"setup-failed", listMissingExtension}),
		on(three, mishap{"unsafe-setting", weakenMemberFile}),
		on(three, mishap{"unconfirmed-commits", weakenRole}),
		on(three, mishap{"slot-retention", forgetSlot}),
		on(three, mishap{"leftover-logical-slots", leaveLogicalSlot}),
		on(three, mishap{"member-problem", pauseReplay}),
		on(three, mishap{"not-streaming", cutReplication}),
		on(three, mishap{"server-down", killStandbyInPause}),
		on(three, mishap{"cluster-stopped", stopCluster}),
		on(three, mishap{"approval-needed", loseUnapprovedPrimary}),
		on(three, mishap{"failover-limit", reachFailoverLimit}),
		on(three, mishap{"auto-paused", exceedFailoverLimit}),
		on(three, mishap{"data-damaged", damageStandby}),
		on(three, mishap{"certificate-expiring", serveCertificate(time.Hour, 0)}, mishap{"certificate-expired", serveCertificate(10*time.Second, 1)}),
		on(kindNamed(devices), mishap{"fence-blocked", func(c *cluster) func() { return c.primary().power.Silence() }},
			mishap{"fence-device-failing", func(c *cluster) func() { return c.standbys()[0].power.Silence() }}),
		on(kindNamed(twoSites), mishap{"partner-unreachable", cutSites}),
	}
}

// failArchiving turns archiving on for the primary alone, with a directory that does not exist.
func failArchiving(c *cluster) func() {
	h := c.primary()
	c.configure(archiveKeys(c), h)
	c.Until("the new manager's pending restart", func() bool { // an earlier request would go to the former manager
		return slices.ContainsFunc(c.status().Members, func(m ha.MemberReport) bool { return m.Status.PendingRestart })
	})
	c.run(h, "restart", h.Name, "--primary", "--yes")
	c.awaitCommit()
	c.query(h, "SELECT pg_switch_wal()")
	return func() { c.makeDir(c.Path("archive")) }
}

func archiveKeys(c *cluster) string {
	return fmt.Sprintf("server: {parameters: {archive_mode: on, archive_command: 'cp %%p %s/%%f'}}", c.Path("archive"))
}

// archiveOnlyOnThePrimary follows failArchiving.
func archiveOnlyOnThePrimary(c *cluster) func() {
	return func() {
		c.configure(archiveKeys(c), c.standbys()...)
		for _, h := range c.standbys() {
			c.awaitCommit()
			c.AwaitOutput(h.Host, 0, "", "restart", h.Name, "--yes")
		}
	}
}

func missingHook(hook string, standby int) func(*cluster) func() {
	return func(c *cluster) func() {
		program := c.Path(hook)
		install := func() { c.WriteFile(program, "#!/bin/sh\n", 0o755) }
		install()
		c.configure(fmt.Sprintf("hooks: {%s: {run: [%s]}}", hook, program), c.standbys()[standby])
		c.Must(os.Remove(program))
		return install
	}
}

func leaveRootsFile(c *cluster) func() {
	file := filepath.Join(c.primary().Data, "postgresql.conf.bak")
	c.WriteFile(file, "", 0o600)
	return func() { c.Must(os.Remove(file)) }
}

// deleteSocket strikes the primary, because a standby's manager restarts its server by itself.
func deleteSocket(c *cluster) func() {
	c.Must(os.Remove(c.primary().Data + ".run/.s.PGSQL.5432"))
	c.given()
	return nil
}

// fillDisk leaves 7 GiB on a standby's disk.
func fillDisk(thresholds string, standby int) func(*cluster) func() {
	return func(c *cluster) func() {
		h := c.standbys()[standby]
		c.configure("disk: "+thresholds, h)
		var fs syscall.Statfs_t
		c.Must(syscall.Statfs(h.Dir, &fs))
		c.MustRun(exec.Command("fallocate", "--length", fmt.Sprint(fs.Bavail*uint64(fs.Bsize)-7<<30), h.Dir+"/ballast"))
		return func() { c.Must(os.Remove(h.Dir + "/ballast")) }
	}
}

// protect makes a file or a directory unwritable, even for root.
func (c *cluster) protect(path string) (undo func()) {
	c.MustRun(exec.Command("chattr", "+i", path))
	return func() { c.MustRun(exec.Command("chattr", "-i", path)) }
}

func protectRecords(c *cluster) func() {
	undo := c.protect(c.standbys()[0].Data + ".run/records.json")
	c.pause() // that changes the records
	return undo
}

func protectDataDirectory(c *cluster) func() { return c.protect(c.standbys()[1].Data) }

func receiveUnderAMembersName(c *cluster) func() {
	return c.Spawn(c.replicate("pg_receivewal", c.standbys()[0].Name, c.TempDir()), c.Path("receiver.log")).Kill
}

// replicate returns the command of a replication client that writes to a directory.
func (c *cluster) replicate(program, name, dir string, args ...string) *exec.Cmd {
	dsn := fmt.Sprintf("host=%s user=gausskit application_name=%s", c.primary().Addr, name)
	cmd := exec.Command(filepath.Join(c.programs, program), append(args, "-d", dsn, "-D", dir)...)
	cmd.Env = append(os.Environ(), "PGPASSWORD="+strings.TrimSpace(c.ReadFile(c.Path("secrets/replication-password"))))
	return cmd
}

func connectAsPatroni(c *cluster) func() {
	cmd := c.Command(c.primary().Host, "sql")
	session := c.Path("session.sql")
	c.WriteFile(session, "SET application_name = 'Patroni heartbeat'; SET statement_timeout = 0; SELECT pg_sleep(3600);", 0o644)
	input, err := os.Open(session)
	c.Must(err)
	defer input.Close()
	cmd.Stdin = input
	c.Spawn(cmd, c.Path("session.log"))
	return func() {
		c.query(c.primary(), "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'Patroni heartbeat'")
	}
}

func useAllConnections(c *cluster) func() {
	var sessions []*pgx.Conn
	for {
		conn, err := pgx.ConnectConfig(c.Context(), c.connection("any", c.primary()))
		if err != nil {
			c.Note("after %d sessions: %v", len(sessions), err)
			break
		}
		sessions = append(sessions, conn)
	}
	return func() {
		for _, conn := range sessions {
			c.Must(conn.Close(c.Context()))
		}
	}
}

func listMissingExtension(c *cluster) func() {
	return c.configure("setup: {reconcile: true, databases: [{name: orders, owner: app, extensions: [no_such_extension]}]}", c.primary())
}

func weakenMemberFile(c *cluster) func() {
	return c.configure("server: {parameters: {synchronous_commit: local}}", c.primary())
}

func weakenRole(c *cluster) func() {
	c.query(c.primary(), "ALTER ROLE app SET synchronous_commit = local")
	return func() { c.query(c.primary(), "ALTER ROLE app RESET synchronous_commit") }
}

func forgetSlot(c *cluster) func() {
	h := c.primary()
	c.run(h, "edit-config", "--yes", "-p", "max_wal_size=32MB", "-p", "min_wal_size=32MB")
	c.query(h, "SELECT pg_create_physical_replication_slot('forgotten', true)")
	for range 4 {
		c.query(h, "SELECT txid_current(), pg_switch_wal()")
	}
	return func() { c.query(h, "SELECT pg_drop_replication_slot('forgotten')") }
}

func createLogicalSlot(c *cluster) func() {
	c.run(c.primary(), "edit-config", "--yes", "-p", "wal_level=logical", "--restart")
	c.awaitHealth()
	c.awaitCommit()
	h := c.primary()
	c.query(h, "SELECT pg_create_logical_replication_slot('subscriber', 'pgoutput')")
	return func() { c.query(h, "SELECT pg_drop_replication_slot('subscriber')") }
}

func leaveLogicalSlot(c *cluster) func() {
	drop := createLogicalSlot(c)
	c.run(c.primary(), "switchover", "--yes")
	return drop
}

func pauseReplay(c *cluster) func() {
	c.query(c.standbys()[0], "SELECT pg_wal_replay_pause()")
	return nil
}

func cutReplication(c *cluster) func() {
	c.separate([]*host{c.primary()}, c.standbys()[:1])
	return nil
}

func killStandbyInPause(c *cluster) func() {
	c.run(c.primary(), "pause", "--yes", "--reason", "forgotten")
	c.SignalServer(syscall.SIGQUIT, c.standbys()[0].Host)
	return nil
}

func stopCluster(c *cluster) func() {
	c.run(c.primary(), "stop", "--yes")
	return nil
}

// losePrimaryUntilAlarm makes the primary unavailable until writes have resumed without it.
func (c *cluster) losePrimaryUntilAlarm(code ha.AlarmCode) {
	c.lose(c.primary())
	c.awaitAlarm(code)
}

func loseUnapprovedPrimary(c *cluster) func() {
	c.run(c.primary(), "edit-config", "--yes", "--set", "approve=true")
	c.losePrimaryUntilAlarm(ha.AlarmApprovalNeeded)
	return nil
}

func reachFailoverLimit(c *cluster) func() {
	h := c.primary()
	c.run(h, "edit-config", "--yes", "--set", "failoverLimit=1")
	c.losePrimary()
	c.start(h)
	c.awaitCopies()
	return nil
}

func exceedFailoverLimit(c *cluster) func() {
	reachFailoverLimit(c)
	c.losePrimaryUntilAlarm(ha.AlarmAutoPaused)
	return nil
}

// damageStandby overwrites a part of a table while the standby's server is stopped.
func damageStandby(c *cluster) func() {
	h := c.standbys()[0]
	c.query(c.primary(), "CREATE TABLE cold AS SELECT n, md5(n::text) FROM generate_series(1, 5000) n; CHECKPOINT")
	c.awaitCopies()
	file := filepath.Join(h.Data, c.query(h, "CHECKPOINT; SELECT pg_relation_filepath('cold')"))
	c.Stop(syscall.SIGTERM, h.Host)
	c.WriteFile(file, strings.Repeat("x", 4000)+c.ReadFile(file)[4000:], 0o600)
	c.start(h)
	c.awaitCopies()
	c.awaitHealth()
	c.try(c.primary(), "verify")
	return nil
}

// serveCertificate gives a standby's HTTP port a certificate with a short life.
func serveCertificate(lifetime time.Duration, standby int) func(*cluster) func() {
	return func(c *cluster) func() {
		h := c.standbys()[standby]
		authority, err := certificate.NewHostAuthority("orders", time.Now())
		c.Must(err)
		issue := func(lifetime time.Duration) {
			pair, err := certificate.Host(certificate.Pair{}, authority, []string{h.Addr}, lifetime, time.Now())
			c.Must(err)
			c.WriteFile(h.Dir+"/http.crt", string(pair.Cert), 0o600)
			c.WriteFile(h.Dir+"/http.key", string(pair.Key), 0o600)
		}
		issue(lifetime)
		c.configure(fmt.Sprintf("http: {cert: %[1]s/http.crt, key: %[1]s/http.key}", h.Dir), h)
		return func() {
			issue(100 * 24 * time.Hour)
			c.reload(h)
		}
	}
}

func cutSites(c *cluster) func() {
	c.separate(c.sites[0].hosts, c.sites[1].hosts)
	return nil
}
