// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/testbed"
)

const proxyAddress, pgBouncerAddress = "127.0.0.1:5000", "127.0.0.1:6432"

// background runs a program on the application's host until the test ends, and logs its messages.
func (s *site) background(name string, args ...string) {
	cmd := exec.CommandContext(s.Context(), name, args...)
	messages, err := cmd.StderrPipe()
	must(s, err)
	must(s, cmd.Start())
	var reading sync.WaitGroup
	reading.Go(func() {
		for lines := bufio.NewScanner(messages); lines.Scan(); {
			s.note("%s: %s", filepath.Base(name), lines.Text())
		}
	})
	s.Cleanup(func() {
		reading.Wait()
		_ = cmd.Wait() // killed at the end of the test
	})
}

// startProxy starts the proxy with the command line shown in the manual.
func (l *lab) startProxy() {
	line, err := manual("deploy/applications.md", "gausskit proxy ")
	must(l, err)
	l.background(l.program, strings.Fields(line)[1:]...)
}

// connString returns the application's connection string for comma-separated addresses.
func (s *site) connString(addresses string) string {
	user, password, database := s.system.user()
	return fmt.Sprintf("postgres://%s:%s@%s/%s?sslmode=disable", user, password, addresses, database)
}

func (s *site) connConfig(address string) *pgx.ConnConfig {
	parse := gausspgx.ParseConfig
	if address == pgBouncerAddress { // PgBouncer rejects openGauss's protocol version
		parse = pgx.ParseConfig
	}
	cfg, err := parse(s.connString(address))
	must(s, err)
	return cfg
}

func (s *site) openPool() *client.Cluster {
	db, err := client.Open(s.connString("10.77.0.1,10.77.0.2,10.77.0.3")+"&pool_max_conns=8", client.Options{MaxLag: 16 << 20})
	must(s, err)
	s.Cleanup(db.Close)
	return db
}

// poolInserter writes with InTx.
type poolInserter struct {
	db    *client.Cluster
	table string
	began time.Time
}

func (p poolInserter) Insert(ctx context.Context, n int64) (testbed.Ack, error) {
	sent := time.Since(p.began)
	err := p.db.InTx(ctx, func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, "INSERT INTO "+p.table+" (n) VALUES ($1)", n)
		return err
	})
	return testbed.Ack{N: n, When: testbed.Interval{From: sent, To: time.Since(p.began)}}, err
}

func (poolInserter) Close() {}

// application is a writer with its own table. It has no timeout that could shorten an outage.
type application struct {
	testbed.Writer
	site   *site
	table  string
	conn   *pgx.ConnConfig
	errors atomic.Int64
}

// startApplication starts a writer that connects to the given address, or uses db if db is not nil.
func (s *site) startApplication(name, address string, db *client.Cluster) *application {
	a := &application{site: s, table: "by_" + name, conn: s.connConfig(address)}
	a.conn.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol // for PgBouncer
	s.ask(a.conn, func(conn *pgx.Conn) error {
		_, err := conn.Exec(s.Context(), "CREATE TABLE IF NOT EXISTS "+a.table+" (n bigint PRIMARY KEY)")
		return err
	})
	a.To = testbed.NewLoyalClient(a.conn, a.table, nil, func() time.Duration { return time.Since(s.began) })
	if db != nil {
		a.To = poolInserter{db, a.table, s.began}
	}
	a.Ledger, a.Pace, a.Rest, a.Limit = testbed.NewLedger(), 10*time.Millisecond, 10*time.Millisecond, time.Minute
	a.Failed = func(_ int64, err error) {
		a.errors.Add(1)
		s.note("application on %s: %v", name, err)
	}
	var writing sync.WaitGroup
	writing.Go(func() { a.Write(s.Context()) })
	s.Cleanup(writing.Wait)
	a.verify()
	return a
}

// verify waits for a new commit, and checks that every acknowledged row exists.
func (a *application) verify() {
	s := a.site
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), patience)
	defer cancel()
	must(s, a.AwaitWrite(ctx))
	acks := a.Ledger.Snapshot()
	s.ask(a.conn, func(conn *pgx.Conn) error {
		rows, err := testbed.ReadRows(ctx, conn, a.table)
		if err == nil && len(a.Ledger.Compare(acks, rows)) > 0 {
			s.Fatalf("%s lacks acknowledged rows", a.table)
		}
		return err
	})
}

