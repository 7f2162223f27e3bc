// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// proberName is the application_name of a write probe's session.
const proberName = "gausskit:probe"

// DefaultSlowWrite is the default value of WriteProbeConfig.Slow.
const DefaultSlowWrite = time.Second

// WriteProbeConfig configures a write probe. The zero value is valid.
type WriteProbeConfig struct {
	// Name is the name of the probe; see ha.Probe. Default "write".
	Name string
	// Slow is how long a check may take before the server is suspect. Default 1 s.
	Slow time.Duration
}

// WriteProbe returns a probe that writes to this member's server as a client would. The returned
// ha.Probe has the default intervals, its Limit field is 5 s, and its Uses field is empty; adjust
// them as needed. The probe detects what ordinary queries miss: a hung or full disk, or a server
// that responds but cannot do work.
//
// On a primary it commits a logical message with the prefix "gausskit", which writes about a
// hundred bytes of WAL and touches no table. The session uses synchronous_commit = local, so the
// commit reaches the local disk but waits for no standby. A primary whose clients are blocked by a
// missing quorum therefore counts as healthy: it is behaving as configured, and a failover would
// not help. On every server, the probe also runs a query that spills half a megabyte to a temporary
// file in the data directory.
//
// The verdict is suspect if a check takes at least Slow or the server has no free connection. It is
// dead if the server reports that it cannot write (SQLSTATE classes 53, 58 and XX) or does not
// respond within the probe's Limit. It is unknown if the server is stopped, starting or shutting
// down, because the engine already reports those states. Otherwise the verdict is healthy.
//
// The probe uses one connection and never opens a second while the first is waiting, however long
// that takes. Engine.Close closes the connection.
func (e *Engine) WriteProbe(cfg WriteProbeConfig) ha.Probe {
	w := &engine.WriteProbe[*pgx.Conn]{
		Slow: cmp.Or(cfg.Slow, DefaultSlowWrite), Life: e.tasks.ctx, Workers: &e.tasks.workers,
		Runs: func() (bool, error) {
			srv, err := e.procs.find()
			return srv.pid != 0, err
		},
		Connect: e.local.connectProbe, Wire: (*pgx.Conn).PgConn, Write: tryWrite,
	}
	return ha.Probe{Name: cmp.Or(cfg.Name, "write"), Limit: 5 * time.Second, Check: w.Check, Writes: true}
}

// tryWrite performs the probe's writes on its session and returns a description of them.
func tryWrite(ctx context.Context, conn *pgx.Conn) (detail string, err error) {
	defer func() {
		if conn.Config().Database != defaultDatabase {
			closeSession(conn) // sessions must not stay open in template1
		}
	}()
	standby, err := inRecovery(ctx, conn)
	if err != nil {
		return "", err
	}
	detail = "temporary file"
	if !standby {
		detail = "commit and temporary file"
		if _, err := conn.Exec(ctx, "SELECT pg_logical_emit_message(true, 'gausskit', '')"); err != nil {
			return "", err
		}
	}
	var n int
	return detail, conn.QueryRow(ctx, engine.Spill).Scan(&n)
}

// connectProbe opens the probe's session as an ordinary connection, so that the probe detects when
// connections are exhausted.
func (s *localServer) connectProbe(ctx context.Context) (*pgx.Conn, error) {
	try := func(database string) (*pgx.Conn, error) {
		cfg, err := s.config(route{database: database}, proberName)
		if err != nil {
			return nil, err
		}
		maps.Copy(cfg.RuntimeParams, map[string]string{"work_mem": "64kB", "temp_tablespaces": "", "temp_file_limit": "-1"})
		return connectOnce(ctx, cfg)
	}
	conn, err := try(defaultDatabase)
	if sqlstate.Is(err, codeNoDatabase, codeNotInState) {
		return try(fallbackDatabase)
	}
	return conn, err
}
