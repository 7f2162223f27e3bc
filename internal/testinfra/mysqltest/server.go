// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysqltest

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// patience is the timeout for every wait. It is long because a test machine may be overloaded.
const patience = 2 * time.Minute

// Server is one server process. Its methods fail the test on errors, and are not safe for
// concurrent use.
type Server struct {
	Flavor Flavor
	ID     int // server_id
	// Address is the address that replicas and monitors connect to. Direct is an address that is
	// not affected by [Server.Cut], for simulating a client on the server's side of a partition.
	Address, Direct string
	Port            int // the port in Address
	DB              *sql.DB

	t       testing.TB
	program string
	dir     string
	options []string
	proxy   *proxy
	process *os.Process
	exited  chan struct{}
}

func newServer(t testing.TB, f Flavor, id int, o Options) *Server {
	t.Helper()
	program := cmp.Or(o.Programs[id-1], f.program(t))
	ports, err := freeport.Take(2)
	testkit.Must(t, err)
	s := &Server{Flavor: f, ID: id, Port: ports[0], t: t, program: program, dir: t.TempDir(), Direct: fmt.Sprint("127.0.0.1:", ports[0])}
	if o.Proxied {
		s.Port = ports[1]
		s.proxy = &proxy{target: s.Direct}
	}
	s.Address = fmt.Sprint("127.0.0.1:", s.Port)
	// Use an option file, because --no-defaults would make MySQL ignore SET PERSIST settings too.
	file := filepath.Join(s.dir, "my.cnf")
	testkit.Must(t, os.WriteFile(file, []byte("[mysqld]\n"), 0o600))
	s.options = slices.Concat([]string{
		"--defaults-file=" + file, "--datadir=" + filepath.Join(s.dir, "data"), "--tmpdir=" + s.dir, "--socket=s.sock", "--pid-file=s.pid",
		"--bind-address=127.0.0.1", fmt.Sprint("--port=", ports[0]), "--skip-name-resolve", "--max-connect-errors=1000000",
		fmt.Sprint("--server-id=", id), fmt.Sprint("--report-port=", s.Port),
		"--log-bin=binlog", "--relay-log=relay", "--binlog-format=ROW", "--sync-binlog=1", "--read-only=ON",
	}, f.storage(), f.replication(o), o.Arguments, o.Own[id-1])
	s.DB = Open(t, s.Direct, Root)
	t.Cleanup(func() {
		s.Kill()
		if t.Failed() {
			t.Logf("errors of server %d (%s):\n%s", id, s.Address, s.lastErrors())
		}
	})
	return s
}

// wipe kills the server and gives it a new data directory.
func (s *Server) wipe() {
	s.t.Helper()
	s.Kill()
	data := filepath.Join(s.dir, "data")
	testkit.Must(s.t, os.RemoveAll(data))
	testkit.Must(s.t, os.CopyFS(data, os.DirFS(s.Flavor.template(s.t, s.program))))
}

// Open returns a connection pool for an account. The pool is closed when the test ends.
func Open(t testing.TB, address, user string) *sql.DB {
	t.Helper()
	config := mysql.NewConfig()
	config.Addr = address
	config.Net = "tcp"
	config.User = user
	config.Passwd = Password
	config.Logger = &mysql.NopLogger{}
	connector, err := mysql.NewConnector(config)
	testkit.Must(t, err)
	db := sql.OpenDB(connector)
	t.Cleanup(func() { _ = db.Close() }) // the server may be gone
	return db
}

func (s *Server) lastErrors() string {
	text, _ := os.ReadFile(filepath.Join(s.dir, "log")) // missing before the first start
	lines := slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return !strings.Contains(line, "[ERROR]") })
	return strings.Join(lines[max(0, len(lines)-5):], "\n")
}

// Start starts the server with additional options and waits until it accepts connections.
func (s *Server) Start(options ...string) {
	s.t.Helper()
	s.launch(options)
	s.awaitStart()
}

