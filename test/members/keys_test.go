// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/fixture"
)

// awaitMember waits until a member's status meets a condition.
func (s *site) awaitMember(h *host, what string, holds func(ha.MemberStatus) bool) {
	s.Helper()
	s.AwaitStatus(s.admin, what+" of "+h.Name, func(status ha.ClusterStatus) bool {
		return slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool { return m.Name == h.ID() && holds(m.Status) })
	})
}

// changeSettings changes the parameters, the rules and the roles of a cluster on shared storage.
func (p *pool) changeSettings(_ *fixture.Writer, primary, standby *host) {
	p.awaitMember(primary, "a successful test write", func(s ha.MemberStatus) bool { return s.Health.Probes == "write=healthy" })
	p.Expect(primary, 0, "", "edit-config", "-y", "-p", "work_mem=9MB")
	for _, h := range p.Hosts {
		p.AwaitOutput(h, 0, "9MB", "sql", "SHOW work_mem")
		file := p.Replace(p.ReadFile(h.File), "server: {", "server: {access: [host all reporter samenet sha256], ")
		p.Configure(h, file+"setup: {reconcile: true, roles: [{name: reporter, password: Of_the_app1}]}\n")
	}
	p.Signal(syscall.SIGHUP, p.Hosts...)
	p.AwaitOutput(primary, 0, "reporter", "sql", "SELECT rolname FROM pg_roles")
	p.Until("the rule in pg_hba.conf", func() bool { return strings.Contains(p.ReadFile(standby.Data+"/pg_hba.conf"), "reporter") })
	reporter, err := gausspgx.ParseConfig("postgres://reporter:Of_the_app1@" + standby.Address() + "/orders?sslmode=disable&connect_timeout=30")
	p.Must(err)
	p.Exec(reporter, "SELECT 1")

	p.Expect(primary, 0, "", "edit-config", "-y", "-p", "max_files_per_process=900")
	p.awaitPending(1)
	p.Expect(primary, 0, "", "edit-config", "-y", "--restart")
	p.healthy()
	p.awaitPending(0)
	for _, h := range p.Hosts {
		p.AwaitOutput(h, 0, "900", "sql", "SHOW max_files_per_process")
	}
}

// checkLogicalSlot checks that the followers of a DCF group report their copies of a slot.
func (s *site) checkLogicalSlot(leader *host) {
	s.Expect(leader, 0, "feed", "sql", "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')")
	for _, h := range s.Hosts {
		s.awaitMember(h, "the logical slot", func(status ha.MemberStatus) bool { return status.LogicalSlots == "feed" })
	}
	s.Expect(leader, 0, "", "sql", "SELECT pg_drop_replication_slot('feed')")
}

// checkAsynchronousRole checks the alarm for a role whose commits do not wait for the group.
func (s *site) checkAsynchronousRole(leader *host) {
	raised := alarmSays("role app")
	s.Expect(leader, 0, "", "sql", "ALTER ROLE app SET synchronous_commit = off")
	s.AwaitStatus(s.admin, "the alarm for the role", raised)
	s.Expect(leader, 0, "", "sql", "ALTER ROLE app RESET synchronous_commit")
	s.AwaitStatus(s.admin, "the end of that alarm", func(status ha.ClusterStatus) bool { return !raised(status) })
}

// failTestWrites keeps the leader of a DCF group from writing temporary files until it has handed over.
func (s *site) failTestWrites(leader *host) {
	s.awaitMember(leader, "a successful test write", func(s ha.MemberStatus) bool { return s.Health.Probes == "write=healthy" })
	dir := leader.Data + "/base/pgsql_tmp"
	s.Must(os.Chmod(dir, 0o500))
	s.AwaitStatus(s.admin, "another leader", func(status ha.ClusterStatus) bool { return status.Writable && status.Primary != leader.ID() })
	s.Must(os.Chmod(dir, 0o700))
}
