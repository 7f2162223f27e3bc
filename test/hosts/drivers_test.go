// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// writeAndNameServer returns the server's address, and fails on a standby.
const writeAndNameServer = "UPDATE seen SET n = n + 1 RETURNING host(inet_server_addr())"

// shellClient repeats a statement with psql or gsql, and reconnects after an error.
const shellClient = `while sleep 0.05; do while echo "$2;"; do sleep 0.2; done | "$0" -XAtq -v ON_ERROR_STOP=1 -d "$1"; done`

// javaClient prints the result of each write, and reconnects after an error.
const javaClient = `class Client { public static void main(String[] args) throws Exception {
	for (;; Thread.sleep(200)) try (var c = java.sql.DriverManager.getConnection(args[0], "app", System.getenv("PGPASSWORD"))) {
		for (;; Thread.sleep(200)) { var r = c.createStatement().executeQuery(args[1]); r.next(); System.out.println(r.getString(1)); }
	} catch (java.sql.SQLException e) { System.out.println(e); } } }`

// drivers holds the latest result of each client: an address, or an error.
type drivers struct {
	*lab
	results map[string]*atomic.Value
}

// newDrivers starts the members, and creates the clients' table.
func newDrivers(l *lab) drivers {
	l.startMembers()
	l.Exec(l.connConfig(l.settled().Address()), "CREATE TABLE seen AS SELECT 0 AS n")
	return drivers{l, map[string]*atomic.Value{}}
}

func (d drivers) dsn(driver string) string {
	return strings.TrimSpace(d.succeed(d.Hosts[0], "dsn", "-U", "app", "-d", "orders", "--driver", driver))
}

func (d drivers) startProgram(name string, args ...string) {
	result := new(atomic.Value)
	d.results[name] = result
	cmd := exec.CommandContext(d.Context(), args[0], args[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	out, err := cmd.StdoutPipe()
	d.Must(err)
	cmd.Stderr = cmd.Stdout
	d.Must(cmd.Start())
	var reading sync.WaitGroup
	reading.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if lines.Text() != "" {
				result.Store(lines.Text())
			}
		}
	})
	d.Cleanup(func() {
		_ = cmd.Wait() // killed at the end of the test
		reading.Wait()
	})
}

func (d drivers) startJDBC(jar string) {
	source := d.Path("Client.java")
	d.WriteFile(source, javaClient, 0o600)
	d.startProgram("JDBC", "java", "-XX:TieredStopAtLevel=1", "-cp", jar, source, d.dsn("jdbc"), writeAndNameServer)
}

// startPgx writes with a timeout for each statement, as the manual requires.
func (d drivers) startPgx(parse func(string) (*pgx.ConnConfig, error)) {
	cfg, err := parse(d.dsn("go"))
	d.Must(err)
	result := new(atomic.Value)
	d.results["pgx"] = result
	session := func(ctx context.Context) error {
		conn, err := pgx.ConnectConfig(ctx, cfg)
		if err != nil {
			return err
		}
		defer conn.PgConn().Conn().Close()
		for ; err == nil; testbed.Wait(ctx, 200*time.Millisecond) {
			var address string
			timed, cancel := context.WithTimeout(ctx, 10*time.Second)
			err = conn.QueryRow(timed, writeAndNameServer).Scan(&address)
			cancel()
			result.Store(address)
		}
		return err
	}
	d.Cleanup(d.Go(func(ctx context.Context) {
		for ; ctx.Err() == nil; testbed.Wait(ctx, 200*time.Millisecond) {
			result.Store(session(ctx).Error())
		}
	}))
}

// loseThePrimary checks that all clients write before and after the primary's host is lost. Without their timeouts,
// they would retransmit for 15 minutes.
func (d drivers) loseThePrimary() {
	d.PowerOff(d.awaitWriters())
	lost := time.Now()
	d.awaitWriters()
	d.Logf("RESULT all clients write again after %.1f s", time.Since(lost).Seconds())
}

func (d drivers) awaitWriters() (primary *host) {
	d.Await("all clients to write to the primary", func() (err error) {
		if primary = d.primary(); primary == nil {
			return errors.New("there is no primary")
		}
		for name, result := range d.results {
			if got := result.Load(); got != primary.Addr {
				err = errors.Join(err, fmt.Errorf("%s reports %q, want %s", name, got, primary.Addr))
			}
		}
		return err
	})
	return primary
}

func TestConnectionStringRecipes(t *testing.T) {
	t.Setenv("PGPASSWORD", appPassword)
	fixture.EachEngine(t, newLabOn, func(l *lab) {
		start := fixture.ForEngine(l.Engine, startPostgresDrivers, startOpenGaussDrivers)
		start(l).loseThePrimary()
	})
}

func startPostgresDrivers(l *lab) drivers {
	const jar = "/usr/share/java/postgresql.jar"
	if _, err := os.Stat(jar); err != nil {
		longtest.Missing(l, "JDBC driver: %v", err)
	}
	fixture.Programs(l, "psql", "java", "javac")
	d := newDrivers(l)
	for driver, begin := range map[string]string{"libpq": "host=", "jdbc": "jdbc:"} {
		shown := strings.ReplaceAll(l.recipe(begin), "10.0.0.", "10.77.0.")
		if got := d.dsn(driver); got != shown {
			l.Errorf("the string for %s is %s, but the manual shows %s", driver, got, shown)
		}
	}
	d.startProgram("psql", "sh", "-c", shellClient, "psql", d.dsn("libpq"), writeAndNameServer)
	d.startJDBC(jar)
	d.startPgx(pgx.ParseConfig)
	return d
}

func startOpenGaussDrivers(l *lab) drivers {
	d, home := newDrivers(l), fixture.GaussHome(l)
	d.startProgram("gsql", "env", "LD_LIBRARY_PATH="+filepath.Join(home, "lib"),
		"sh", "-c", shellClient, filepath.Join(home, "bin", "gsql"), d.dsn("libpq")+" password='"+appPassword+"'", writeAndNameServer)
	if jar := os.Getenv("GAUSSKIT_OPENGAUSS_JDBC"); jar != "" {
		d.startJDBC(jar)
	}
	d.startPgx(gausspgx.ParseConfig)
	return d
}
