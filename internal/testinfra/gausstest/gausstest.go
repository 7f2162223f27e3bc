// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

// Package gausstest starts openGauss clusters that have no cluster manager, for the tests of the monitor.
package gausstest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/reuse"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
)

// Password is that of all roles.
const Password = "Test@12345"

// Cluster is a set of servers on the loopback address. Each has the subdirectory of Dir with its name. The first letter of a
// name gives the initial role: p for the primary, s for a synchronous standby, c for a cascade standby, and d for a member
// of a DCF group.
type Cluster struct {
	Dir   string
	Hosts topology.Hosts
	Names []string
	Ports []int

	t *testing.T
}

// Prepare returns a cluster without data directories. Its programs are simulated unless GAUSSHOME is set.
func Prepare(t *testing.T, names ...string) *Cluster {
	dir, err := os.MkdirTemp("", "ogtest")
	testkit.Must(t, err)
	t.Cleanup(func() { testkit.Must(t, os.RemoveAll(dir)) })
	home, owner := os.Getenv("GAUSSHOME"), "omm"
	if home == "" {
		home, owner = dir+"/home", "postgres"
		testkit.Must(t, gaussdbsim.InstallPlain(t.Context(), home))
	}
	var executor pgtest.As
	if os.Getuid() == 0 {
		account, err := user.Lookup(owner)
		testkit.Must(t, err)
		executor.User, err = command.AsUser(account)
		testkit.Must(t, err)
		testkit.Must(t, os.Chown(dir, int(executor.User.UID), int(executor.User.GID)))
	}
	c := &Cluster{t: t, Dir: dir, Names: names}
	c.Hosts = topology.Hosts{Executor: executor, Env: []string{"GAUSSHOME=" + home, "LD_LIBRARY_PATH=" + home + "/lib", "PATH=" + home + "/bin:/usr/bin:/bin"}}
	c.Ports, err = freeport.Take(len(names), 1, 2, 4, 5)
	testkit.Must(t, err)
	t.Cleanup(func() {
		c.Sh("for d in %s; do kill -CONT $(head -n 1 $d/postmaster.pid) && gs_ctl stop -D $d -m immediate || true; done", strings.Join(names, " "))
	})
	return c
}

// New starts real servers with further lines of postgresql.conf, or skips the test. It creates the roles dba (SYSADMIN),
// viewer (MONADMIN) and app, and the table app.t.
func New(t *testing.T, settings []string, names ...string) *Cluster {
	if os.Getenv("GAUSSHOME") == "" {
		t.Skip("GAUSSHOME does not name an openGauss installation")
	}
	c := Prepare(t, names...)
	options := map[byte]string{'d': "-c"}[names[0][0]]
	testkit.Must(t, reuse.Create(t.Context(), "gausstest "+os.Getenv("GAUSSHOME")+options, filepath.Join(c.Dir, names[0]), func() error {
		return c.Try("gs_initdb -D %s --nodename=dn -w %s --locale=C -E UTF8 %s", names[0], Password, options)
	}))
	c.Sh("for d in %s; do cp -pR %s $d; done", strings.Join(names[1:], " "), names[0])
	for i, name := range names {
		c.configure(i, settings)
		c.Start(name, Mode(name))
	}
	var primary int
	testkit.Eventually(t, func() error {
		primary = slices.IndexFunc(names, func(name string) bool { return c.Try("gs_ctl query -D %s | grep 'local_role *: Primary'", name) == nil })
		if primary < 0 {
			return errors.New("no server is the primary")
		}
		return nil
	})
	c.SQL(names[primary], fmt.Sprintf(`CREATE USER dba SYSADMIN PASSWORD '%s'; CREATE USER viewer MONADMIN PASSWORD '%[1]s';
		CREATE USER app PASSWORD '%[1]s'; CREATE TABLE app.t (n int); GRANT ALL ON app.t TO app`, Password))
	return c
}

// Mode returns the argument of "gs_ctl -M" for a server's initial role.
func Mode(name string) string {
	return map[byte]string{'p': "primary", 's': "standby", 'd': "standby", 'c': "cascade_standby"}[name[0]]
}

