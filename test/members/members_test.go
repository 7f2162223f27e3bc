// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/test/etcdtest"
	"github.com/gausskit/gausskit/test/fixture"
)

type host = fixture.Host

// site is a cluster whose members run as separate processes on the loopback address.
type site struct {
	*fixture.Lab
	store *etcdtest.Server
	admin *ha.Admin
	app   *pgx.ConnConfig // of the role app, on whichever member accepts writes
}

// quorumMode has timeouts that outlast a stall of a busy machine.
const quorumMode = "durability: {k: 1, quorum: true}, ttl: 10s, heartbeat: 1500ms, suspectAfter: 4s"

const configuration = `cluster: orders
name: %s
address: %s
dataDir: %s
store: {endpoints: %s}
replication: {password: {file: %s}}
server:
  parameters: {shared_buffers: 16MB, max_connections: 30, work_mem: 5MB}
  access: [host orders app 127.0.0.1/32 scram-sha-256]
setup:
  roles: [{name: app, password: {env: APP_PASSWORD}}]
  databases: [{name: orders, owner: app, extensions: [plpgsql]}]
settings: {%s}
hooks: {changed: {run: [/bin/sh, -c, 'echo "$GAUSSKIT_ROLE" >> %s']}}
http: {listen: 127.0.0.1:%d}
`

// newSite starts three PostgreSQL members.
func newSite(t *testing.T, settings string) *site {
	t.Helper()
	fixture.Postgres(t)
	return newSiteOn(t, fixture.PostgreSQL, settings)
}

// siteWith returns the constructor for [fixture.EachEngine] of three members, which on openGauss have the untidy tables.
func siteWith(settings string) func(*testing.T, fixture.Engine) *site {
	return func(t *testing.T, e fixture.Engine) *site {
		s := newSiteOn(t, e, settings)
		s.primary(nil, 2)
		s.CreateTables()
		return s
	}
}

func newSiteOn(t *testing.T, e fixture.Engine, settings string) *site {
	t.Helper()
	s := emptySite(t)
	s.Build(*program)
	password := fixture.ForEngine(e, "of the app", "Of_the_app1") // openGauss allows no spaces
	t.Setenv("APP_PASSWORD", password)
	s.WriteFile(s.Path("password"), fixture.ForEngine(e, "between members\n", "Between_members1\n"), 0o600)
	ports, err := freeport.Take(6, 1) // openGauss uses the following port for replication
	s.Must(err)
	for _, port := range ports[:3] {
		s.AddLocalHost(port)
	}
	s.Use(e)
	for i, h := range s.Hosts {
		text := fmt.Sprintf(configuration, h, h.Address(), h.Data, s.store.Endpoints()[0], s.Path("password"), settings, h.Dir+".roles", ports[i+3])
		if s.IsOpenGauss() {
			text = s.Replace(text, "replication: {", "engine: opengauss\nreplication: {peers: "+fixture.Peers(s.Others(h))+", ",
				"server:\n", "server:\n  programs: "+s.OpenGauss()+"\n", "scram-sha-256", e.PasswordMethod(),
				"shared_buffers: 16MB, max_connections: 30", "shared_buffers: 64MB, cstore_buffers: 16MB",
				"setup:\n", "setup:\n  initOptions: [--locale=C, -E, UTF8]\n")
		}
		s.Configure(h, text)
	}
	s.app, err = fixture.ForEngine(e, pgx.ParseConfig, gausspgx.ParseConfig)(fixture.AppURL(password, 5, s.Hosts...))
	s.Must(err)
	s.openAdmin(s.Hosts[0])
	s.Start(s.Hosts...)
	return s
}

// emptySite starts the store of a site without members. Its members run as this test program.
func emptySite(t *testing.T) *site {
	t.Helper()
	s := &site{Lab: fixture.NewLab(t)}
	s.Program, s.store = os.Args[0], s.StartEtcd("etcd", "")
	t.Cleanup(s.stopInTurn)
	return s
}

// stopInTurn stops the managers and their servers, one member after the other.
func (s *site) stopInTurn() {
	for _, h := range s.Hosts {
		s.Stop(syscall.SIGTERM, h)
	}
}

// openStore connects to the store that a member's file names, and returns that file's configuration.
func (s *site) openStore(h *host) (dcs.Store, member.Config) {
	s.Helper()
	cfg, err := member.Load(h.File)
	s.Must(err)
	store, err := member.OpenStore(&cfg, nil)
	s.Must(err)
	s.Cleanup(func() { s.Must(store.Close()) })
	return store, cfg
}

