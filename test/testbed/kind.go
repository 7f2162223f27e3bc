// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/ha/postgres"
)

// database is an engine with the additional methods that the testbed needs.
type database interface {
	ha.Engine
	Close() error
	LogFile() string
	ConnString(database string) string
}

// open creates two engines for a member. The second one is for the member's node, and connects
// through the proxies.
func (s spec) open(log *zap.Logger) (database, ha.Engine, error) {
	if s.Gauss.Home != "" {
		e, err := s.openGauss(log)
		return e, &routedGauss{e, s.Peers}, err
	}
	e, err := postgres.New(s.server(log))
	return e, &routed{e, s.Peers}, err
}

// dialect holds the differences between the two databases.
type dialect struct {
	parse func(connString string) (*pgx.ConnConfig, error)
	// Passwords for the application's sessions and the testbed's own sessions; empty if not needed.
	app, own string
	// probe checks whether a server accepts writes, and returns an ID that changes when the server
	// restarts. For a writable server it also returns the current WAL position.
	probe func(ctx context.Context, conn *pgx.Conn) (Probe, error)
	// prepare creates the table and the application's user on a primary.
	prepare func(ctx context.Context, conn *pgx.Conn, table string) error
}

func (s spec) dialect() dialect {
	if s.Gauss.Home != "" {
		return gaussDialect(s.Gauss)
	}
	return postgresDialect()
}

func postgresDialect() dialect {
	return dialect{parse: pgx.ParseConfig, app: "app", probe: probePostgres, prepare: PrepareTable}
}

func gaussDialect(g Gauss) dialect {
	// openGauss requires three character classes in a password.
	return dialect{parse: gausspgx.ParseConfig, app: "App_1234", own: g.Password, probe: probeGauss, prepare: prepareGauss}
}

// config returns the connection configuration for the testbed's own user.
func (d dialect) config(connString string) (*pgx.ConnConfig, error) {
	if d.own != "" {
		connString += " password='" + d.own + "'"
	}
	return d.parse(connString)
}

func probePostgres(ctx context.Context, conn *pgx.Conn) (p Probe, err error) {
	var lsn string
	if err := conn.QueryRow(ctx, probeQuery).Scan(&p.Writable, &p.Run, &lsn); err != nil {
		return p, err
	}
	p.LSN, err = ha.ParseLSN(lsn)
	return p, err
}

func probeGauss(ctx context.Context, conn *pgx.Conn) (p Probe, err error) {
	var recovering bool
	if err := conn.QueryRow(ctx, "SELECT pg_is_in_recovery(), pg_postmaster_start_time()::text").Scan(&recovering, &p.Run); err != nil || recovering {
		return p, err
	}
	var lsn string
	if err := conn.QueryRow(ctx, "SELECT pg_current_xlog_location()").Scan(&lsn); err != nil {
		return p, err
	}
	p.Writable = true
	p.LSN, err = ha.ParseLSN(lsn)
	return p, err
}

func prepareGauss(ctx context.Context, conn *pgx.Conn, table string) error {
	const exists = "42710" // duplicate_object
	for _, statement := range []string{
		"CREATE TABLE IF NOT EXISTS " + table + " (n bigint PRIMARY KEY)",
		"CREATE USER app PASSWORD 'App_1234'",
		"GRANT SELECT, INSERT ON " + table + " TO app",
	} {
		_, err := conn.Exec(ctx, statement)
		if pg := (*pgconn.PgError)(nil); errors.As(err, &pg) && pg.Code == exists {
			continue
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// appConfig returns the application's configuration for the servers at addresses (host:port). The
// application uses the first server that accepts writes, and waits one second for each unresponsive
// one.
func (d dialect) appConfig(addrs []string) (*pgx.ConnConfig, error) {
	hosts, ports := make([]string, len(addrs)), make([]string, len(addrs))
	for i, a := range addrs {
		hosts[i], ports[i], _ = strings.Cut(a, ":")
	}
	return d.parse(fmt.Sprintf("host=%s port=%s user=app password=%s dbname=postgres sslmode=disable connect_timeout=1 target_session_attrs=read-write",
		strings.Join(hosts, ","), strings.Join(ports, ","), d.app))
}
