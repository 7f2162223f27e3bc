// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/engine/roles"
	"github.com/gausskit/gausskit/test/fixture"
)

// query runs a query on a member's server as its superuser.
func (s *pods) query(h *host, query string) string {
	s.Helper()
	cfg, err := member.Parse("m", fmt.Appendf(nil, "%sname: %s\naddress: %s\n", s.ReadFile(h.File), h, h.Address()))
	s.Must(err)
	at := cfg.LocalDSN()
	if s.gauss != "" {
		cfg.Server.OSUser, at.User = "nobody", "nobody"
	}
	client, err := cfg.SQLClient(s.Context(), at, "-X", "-A", "-t", "-q", "-c", query)
	s.Must(err)
	out, err := client.CombinedOutput()
	if err != nil {
		return fmt.Sprintf("%v: %s", err, out)
	}
	return strings.TrimSpace(string(out))
}

func (s *pods) awaitQuery(h *host, query, want string) {
	s.Helper()
	s.Await(query, func() error {
		if got := s.query(h, query); got != want {
			return fmt.Errorf("got %q, want %q", got, want)
		}
		return nil
	})
}

// allowConnections opens or closes a database. The stand-in's catalogs are read-only, so its databases stay open.
func (s *pods) allowConnections(h *host, database string, allow bool) {
	s.Helper()
	if s.gauss != "" && !fixture.HasOpenGauss() {
		return
	}
	s.awaitQuery(h, fmt.Sprintf("UPDATE pg_database SET datallowconn = %v WHERE datname = '%s' RETURNING datname", allow, database), database)
}

// checkNoLeak fails the test if a log has one of the texts.
func (s *pods) checkNoLeak(secrets ...string) {
	s.Helper()
	for _, h := range s.Hosts {
		for _, secret := range secrets {
			if strings.Contains(s.ReadFile(h.Log), secret) {
				s.Errorf("the log of %s contains %s", h, secret)
			}
		}
	}
}

// TestReconcileAndScheduledBackups changes the listed roles and databases and the backup program of a
// running cluster.
func TestReconcileAndScheduledBackups(t *testing.T) {
	onBothEngines(t, func(s *pods) {
		primary := s.primary(nil, 2)
		const setup = "reconcile: true, roles: [{name: app, password: {file: SECRETS/app}, options: [%s], memberOf: [%s]}, {name: readers, options: [nologin]}], " +
			"databases: [{name: orders, owner: readers}, {name: shop, owner: app, extensions: [hstore]}, {name: closed, owner: app}]"
		s.query(primary, "CREATE DATABASE closed")
		s.allowConnections(primary, "closed", false) // on openGauss, this interrupts the change of its owner
		s.files["setup"], s.files["app"] = fmt.Sprintf(setup, "login, createdb", "absent, readers"), "Second_of_app2"
		s.files["more"] = "backup: {run: [/bin/sh, -c, 'echo no repository; exit 1']}\nbackupSchedule: '0 0 29 2 *'\n"
		s.deliverAll()
		s.awaitAlarm("setup-failed", true)
		s.awaitAlarm("backup-failed", true)
		conn, err := s.login(primary, "shop", "Second_of_app2")
		s.Must(err)
		s.Must(conn.QueryRow(s.Context(), "SELECT extname FROM pg_extension WHERE extname = 'hstore'").Scan(new(string)))
		s.Must(conn.Close(s.Context()))
		s.awaitQuery(primary, "SELECT rolcreatedb FROM pg_authid WHERE rolname = 'app'", "t")
		readers := s.query(primary, "SELECT oid FROM pg_authid WHERE rolname = 'readers'")
		s.awaitQuery(primary, "SELECT datdba FROM pg_database WHERE datname = 'orders'", readers)
		s.awaitQuery(primary, "SELECT count(*) FROM pg_auth_members WHERE roleid = "+readers, "1")

		s.allowConnections(primary, "closed", true)
		s.files["setup"] = fmt.Sprintf(setup, "login", "readers")
		s.files["more"] = "backup: {run: [/bin/echo, copied]}\nbackupSchedule: '0 0 29 2 *'\n"
		s.deliverAll()
		s.awaitAlarm("setup-failed", false)
		s.awaitAlarm("backup-failed", false)
		s.awaitQuery(primary, "SELECT rolcreatedb FROM pg_authid WHERE rolname = 'app'", "f")
		conn, err = s.login(primary, "closed", "Second_of_app2")
		s.Must(err)
		_, err = conn.Exec(s.Context(), "CREATE TABLE public.of_the_owner (n int)")
		s.Must(errors.Join(err, conn.Close(s.Context())))
		s.AwaitStatus(s.admin, "the recorded backup", func(status ha.ClusterStatus) bool { return status.Backups.Last != 0 })

		// The next primary finds nothing to do, until only a password file changes.
		next := s.switchOver()
		s.files["app"] = "Third_of_app3"
		s.deliver(next)
		s.awaitOutput(next, "PASSWORD ***")
		if log := s.ReadFile(next.Log); strings.Count(log, "changed a role or a database") != 1 || strings.Contains(log, "scheduled backup") {
			s.Error("the next primary has repeated a change or a backup")
		}
		s.files["more"] = "backup: {run: [/bin/echo, copied]}\nbackupSchedule: '@every 1s'\n"
		s.deliver(next)
		s.Until("two more backups", func() bool { return strings.Count(s.ReadFile(next.Log), "finished the scheduled backup") >= 2 })
		s.checkNoLeak("Second_of_app2", "Third_of_app3", "SCRAM-SHA-256$")
	})
}

