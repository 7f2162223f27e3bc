// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/network/certificate"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/fixture"
)

// newGroup starts three hosts with the manual's command for DCF. It returns nil if the test has run
// in another process.
func newGroup(t *testing.T, flags ...string) *site {
	t.Helper()
	s := initGroup(t, flags...)
	if s != nil {
		s.Start(s.Hosts...)
		s.openAdmin(s.Hosts[0])
	}
	return s
}

// initGroup is like newGroup, but only writes the member files.
func initGroup(t *testing.T, flags ...string) *site {
	t.Helper()
	home := os.Getenv("GAUSSHOME")
	if _, err := os.Stat(filepath.Join(home, "lib", "libdcf.so")); home == "" || err != nil {
		t.Skip("GAUSSHOME does not name an openGauss installation with libdcf.so")
	}
	lab := fixture.NewNetwork(t, 3)
	if lab == nil {
		return nil
	}
	s := &site{Lab: lab}
	s.Build(*program)
	s.Use(fixture.OpenGauss)
	s.Explain = func() string {
		status, _ := s.Gausskit(s.Hosts[0], "status")
		return status
	}
	s.Must(os.MkdirAll(s.Path("secrets"), 0o700))
	s.WriteFile(s.Path("secrets/app-password"), "Of_the_app1\n", 0o600)
	command := fixture.Commands(t, "deploy/init.md", "gausskit init --dcf", "10.77.0.1", "10.77.0.", "/opt/opengauss", home)[0]
	for _, h := range s.Hosts {
		s.Expect(h, 0, "member "+h.Name, slices.Concat(command, flags, []string{"--data-dir", h.Data})...)
	}
	return s
}

// TestRealDCFMemberFile runs the member file of "gausskit init --dcf --tls" with real servers, under a writer.
// The hosts' directories differ, so the file that the leader sends to its followers is wrong for them.
func TestRealDCFMemberFile(t *testing.T) {
	s := newGroup(t, "--tls")
	if s == nil {
		return
	}
	leader, rootCert := s.wholeGroup(), s.Path("cluster-ca.crt")
	s.CreateTables()
	s.app = s.verifyingApp(rootCert, s.Hosts...)
	w := s.StartWriter("the application", s.Table(s.app, "t"), 20*time.Millisecond, 2*time.Second)
	s.AwaitOutput(leader, 0, "hostLostSeconds", "status", "-o", "json")
	s.refusesPlainText(leader)
	s.renewCertificates(rootCert, leader)

	s.Expect(leader, 0, "", "edit-config", "-y", "-p", "work_mem=8MB")
	next := s.Others(leader)[0]
	synced := func() bool { return strings.Contains(s.ReadFile(next.Data+"/postgresql.conf"), leader.Data+".run") }
	if err := testkit.Retry(20*time.Second, s.Pause, testkit.Check(synced)); err != nil {
		t.Errorf("the leader's socket directory is not in the file of %s: %v", next, err)
	}
	s.awaitPending(0)
	s.Expect(leader, 0, "", "switchover", next.Name, "-y")
	w.Verify("a switchover")
	if leader = s.wholeGroup(); leader != next {
		t.Errorf("the leader is %s, want %s", leader, next)
	}

	s.Expect(leader, 0, "", "edit-config", "-y", "-p", "wal_level=logical", "-p", "enable_slot_log=on")
	s.awaitPending(1) // one follower receives such a change first
	authority, err := certificate.NewHostAuthority("next", time.Now())
	s.Must(err)
	s.WriteFile(rootCert, s.ReadFile(rootCert)+string(authority.Cert), 0o600)
	s.AwaitStatus(s.admin, "the request for a restart", alarmSays("tls.ca has changed"))
	s.Expect(leader, 0, "", "edit-config", "-y", "--restart")
	w.Verify("a rolling restart")
	leader = s.wholeGroup()
	s.awaitPending(0)

	s.checkLogicalSlot(leader)
	s.checkAsynchronousRole(leader)
	s.failTestWrites(leader)
	w.Verify("failed test writes")
	leader = s.wholeGroup()

	s.PowerOff(leader)
	w.Verify("without the leader's host")
	s.Boot(leader)
	leader = s.wholeGroup()
	s.sendRow(s.Others(leader)[0], "a confidential row", false)

	s.ChangeTables()
	s.Exec(s.app, "CREATE UNLOGGED TABLE scratch AS SELECT 1 AS n")
	s.stopCluster(s.Hosts...)
	for _, h := range s.Hosts { // only a stopped group can change dcf_ssl
		s.wantShutDown(os.DirFS(h.Data+"/global"), h.Name)
		s.WriteFile(h.File, s.Replace(s.ReadFile(h.File), "dcf_ssl: on", "dcf_ssl: off"), 0o644)
	}
	s.rebootStopped()
	s.startCluster(leader)
	w.Verify("a stop and a start")
	leader = s.wholeGroup()
	s.Expect(leader, 0, "DCF sends the WAL in clear text", "member", "--check")
	s.sendRow(s.Others(leader)[0], "a public row", true)
	w.Stop()
	s.CheckTables()
	if out, _ := s.Gausskit(leader, "sql", "-d", "orders", "TABLE scratch"); !strings.Contains(out, "(0 rows)") {
		t.Errorf("the unlogged table has %q, want it empty, as the plan of the stop says", out)
	}
	s.Expect(leader, 0, "", "verify", "--database", "orders")
}

