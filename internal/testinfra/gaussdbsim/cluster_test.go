// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gaussdbsim_test

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	osuser "os/user"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// home is the installation that all tests share.
var home string

func TestMain(m *testing.M) { os.Exit(withInstallation(m)) }

func withInstallation(m *testing.M) int {
	dir, err := os.MkdirTemp("", "gsim")
	if err == nil {
		defer os.RemoveAll(dir)
		err = gaussdbsim.Install(context.Background(), dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	home = dir
	// The tests mostly wait for servers.
	if err := flag.Set("test.parallel", "4"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// owner is the initial database user. It has the name of the operating system user, which gs_ctl
// uses to log in.
var owner = func() string {
	u, err := osuser.Current()
	if err != nil {
		return "omm"
	}
	return u.Username
}()

const (
	user     = "tester"
	password = "Gauss_123"
)

// node is a member of a cluster under test.
type node struct {
	t    testing.TB
	name string
	dir  string
	port int
	dcf  int // DCF port
}

// output is the result of running a program.
type output struct {
	text, err string
	exit      int
}

// run runs a program of the installation.
func run(t testing.TB, name string, args ...string) output {
	t.Helper()
	return runEnv(t, nil, name, args...)
}

func runEnv(t testing.TB, env []string, name string, args ...string) output {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 90*time.Second)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, filepath.Join(home, "bin", name), args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.Env = append([]string{"LC_ALL=C", "PATH=" + os.Getenv("PATH")}, env...)
	cmd.WaitDelay = 2 * time.Second
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatalf("cannot run %s %v: %v\n%s%s", name, args, err, stdout.Bytes(), stderr.Bytes())
	}
	return output{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

// must runs a program that must exit with status 0.
func mustRun(t testing.TB, name string, args ...string) output {
	t.Helper()
	out := run(t, name, args...)
	if out.exit != 0 {
		t.Fatalf("%s %v: exit %d\n%s%s\nwant exit status 0", name, args, out.exit, out.text, out.err)
	}
	return out
}

// freePorts reserves a server's ports: the database port, the adjacent ports that the server also
// uses, and the DCF port.
func freePorts(t testing.TB) (port, other int) {
	t.Helper()
	const dcf = 9
	ports, err := freeport.Take(1, 1, 4, 5, dcf)
	if err != nil {
		t.Fatal(err)
	}
	return ports[0], ports[0] + dcf
}

// newNodes creates data directories for members that are configured as each other's peers. Only the
// first contains a database; the others must be built.
func newNodes(t testing.TB, n int, more ...string) []*node {
	t.Helper()
	base := t.TempDir()
	var nodes []*node
	for i := range n {
		nd := &node{t: t, name: fmt.Sprintf("dn%d", i+1), dir: filepath.Join(base, fmt.Sprintf("n%d", i+1))}
		nd.port, nd.dcf = freePorts(t)
		nodes = append(nodes, nd)
		mustRun(t, "gs_initdb", "-D", nd.dir, "--nodename="+nd.name, "-U", owner, "-w", password)
		t.Cleanup(nd.cleanup)
	}
	for _, nd := range nodes {
		var b strings.Builder
		fmt.Fprintf(&b, "port = %d\nlisten_addresses = '127.0.0.1'\nunix_socket_directory = '%s'\n", nd.port, nd.dir)
		// Otherwise, a standby would inherit the primary's socket directory.
		b.WriteString("sync_config_strategy = none_node\n")
		slot := 0
		for _, peer := range nodes {
			if peer != nd {
				slot++
				fmt.Fprintf(&b, "replconninfo%d = 'localhost=127.0.0.1 localport=%d localheartbeatport=%d localservice=%d remotehost=127.0.0.1 "+
					"remoteport=%d remoteheartbeatport=%d remoteservice=%d'\n", slot, nd.port+1, nd.port+5, nd.port+4, peer.port+1, peer.port+5, peer.port+4)
			}
		}
		for _, line := range more {
			b.WriteString(line + "\n")
		}
		nd.append(b.String())
	}
	return nodes
}

func (n *node) append(text string) {
	n.t.Helper()
	f, err := os.OpenFile(n.path("postgresql.conf"), os.O_APPEND|os.O_WRONLY, 0)
	if err == nil {
		_, err = f.WriteString(text)
	}
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) path(name string) string { return filepath.Join(n.dir, name) }

// cleanup stops the server, and fails the test if the server reported a data race.
func (n *node) cleanup() {
	if pid := n.pid(); pid > 0 {
		_ = syscall.Kill(pid, syscall.SIGKILL) // it may already have exited
	}
	b, err := os.ReadFile(n.path("pg_log/gaussdb.log"))
	if err != nil {
		return
	}
	if i := bytes.Index(b, []byte("DATA RACE")); i >= 0 {
		n.t.Errorf("%s logged a data race: %s", n.name, b[i:min(len(b), i+4000)])
	}
	if bytes.Contains(b, []byte("panic:")) || bytes.Contains(b, []byte("PANIC")) {
		n.t.Errorf("%s logged a panic: %s", n.name, b)
	}
	if n.t.Failed() {
		n.t.Logf("log of %s:\n%s", n.name, b)
	}
}

// pid returns the server's PID, or 0 if it is not running.
func (n *node) pid() int {
	b, err := os.ReadFile(n.path("postmaster.pid"))
	if err != nil {
		return 0
	}
	var pid int
	if _, err := fmt.Sscan(string(b), &pid); err != nil || syscall.Kill(pid, 0) != nil {
		return 0
	}
	if cwd, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid)); err != nil || filepath.Base(cwd) != filepath.Base(n.dir) {
		return 0
	}
	return pid
}

// kill kills the server to simulate a crash.
func (n *node) kill() {
	n.t.Helper()
	pid := n.pid()
	if pid == 0 {
		n.t.Fatalf("%s does not run", n.name)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		n.t.Fatal(err)
	}
	n.eventually("gone", func() bool { return n.pid() == 0 })
}

func (n *node) ctl(verb string, args ...string) output {
	n.t.Helper()
	return run(n.t, "gs_ctl", append([]string{verb, "-D", n.dir}, args...)...)
}

// mustCtl runs a gs_ctl command that must exit with status 0.
func (n *node) mustCtl(verb string, args ...string) output {
	n.t.Helper()
	out := n.ctl(verb, args...)
	if out.exit != 0 {
		n.t.Fatalf("%s: gs_ctl %s %v: exit %d\n%s", n.name, verb, args, out.exit, out.text)
	}
	return out
}

func (n *node) start(mode string) {
	n.t.Helper()
	n.mustCtl("start", "-M", mode)
}

func (n *node) query() opengauss.Query {
	n.t.Helper()
	out := n.ctl("query")
	q, err := opengauss.ReadQuery(out.exit, out.text)
	if err != nil {
		n.t.Fatalf("%s: query: %v\n%s", n.name, err, out.text)
	}
	return q
}

// eventually waits for a condition that depends on another process.
func (n *node) eventually(what string, cond func() bool) {
	n.t.Helper()
	if !testkit.Poll(90*time.Second, cond) {
		n.t.Fatalf("%s: timed out waiting until %s\n%s", n.name, what, n.ctl("query").text)
	}
}

// follows waits until a standby streams.
func (n *node) follows() {
	n.t.Helper()
	n.eventually("following", func() bool {
		out := n.ctl("query")
		q, err := opengauss.ReadQuery(out.exit, out.text)
		return err == nil && q.HA.State == opengauss.StateNormal && q.Receiver != nil
	})
}

// dsn returns the connection string for the test user.
func (n *node) dsn() string {
	return fmt.Sprintf("host=127.0.0.1 port=%d user=%s password=%s dbname=postgres sslmode=disable connect_timeout=5", n.port, user, password)
}

// open connects as the test user.
func (n *node) open() *pgx.Conn {
	n.t.Helper()
	conn, err := gausspgx.Connect(n.t.Context(), n.dsn())
	if err != nil {
		n.t.Fatalf("cannot connect to %s: %v", n.name, err)
	}
	n.t.Cleanup(func() { conn.Close(context.Background()) })
	return conn
}

// admin connects as the initial user over the Unix socket.
func (n *node) admin() *pgx.Conn {
	n.t.Helper()
	conn, err := gausspgx.Connect(n.t.Context(), fmt.Sprintf("host='%s' port=%d user=%s dbname=postgres sslmode=disable", n.dir, n.port, owner))
	if err != nil {
		n.t.Fatalf("cannot connect to %s as the owner: %v", n.name, err)
	}
	n.t.Cleanup(func() { conn.Close(context.Background()) })
	return conn
}

// exec runs statements as the initial user.
func (n *node) exec(statements ...string) {
	n.t.Helper()
	conn := n.admin()
	for _, s := range statements {
		if _, err := conn.Exec(n.t.Context(), s); err != nil {
			n.t.Fatalf("%s: statement %q failed: %v", n.name, s, err)
		}
	}
	conn.Close(context.Background())
}

// rows returns the number of rows in table t, or -1 if the query fails.
func (n *node) rows() int {
	conn, err := gausspgx.Connect(n.t.Context(), fmt.Sprintf("host='%s' port=%d user=%s dbname=postgres sslmode=disable", n.dir, n.port, owner))
	if err != nil {
		return -1
	}
	defer conn.Close(context.Background())
	var v int
	if err := conn.QueryRow(n.t.Context(), "select count(*) from t").Scan(&v); err != nil {
		return -1
	}
	return v
}

// cluster starts n nodes: the first as the primary, and the rest as standbys built from it.
func cluster(t testing.TB, n int, more ...string) []*node {
	t.Helper()
	nodes := newNodes(t, n, more...)
	nodes[0].start("primary")
	for _, nd := range nodes[1:] {
		nd.mustCtl("build", "-b", "full", "-M", "standby")
	}
	for _, nd := range nodes[1:] {
		nd.follows()
	}
	nodes[0].exec("create user "+user+" password '"+password+"'", "create table t(id int primary key, v text)")
	return nodes
}

func (n *node) portText() string { return fmt.Sprint(n.port) }
