// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysql_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
)

// bed is a test fixture that holds a real cluster, a driver and the latest snapshot.
type bed struct {
	*mysqltest.Cluster
	t         *testing.T
	ctx       context.Context
	driver    *mysql.Driver
	collector *topology.Collector
	snapshot  topology.Snapshot
}

func configFor(user string) mysql.Config {
	return mysql.Config{Credentials: topology.Credentials{User: user, Password: mysqltest.Password}, OptionFiles: []string{}}
}

func newDriver(t testing.TB, config mysql.Config) *mysql.Driver {
	d := mysql.New(config)
	t.Cleanup(func() { testkit.Must(t, d.Close()) })
	return d
}

func newBed(t *testing.T, f mysqltest.Flavor, o mysqltest.Options) *bed {
	t.Helper()
	b := &bed{Cluster: mysqltest.NewCluster(t, f, o), t: t, driver: newDriver(t, configFor(mysqltest.Operator))}
	var cancel context.CancelFunc
	b.ctx, cancel = context.WithTimeout(t.Context(), 8*time.Minute)
	t.Cleanup(cancel)
	b.collector = &topology.Collector{Drivers: []topology.Driver{b.driver}, Timeout: time.Minute}
	var addresses []string
	for _, s := range b.Servers {
		addresses = append(addresses, s.Address)
	}
	var err error
	b.snapshot, err = b.collector.Discover(b.ctx, addresses...)
	testkit.Must(t, err)
	return b
}

// member returns server i from the latest snapshot.
func (b *bed) member(i int) topology.Member { return *b.snapshot.Member(b.Servers[i].Address) }

func (b *bed) refresh() { b.snapshot = b.collector.Refresh(b.ctx, b.snapshot) }

// describe returns problems as "code@index", sorted.
func (b *bed) describe(problems []topology.Problem) string {
	var list []string
	for _, p := range problems {
		list = append(list, fmt.Sprintf("%s@%d", p.Code, b.index(p.Member)))
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}

func (b *bed) index(address string) int {
	return slices.IndexFunc(b.Servers, func(s *mysqltest.Server) bool { return s.Address == address })
}

// expect waits until the cluster has exactly the given problems, in the format that the describe
// method returns.
func (b *bed) expect(want string) (problems []topology.Problem) {
	b.t.Helper()
	sorted := strings.Join(slices.Sorted(strings.FieldsSeq(want)), " ")
	mysqltest.Eventually(b.t, "the problems ["+want+"]", func() error {
		b.refresh()
		if problems = topology.Analyze(b.snapshot, topology.Thresholds{Lag: 2 * time.Second}); b.describe(problems) != sorted {
			return fmt.Errorf("got [%s]: %+v", b.describe(problems), problems)
		}
		return nil
	})
	return problems
}

// parents returns the index of each server's parent, or -1.
func (b *bed) parents(s topology.Snapshot) string {
	var list []int
	for _, server := range b.Servers {
		if m := s.Member(server.Address); m != nil {
			list = append(list, b.index(m.Parent))
		}
	}
	return fmt.Sprint(list)
}

// insert inserts the rows numbered first through last on server i. It uses the application's
// account and one transaction per row.
func (b *bed) insert(i, first, last int) {
	b.t.Helper()
	app := mysqltest.Open(b.t, b.Servers[i].Direct, mysqltest.Application)
	for id := first; id <= last; id++ {
		_, err := app.ExecContext(b.ctx, fmt.Sprintf("INSERT INTO app.ledger VALUES (%d)", id))
		testkit.Must(b.t, err)
	}
}

// blockedInserts starts n inserts that block waiting for a replica's acknowledgement. The returned
// channel receives their results.
func (b *bed) blockedInserts(i int, user string, first, n int) <-chan error {
	b.t.Helper()
	db := mysqltest.Open(b.t, b.Servers[i].Direct, user)
	results := make(chan error, n)
	for id := first; id < first+n; id++ {
		go func() {
			_, err := db.ExecContext(b.ctx, fmt.Sprintf("INSERT INTO app.ledger VALUES (%d)", id))
			results <- err
		}()
	}
	b.Servers[i].Await("SELECT COUNT(*) FROM information_schema.processlist WHERE info LIKE 'INSERT%'", fmt.Sprint(n))
	b.Servers[i].Await("SELECT COUNT(*) > 0 FROM information_schema.processlist WHERE state LIKE 'Waiting for semi-sync ACK%'", "1")
	return results
}

const countRows = "SELECT COUNT(*) FROM app.ledger"

// promote makes server i the primary, with the given followers.
func (b *bed) promote(i int, former topology.Member, followers ...int) {
	b.t.Helper()
	for range 2 { // every operation must be idempotent
		testkit.Must(b.t, b.driver.Promote(b.ctx, b.member(i), topology.Promotion{Sync: former.Sync, Former: former}))
		for _, j := range followers {
			testkit.Must(b.t, b.driver.Follow(b.ctx, b.member(j), b.member(i)))
		}
		testkit.Must(b.t, b.driver.SetReadOnly(b.ctx, b.member(i), false))
	}
}

func wantError(t testing.TB, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got the error %v, want one with %q", err, text)
	}
}

