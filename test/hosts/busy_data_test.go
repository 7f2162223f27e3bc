// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"
)

// This file creates the large database of the busy benchmarks, and puts it into the state of a
// server that has been busy since its last checkpoint.

const (
	accountsPerScale = 100_000
	accountsPerPage  = 61
	// dirtyAccounts fill 1.25 GiB of pages. With their index, that is most of shared_buffers.
	dirtyAccounts = 100 * accountsPerScale

	// busyParameters apply under both managers. Checkpoints are rare, so that buffers stay dirty.
	busyParameters = `shared_buffers = 2GB
log_checkpoints = on
max_connections = 700
max_wal_size = 4GB
checkpoint_timeout = 30min
wal_compression = lz4
max_standby_streaming_delay = 10min
`
	// busyRoles has the roles of the application and of Patroni's configuration.
	busyRoles = `ALTER ROLE postgres PASSWORD 'patroni';
CREATE ROLE replicator LOGIN REPLICATION PASSWORD 'rep-pass';
CREATE ROLE app LOGIN PASSWORD '` + appPassword + `';
CREATE DATABASE orders OWNER app;
CREATE EXTENSION pg_buffercache;
`
)

// asPostgres returns a command of the servers' user.
func (l *lab) asPostgres(program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(l.Context(), "setpriv", append([]string{"--reuid=postgres", "--regid=postgres", "--clear-groups", program}, args...)...)
	cmd.Dir = l.Dir
	return cmd
}

// loadPgbench gives each host a copy of pgbench's database. It loads the data once and without WAL,
// which is several times faster than loading it through a running cluster.
func (l *lab) loadPgbench(scale int) {
	first := l.Hosts[0]
	for _, h := range l.Hosts {
		l.MustRun(exec.Command("chown", "postgres:", h.Dir))
	}
	l.MustRun(l.asPostgres("initdb", "--data-checksums", "--no-sync", "--locale=C", "-E", "UTF8", "-D", first.Data))
	options := "-c listen_addresses= -c fsync=off -c wal_level=minimal -c max_wal_senders=0 -c maintenance_work_mem=2GB -k " + first.Dir
	l.MustRun(l.asPostgres("pg_ctl", "start", "-D", first.Data, "-l", filepath.Join(first.Dir, "load.log"), "-o", options))
	func() {
		defer func() { l.MustRun(l.asPostgres("pg_ctl", "stop", "-D", first.Data)) }()
		psql := l.asPostgres("psql", "-v", "ON_ERROR_STOP=1", "-h", first.Dir)
		psql.Stdin = strings.NewReader(busyRoles)
		l.MustRun(psql)
		l.MustRun(l.asPostgres("pgbench", "-h", first.Dir, "-U", "app", "-i", "-q", "-I", "dtgp", "-s", fmt.Sprint(scale), "orders"))
		l.MustRun(l.asPostgres("psql", "-h", first.Dir, "-U", "app", "-c", "CREATE TABLE report ()", "-c", "ANALYZE", "orders"))
	}()
	// A standby needs a checkpoint that was written with wal_level=replica.
	l.MustRun(l.asPostgres("postgres", "--single", "-D", first.Data, "postgres"))
	l.WriteFile(filepath.Join(first.Data, "postgresql.conf"), busyParameters, 0o600)
	for _, h := range l.Others(first) {
		l.MustRun(l.asPostgres("cp", "-a", first.Data, h.Data))
		l.MustRun(l.asPostgres("touch", filepath.Join(h.Data, "standby.signal")))
	}
	syscall.Sync()
	l.Note("loaded scale %d", scale)
}

