// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/etcdtest"
	"github.com/gausskit/gausskit/test/fixture"
)

// limit is a timeout that is long enough for a busy machine.
const limit = 4 * time.Minute

// site is a cluster of three members on this machine, each running as a separate process.
type site struct {
	*testing.T
	ctx     context.Context
	dir     string
	program string
	store   *etcdtest.Server
	admin   *ha.Admin
	members map[ha.MemberID]*process
}

type process struct {
	file    string // configuration file
	address string
	data    string
	env     []string // additional environment variables
	cmd     *exec.Cmd
	said    bytes.Buffer
}

const configuration = `cluster: orders
name: %s
address: 127.0.0.1:%d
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

func newSite(t *testing.T, settings string) *site {
	t.Helper()
	longtest.Skip(t, "starts real servers")
	fixture.Postgres(t)
	s := emptySite(t)
	dir, store := s.dir, s.store
	s.program = fixture.Gausskit(t, dir)
	password := filepath.Join(dir, "password")
	must(t, os.WriteFile(password, []byte("between members\n"), 0o600))
	ports, err := freeport.Take(6)
	must(t, err)
	for i := range 3 {
		name := fmt.Sprintf("m%d", i+1)
		p := &process{file: filepath.Join(dir, name+".yaml"), address: fmt.Sprintf("127.0.0.1:%d", ports[i]), data: filepath.Join(dir, name)}
		text := fmt.Sprintf(configuration, name, ports[i], p.data, store.Endpoints()[0], password, settings, filepath.Join(dir, name+".roles"), ports[i+3])
		must(t, os.WriteFile(p.file, []byte(text), 0o600))
		s.members[ha.MemberID(name)] = p
	}
	s.openAdmin()
	for name := range s.members {
		s.start(name)
	}
	t.Cleanup(func() {
		for name, p := range s.members {
			if p.cmd == nil && t.Failed() {
				t.Logf("%s, which had ended:\n%s", name, p.said.String())
			}
			s.end(name, syscall.SIGTERM)
		}
	})
	return s
}

// emptySite starts the store of a site without members. Its members run as this test program.
func emptySite(t *testing.T) *site {
	t.Helper()
	dir := fixture.Dir(t)
	store, err := etcdtest.Start(t.Context(), dir)
	must(t, err)
	t.Cleanup(store.Stop)
	return &site{T: t, ctx: t.Context(), dir: dir, program: os.Args[0], store: store, members: map[ha.MemberID]*process{}}
}

// openAdmin connects to the store that the file of m1 names, and returns that file's configuration.
func (s *site) openAdmin() member.Config {
	s.Helper()
	cfg, err := member.Load(s.members["m1"].file)
	must(s, err)
	store, err := member.OpenStore(&cfg, nil)
	must(s, err)
	s.Cleanup(func() { must(s, store.Close()) })
	s.admin = ha.NewAdmin(store, "orders", "test")
	return cfg
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s *site) start(name ha.MemberID) {
	s.Helper()
	p := s.members[name]
	p.cmd = exec.Command(s.program, "member", "-c", p.file)
	p.cmd.Env = append(append(os.Environ(), "APP_PASSWORD=of the app", "GAUSSKIT_DISK_ALARMS=off"), p.env...)
	p.cmd.Stderr = &p.said
	must(s, p.cmd.Start())
}

// end sends a signal to a member's process and waits for it to exit successfully.
func (s *site) end(name ha.MemberID, how syscall.Signal) {
	s.Helper()
	p := s.members[name]
	if p.cmd == nil {
		return
	}
	err := errors.Join(p.cmd.Process.Signal(how), p.cmd.Wait())
	p.cmd = nil
	if err != nil || s.Failed() {
		s.Errorf("member %s exited with error %v; its output:\n%s", name, err, p.said.String())
	}
}

func (s *site) eventually(what string, done func() bool) {
	s.Helper()
	for until := time.Now().Add(limit); !done(); <-time.After(100 * time.Millisecond) {
		if time.Now().After(until) {
			s.Fatalf("timed out waiting for: %s", what)
		}
	}
}

// primary waits until a member other than the given one is primary and has streaming standbys.
func (s *site) primary(not ha.MemberID, standbys int) (name ha.MemberID) {
	s.Helper()
	s.eventually("a primary other than "+string(not), func() bool {
		status, err := s.admin.Status(s.ctx)
		if err != nil || status.Primary == "" || status.Primary == not {
			return false
		}
		streams := 0
		for _, m := range status.Members {
			if m.Alive && m.Status.Streaming {
				streams++
			}
		}
		name = status.Primary
		return streams >= standbys
	})
	return name
}

// connect opens an application session on the primary.
func (s *site) connect() (*pgx.Conn, error) {
	var hosts, ports []string
	for _, p := range s.members {
		host, port, _ := strings.Cut(p.address, ":")
		hosts, ports = append(hosts, host), append(ports, port)
	}
	return pgx.Connect(s.ctx, fmt.Sprintf("host=%s port=%s user=app password='of the app' dbname=orders sslmode=disable connect_timeout=5 target_session_attrs=read-write",
		strings.Join(hosts, ","), strings.Join(ports, ",")))
}

func (s *site) write(row int) {
	s.Helper()
	s.eventually("row "+strconv.Itoa(row), func() bool {
		conn, err := s.connect()
		if err != nil {
			return false
		}
		defer conn.Close(s.ctx)
		_, err = conn.Exec(s.ctx, "INSERT INTO t VALUES ($1) ON CONFLICT DO NOTHING", row)
		return err == nil
	})
}

func (s *site) serverPID(name ha.MemberID) int {
	s.Helper()
	text, err := os.ReadFile(filepath.Join(s.members[name].data, "postmaster.pid"))
	must(s, err)
	line, _, _ := strings.Cut(string(text), "\n")
	pid, err := strconv.Atoi(line)
	must(s, err)
	return pid
}

// TestOperatorWorkflow follows a typical operator workflow: start three members, lose a server,
// switch over, change a parameter, replace the manager, and remove a machine.
func TestOperatorWorkflow(t *testing.T) {
	s := newSite(t, "durability: {k: 1, quorum: true}")
	first := s.primary("", 2)
	s.eventually("the table", func() bool {
		conn, err := s.connect()
		if err != nil {
			return false
		}
		defer conn.Close(s.ctx)
		_, err = conn.Exec(s.ctx, "CREATE TABLE IF NOT EXISTS t (row int PRIMARY KEY)")
		return err == nil
	})
	s.write(1)

	must(t, syscall.Kill(s.serverPID(first), syscall.SIGKILL))
	s.write(2)

	before := s.primary("", 2)
	s.eventually("a switchover", func() bool {
		_, err := s.admin.Switchover(s.ctx, "")
		return err == nil // rejected until a standby has caught up
	})
	second := s.primary(before, 2)
	s.write(3)

	t.Run("reload", func(t *testing.T) { s.reload(t, second) })
	t.Run("upgrade", func(t *testing.T) { s.upgrade(t, second) })

	s.end(second, syscall.SIGTERM)
	if _, err := os.Stat(filepath.Join(s.members[second].data, "postmaster.pid")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the server of a member that has ended: %v", err)
	}
	s.primary(second, 1)
	s.write(4)
	conn, err := s.connect()
	must(t, err)
	defer conn.Close(s.ctx)
	var rows int
	must(t, conn.QueryRow(s.ctx, "SELECT count(*) FROM t").Scan(&rows))
	if rows != 4 {
		t.Errorf("%d rows, want 4", rows)
	}
	told, err := os.ReadFile(filepath.Join(s.dir, string(second)+".roles"))
	must(t, err)
	if text := string(told); !strings.Contains(text, "standby\nprimary\n") || !strings.HasSuffix(text, "stopped\n") {
		t.Errorf("hooks.changed of %s received %q, want standby, then primary, and finally stopped", second, told)
	}
}

// TestUpgradeUnderALease verifies that, in lease mode, the guard process supervises the server
// while the manager is being replaced. The guard runs from the same executable as the manager.
func TestUpgradeUnderALease(t *testing.T) {
	s := newSite(t, "ttl: 5m, heartbeat: 2s, storeLimit: 1s")
	s.upgrade(t, s.primary("", 2))
}

// manager returns an identifier for the member's current manager process, or "" if that manager has
// not reported its server as primary.
func (s *site) manager(name ha.MemberID) string {
	status, err := s.admin.Status(s.ctx)
	if err != nil {
		return ""
	}
	for _, m := range status.Members {
		if m.Name == name && m.Alive && m.Status.State == ha.StatePrimary {
			return m.Status.Instance
		}
	}
	return ""
}

// reload changes a parameter while a session stays open.
func (s *site) reload(t *testing.T, name ha.MemberID) {
	conn, err := s.connect()
	must(t, err)
	defer conn.Close(s.ctx)
	p := s.members[name]
	text, err := os.ReadFile(p.file)
	must(t, err)
	change := func(text string) {
		must(t, os.WriteFile(p.file, []byte(text), 0o600))
		must(t, p.cmd.Process.Signal(syscall.SIGHUP))
	}
	change(strings.Replace(string(text), "work_mem: 5MB", "work_mem: 6MB", 1))
	s.eventually("the new work_mem", func() bool {
		var is string
		must(t, conn.QueryRow(s.ctx, "SHOW work_mem").Scan(&is))
		return is == "6MB"
	})
}

// upgrade replaces the primary's manager while a session stays open.
func (s *site) upgrade(t *testing.T, name ha.MemberID) {
	conn, err := s.connect()
	must(t, err)
	defer conn.Close(s.ctx)
	pid, manager := s.serverPID(name), s.manager(name)
	s.end(name, syscall.SIGUSR1)
	_, err = conn.Exec(s.ctx, "CREATE TABLE between_managers ()")
	must(t, err)
	s.start(name)
	s.eventually("the new manager", func() bool {
		now := s.manager(name)
		return now != "" && now != manager
	})
	if now := s.primary("", 2); now != name || s.serverPID(name) != pid {
		t.Errorf("%s is primary, want %s; its server is process %d, and was %d", now, name, s.serverPID(name), pid)
	}
	_, err = conn.Exec(s.ctx, "DROP TABLE between_managers")
	must(t, err)
}