// killMember kills the primary's manager and server on a host that keeps running.
func killMember(s *site, app *testbed.Writer, p *host) error {
	_ = p.end(syscall.SIGKILL) // the error only says that the process was killed
	must(s, killServer(s, app, p))
	must(s, s.taken(app))
	return s.start(p)
}

// TestOutages prints the table of docs/reference/measurements.md, one row per setup and event. Applications
// write through the Go client, the proxy and HAProxy at the same time.
func TestOutages(t *testing.T) {
	fast := ha.Fast()
	for _, setup := range []struct{ name, settings, events string }{
		{"defaults", "", "host server member switchover"},
		{"fast", fmt.Sprintf("  ttl: %v\n  suspectAfter: %v\n  electionWait: %v\n  restartLimit: %v\n  hangLimit: %v\n",
			fast.TTL, fast.SuspectAfter, fast.ElectionWait, fast.RestartLimit, fast.HangLimit), "host"},
		{"opengauss", "  restartLimit: -1ns\n", "host server switchover"},
	} {
		t.Run(setup.name, func(t *testing.T) {
			if setup.name == "opengauss" && os.Getenv("GAUSSHOME") == "" {
				t.Skip("GAUSSHOME is not set")
			}
			l := newLab(t)
			if l == nil {
				return
			}
			l.startMembers(setup.name == "opengauss", "settings:\n", "settings:\n"+setup.settings)
			l.startProxy()
			pool := l.startApplication("pool", proxyAddress, l.openPool())
			l.measure(setup.name, setup.events, pool, l.startApplication("proxy", proxyAddress, nil), l.startApplication("haproxy", l.balance(), nil))
			if n := pool.errors.Load(); n != 0 {
				t.Errorf("InTx failed %d times", n)
			}
		})
	}
	t.Run("patroni", func(t *testing.T) {
		if _, err := exec.LookPath("patroni"); err != nil || *rounds == 1 {
			t.Skip("the comparison needs Patroni and more than one round")
		}
		if s := newSite(t, patroni{}); s != nil {
			s.settled()
			s.measure("patroni", "host server switchover", s.startApplication("haproxy", s.balance(), nil))
		}
	})
}

// startMembers starts the cluster described in the documentation. The string replacements in oldNew
// are applied to its member files.
func (l *lab) startMembers(openGauss bool, oldNew ...string) {
	for _, h := range l.hosts {
		edits := slices.Clone(oldNew)
		if openGauss {
			var peers []string
			for _, other := range slices.DeleteFunc(slices.Clone(l.hosts), func(other *host) bool { return other == h }) {
				peers = append(peers, fmt.Sprintf("{name: %s, address: %q}", other.name, other.Addr+":5432"))
			}
			edits = append(edits, "server: {", "engine: opengauss\nserver: {programs: "+os.Getenv("GAUSSHOME")+", ",
				"all all samenet scram-sha-256", "orders app 10.77.0.254/32 sha256", "replication: {", "replication: {peers: ["+strings.Join(peers, ", ")+"], ")
		}
		l.write(h, l.memberFile(), edits...)
	}
	l.boot(l.hosts...)
	l.healthy(l.hosts...)
}

// measure repeats each event, and logs the longest gap between acknowledged writes of each application.
func (s *site) measure(setup, names string, apps ...*application) {
	for _, e := range events() {
		if !slices.Contains(strings.Fields(names), e.name) || !e.selected() {
			continue
		}
		gaps := make([][]float64, len(apps))
		primary := s.settled()
		for range *rounds {
			for _, a := range apps {
				a.Gaps.Mark()
			}
			s.note("%s: %s", primary.name, e.text)
			must(s, e.do(s, &apps[len(apps)-1].Writer, primary))
			must(s, s.taken(&apps[len(apps)-1].Writer))
			for i, a := range apps {
				gap, _ := a.Gaps.Measured(time.Since(s.began))
				gaps[i] = append(gaps[i], gap.Seconds())
			}
			primary = s.settled()
		}
		row := fmt.Sprintf("RESULT | %s | %s |", setup, e.text)
		for i, a := range apps {
			a.verify()
			slices.Sort(gaps[i])
			row += fmt.Sprintf(" %s %.2f (%.2f to %.2f) |", strings.TrimPrefix(a.table, "by_"), gaps[i][*rounds/2], gaps[i][0], gaps[i][*rounds-1])
		}
		s.Log(row)
	}
}