func (c *Cluster) configure(i int, further []string) {
	name, port := c.Names[i], c.Ports[i]
	standbys := slices.DeleteFunc(slices.Clone(c.Names), func(name string) bool { return name[0] != 's' })
	lines := []string{
		fmt.Sprint("port = ", port), "application_name = '" + name + "'", "listen_addresses = '127.0.0.1'", "unix_socket_directory = '" + c.Dir + "'",
		"shared_buffers = 64MB", "cstore_buffers = 16MB", "max_connections = 60", "wal_file_init_num = 0", "fsync = off", "enable_double_write = off",
		"enable_incremental_checkpoint = off", "wal_level = hot_standby", "hot_standby = on", "max_wal_senders = 10", "audit_enabled = off",
		"wal_sender_timeout = 30s", "wal_receiver_timeout = 30s", "ustore_attr = 'ustats_tracker_naptime=1'",
	}
	if name[0] == 'd' {
		var nodes []string
		for j, port := range c.Ports {
			nodes = append(nodes, fmt.Sprintf(`{"stream_id":1,"node_id":%d,"ip":"127.0.0.1","port":%d,"role":"FOLLOWER"}`, j+1, port+2))
		}
		// The first election takes up to 20 election timeouts, and New waits for two minutes.
		lines = append(lines, "enable_dcf = on", "dcf_ssl = off", "dcf_election_timeout = 3", fmt.Sprint("dcf_node_id = ", i+1),
			"dcf_config = '["+strings.Join(nodes, ",")+"]'",
			"dcf_data_path = '"+filepath.Join(c.Dir, name, "dcf_data")+"'", "dcf_log_path = '"+filepath.Join(c.Dir, name, "dcf_log")+"'")
	} else {
		lines = append(lines, "synchronous_standby_names = 'ANY 1 ("+strings.Join(standbys, ", ")+")'")
	}
	slot := 0
	for j, remote := range c.Ports {
		if j != i {
			slot++
			lines = append(lines, fmt.Sprintf("replconninfo%d = 'localhost=127.0.0.1 localport=%d localheartbeatport=%d localservice=%d "+
				"remotehost=127.0.0.1 remoteport=%d remoteheartbeatport=%d remoteservice=%d'", slot, port+1, port+5, port+4, remote+1, remote+5, remote+4))
		}
	}
	for _, line := range further {
		key, _, _ := strings.Cut(line, "=")
		lines = append(slices.DeleteFunc(lines, func(old string) bool { return strings.HasPrefix(old, key+"=") }), line)
	}
	testkit.Must(c.t, os.WriteFile(filepath.Join(c.Dir, name, "postgresql.conf"), []byte(strings.Join(lines, "\n")+"\n"), 0o600))
	const access = "local all all trust\nhost all dba,viewer,app 127.0.0.1/32 sha256\nhost all all 127.0.0.1/32 trust\n"
	testkit.Must(c.t, os.WriteFile(filepath.Join(c.Dir, name, "pg_hba.conf"), []byte(access), 0o600))
}

// Sh runs a script in Dir, as the operating system user that runs the servers.
func (c *Cluster) Sh(format string, args ...any) {
	c.t.Helper()
	testkit.Must(c.t, c.Try(format, args...))
}

// Try is like Sh, but returns the error.
func (c *Cluster) Try(format string, args ...any) error {
	script := fmt.Sprintf(`set -e; cd %s; log=$(mktemp sh.XXXXXX); { %s; } >$log 2>&1 </dev/null || { tail $log; exit 1; }`, c.Dir, fmt.Sprintf(format, args...))
	result, err := c.Hosts.Executor.Run(context.Background(), "", plan.Command{Args: []string{"sh", "-c", script}, Env: c.Hosts.Env})
	if err != nil || result.Exit != 0 {
		return errors.Join(err, fmt.Errorf("%s:\n%s%s", script, result.Stdout, result.Stderr))
	}
	return nil
}

// SQL runs statements on a server as its initial user. They must contain no double quote or dollar sign.
func (c *Cluster) SQL(name, statements string) {
	c.t.Helper()
	c.Sh(`gsql -h %s -p %d -d postgres -v ON_ERROR_STOP=1 -c "%s"`, c.Dir, c.Ports[slices.Index(c.Names, name)], statements)
}

// Address returns the address of a server.
func (c *Cluster) Address(name string) string {
	return fmt.Sprint("127.0.0.1:", c.Ports[slices.Index(c.Names, name)])
}

// Name returns the name of the server at an address.
func (c *Cluster) Name(address string) string {
	return c.Names[slices.IndexFunc(c.Names, func(name string) bool { return c.Address(name) == address })]
}

// Kill kills the server at an address, and waits for its end.
func (c *Cluster) Kill(address string) {
	c.Sh("pid=$(head -n 1 %s/postmaster.pid); kill -9 $pid; while kill -0 $pid; do sleep 0.1; done", c.Name(address))
}

// Start starts a server.
func (c *Cluster) Start(name, mode string) {
	c.Sh("gs_ctl start -D %s/%s -t 300 -M %s", c.Dir, name, mode)
}

// Connect opens a session of the role app.
func Connect(ctx context.Context, address string) (*pgx.Conn, error) {
	return gausspgx.Connect(ctx, "postgres://app:Test%4012345@"+address+"/postgres?sslmode=disable")
}

// Query runs statements as the role app, and returns the first value of the first result.
func Query(ctx context.Context, address, sql string) (string, error) {
	conn, err := Connect(ctx, address)
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	results, err := conn.PgConn().Exec(ctx, sql).ReadAll()
	if err != nil || len(results[0].Rows) == 0 {
		return "", err
	}
	return string(results[0].Rows[0][0]), nil
}