func (s *site) openAdmin(h *host) member.Config {
	s.Helper()
	store, cfg := s.openStore(h)
	s.admin = ha.NewAdmin(store, cfg.Cluster, "test")
	return cfg
}

// host returns the host of a member, or nil.
func (s *site) host(name ha.MemberID) *host {
	if i := slices.IndexFunc(s.Hosts, func(h *host) bool { return h.ID() == name }); i >= 0 {
		return s.Hosts[i]
	}
	return nil
}

func (s *site) status() ha.ClusterStatus {
	s.Helper()
	return s.AwaitStatus(s.admin, "a status", func(ha.ClusterStatus) bool { return true })
}

// primary waits until a member is primary and has streaming standbys. The first argument names a
// member that must not be that primary, and may be nil.
func (s *site) primary(not *host, standbys int) *host {
	s.Helper()
	return s.host(s.AwaitStatus(s.admin, fmt.Sprint("a primary other than ", not), func(status ha.ClusterStatus) bool {
		streams := 0
		for _, m := range status.Members {
			if m.Alive && m.Status.Streaming {
				streams++
			}
		}
		return status.Primary != "" && s.host(status.Primary) != not && streams >= standbys
	}).Primary)
}

// switchOver moves the primary to any standby, and returns the new primary.
func (s *site) switchOver() *host {
	s.Helper()
	before := s.primary(nil, len(s.Hosts)-1)
	s.Await("a switchover", func() error {
		_, err := s.admin.Switchover(s.Context(), "")
		return err // rejected until a standby has caught up
	})
	return s.primary(before, len(s.Hosts)-1)
}

// awaitAlarm waits until an alarm is raised, or has ended.
func (s *site) awaitAlarm(code ha.AlarmCode, raised bool) {
	s.Helper()
	s.AwaitStatus(s.admin, fmt.Sprintf("the alarm %s to be %v", code, raised), func(status ha.ClusterStatus) bool {
		return raised == hasAlarm(status, code)
	})
}

func hasAlarm(status ha.ClusterStatus, code ha.AlarmCode) bool {
	return slices.ContainsFunc(status.ActiveAlarms(), func(a ha.Alarm) bool { return a.Code == code })
}

// alarmSays returns the condition that an alarm contains a text.
func alarmSays(text string) func(ha.ClusterStatus) bool {
	return func(status ha.ClusterStatus) bool { return strings.Contains(strings.Join(status.Alarms(), "\n"), text) }
}

// connect opens an application session on the primary, until the end of the test.
func (s *site) connect() *pgx.Conn {
	s.Helper()
	conn, err := pgx.ConnectConfig(s.Context(), s.app)
	s.Must(err)
	s.Cleanup(func() { _ = conn.Close(context.Background()) }) // the server may be gone
	return conn
}

// write repeats the insertion of a row into the table t until it succeeds.
func (s *site) write(row int) {
	s.Helper()
	s.Exec(s.app, "INSERT INTO t VALUES ($1) "+fixture.ForEngine(s.Engine, "ON CONFLICT DO NOTHING", "ON DUPLICATE KEY UPDATE NOTHING"), row)
}

func (s *site) hasRows(want int) {
	s.Helper()
	var rows int
	if s.Must(s.connect().QueryRow(s.Context(), "SELECT count(*) FROM t").Scan(&rows)); rows != want {
		s.Errorf("the table has %d rows, want %d", rows, want)
	}
}

// TestOperatorWorkflow follows a typical operator workflow: start three members, lose a server,
// switch over, change a parameter, replace the manager, and remove a machine.
func TestOperatorWorkflow(t *testing.T) {
	fixture.EachEngine(t, siteWith(quorumMode), func(s *site) {
		first := s.primary(nil, 2)
		s.Table(s.app, "t")
		s.write(1)

		s.SignalServer(syscall.SIGKILL, first)
		s.write(2)

		second := s.switchOver()
		s.write(3)

		s.reload(second)
		s.upgrade(second)

		s.Stop(syscall.SIGTERM, second)
		if _, err := os.Stat(filepath.Join(second.Data, "postmaster.pid")); !errors.Is(err, os.ErrNotExist) {
			s.Errorf("postmaster.pid of a stopped member: got %v, want no such file", err)
		}
		s.primary(second, 1)
		s.write(4)
		s.hasRows(4)
		if text := s.ReadFile(second.Dir + ".roles"); !strings.Contains(text, "standby\nprimary\n") || !strings.HasSuffix(text, "stopped\n") {
			s.Errorf("hooks.changed of %s received %q, want standby, then primary, and finally stopped", second, text)
		}
	})
}

