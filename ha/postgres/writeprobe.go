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
)

// proberName is what the session of a write probe calls itself.
const proberName = "gausskit:probe"

// DefaultSlowWrite is when a write is slow.
const DefaultSlowWrite = time.Second

// WriteProbeConfig says how a server's writes are judged. The zero value is
// good.
type WriteProbeConfig struct {
	// Name of the probe, see ha.Probe. Default "write".
	Name string
	// Slow is how long a check may take before the server is suspect. Default 1 s.
	Slow time.Duration
}

// WriteProbe returns a probe that writes on this member's server, as a client
// would: an ha.Probe with the default pauses, a Limit of 5 s and no Uses; set
// those. It finds what questions do not: a disk on which commits hang, one that
// is full, a server that answers and cannot work.
//
// On a primary it commits a logical message with the prefix "gausskit", about a
// hundred bytes of WAL, and no table is touched. The session has
// synchronous_commit = local: the commit is on this server's disk when it
// returns, and waits for no standby. So a primary without its quorum, whose
// clients wait, is healthy here: waiting is what it is told to do, and another
// primary would lose nothing and win nothing by it. On every server it lets a
// question spill half a megabyte to a temporary file, where the data are.
//
// The verdicts: healthy, suspect when a check took Slow or the server has no
// room for a session, dead when the server reports that it cannot write
// (SQLSTATE classes 53, 58 and XX) or does not answer within the
// probe's Limit. A server that does not run, starts or stops is unknown: that
// is for the engine's observations.
//
// It uses one connection, and no second one while that is not answered, however
// long that takes. Engine.Close ends it.
func (e *Engine) WriteProbe(cfg WriteProbeConfig) ha.Probe {
	w := &engine.WriteProbe[*pgx.Conn]{
		Slow: cmp.Or(cfg.Slow, DefaultSlowWrite), Life: e.background, Workers: &e.workers,
		Runs: func() (bool, error) {
			srv, err := e.find()
			return srv.pid != 0, err
		},
		Connect: e.connectProbe, Wire: (*pgx.Conn).PgConn, Write: tryWrite,
	}
	return ha.Probe{Name: cmp.Or(cfg.Name, "write"), Limit: 5 * time.Second, Check: w.Check, Writes: true}
}

// tryWrite writes over the session of a write probe, and says what.
func tryWrite(ctx context.Context, conn *pgx.Conn) (detail string, err error) {
	defer func() {
		if conn.Config().Database != usualDatabase {
			hangUp(conn) // nobody may stay there
		}
	}()
	standby, err := recoveryOf(ctx, conn)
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

// connectProbe makes the session of a write probe: as one of many, so that it finds
// out when there is no place for another.
func (e *Engine) connectProbe(ctx context.Context) (*pgx.Conn, error) {
	try := func(database string) (*pgx.Conn, error) {
		cfg, err := e.localConfig(door{database: database}, proberName)
		if err != nil {
			return nil, err
		}
		maps.Copy(cfg.RuntimeParams, map[string]string{"work_mem": "64kB", "temp_tablespaces": "", "temp_file_limit": "-1"})
		return connectOnce(ctx, cfg)
	}
	conn, err := try(usualDatabase)
	if hasCode(err, codeNoDatabase, codeNotInState) {
		return try(lastDatabase)
	}
	return conn, err
}
