// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/fixture"
)

const proxyAddress = "127.0.0.1:5000"

// background runs a program on the application's host until the test ends, and logs its messages.
func (l *lab) background(name string, args ...string) {
	cmd := exec.CommandContext(l.Context(), name, args...)
	messages, err := cmd.StderrPipe()
	l.Must(err)
	l.Must(cmd.Start())
	var reading sync.WaitGroup
	reading.Go(func() {
		for lines := bufio.NewScanner(messages); lines.Scan(); {
			l.Note("%s: %s", filepath.Base(name), lines.Text())
		}
	})
	l.Cleanup(func() {
		reading.Wait()
		_ = cmd.Wait() // killed at the end of the test
	})
}

// startProxy starts the proxy with the command line shown in the manual.
func (l *lab) startProxy() {
	l.background(l.Program, strings.Fields(fixture.Example(l, "deploy/proxy.md", "gausskit proxy "))[1:]...)
	l.Await("the proxy to listen", func() error {
		conn, err := net.Dial("tcp", proxyAddress)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// connString returns the application's connection string for comma-separated addresses.
func (l *lab) connString(addresses string) string {
	user, password, database := l.system.user()
	return l.withTLS(fmt.Sprintf("postgres://%s:%s@%s/%s?sslmode=disable", user, password, addresses, database))
}

func (l *lab) connConfig(address string) *pgx.ConnConfig {
	cfg, err := gausspgx.ParseConfig(l.connString(address))
	l.Must(err)
	return cfg
}

func (l *lab) openPool() *client.Cluster {
	db, err := client.Open(l.connString("10.77.0.1,10.77.0.2,10.77.0.3")+"&pool_max_conns=8", client.Options{MaxLag: 16 << 20})
	l.Must(err)
	l.Cleanup(db.Close)
	return db
}

func (l *lab) applicationConfig(address string) *pgx.ConnConfig {
	cfg := l.connConfig(address)
	cfg.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol // one round trip, also on a new connection
	return cfg
}

// startApplication starts a writer with its own table, and without a timeout that could shorten an
// outage. It connects to the given address, or uses db if db is not nil.
func (l *lab) startApplication(name, address string, db *client.Cluster) *fixture.Writer {
	to := l.Table(l.applicationConfig(address), "by_"+name)
	if db != nil {
		to = l.InTx(db, "by_"+name, to)
	}
	app := l.StartWriter(name, to, pace(10*time.Millisecond), time.Minute)
	app.CheckRows("the start")
	return app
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
			engine := fixture.PostgreSQL
			if setup.name == "opengauss" {
				fixture.GaussHome(t)
				engine = fixture.OpenGauss
			}
			l := newLabOn(t, engine)
			if l == nil {
				return
			}
			l.writeMembers("settings:\n", "settings:\n"+setup.settings)
			if *encrypted {
				l.addTLS()
			}
			l.Boot(l.Hosts...)
			l.healthy(l.Hosts...)
			l.startProxy()
			pool := l.startApplication("pool", proxyAddress, l.openPool())
			apps := []*fixture.Writer{pool, l.startApplication("proxy", proxyAddress, nil), l.startApplication("haproxy", l.balance(), nil)}
			l.measure(setup.name, setup.events, apps...)
			if l.IsOpenGauss() {
				l.measureWithArchive(apps)
			}
			if n := pool.Outages.Load(); n != 0 {
				t.Errorf("InTx failed %d times, want never", n)
			}
		})
	}
	t.Run("patroni", func(t *testing.T) {
		if _, err := exec.LookPath("patroni"); err != nil || *rounds == 1 {
			t.Skip("compares outages with Patroni's; needs Patroni, and the flag -rounds above 1")
		}
		if l := startWithEtcd(t, patroni{}); l != nil {
			l.settled()
			l.measure("patroni", "host server switchover", l.startApplication("haproxy", l.balance(), nil))
		}
	})
}

// measureWithArchive measures openGauss's switchover with the manual's archive_command. The manager can avoid
// the server's segment switch only if archive_mode is one of its parameters.
func (l *lab) measureWithArchive(apps []*fixture.Writer) {
	archive := l.Path("archive")
	l.MustRun(exec.Command("install", "-d", "-o", "omm", archive))
	for _, h := range l.Hosts {
		file := h.Data + "/postgresql.conf"
		l.Must(os.WriteFile(file, []byte(l.ReadFile(file)+"archive_mode = on\n"), 0o600))
		l.Configure(h, l.Replace(l.ReadFile(h.File), "server: {", "server: {parameters: {archive_command: 'cp %p "+archive+"/%f'}, "))
		l.Signal(syscall.SIGHUP, h)
		l.AwaitOutput(h, 0, archive, "sql", "SHOW archive_command")
	}
	l.measure("opengauss, archive_mode in postgresql.conf", "switchover", apps...)
	for _, h := range l.Hosts {
		l.Configure(h, l.Replace(l.ReadFile(h.File), "parameters: {", "parameters: {archive_mode: on, "))
		l.Signal(syscall.SIGHUP, h)
	}
	l.measure("opengauss, archive_mode in the member file", "switchover", apps...)
}

// startMembers starts the cluster described in the documentation, with the untidy tables. The string
// replacements in oldNew are applied to its member files.
func (l *lab) startMembers(oldNew ...string) {
	l.writeMembers(oldNew...)
	l.Boot(l.Hosts...)
	l.healthy(l.Hosts...)
	l.CreateTables()
}

func (l *lab) writeMembers(oldNew ...string) {
	for _, h := range l.Hosts {
		l.write(h, l.memberFile(), slices.Concat(oldNew, l.engineEdits(l.Others(h)))...)
	}
}

// engineEdits returns the replacements that adapt the member file to the lab's engine.
func (l *lab) engineEdits(peers []*host) (oldNew []string) {
	if !l.IsOpenGauss() {
		return nil
	}
	return []string{"server: {", "engine: opengauss\nserver: {programs: " + os.Getenv("GAUSSHOME") + ", ",
		"all all samenet scram-sha-256", "orders app 10.77.0.254/32 sha256", "replication: {", "replication: {peers: " + fixture.Peers(peers) + ", "}
}

// measure repeats each event, and logs the longest gap between acknowledged writes of each application.
func (l *lab) measure(setup, names string, apps ...*fixture.Writer) {
	for _, e := range events() {
		if !slices.Contains(strings.Fields(names), e.name) || !e.selected() {
			continue
		}
		gaps := make([][]float64, len(apps))
		primary := l.settled()
		for range *rounds {
			for _, a := range apps {
				a.Gaps.Mark()
			}
			l.Note("%s: %s", primary.Name, e.text)
			e.do(l, apps[len(apps)-1], primary)
			l.awaitWrites(apps[len(apps)-1])
			for i, a := range apps {
				gap, _ := a.Blocked()
				gaps[i] = append(gaps[i], gap.Seconds())
			}
			if _, ours := l.system.(gausskit); ours {
				l.replicating(l.Hosts...) // a rewound member is no synchronous standby until its data is checked
			}
			primary = l.settled()
		}
		row := fmt.Sprintf("RESULT | %s | %s |", setup, e.text)
		for i, a := range apps {
			a.Verify(e.text)
			slices.Sort(gaps[i])
			row += fmt.Sprintf(" %s %.2f (%.2f to %.2f) |", a.Name, gaps[i][*rounds/2], gaps[i][0], gaps[i][*rounds-1])
		}
		l.Log(row)
	}
}