func (s *pods) hasReplicationPassword(h *host, password string) bool {
	return roles.Matches(s.query(h, "SELECT rolpassword FROM pg_authid WHERE rolname = 'gausskit'"), "gausskit", password)
}

func (s *pods) awaitReplicationPassword(password string) {
	s.Helper()
	for _, h := range s.Hosts {
		s.Until("the new password on "+h.Name, func() bool { return s.hasReplicationPassword(h, password) })
	}
}

// TestPasswordRotation changes the replication password one member at a time, with restarts, a failover
// and a new member in between.
func TestPasswordRotation(t *testing.T) {
	onBothEngines(t, func(s *pods) {
		s.announceMember()
		s.awaitReady()
		first, old := s.primary(nil, 2), s.files["replication"]
		standbys := s.Others(first)
		s.files["replication"] = "Between_members2"
		for _, h := range []*host{first, standbys[0]} {
			s.deliver(h)
			s.awaitOutput(h, `"changed": ["replication.password"]`)
		}
		s.Stop(syscall.SIGTERM, standbys[0])
		s.Start(standbys[0])
		s.awaitReady()
		s.SignalServer(syscall.SIGKILL, first)
		s.replaceManager(first, syscall.SIGKILL)
		primary := s.switchOver()
		s.awaitOutput(s.add(), "the store node is healthy")
		if !s.hasReplicationPassword(primary, old) {
			s.Fatalf("the password has changed, although %s lacks the new one", standbys[1])
		}
		stop := s.keepWriting(primary)
		s.deliver(standbys[1])
		s.awaitReplicationPassword("Between_members2")
		s.primary(nil, 3)
		stop()
		s.switchOver()

		// All members start with a password that neither they nor the database have seen.
		s.Stop(syscall.SIGTERM, s.Hosts...)
		s.files["replication"] = "Between_members3"
		s.deliverAll()
		for _, h := range s.Hosts {
			s.Must(os.Remove(filepath.Join(h.Data+".run", "passwords.json")))
			s.Start(h)
		}
		s.awaitReplicationPassword("Between_members3")
		s.keepWriting(s.switchOver())()
		s.checkNoLeak("Between_members", "SCRAM-SHA-256$")
	})
}
