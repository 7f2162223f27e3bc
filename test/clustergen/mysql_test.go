// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package clustergen_test

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

func TestMariaDBRegressions(t *testing.T) { regressions(t, mysqlEngine(mysqltest.MariaDB)) }

// TestMySQLRegressionsOfReplicas runs only half of the scenarios, because MySQL starts slowly.
func TestMySQLRegressionsOfReplicas(t *testing.T) {
	e := mysqlEngine(mysqltest.MySQL)
	e.cases = oddReplicaCases()
	regressions(t, e)
}

func TestMySQLRegressionsOfPrimaries(t *testing.T) {
	e := mysqlEngine(mysqltest.MySQL)
	e.cases = oddPrimaryCases()
	regressions(t, e)
}

func oddReplicaCases() []string {
	return []string{
		"replicas=1 asynchronous wrong-password@1 crash",
		"backup-lock@1 crash",
		"backup-lock@1 stall",
		"delayed@2 stall",
		"delayed-unacknowledging@2 stall",
		"errant@2 crash",
		"replicas=3 broken@1 second-source@2 switchover",
		"second-source@1 freeze",
	}
}

func oddPrimaryCases() []string {
	return []string{
		"writable-at-start reboot",
		"co-primary@1 reboot",
		"co-primary@1 switchover",
		"leftover-channel crash",
		"client-certificates leftover-channel events switchover",
	}
}

func mysqlEngine(f mysqltest.Flavor) engine {
	return engine{
		name: string(f), oddities: mysqlOddities(f), cases: slices.Concat(oddReplicaCases(), oddPrimaryCases()),
		start: func(t *testing.T, l layout) cluster { return startMySQL(t, f, l) },
	}
}

// mysqlCluster is a cluster of MySQL or MariaDB servers.
type mysqlCluster struct {
	*mysqltest.Cluster
	t        *testing.T
	members  []*mysqltest.Server
	outsider *mysqltest.Server // the source of a second channel; may be nil
	clients  []*sql.DB
	tls      string // options of a channel
	lastID   int
}

func startMySQL(t *testing.T, f mysqltest.Flavor, l layout) *mysqlCluster {
	c := &mysqlCluster{t: t}
	o := mysqltest.Options{Parents: make([]int, l.replicas), Async: l.has("asynchronous"), Own: map[int][]string{}}
	if l.has("cascade") {
		o.Parents = append(o.Parents, 1)
	}
	members := len(o.Parents) + 1
	if l.has("second-source") {
		o.Parents = append(o.Parents, -1)
	}
	for name, option := range map[string]string{
		"writable-at-start": "--read-only=OFF", "no-log-updates": "--log-slave-updates=OFF", "report-host": "--report-host=localhost",
	} {
		if server, ok := l.on(name); ok {
			o.Own[server] = append(o.Own[server], option)
		}
	}
	if server, ok := l.on("newer-version"); ok && f == mysqltest.MariaDB {
		o.Own[server] = append(o.Own[server], "--version=11.4.0-MariaDB")
	} else if home := os.Getenv("GAUSSKIT_NEWER_MYSQL_HOME"); ok && home != "" {
		o.Programs = map[int]string{server: filepath.Join(home, "bin", "mysqld")}
	}
	if l.has("client-certificates") {
		dir := t.TempDir()
		untidy.NewTLS(t, dir, []string{"127.0.0.1"}, "repl")
		file := func(name string) string { return filepath.Join(dir, name) }
		o.Arguments = []string{"--ssl-ca=" + file("ca.crt"), "--ssl-cert=" + file("server.crt"), "--ssl-key=" + file("server.key")}
		c.tls = fmt.Sprintf(", SOURCE_SSL=1, SOURCE_SSL_VERIFY_SERVER_CERT=1, SOURCE_SSL_CA='%s', SOURCE_SSL_CERT='%s', SOURCE_SSL_KEY='%s'",
			file("ca.crt"), file("user-repl.crt"), file("user-repl.key"))
	}
	c.Cluster = mysqltest.NewCluster(t, f, o)
	if c.members = c.Servers[:members]; len(c.Servers) > members {
		c.outsider = c.Servers[members]
	}
	for _, s := range c.members {
		c.clients = append(c.clients, mysqltest.Open(t, s.Direct, mysqltest.Application))
	}
	return c
}

func (c *mysqlCluster) addresses() (all []string) {
	for _, s := range c.members {
		all = append(all, s.Address)
	}
	return all
}

func (c *mysqlCluster) driver() topology.Driver {
	d := mysql.New(mysql.Config{
		Credentials: topology.Credentials{User: mysqltest.Operator, Password: mysqltest.Password},
		Replication: topology.Credentials{User: mysqltest.Replication, Password: mysqltest.Password}, OptionFiles: []string{},
	})
	c.t.Cleanup(func() { _ = d.Close() }) // cannot fail
	return d
}