// TestUpgradeUnderALease verifies that, in lease mode, the guard process supervises the server
// while the manager is being replaced. The guard runs from the same executable as the manager.
func TestUpgradeUnderALease(t *testing.T) {
	fixture.EachEngine(t, siteWith("ttl: 5m, heartbeat: 2s, storeLimit: 1s"), func(s *site) {
		s.upgrade(s.primary(nil, 2))
	})
}

// TestRestartsWithoutTheStore replaces managers that have never reached the store. Their servers must keep running.
func TestRestartsWithoutTheStore(t *testing.T) {
	fixture.EachEngine(t, siteWith(quorumMode), func(s *site) {
		primary := s.addRows()
		s.AwaitStatus(s.admin, "quorum mode", func(status ha.ClusterStatus) bool { return status.Reign.Quorum })
		s.store.Stop()
		for _, h := range []*host{s.Others(primary)[0], primary} {
			pid := s.ServerPID(h)
			for range 2 {
				s.Stop(syscall.SIGUSR1, h)
				logged := len(s.ReadFile(h.Log))
				s.Start(h)
				s.Until("the new manager's warning", func() bool { return strings.Contains(s.ReadFile(h.Log)[logged:], "the store is unavailable") })
			}
			if now, err := h.ReadPID(); now != pid {
				s.Fatalf("the server of %s is process %d, %v; want %d", h, now, err, pid)
			}
		}
		s.write(4)
		s.Must(s.store.Restart(s.Context()))
		s.switchOver()
		s.hasRows(4)
	})
}

// TestRestartWithAnotherDataDirectory verifies that no server is left behind where the next manager does not look.
func TestRestartWithAnotherDataDirectory(t *testing.T) {
	fixture.EachEngine(t, siteWith(quorumMode), func(s *site) {
		primary := s.addRows()
		s.Configure(primary, strings.Replace(s.ReadFile(primary.File), primary.Data, primary.Data+"2", 1))
		s.Stop(syscall.SIGUSR1, primary)
		if pid, err := primary.ReadPID(); err == nil {
			s.Errorf("the server in the former data directory still runs as process %d, want it stopped", pid)
		}
		s.write(4) // waits until the successor is writable
		s.hasRows(4)
	})
}

// manager returns an identifier for the member's current manager process, or "" if that manager has
// not reported its server as primary.
func (s *site) manager(h *host) string {
	status, err := s.admin.Status(s.Context())
	if err != nil {
		return ""
	}
	for _, m := range status.Members {
		if m.Name == h.ID() && m.Alive && m.Status.State == ha.StatePrimary {
			return m.Status.Instance
		}
	}
	return ""
}

// reload changes a parameter while a session stays open.
func (s *site) reload(h *host) {
	conn := s.connect()
	s.Configure(h, strings.Replace(s.ReadFile(h.File), "work_mem: 5MB", "work_mem: 6MB", 1))
	s.Signal(syscall.SIGHUP, h)
	s.Until("the new work_mem", func() bool {
		var is string
		s.Must(conn.QueryRow(s.Context(), "SHOW work_mem").Scan(&is))
		return is == "6MB"
	})
}

// upgrade replaces the primary's manager while a session stays open.
func (s *site) upgrade(h *host) {
	conn := s.connect()
	pid, manager := s.ServerPID(h), s.manager(h)
	s.Stop(syscall.SIGUSR1, h)
	_, err := conn.Exec(s.Context(), "CREATE TABLE between_managers (n int)")
	s.Must(err)
	s.Start(h)
	s.Until("the new manager", func() bool {
		now := s.manager(h)
		return now != "" && now != manager
	})
	if now := s.primary(nil, 2); now != h || s.ServerPID(h) != pid {
		s.Errorf("%s is primary, want %s; its server is process %d, and was %d", now, h, s.ServerPID(h), pid)
	}
	_, err = conn.Exec(s.Context(), "DROP TABLE between_managers")
	s.Must(err)
}