func (s *Server) launch(options []string) {
	s.t.Helper()
	s.Kill()
	log, err := os.OpenFile(filepath.Join(s.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	testkit.Must(s.t, err)
	defer log.Close()
	cmd := exec.Command(s.program, slices.Concat(s.options, options)...)
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.SysProcAttr = dieWithParent()
	testkit.Must(s.t, cmd.Start())
	exited := make(chan struct{})
	s.process, s.exited = cmd.Process, exited
	go func() {
		_ = cmd.Wait() // an error is expected when a test kills the server
		close(exited)
	}()
}

func (s *Server) awaitStart() {
	s.t.Helper()
	Eventually(s.t, "the start of "+s.Address, func() error {
		if !s.Running() {
			s.t.Fatalf("server %d has exited", s.ID)
		}
		return s.Try("DO 1")
	})
	if s.proxy != nil {
		testkit.Must(s.t, s.proxy.listen(s.Address))
	}
}

// Running reports whether the server process exists, even if it is frozen.
func (s *Server) Running() bool {
	select {
	case <-s.exited:
		return false
	default:
		return s.process != nil
	}
}

// Kill simulates a crash by sending SIGKILL to the server.
func (s *Server) Kill() { s.end(syscall.SIGKILL) }

// Stop shuts the server down cleanly.
func (s *Server) Stop() { s.end(syscall.SIGTERM) }

func (s *Server) end(signal syscall.Signal) {
	if s.Running() {
		_ = s.process.Signal(signal) // it may have just exited
		<-s.exited
	}
	if s.proxy != nil {
		s.proxy.close()
	}
}

// Freeze suspends the server process. Its connections stay open, but it does not respond.
func (s *Server) Freeze() { testkit.Freeze(s.t, s.process.Pid) }

// Thaw resumes a frozen process.
func (s *Server) Thaw() { testkit.Must(s.t, s.process.Signal(syscall.SIGCONT)) }

// Cut stalls the given traffic to Address, and lets all other traffic pass. Connections that
// the server itself opens are not affected. It needs Options.Proxied.
func (s *Server) Cut(traffic Traffic) { s.proxy.cut(traffic) }

// Try runs a statement with all privileges.
func (s *Server) Try(statement string) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if _, err := s.DB.ExecContext(ctx, s.Flavor.Dialect(statement)); err != nil {
		return fmt.Errorf("server %d: %s: %w", s.ID, statement, err)
	}
	return nil
}

// Exec runs statements with all privileges. See [Flavor.Dialect] for their syntax.
func (s *Server) Exec(statements ...string) {
	s.t.Helper()
	for _, statement := range statements {
		testkit.Must(s.t, s.Try(statement))
	}
}

// Value runs a query and returns its single result value. NULL is returned as "".
func (s *Server) Value(query string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var value sql.NullString
	if err := s.DB.QueryRowContext(ctx, s.Flavor.Dialect(query)).Scan(&value); err != nil {
		s.t.Fatalf("server %d: %s: %v", s.ID, query, err)
	}
	return value.String
}

// Rows returns the IDs in app.ledger, in order. It is safe for concurrent use.
func (s *Server) Rows(ctx context.Context) ([]int64, error) {
	rows, err := s.DB.QueryContext(ctx, "SELECT id FROM app.ledger ORDER BY id")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var ids []int64
	for rows.Next() {
		var id int64
		if err := rows.Scan(&id); err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, rows.Err()
}

// Await waits until a query returns want.
func (s *Server) Await(query, want string) {
	s.t.Helper()
	Eventually(s.t, fmt.Sprintf("server %d: %s", s.ID, query), func() error {
		if got := s.Value(query); got != want {
			return fmt.Errorf("got %q, want %q", got, want)
		}
		return nil
	})
}

// Status returns a query for a global status variable.
func (f Flavor) Status(name string) string {
	schema := "performance_schema"
	if f == MariaDB {
		schema = "information_schema"
	}
	return "SELECT variable_value FROM " + schema + ".global_status WHERE variable_name = '" + name + "'"
}

// Dialect translates a statement from MySQL 8.4 syntax to that of this flavor.
func (f Flavor) Dialect(statement string) string {
	if f != MariaDB {
		return statement
	}
	return strings.NewReplacer("REPLICATION SOURCE", "MASTER", "SOURCE_AUTO_POSITION=1", "MASTER_USE_GTID=slave_pos", "SOURCE_", "MASTER_",
		"_source_", "_master_", "no_replica", "no_slave", "_replica_", "_slave_", "super_read_only", "read_only", "replica_net", "slave_net").Replace(statement)
}

// Eventually calls check until it succeeds, and fails the test if that takes too long.
func Eventually(t testing.TB, what string, check func() error) {
	t.Helper()
	if err := testkit.Retry(patience, 20*time.Millisecond, check); err != nil {
		t.Fatalf("timeout waiting for %s: %v", what, err)
	}
}
