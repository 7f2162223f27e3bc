// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

// Package pgtest builds PostgreSQL clusters as a DBA would, with initdb, pg_basebackup and pg_ctl.
// No gausskit member manages them. All servers listen on loopback and stop when the test ends.
package pgtest

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/reuse"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
)

// The superuser of every cluster. Logins over TCP use SCRAM.
const (
	User     = "postgres"
	Password = `s3cret 'pass\`
)

// Cluster is a primary and the standbys that were copied from it.
type Cluster struct {
	Primary *Server   // the first primary, named "p"
	Servers []*Server // in order of creation
	BinDir  string

	t    testing.TB
	dir  string
	user *command.User
}

// Server is one PostgreSQL server.
type Server struct {
	Name    string // its cluster_name, and the name of its slot
	Address string
	Port    uint16
	DataDir string
	// BinDir and Options, if set, apply from the next call of Start.
	BinDir  string
	Options string // the server's command-line options, in shell syntax

	c *Cluster
}

// New starts a primary. The settings are appended to postgresql.conf and are inherited by standbys.
// New looks for PostgreSQL in $GAUSSKIT_POSTGRESQL_BIN, on PATH and in Debian's installation
// directory, and skips the test if it is not found.
func New(t testing.TB, settings ...string) *Cluster {
	t.Helper()
	c := &Cluster{t: t, BinDir: binDir(t)}
	var err error
	c.dir, err = os.MkdirTemp("", dirPattern())
	testkit.Must(c.t, err)
	t.Cleanup(c.remove)
	passwordFile := filepath.Join(c.dir, "password")
	testkit.Must(c.t, os.WriteFile(passwordFile, []byte(Password), 0o644))
	if os.Getuid() == 0 {
		account, err := user.Lookup("postgres")
		if err != nil {
			account, err = user.Lookup("nobody")
		}
		testkit.Must(c.t, err)
		c.user, err = command.AsUser(account)
		testkit.Must(c.t, err)
		testkit.Must(c.t, os.Chown(c.dir, int(c.user.UID), int(c.user.GID)))
	}
	c.Primary = c.add("p")
	c.initdb(passwordFile)
	c.Primary.Configure("listen_addresses = '127.0.0.1'", "unix_socket_directories = ''", "fsync = off", "shared_buffers = 8MB",
		"max_connections = 40", "wal_keep_size = 32MB", "wal_retrieve_retry_interval = 200ms")
	c.Primary.launch(settings)
	return c
}

// dirPattern matches the directories of this process's clusters.
func dirPattern() string { return fmt.Sprintf("pg%d-*", os.Getpid()) }

// initdb creates the primary's data directory. Copies of a template have the same system identifier,
// so it uses the template only while this process has no other cluster.
func (c *Cluster) initdb(passwordFile string) {
	c.t.Helper()
	create := func() error {
		c.Run("initdb", "-D", c.Primary.DataDir, "-U", User, "-A", "scram-sha-256", "--pwfile", passwordFile, "-N", "-k", "--wal-segsize=1", "--no-locale")
		return nil
	}
	if clusters, err := filepath.Glob(filepath.Join(os.TempDir(), dirPattern())); err != nil || len(clusters) != 1 {
		testkit.Must(c.t, create())
		return
	}
	testkit.Must(c.t, reuse.Create(c.t.Context(), "initdb in "+c.BinDir, c.Primary.DataDir, create))
}

func binDir(t testing.TB) string {
	if dir := os.Getenv("GAUSSKIT_POSTGRESQL_BIN"); dir != "" {
		return dir
	}
	path, err := exec.LookPath("initdb")
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil {
		installed, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb") // the pattern is valid
		if len(installed) == 0 {
			longtest.Missing(t, "PostgreSQL is not installed")
		}
		path = slices.Max(installed)
	}
	return filepath.Dir(path)
}

func (c *Cluster) add(name string) *Server {
	ports, err := freeport.Take(1)
	testkit.Must(c.t, err)
	s := &Server{Name: name, Address: net.JoinHostPort("127.0.0.1", strconv.Itoa(ports[0])), Port: uint16(ports[0]), DataDir: filepath.Join(c.dir, name), c: c}
	c.Servers = append(c.Servers, s)
	return s
}

func (c *Cluster) remove() {
	for _, s := range c.Servers {
		s.Thaw()
		if s.pid() != 0 {
			if result, err := c.run(context.Background(), "pg_ctl", "stop", "-D", s.DataDir, "-m", "immediate"); err != nil {
				c.t.Errorf("cannot stop %s: %v\n%s", s.Name, err, result)
			}
		}
		if log := s.log(); c.t.Failed() {
			c.t.Logf("log of %s (%s):\n%s", s.Name, s.Address, log[max(len(log)-2000, 0):])
		}
	}
	if err := os.RemoveAll(c.dir); err != nil {
		c.t.Error(err)
	}
}

// Standby clones the parent server and starts the clone as a standby, which streams from the parent
// through a replication slot.
func (c *Cluster) Standby(name string, parent *Server, settings ...string) *Server {
	c.t.Helper()
	return c.StandbyWith(name, parent, nil, settings...)
}

// StandbyWith is like Standby, but passes further options to pg_basebackup. The standby's copy of a
// tablespace that [Server.Tablespace] has created is next to its own data directory.
func (c *Cluster) StandbyWith(name string, parent *Server, options []string, settings ...string) *Server {
	c.t.Helper()
	s := c.add(name)
	args := []string{"-D", s.DataDir, "-h", "127.0.0.1", "-p", strconv.Itoa(int(parent.Port)), "-U", User, "-R", "-C", "-S", name, "-c", "fast", "-N"}
	if _, err := os.Stat(parent.TablespaceDir()); err == nil {
		escape := strings.NewReplacer("=", `\=`).Replace
		args = append(args, "-T", escape(parent.TablespaceDir())+"="+escape(s.TablespaceDir()))
	}
	c.Run("pg_basebackup", append(args, options...)...)
	s.launch(settings)
	s.Await("SELECT status FROM pg_stat_wal_receiver", "streaming")
	return s
}

// Mkdir creates a directory that belongs to the servers' user.
func (c *Cluster) Mkdir(path string) {
	c.t.Helper()
	testkit.Must(c.t, os.Mkdir(path, 0o700))
	c.Chown(path)
}

// Chown gives a file to the servers' user.
func (c *Cluster) Chown(path string) {
	c.t.Helper()
	if c.user != nil {
		testkit.Must(c.t, os.Chown(path, int(c.user.UID), int(c.user.GID)))
	}
}

// TablespaceDir returns the location of the server's tablespace. Its name needs quoting.
func (s *Server) TablespaceDir() string { return s.DataDir + " table=space*" }

// Tablespace creates the tablespace "space". Call it before creating standbys.
func (s *Server) Tablespace() {
	s.c.t.Helper()
	s.c.Mkdir(s.TablespaceDir())
	s.SQL("CREATE TABLESPACE space LOCATION $dir$" + s.TablespaceDir() + "$dir$")
}

// Server returns the server with the given address or name.
func (c *Cluster) Server(key string) *Server {
	c.t.Helper()
	for _, s := range c.Servers {
		if s.Address == key || s.Name == key {
			return s
		}
	}
	c.t.Fatalf("no server %q", key)
	return nil
}

// Ports returns the ports of all servers, for [topology.Collector].Ports.
func (c *Cluster) Ports() []uint16 {
	var ports []uint16
	for _, s := range c.Servers {
		ports = append(ports, s.Port)
	}
	return ports
}

// Credentials returns the superuser's login.
func (c *Cluster) Credentials() topology.Credentials {
	return topology.Credentials{User: User, Password: Password}
}

// Hosts returns a [topology.Hosts] that runs commands locally as the operating system user that
// owns the servers.
func (c *Cluster) Hosts() topology.Hosts {
	return topology.Hosts{Executor: As{User: c.user}, BinDir: c.BinDir}
}

// Run runs one of PostgreSQL's programs, and fails the test if it fails.
func (c *Cluster) Run(program string, args ...string) {
	c.t.Helper()
	if output, err := c.run(c.t.Context(), program, args...); err != nil {
		c.t.Fatalf("%s failed: %v\n%s", plan.Quote(append([]string{program}, args...)...), err, output)
	}
}

func (c *Cluster) run(ctx context.Context, program string, args ...string) ([]byte, error) {
	env := []string{"PGPASSWORD=" + Password, "PATH=/usr/bin:/bin"}
	out, err := command.Cmd{Path: filepath.Join(c.BinDir, program), Args: args, Env: env, User: c.user}.Run(ctx)
	return append(out.Stdout, out.Stderr...), err
}

func (s *Server) launch(settings []string) {
	s.c.t.Helper()
	s.Configure(append([]string{fmt.Sprintf("port = %d", s.Port), "cluster_name = '" + s.Name + "'"}, settings...)...)
	s.Start()
}

// Configure appends lines to postgresql.conf. They take effect at the next start or reload.
func (s *Server) Configure(lines ...string) {
	s.c.t.Helper()
	path := filepath.Join(s.DataDir, "postgresql.conf")
	text, err := os.ReadFile(path)
	testkit.Must(s.c.t, err)
	testkit.Must(s.c.t, os.WriteFile(path, append(text, strings.Join(lines, "\n")+"\n"...), 0o600))
}

// Start starts the server in the role that its data directory specifies, and waits until it accepts
// connections.
func (s *Server) Start() {
	s.c.t.Helper()
	s.c.Run("pg_ctl", "start", "-D", s.DataDir, "-l", s.DataDir+".log", "-t", "120",
		"-o", s.Options, "-p", filepath.Join(cmp.Or(s.BinDir, s.c.BinDir), "postgres"))
}

// Stop shuts the server down cleanly.
func (s *Server) Stop() {
	s.c.t.Helper()
	s.c.Run("pg_ctl", "stop", "-D", s.DataDir, "-m", "fast", "-t", "120")
}

func (s *Server) log() string {
	first, _ := os.ReadFile(s.DataDir + ".log") // either file may be missing
	later, _ := os.ReadFile(filepath.Join(s.DataDir, "gausskit-start.log"))
	return string(first) + string(later)
}

// pid returns the postmaster's process ID, or 0 if it is not running.
func (s *Server) pid() int {
	text, _ := os.ReadFile(filepath.Join(s.DataDir, "postmaster.pid")) // missing after a clean stop
	line, _, _ := strings.Cut(string(text), "\n")
	if pid, err := strconv.Atoi(line); err == nil && pid > 0 && syscall.Kill(pid, 0) == nil {
		return pid
	}
	return 0
}

// signal sends a signal to the postmaster's children and then to the postmaster.
func (s *Server) signal(signal syscall.Signal) []int {
	postmaster := s.pid()
	if postmaster == 0 {
		return nil
	}
	testkit.Freeze(s.c.t, postmaster)              // keep the postmaster from starting more children
	stats, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	var pids []int
	for _, path := range stats {
		text, _ := os.ReadFile(path) // the process may have exited
		var pid, parent int
		var name, state string
		if _, err := fmt.Sscan(string(text), &pid, &name, &state, &parent); err == nil && parent == postmaster {
			pids = append(pids, pid)
		}
	}
	pids = append(pids, postmaster)
	for _, pid := range pids {
		if err := syscall.Kill(pid, signal); err != nil && err != syscall.ESRCH {
			s.c.t.Errorf("cannot signal process %d of %s: %v", pid, s.Name, err)
		}
	}
	return pids
}

// Kill kills all processes of the server, and waits until they are gone.
func (s *Server) Kill() {
	s.c.t.Helper()
	for _, pid := range s.signal(syscall.SIGKILL) {
		testkit.Eventually(s.c.t, func() error {
			if syscall.Kill(pid, 0) == nil {
				return fmt.Errorf("process %d of %s still exists", pid, s.Name)
			}
			return nil
		})
	}
}

// Freeze suspends all processes of the server to simulate an unresponsive host.
func (s *Server) Freeze() { s.signal(syscall.SIGSTOP) }

// Thaw resumes a frozen server.
func (s *Server) Thaw() { s.signal(syscall.SIGCONT) }

// Connect opens a connection as the superuser.
func (s *Server) Connect(ctx context.Context) (*pgx.Conn, error) {
	cfg, err := pgx.ParseConfig("postgres://" + User + "@" + s.Address + "/postgres?sslmode=disable&default_query_exec_mode=simple_protocol&client_encoding=UTF8")
	if err != nil {
		return nil, err
	}
	cfg.Password = Password
	return pgx.ConnectConfig(ctx, cfg)
}

// Try runs statements one by one on a new connection, and returns the first value of the last result.
func (s *Server) Try(ctx context.Context, statements ...string) (value string, err error) {
	conn, err := s.Connect(ctx)
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	for _, sql := range statements {
		results, err := conn.PgConn().Exec(ctx, sql).ReadAll()
		if err != nil {
			return "", fmt.Errorf("%s on %s: %w", sql, s.Name, err)
		}
		value = ""
		if rows := results[len(results)-1].Rows; len(rows) > 0 {
			value = string(rows[0][0])
		}
	}
	return value, nil
}

// SQL is like Try, but fails the test on an error or after a minute.
func (s *Server) SQL(statements ...string) string {
	s.c.t.Helper()
	ctx, cancel := context.WithTimeout(s.c.t.Context(), time.Minute)
	defer cancel()
	value, err := s.Try(ctx, statements...)
	testkit.Must(s.c.t, err)
	return value
}

// Set changes a parameter with ALTER SYSTEM and reloads the configuration.
func (s *Server) Set(name, value string) {
	s.c.t.Helper()
	s.SQL("ALTER SYSTEM SET "+name+" = $value$"+value+"$value$", "SELECT pg_reload_conf()")
}

// Await repeats a query until it returns want.
func (s *Server) Await(sql, want string) {
	s.c.t.Helper()
	testkit.Eventually(s.c.t, func() error {
		got, err := s.Try(s.c.t.Context(), sql)
		if err == nil && got != want {
			err = fmt.Errorf("%s on %s returns %q, want %q", sql, s.Name, got, want)
		}
		return err
	})
}
