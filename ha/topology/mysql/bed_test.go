// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/plan"
)

// bed is a real cluster with a driver and the latest snapshot.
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
	t.Cleanup(func() { must(t, d.Close()) })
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
	must(t, err)
	return b
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// member returns server i as the latest snapshot has it.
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

// expect waits until the cluster has exactly the given problems, in the form of describe.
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

// insert writes the rows from first to last as the application, each in its own transaction.
func (b *bed) insert(i, first, last int) {
	b.t.Helper()
	app := mysqltest.Open(b.t, b.Servers[i].Direct, mysqltest.Application)
	for id := first; id <= last; id++ {
		_, err := app.ExecContext(b.ctx, fmt.Sprintf("INSERT INTO app.ledger VALUES (%d)", id))
		must(b.t, err)
	}
}

// blockedInserts starts n writes that get no acknowledgement, and returns their results.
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
		must(b.t, b.driver.Promote(b.ctx, b.member(i), topology.Promotion{Sync: former.Sync, Former: former}))
		for _, j := range followers {
			must(b.t, b.driver.Follow(b.ctx, b.member(j), b.member(i)))
		}
		must(b.t, b.driver.SetReadOnly(b.ctx, b.member(i), false))
	}
}

func wantError(t testing.TB, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got the error %v, want one with %q", err, text)
	}
}

// starter stands in for a host: its only program starts one server.
type starter struct{ server *mysqltest.Server }

func (s starter) Run(context.Context, string, plan.Command) (plan.Result, error) {
	s.server.Start()
	return plan.Result{}, nil
}

// withStart returns a driver that can start a server.
func (b *bed) withStart(s *mysqltest.Server) *mysql.Driver {
	config := configFor(mysqltest.Operator)
	config.Hosts.Executor, config.StartCommand = starter{s}, []string{"start"}
	return newDriver(b.t, config)
}
