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
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// proberName is the application name of a write probe's session.
const proberName = "gausskit:probe"

// DefaultSlowWrite is the default duration at which a write counts as slow.
const DefaultSlowWrite = time.Second

// WriteProbeConfig holds the settings of a write probe. The zero value is valid.
type WriteProbeConfig struct {
	// Name is the name of the probe; see ha.Probe. Default "write".
	Name string
	// Slow is the duration at which a check reports the server as suspect. Default 1 s.
	Slow time.Duration
}

// WriteProbe returns a probe that writes to this member's server as a client would. The ha.Probe
// has the default intervals and a Limit of 5 s. The caller must set its Uses field. The probe
// detects failures that read-only checks miss: a disk on which WAL cannot be flushed, a full disk,
// and a server that responds but cannot do any work.
//
// On a primary it calls gs_write_term_log(), as CM does. That function writes and flushes one WAL
// record with the term (slotfuncs.cpp: write_term_log), and touches no table. The session uses
// synchronous_commit = local, so it does not wait for standbys. A primary therefore counts as
// healthy even while missing standbys block its clients' commits. That wait is intended, and any
// other primary would have to wait too. Release 2.1 lacks the function, so its WAL is not checked.
// On every server the probe also makes a query spill half a megabyte to a temporary file on the
// data disk.
//
// The verdict is "suspect" if a check takes at least cfg.Slow, or if the server has reached its
// connection limit. It is "dead" if the server reports that it cannot write (SQLSTATE classes 53,
// 58 and XX; 42501 for a temporary file) or does not respond within the probe's Limit. It is
// "unknown" if the server is stopped, starting or stopping, because Observe already reports those
// states. Otherwise it is "healthy".
//
// The probe uses one connection, and never opens a second while the first is unanswered.
// Engine.Close closes it.
func (e *Engine) WriteProbe(cfg WriteProbeConfig) ha.Probe {
	w := &engine.WriteProbe[*pgconn.PgConn]{
		Slow: cmp.Or(cfg.Slow, DefaultSlowWrite), Life: e.background, Workers: &e.workers,
		Runs: func() (bool, error) {
			srv, err := gsproc.Find(e.cfg.DataDir)
			return srv.PID != 0, err
		},
		Connect: e.connectProbe, Wire: func(c *pgconn.PgConn) *pgconn.PgConn { return c }, Write: e.tryWrite,
	}
	return ha.Probe{Name: cmp.Or(cfg.Name, "write"), Limit: 5 * time.Second, Check: w.Check, Writes: true}
}

// WriteProbe is like [Engine.WriteProbe], but checks only the primary, and does not count a timeout as a failure.
// A reform blocks all sessions, and must not keep a standby from taking over.
func (e *SharedEngine) WriteProbe(cfg WriteProbeConfig) ha.Probe {
	p := e.db.WriteProbe(cfg)
	check, timeout := p.Check, p.Limit-time.Second
	p.Check = func(ctx context.Context) (ha.ProbeVerdict, string) {
		var last ha.Observation
		if srv, err := gsproc.Find(e.db.cfg.DataDir); err != nil || !e.db.seen.recall(srv.PID, &last) || !last.Writable {
			return ha.ProbeUnknown, "the server is not the primary"
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		if verdict, detail := check(ctx); ctx.Err() == nil {
			return verdict, detail
		}
		return ha.ProbeUnknown, "the server may be in a reform"
	}
	return p
}

// tryWrite writes over a write probe's session, and describes what it wrote.
func (e *Engine) tryWrite(ctx context.Context, conn *pgconn.PgConn) (detail string, err error) {
	s, err := stateOver(ctx, conn)
	if err != nil {
		return "", err
	}
	detail = "temporary file"
	primary := s.Role == ha.RolePrimary || s.Role == ha.RoleNormal
	if primary && e.programs.current().Release.Can(release.TermLog) {
		detail = "log and temporary file"
		if _, err := ask(ctx, conn, "SELECT gs_write_term_log()"); err != nil {
			return "", err
		}
	}
	if _, err = ask(ctx, conn, engine.Spill); sqlstate.Is(err, "42501") { // elog.cpp: errcode_for_file_access
		err = fmt.Errorf("%w: %w", engine.ErrUnwritable, err)
	}
	return detail, err
}

// connectProbe opens the session of a write probe.
func (e *Engine) connectProbe(ctx context.Context) (*pgconn.PgConn, error) {
	return e.own.connect(ctx, func(ctx context.Context, cfg *pgconn.Config) (*pgconn.PgConn, error) {
		cfg.RuntimeParams = sessionParams(proberName)
		maps.Copy(cfg.RuntimeParams, map[string]string{"work_mem": "64kB", "temp_tablespaces": ""})
		if !e.sharesCommitMode() {
			cfg.RuntimeParams["synchronous_commit"] = "local"
		}
		return connectOnce(ctx, cfg)
	})
}
