// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/roles"
)

// query runs a query on a member's server as its superuser.
func (s *pods) query(name ha.MemberID, query string) string {
	s.Helper()
	text, err := os.ReadFile(s.members[name].file)
	must(s, err)
	cfg, err := member.Parse("m", fmt.Appendf(text, "name: %s\naddress: %s\n", name, s.members[name].address))
	must(s, err)
	at := cfg.LocalDSN()
	if s.gauss != "" {
		cfg.Server.OSUser, at.User = "nobody", "nobody"
	}
	client, err := cfg.SQLClient(s.ctx, at, "-X", "-A", "-t", "-q", "-c", query)
	must(s, err)
	out, err := client.CombinedOutput()
	if err != nil {
		return fmt.Sprintf("%v: %s", err, out)
	}
	return strings.TrimSpace(string(out))
}

func (s *pods) awaitQuery(name ha.MemberID, query, want string) {
	s.Helper()
	got := ""
	defer func() {
		if got != want {
			s.Logf("the last result was %q", got)
		}
	}()
	s.eventually(query+" to return "+want, func() bool { got = s.query(name, query); return got == want })
}

func (s *pods) awaitAlarm(code ha.AlarmCode, raised bool) {
	s.Helper()
	s.eventually(fmt.Sprintf("the alarm %s to be %v", code, raised), func() bool {
		status, err := s.admin.Status(s.ctx)
		return err == nil && raised == slices.ContainsFunc(status.ActiveAlarms(), func(a ha.Alarm) bool { return a.Code == code })
	})
}

func (s *pods) switchOver() ha.MemberID {
	s.Helper()
	before := s.primary("", len(s.members)-1)
	s.eventually("a switchover", func() bool { _, err := s.admin.Switchover(s.ctx, ""); return err == nil })
	return s.primary(before, len(s.members)-1)
}

// checkNoLeak fails the test if a log has one of the texts.
func (s *pods) checkNoLeak(secrets ...string) {
	s.Helper()
	for name := range s.members {
		for _, secret := range secrets {
			if strings.Contains(s.output(name), secret) {
				s.Errorf("the log of %s contains %s", name, secret)
			}
		}
	}
}

// TestReconcileAndScheduledBackups changes the listed roles and databases and the backup program of a
// running cluster.
func TestReconcileAndScheduledBackups(t *testing.T) {
	onBothEngines(t, func(s *pods) {
		primary := s.primary("", 2)
		const setup = "reconcile: true, roles: [{name: app, password: {file: SECRETS/app}, options: [%s], memberOf: [%s]}, {name: readers, options: [nologin]}], " +
			"databases: [{name: orders, owner: readers}, {name: shop, owner: app, extensions: [hstore]}]"
		s.files["setup"], s.files["app"] = fmt.Sprintf(setup, "login, createdb", "absent, readers"), "Second_of_app2"
		s.files["more"] = "backup: {run: [/bin/sh, -c, 'echo no repository; exit 1']}\nbackupSchedule: '0 0 29 2 *'\n"
		s.deliverAll()
		s.awaitAlarm("setup-failed", true)
		s.awaitAlarm("backup-failed", true)
		conn, err := s.login(primary, "shop", "Second_of_app2")
		must(s, err)
		must(s, conn.QueryRow(s.ctx, "SELECT extname FROM pg_extension WHERE extname = 'hstore'").Scan(new(string)))
		must(s, conn.Close(s.ctx))
		s.awaitQuery(primary, "SELECT rolcreatedb FROM pg_authid WHERE rolname = 'app'", "t")
		readers := s.query(primary, "SELECT oid FROM pg_authid WHERE rolname = 'readers'")
		s.awaitQuery(primary, "SELECT datdba FROM pg_database WHERE datname = 'orders'", readers)
		s.awaitQuery(primary, "SELECT count(*) FROM pg_auth_members WHERE roleid = "+readers, "1")

		s.files["setup"] = fmt.Sprintf(setup, "login", "readers")
		s.files["more"] = "backup: {run: [/bin/echo, copied]}\nbackupSchedule: '0 0 29 2 *'\n"
		s.deliverAll()
		s.awaitAlarm("setup-failed", false)
		s.awaitAlarm("backup-failed", false)
		s.awaitQuery(primary, "SELECT rolcreatedb FROM pg_authid WHERE rolname = 'app'", "f")
		s.eventually("the recorded backup", func() bool { status, err := s.admin.Status(s.ctx); return err == nil && status.Backups.Last != 0 })

		// The next primary finds nothing to do, until only a password file changes.
		next := s.switchOver()
		s.files["app"] = "Third_of_app3"
		s.deliver(next)
		s.awaitOutput(next, "PASSWORD ***")
		if log := s.output(next); strings.Count(log, "applied a change") != 1 || strings.Contains(log, "scheduled backup") {
			s.Error("the next primary has repeated a change or a backup")
		}
		s.files["more"] = "backup: {run: [/bin/echo, copied]}\nbackupSchedule: '@every 1s'\n"
		s.deliver(next)
		s.eventually("two more backups", func() bool { return strings.Count(s.output(next), "finished the scheduled backup") >= 2 })
		s.checkNoLeak("Second_of_app2", "Third_of_app3", "SCRAM-SHA-256$")
	})
}

