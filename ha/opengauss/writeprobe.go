// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/release"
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
// those. It finds what questions do not: a disk on which WAL cannot be flushed,
// one that is full, a server that answers and cannot work.
//
// On a primary it calls gs_write_term_log(), as CM does: one record of WAL with
// the term in it, on disk when the function returns (slotfuncs.cpp:
// write_term_log), and no table is touched. The session has synchronous_commit =
// local: it waits for no standby. So a primary without its quorum, whose clients
// wait, is healthy here: waiting is what it is told to do, and another primary
// would lose nothing and win nothing by it. Release 2.1 lacks the function: its
// WAL is not checked. On every server the probe lets a question spill half a
// megabyte to a temporary file, where the data are.
//
// The verdicts: healthy, suspect when a check took Slow or the server has no
// room for a session, dead when the server reports that it cannot write
// (SQLSTATE classes 53, 58 and XX; 42501 for a temporary file) or does not answer within the probe's Limit.
// A server that does not run, starts or stops is unknown: that is for the
// engine's observations.
//
// It uses one connection, and no second one while that is not answered, however
// long that takes. Engine.Close ends it.
func (e *Engine) WriteProbe(cfg WriteProbeConfig) ha.Probe {
	w := &engine.WriteProbe[*pgconn.PgConn]{
		Slow: cmp.Or(cfg.Slow, DefaultSlowWrite), Life: e.background, Workers: &e.workers,
		Runs: func() (bool, error) {
			srv, err := findServer(e.cfg.DataDir)
			return srv.pid != 0, err
		},
		Connect: e.connectProbe, Wire: func(c *pgconn.PgConn) *pgconn.PgConn { return c }, Write: e.tryWrite,
	}
	return ha.Probe{Name: cmp.Or(cfg.Name, "write"), Limit: 5 * time.Second, Check: w.Check, Writes: true}
}

// tryWrite writes over the session of a write probe, and says what.
func (e *Engine) tryWrite(ctx context.Context, conn *pgconn.PgConn) (detail string, err error) {
	s, err := stateOver(ctx, conn)
	if err != nil {
		return "", err
	}
	detail = "temporary file"
	primary := s.Role == ha.RolePrimary || s.Role == ha.RoleNormal
	if primary && e.release.Can(release.TermLog) {
		detail = "log and temporary file"
		if _, err := ask(ctx, conn, "SELECT gs_write_term_log()"); err != nil {
			return "", err
		}
	}
	if _, err = ask(ctx, conn, engine.Spill); hasCode(err, "42501") { // elog.cpp: errcode_for_file_access
		err = fmt.Errorf("%w: %w", engine.ErrUnwritable, err)
	}
	return detail, err
}

// connectProbe makes the session of a write probe.
func (e *Engine) connectProbe(ctx context.Context) (*pgconn.PgConn, error) {
	return e.own.connect(ctx, func(ctx context.Context, cfg *pgconn.Config) (*pgconn.PgConn, error) {
		cfg.RuntimeParams = sessionParams(proberName)
		maps.Copy(cfg.RuntimeParams, map[string]string{"synchronous_commit": "local", "work_mem": "64kB", "temp_tablespaces": ""})
		return connectOnce(ctx, cfg)
	})
}
