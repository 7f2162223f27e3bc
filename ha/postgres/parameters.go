// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// ErrNotManaged means that another program still owns the server's configuration, so there is no
// managed file to change.
var ErrNotManaged = errors.New("the server's configuration is not managed yet")

// SetParameters replaces all of [Config].Parameters without a restart. Reloadable settings are in
// effect when it returns, and no session is interrupted. It returns the sorted names of all
// settings that are waiting for a restart ([ha.Admin.Restart]).
//
// The parameters are validated as in [New], and by a trial start of the postgres program. If one is
// unknown or invalid, or the running server does not take it, SetParameters returns an error and
// changes nothing. A stopped server gets the parameters at its next start.
//
// The change lasts only as long as this engine. When your program restarts, it must pass the
// parameters in its Config and, if the server kept running, call SetParameters with them too. That
// call does nothing if they are already in effect.
func (e *Engine) SetParameters(ctx context.Context, parameters map[string]string) (waiting []string, err error) {
	v := &problems{}
	Config{Parameters: parameters}.validateParameters(v)
	if err := errors.Join(v.list...); err != nil {
		return nil, err
	}
	err = e.do(ctx, "set parameters", func(ctx context.Context) (err error) {
		waiting, err = e.setParameters(ctx, maps.Clone(parameters))
		return err
	})
	return waiting, err
}

func (e *Engine) setParameters(ctx context.Context, next map[string]string) ([]string, error) {
	if next == nil {
		next = map[string]string{}
	}
	state, err := e.dir.State()
	if err != nil {
		return nil, err
	}
	if state != ha.DataPresent { // the files are written when the data is created
		e.conf.SwapParameters(next)
		return nil, nil
	}
	srv, err := e.procs.find()
	if err != nil {
		return nil, err
	}
	if srv.displaced {
		return nil, errDisplaced
	}
	if err := e.programs.checkParameters(ctx, next); err != nil {
		return nil, err
	}
	if err := e.trial.checkStart(ctx, next, e.conf.Access()); err != nil {
		return nil, err
	}
	if !maps.Equal(next, e.conf.Parameters()) {
		e.crashes.Reconfigured()
	}
	if srv.pid == 0 {
		return nil, e.managed.writeParameters(next)
	}
	if !e.local.admitsSession(ctx) { // the server may be crashing, and these values may be the remedy
		if ctx.Err() != nil {
			return nil, ended(ctx, "the server to answer")
		}
		if err := e.managed.writeParameters(next); err != nil {
			return nil, err
		}
		return nil, postmaster.Signal(srv.pid, sigReload)
	}
	if err := e.applyParameters(ctx, srv, next); err != nil {
		return nil, err
	}
	return e.local.waitingSettings(ctx)
}

// writeParameters rewrites the managed configuration file with the new parameters, and preserves
// the role settings in it. If the write fails, the old parameters stay in effect.
func (mc *managedConfig) writeParameters(next map[string]string) error {
	main, err := os.ReadFile(mc.dir.Path("postgresql.conf"))
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	managed, err := engine.Exists(mc.dir.Path(pgdata.ManagedFile))
	if err != nil {
		return err
	}
	if !managed {
		return fmt.Errorf("%w: a manager must first start the server or take it over", ErrNotManaged)
	}
	if pgconf.WithInclude(string(main)) != string(main) {
		return fmt.Errorf("%w: postgresql.conf does not end with the line %s; move that line to the end, or restart the server", ErrNotManaged, pgconf.IncludeLine)
	}
	d, err := mc.conf.ReadRole()
	if err != nil {
		return err
	}
	if d.Upstream.Patience, err = mc.conf.ReadReceiverTimeout(); err != nil {
		return err
	}
	if names := mc.inForce.Load(); names != nil {
		d.Sync = names.value // the files may have been overwritten
	}
	old := mc.conf.SwapParameters(next)
	if err := mc.writeRole(d); err != nil {
		mc.conf.SwapParameters(old)
		return err
	}
	if err := mc.conf.WriteRules(); err != nil { // the members' rules depend on ssl
		mc.conf.SwapParameters(old)
		return errors.Join(err, mc.writeRole(d))
	}
	mc.log.Info("changed the server's parameters", zap.Strings("settings", differing(old, next)))
	return nil
}

// differing returns the names of the parameters that differ between a and b.
func differing(a, b map[string]string) []string {
	var names []string
	for name := range a {
		if v, ok := b[name]; !ok || v != a[name] {
			names = append(names, name)
		}
	}
	for name := range b {
		if _, ok := a[name]; !ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// checkParameters validates the parameters with the postgres program. It ignores the existing files,
// which may contain the error being corrected. The parameters are passed in a separate file,
// because arguments are visible to all users and a command setting may contain a password.
func (p *programs) checkParameters(ctx context.Context, next map[string]string) (err error) {
	text, err := pgconf.Format(next)
	if err != nil {
		return err
	}
	trial := p.dir.RunPath("parameters.trial")
	if err := p.dir.MakeRunDir(); err != nil {
		return err
	}
	if err := p.dir.WritePath(trial, text); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, atomicfile.Remove(trial)) }()
	_, err = p.run(ctx, "postgres", nil, "-D", p.cfg.DataDir, "--config-file="+trial, "-C", "max_connections")
	return err
}

// reloadAll reloads the configuration and waits until every process has been signaled. A new
// session that shows the new load time must have been forked after the signals were sent.
func (s *localServer) reloadAll(ctx context.Context, srv server) error {
	const read = "SELECT pg_conf_load_time()::text"
	before, err := s.value(ctx, read)
	if notAcceptingConnections(err) {
		return postmaster.Signal(srv.pid, sigReload) // a standby accepts no sessions until it is consistent
	}
	if err != nil {
		return uncertain(err)
	}
	if err := postmaster.Signal(srv.pid, sigReload); err != nil {
		return err
	}
	return poll(ctx, "the server to read its configuration", func() (bool, error) {
		now, err := s.value(ctx, read)
		if notAcceptingConnections(err) || err != nil && ctx.Err() != nil {
			return false, nil
		}
		return now != before, uncertain(err)
	})
}

// waitingSettings returns the names of the settings whose value changes at the next restart.
func (s *localServer) waitingSettings(ctx context.Context) (names []string, err error) {
	err = s.withSession(ctx, func(conn *pgx.Conn) error {
		rows, err := conn.Query(ctx, "SELECT name FROM pg_settings WHERE pending_restart ORDER BY name COLLATE \"C\"")
		if err != nil {
			return err
		}
		names, err = pgx.CollectRows(rows, pgx.RowTo[string])
		return err
	})
	if notAcceptingConnections(err) || transient(err) {
		return nil, nil
	}
	return names, uncertain(err)
}