// changeToPatroni stops the gausskit cluster, and starts Patroni on the same data directories.
func (l *lab) changeToPatroni() {
	primary := l.awaitFullRedundancy()
	l.Expect(primary, 0, "", "stop", "--yes")
	l.PowerOff(l.Hosts...)
	for _, h := range l.Hosts {
		h.Plug(l.T)
		l.WriteFile(filepath.Join(h.Data, "postgresql.conf"), busyParameters, 0o600)
		l.WriteFile(filepath.Join(h.Data, "postgresql.auto.conf"), "", 0o600)
		l.WriteFile(filepath.Join(h.Data, "pg_hba.conf"), "local all all trust\n", 0o600)
		l.Must(os.Remove(h.File)) // Patroni's user cannot read it
		l.startEtcdOn(h, l.Hosts)
	}
	l.Must(os.RemoveAll(filepath.Join(primary.Data, "standby.signal")))
	l.system = patroni{}
	l.system.install(l)
	for _, h := range l.Hosts { // Patroni overrides these parameters of postgresql.conf
		l.WriteFile(h.File, l.Replace(l.ReadFile(h.File), "use_pg_rewind: true",
			"use_pg_rewind: true, parameters: {max_connections: 700, wal_keep_size: 256MB}"), 0o644)
	}
	l.Start(primary)
	l.Until("Patroni's primary", func() bool { return l.says(primary, "/primary") })
	l.Start(l.Others(primary)...)
}

// superuserOn returns the settings for the superuser's connection to a host.
func (l *lab) superuserOn(h *host) *pgx.ConnConfig {
	cfg, err := pgx.ParseConfig("postgres://postgres:patroni@" + h.Address() + "/postgres?sslmode=disable&connect_timeout=10")
	l.Must(err)
	return cfg
}

// appOn returns the settings for the application's connection to a host.
func (l *lab) appOn(h *host) *pgx.ConnConfig {
	cfg, err := pgx.ParseConfig(appURL(h.Address()))
	l.Must(err)
	return cfg
}

func appURL(addresses string) string {
	return "postgres://app:" + appPassword + "@" + addresses + "/orders?sslmode=disable"
}

// number returns the result of a query.
func (l *lab) number(server *pgx.ConnConfig, sql string, args ...any) (n float64) {
	l.Helper()
	l.InSession(server, func(conn *pgx.Conn) error { return conn.QueryRow(l.Context(), sql, args...).Scan(&n) })
	return n
}

// blockReplay starts a report on a standby that conflicts with a lock of the primary. The standby
// then receives WAL without replaying it, until the returned function ends the report.
func (l *lab) blockReplay(primary, standby *host) (release func()) {
	report, err := pgx.ConnectConfig(l.Context(), l.appOn(standby))
	l.Must(err)
	_, err = report.Exec(l.Context(), "BEGIN; SELECT FROM report")
	l.Must(err)
	l.Exec(l.appOn(primary), "TRUNCATE report")
	return func() { l.Must(report.Close(l.Context())) }
}

// dirtyBuffers updates one account on each of many pages. The arguments from and to select a share of
// those pages.
func (l *lab) dirtyBuffers(primary *host, scale int, from, to float64) {
	accounts := float64(min(dirtyAccounts, scale*accountsPerScale))
	const batch = 1000 * accountsPerPage
	offset := l.updates % accountsPerPage // an account that was updated before may have moved to another page
	l.updates++
	l.InSession(l.appOn(primary), func(conn *pgx.Conn) error {
		for first := 1 + int(from*accounts); first < int(to*accounts); first += batch {
			const update = "UPDATE pgbench_accounts SET abalance = abalance WHERE aid = ANY (ARRAY(SELECT generate_series($1::int, $2, $3)))"
			if _, err := conn.Exec(l.Context(), update, first+offset, first+batch-1, accountsPerPage); err != nil {
				return err
			}
		}
		return nil
	})
}

// dirtyShare returns the percentage of a server's shared buffers that are dirty.
func (l *lab) dirtyShare(h *host) float64 {
	return l.number(l.superuserOn(h), "SELECT 100.0 * count(*) FILTER (WHERE isdirty) / count(*) FROM pg_buffercache")
}

// backlog returns the WAL that a standby has received but not replayed, in MiB.
func (l *lab) backlog(h *host) float64 {
	return l.number(l.superuserOn(h), "SELECT (pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn()) / 1048576")
}

// awaitReplay waits until the standbys have almost no backlog.
func (l *lab) awaitReplay(standbys ...*host) {
	for _, h := range standbys {
		l.Until(h.Name+" to replay its WAL", func() bool { return l.backlog(h) < 2 })
	}
}
