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
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/fixture"
)

// pairConfiguration has settings and variables that are meant for other clients, and must not affect the tools.
const pairConfiguration = `cluster: orders
name: %s
engine: %s
address: %s
dataDir: %s
store: {endpoints: %s}
replication: {password: Between_members1%s}
server:
  parameters: {statement_timeout: 1ms, DateStyle: German, TimeZone: Asia/Shanghai, client_encoding: LATIN1, bytea_output: escape%s}
  env: {TZ: Asia/Tokyo, PGUSER: backup, PGDATABASE: reports}
  %s
setup:
  initOptions: [--locale=C, --encoding=UTF8]
  roles: [{name: app, password: Of_the_app1}]
  databases: [{name: orders, owner: app}]
settings: {durability: {k: 0}, ttl: 10s, heartbeat: 1500ms}
http: {listen: off}
`

// newPair configures two members, and starts the first one.
func newPair(t *testing.T, e fixture.Engine) *site {
	s := emptySite(t)
	ports, err := freeport.Take(2, 1) // openGauss uses the following port for replication
	s.Must(err)
	for _, port := range ports {
		s.AddLocalHost(port)
	}
	s.Build(*program)
	s.Use(e)
	for _, h := range s.Hosts {
		var replication, parameters string
		server := "access: [host orders app 127.0.0.1/32 " + e.PasswordMethod() + "]"
		if s.IsOpenGauss() {
			replication, parameters = ", peers: "+fixture.Peers(s.Others(h)), ", session_timeout: 1s"
			server += "\n  programs: " + s.OpenGauss()
		}
		s.Configure(h, fmt.Sprintf(pairConfiguration, h, e, h.Address(), h.Data, s.store.Endpoints()[0], replication, parameters, server))
	}
	s.app, err = gausspgx.ParseConfig(fixture.AppURL("Of_the_app1", 5, s.Hosts...))
	s.Must(err)
	s.app.RuntimeParams["statement_timeout"], s.app.RuntimeParams["client_encoding"] = "0", "UTF8"
	s.openAdmin(s.Hosts[0])
	s.Start(s.Hosts[0])
	s.Exec(s.app, "CREATE TABLE t (n int PRIMARY KEY)")
	s.CreateTables()
	return s
}

// leaveUnreadable creates a file in a data directory that the server cannot read, and returns its path.
func (s *site) leaveUnreadable(h *host, name string) string {
	path := filepath.Join(h.Data, name)
	s.WriteFile(path, "notes", 0)
	return path
}

// copies returns how many full copies a member has begun.
func (s *site) copies(h *host) int { return strings.Count(s.ReadFile(h.Log), "copying the data") }

func (s *site) wantCopies(h *host, want int) {
	s.Helper()
	if got := s.copies(h); got != want {
		s.Errorf("%s has begun %d full copies, want %d", h, got, want)
	}
}

func (s *site) awaitProblem(h *host, text string) {
	s.Helper()
	s.AwaitStatus(s.admin, fmt.Sprintf("%s to report %q", h, text), func(status ha.ClusterStatus) bool {
		return slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool { return m.Name == h.ID() && strings.Contains(m.Status.Problem, text) })
	})
}

// TestCopiesWaitForTheirObstacles checks that a copy or a rewind that cannot succeed is reported, and destroys nothing.
func TestCopiesWaitForTheirObstacles(t *testing.T) {
	fixture.EachEngine(t, newPair, func(s *site) {
		first, second := s.Hosts[0], s.Hosts[1]
		s.mountSmallDisk(second)
		s.copyWithUnreadableFile(first, second)
		s.copyWithoutSpace(second)
		s.reinitWithUnreadableFile(first, second)
		s.rewindWithUnreadableFile(first, second)
	})
}

func (s *site) mountSmallDisk(h *host) {
	if err := syscall.Mount("none", h.Dir, "tmpfs", 0, "size=12m,mode=755"); err != nil {
		longtest.Missing(s, "cannot mount here: %v", err)
	}
	s.Cleanup(func() {
		s.Stop(syscall.SIGTERM, h)
		s.Must(syscall.Unmount(h.Dir, syscall.MNT_DETACH))
	})
	if s.IsOpenGauss() {
		s.FormatVolumes(h)
	}
}

func (s *site) copyWithUnreadableFile(first, second *host) {
	s.leaveUnreadable(first, "pgsql_tmp.notes") // not copied
	file := s.leaveUnreadable(first, "notes")
	s.awaitAlarm(readiness.CopyBlocked, true)
	s.Start(second)
	s.awaitProblem(second, file)
	s.wantCopies(second, 0)
	s.Must(os.Remove(file))
}

func (s *site) copyWithoutSpace(h *host) {
	s.awaitProblem(h, "cannot replace the data: the copy has failed, and is repeated at")
	s.awaitProblem(h, "No space left on device")
	s.Must(syscall.Mount("none", h.Dir, "tmpfs", syscall.MS_REMOUNT, "size=4g"))
	s.primary(nil, 1)
	s.awaitAlarm(readiness.CopyBlocked, false)
}

// reinitWithUnreadableFile requests a reinit before any rehearsal has found the file.
func (s *site) reinitWithUnreadableFile(first, second *host) {
	copies := s.copies(second)
	order := ha.Order{Kind: ha.OrderReinit, Member: second.ID(), Force: true}
	plan, err := s.admin.Plan(s.Context(), order)
	s.Must(err)
	file := s.leaveUnreadable(first, "global/notes")
	if _, err := s.admin.Apply(s.Context(), plan); err == nil || !strings.Contains(err.Error(), file) {
		s.Fatalf("the reinit returned %v, want an error about %s", err, file)
	}
	s.awaitAlarm(readiness.CopyBlocked, true)
	s.primary(nil, 1)
	if plan, err = s.admin.Plan(s.Context(), order); !strings.Contains(plan.Refused, file) {
		s.Errorf("the plan of a reinit has the refusal %q (%v), want one about %s", plan.Refused, err, file)
	}
	s.wantCopies(second, copies)
	s.Must(os.Remove(file))
	s.awaitAlarm(readiness.CopyBlocked, false)
}

func (s *site) rewindWithUnreadableFile(first, second *host) {
	s.CheckTables()
	s.Stop(syscall.SIGTERM, second)
	s.Exec(s.app, "INSERT INTO t VALUES (1)")
	s.crash(first)
	file := s.leaveUnreadable(second, "notes")
	s.Start(second)
	s.Await("a new primary", func() error {
		if s.status().Primary == second.ID() {
			return nil
		}
		plan, err := s.admin.Plan(s.Context(), ha.Order{Kind: ha.OrderFailover, To: second.ID(), Force: true})
		if err == nil {
			_, err = s.admin.Apply(s.Context(), plan) // refused until the old lease expires
		}
		return err
	})
	s.Exec(s.app, "INSERT INTO t VALUES (2)")
	s.ChangeTables()
	s.Start(first)
	s.awaitProblem(first, file)
	s.Must(os.Remove(file))
	s.primary(first, 1)
	s.wantCopies(first, 0)
	s.hasRows(1)
}