func (s *pods) hasReplicationPassword(name ha.MemberID, password string) bool {
	return roles.Matches(s.query(name, "SELECT rolpassword FROM pg_authid WHERE rolname = 'gausskit'"), "gausskit", password)
}

func (s *pods) awaitReplicationPassword(password string) {
	s.Helper()
	for name := range s.members {
		s.eventually("the new password on "+string(name), func() bool { return s.hasReplicationPassword(name, password) })
	}
}

func (s *pods) stop(names ...ha.MemberID) {
	for _, name := range names {
		must(s, s.members[name].cmd.Process.Signal(syscall.SIGTERM))
	}
	for _, name := range names {
		must(s, s.members[name].cmd.Wait())
		s.members[name].cmd = nil
	}
}

// TestPasswordRotation changes the replication password one member at a time, with restarts, a failover
// and a new member in between.
func TestPasswordRotation(t *testing.T) {
	onBothEngines(t, func(s *pods) {
		s.size = 4
		s.deliverAll()
		for name := range s.members {
			s.awaitOutput(name, "as soon as the majority can spare it")
		}
		s.awaitReady()
		first, old := s.primary("", 2), s.files["replication"]
		standbys := slices.DeleteFunc([]ha.MemberID{"m1", "m2", "m3"}, func(name ha.MemberID) bool { return name == first })
		s.files["replication"] = "Between_members2"
		for _, name := range []ha.MemberID{first, standbys[0]} {
			s.deliver(name)
			s.awaitOutput(name, `"changed": ["replication.password"]`)
		}
		s.stop(standbys[0])
		s.run(standbys[0])
		s.awaitReady()
		must(s, syscall.Kill(s.serverPID(first), syscall.SIGKILL))
		s.replaceManager(first, syscall.SIGKILL)
		primary := s.switchOver()
		s.add("m4")
		s.awaitOutput("m4", "the store node is healthy")
		if !s.hasReplicationPassword(primary, old) {
			s.Fatalf("the password has changed, although %s lacks the new one", standbys[1])
		}
		stop := s.keepWriting(primary)
		s.deliver(standbys[1])
		s.awaitReplicationPassword("Between_members2")
		s.primary("", 3)
		stop()
		s.switchOver()

		// All members start with a password that neither they nor the database have seen.
		all := []ha.MemberID{"m1", "m2", "m3", "m4"}
		s.stop(all...)
		s.files["replication"] = "Between_members3"
		s.deliverAll()
		for _, name := range all {
			must(s, os.Remove(filepath.Join(s.members[name].data+".run", "passwords.json")))
			s.run(name)
		}
		s.awaitReplicationPassword("Between_members3")
		s.keepWriting(s.switchOver())()
		s.checkNoLeak("Between_members", "SCRAM-SHA-256$")
	})
}