func (c *mysqlCluster) write(ctx context.Context, server int, id int64) error {
	_, err := c.clients[server].ExecContext(ctx, fmt.Sprintf("INSERT INTO app.ledger VALUES (%d)", id))
	return err
}

func (c *mysqlCluster) rows(ctx context.Context, server int) ([]int64, error) {
	return c.members[server].Rows(ctx)
}

func (c *mysqlCluster) kill(server int) { c.members[server].Kill() }

func (c *mysqlCluster) restart(server int) { c.members[server].Start() }

func (c *mysqlCluster) freeze(server int) { c.members[server].Freeze() }

func (c *mysqlCluster) thaw(server int) { c.members[server].Thaw() }

func (c *mysqlCluster) stall(server int) (resume func()) {
	s := c.members[server]
	if name := c.status(s, "Connection_name"); name != "" {
		s.Exec("STOP REPLICA '" + name + "' IO_THREAD")
	} else {
		s.Exec("STOP REPLICA IO_THREAD")
	}
	return func() {} // the failover attaches the replica again
}

// status returns a column of the status of a server's first channel, or "".
func (c *mysqlCluster) status(s *mysqltest.Server, column string) string {
	if all := c.channels(s, column); len(all) > 0 {
		return all[0]
	}
	return ""
}

// channels returns a column of the status of each of a server's channels.
func (c *mysqlCluster) channels(s *mysqltest.Server, column string) (all []string) {
	rows, err := s.DB.QueryContext(c.t.Context(), c.pick("SHOW REPLICA STATUS", "SHOW ALL SLAVES STATUS"))
	testkit.Must(c.t, err)
	defer rows.Close()
	names, err := rows.Columns()
	testkit.Must(c.t, err)
	for i := slices.Index(names, column); i >= 0 && rows.Next(); {
		values := make([]any, len(names))
		for k := range values {
			values[k] = new(sql.NullString)
		}
		testkit.Must(c.t, rows.Scan(values...))
		all = append(all, values[i].(*sql.NullString).String)
	}
	testkit.Must(c.t, rows.Err())
	return all
}

func (c *mysqlCluster) pick(mysql, mariaDB string) string {
	if c.Flavor == mysqltest.MariaDB {
		return mariaDB
	}
	return mysql
}

// insert commits a row on the primary that the client does not use.
func (c *mysqlCluster) insert() {
	c.lastID--
	c.members[0].Exec(fmt.Sprintf("INSERT INTO app.ledger VALUES (%d)", c.lastID))
}

// everywhere runs statements on the primary, and waits until all members have applied them.
func (c *mysqlCluster) everywhere(statements ...string) {
	c.members[0].Exec(statements...)
	c.Sync(c.members[0], c.members[1:]...)
}

// reconfigure runs statements on a replica while its replication is stopped.
func reconfigure(s *mysqltest.Server, statements ...string) {
	s.Exec(slices.Concat([]string{"STOP REPLICA"}, statements, []string{"START REPLICA"})...)
}

// addChannel creates a channel without starting it.
func (c *mysqlCluster) addChannel(s *mysqltest.Server, name string, port int, options string) {
	s.Exec(fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%d, SOURCE_USER='repl', SOURCE_PASSWORD=%q, SOURCE_AUTO_POSITION=1, "+
		"SOURCE_CONNECT_RETRY=1%s%s FOR CHANNEL '%s'", port, mysqltest.Password, c.pick(", GET_SOURCE_PUBLIC_KEY=1, SOURCE_RETRY_COUNT=86400", ""), options, name))
}

// keeps returns a check that a column of a replica's status has the given values, one for each channel.
func (c *mysqlCluster) keeps(s *mysqltest.Server, column string, want ...string) func() error {
	return func() error {
		if got := c.channels(s, column); !slices.Equal(got, want) {
			return fmt.Errorf("%s of %s is %q, want %q", column, s.Address, got, want)
		}
		return nil
	}
}

// hold runs a statement in a session that stays open, and waits until the applier is blocked.
func (c *mysqlCluster) hold(s *mysqltest.Server, statement, blocked string) {
	session, err := mysqltest.Open(c.t, s.Direct, mysqltest.Root).Conn(c.t.Context())
	testkit.Must(c.t, err)
	c.t.Cleanup(func() { _ = session.Close() }) // the server may be gone
	_, err = session.ExecContext(c.t.Context(), statement)
	testkit.Must(c.t, err)
	c.insert()
	s.Await("SELECT COUNT(*) > 0 FROM information_schema.processlist WHERE user = 'system user' AND state LIKE 'Waiting for%lock' AND "+blocked, "1")
}

// exhaust takes all ordinary connections of a server.
func (c *mysqlCluster) exhaust(s *mysqltest.Server) {
	s.Exec("SET GLOBAL max_connections=12")
	pool := mysqltest.Open(c.t, s.Direct, mysqltest.Application)
	for {
		session, err := pool.Conn(c.t.Context())
		if err != nil {
			return
		}
		c.t.Cleanup(func() { _ = session.Close() }) // the server may be gone
	}
}