// host simulates the database hosts. It supports two commands, "start" and "copy".
type host struct {
	*mysqltest.Cluster
	mu sync.Mutex // a monitor and the test both start servers
}

func (h *host) server(address string) *mysqltest.Server {
	return h.Servers[slices.IndexFunc(h.Servers, func(s *mysqltest.Server) bool { return s.Address == address })]
}

// do returns a function that applies an action to the server at an address.
func (h *host) do(action func(*mysqltest.Server)) func(string) {
	return func(address string) {
		h.mu.Lock()
		defer h.mu.Unlock()
		action(h.server(address))
	}
}

func (h *host) Run(ctx context.Context, _ string, c plan.Command) (plan.Result, error) {
	env := map[string]string{}
	for _, variable := range c.Env {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	if c.Args[0] == "copy" {
		return plan.Result{}, copyMariaDB(ctx, h.server(env["GAUSSKIT_MEMBER"]), h.server(env["GAUSSKIT_DONOR"]))
	}
	h.do(func(s *mysqltest.Server) { s.Start() })(env["GAUSSKIT_MEMBER"])
	return plan.Result{}, nil
}

// copyMariaDB restores a logical backup of the application's table, as mariadb-dump --gtid would.
func copyMariaDB(ctx context.Context, to, from *mysqltest.Server) error {
	tx, err := from.DB.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if _, err := tx.ExecContext(ctx, "START TRANSACTION WITH CONSISTENT SNAPSHOT"); err != nil {
		return err
	}
	var position, rows string
	err = tx.QueryRowContext(ctx, fmt.Sprintf("SELECT BINLOG_GTID_POS((%s), (%s)), GROUP_CONCAT('(', id, ')') FROM app.ledger",
		from.Flavor.Status("binlog_snapshot_file"), from.Flavor.Status("binlog_snapshot_position"))).Scan(&position, &rows)
	if err != nil {
		return err
	}
	const unlogged = "SET STATEMENT sql_log_bin=0 FOR "
	return errors.Join(to.Try("RESET MASTER"), to.Try(unlogged+"DELETE FROM app.ledger"), to.Try(unlogged+"INSERT INTO app.ledger VALUES "+rows),
		to.Try("SET GLOBAL gtid_slave_pos='"+position+"'"))
}

// driver returns a driver that can start and rebuild the servers.
func (h *host) driver(t testing.TB) *mysql.Driver {
	config := configFor(mysqltest.Operator)
	config.Hosts.Executor, config.StartCommand = h, []string{"start"}
	if h.Flavor == mysqltest.MariaDB {
		config.RebuildCommand = []string{"copy"}
	}
	return newDriver(t, config)
}

func (b *bed) withHosts() *mysql.Driver { return (&host{Cluster: b.Cluster}).driver(b.t) }