// TestRealDCFMinority follows the manual's runbook for a lost majority.
func TestRealDCFMinority(t *testing.T) {
	s := newGroup(t)
	if s == nil {
		return
	}
	survivor := s.Others(s.wholeGroup())[0]
	s.CreateTables()
	lost := s.Others(survivor)
	var err error
	s.app, err = gausspgx.ParseConfig(fixture.AppURL("Of_the_app1", 1, s.Hosts...))
	s.Must(err)
	w := s.StartWriter("the application", s.Table(s.app, "t"), 100*time.Millisecond, 2*time.Second)

	// The other follower fails first, so that the survivor has every acknowledged row.
	leader := s.wholeGroup()
	s.PowerOff(fixture.Without(lost, leader)...)
	w.Verify("the loss of a follower")
	s.PowerOff(leader)
	s.AwaitOutput(survivor, 0, "", "store", "recover", "-y") // the lost hosts also ran most of the store
	s.AwaitOutput(survivor, 7, "majority-lost", "status", "--check")
	s.AwaitOutput(survivor, 0, survivor.Name, "run-mode", "minority", "--stopped", lost[0].Name+","+lost[1].Name, "--dry-run")
	s.Expect(survivor, 0, "", "run-mode", "minority", "--stopped", lost[0].Name+","+lost[1].Name, "--reason", "rack 4 is lost", "-y")
	w.Verify("the switch to minority mode")
	s.ChangeTables()

	s.Boot(lost...)
	leader = s.wholeGroup()
	w.Verify("the return to normal mode")
	s.Expect(leader, 0, "", "switchover", s.Others(leader)[0].Name, "-y")
	w.Verify("a switchover to a rebuilt member")
	s.CheckTables()
}

// wholeGroup waits until "gausskit status --check" passes with a leader and two followers, and returns
// the leader.
func (s *site) wholeGroup() *host {
	s.Helper()
	s.primary(nil, 2)
	s.AwaitOutput(s.Hosts[0], 0, "", "status", "--check")
	return s.primary(nil, 2)
}

// awaitPending waits until the given number of members report a pending restart.
func (s *site) awaitPending(members int) {
	s.Helper()
	s.AwaitStatus(s.admin, fmt.Sprint(members, " members with a pending restart"), func(status ha.ClusterStatus) bool {
		return members == len(slices.DeleteFunc(status.Members, func(m ha.MemberReport) bool { return !m.Status.PendingRestart }))
	})
}
