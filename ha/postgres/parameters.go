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
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// ErrNotManaged: the server's configuration is still another program's, so that there
// is no file of ours to change.
var ErrNotManaged = errors.New("the server's configuration is not managed yet")

// parameters are Config.Parameters, or what SetParameters has put in their place.
func (e *Engine) parameters() map[string]string { return *e.params.Load() }

// SetParameters puts parameters in the place of [Config].Parameters, all of them,
// while the server runs: what a reload changes is in force when it returns, and no
// session notices. It returns the names of all settings whose new value waits for a
// restart ([ha.Admin.Restart]), sorted.
//
// They are checked as [New] checks them, and by the server's own program: one that
// it does not know or would not take is an error, and nothing was changed. A server
// that is down gets them when it is started.
//
// They hold for this engine. A program that is started again gives them in its
// Config; for a server that runs on meanwhile it calls SetParameters with them, too,
// which changes nothing where nothing is to be changed.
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
	state, err := e.dataState()
	if err != nil {
		return nil, err
	}
	if state != ha.DataPresent { // whoever makes the data writes the files
		e.params.Store(&next)
		return nil, nil
	}
	srv, err := e.find()
	if err != nil {
		return nil, err
	}
	if srv.astray {
		return nil, errAstray
	}
	if err := e.tryParameters(ctx, next); err != nil {
		return nil, err
	}
	if err := e.writeParameters(next); err != nil {
		return nil, err
	}
	if srv.pid == 0 {
		return nil, nil
	}
	if err := e.reloadAll(ctx, srv); err != nil {
		return nil, err
	}
	return e.waitingSettings(ctx)
}

// writeParameters writes the managed file with other parameters and with the duty that
// it has. Until that is done the old ones count.
func (e *Engine) writeParameters(next map[string]string) error {
	main, err := os.ReadFile(e.path("postgresql.conf"))
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	managed, err := engine.Exists(e.path(managedFile))
	if err != nil {
		return err
	}
	if !managed || withInclude(string(main)) != string(main) {
		return fmt.Errorf("%w: a node that starts the server, or takes it over, does that", ErrNotManaged)
	}
	d, err := e.readDuty()
	if err != nil {
		return err
	}
	if d.Upstream.Patience, err = e.readPatience(); err != nil {
		return err
	}
	if names := e.inForce.Load(); names != nil {
		d.Sync = names.value // the files may have been overwritten
	}
	old := e.params.Swap(&next)
	if err := e.writeDuty(d); err != nil {
		e.params.Store(old)
		return err
	}
	e.log.Info("changed the server's parameters", zap.Strings("settings", differing(*old, next)))
	return nil
}

// differing names what two sets of parameters do not have in common.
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

// tryParameters lets the server's program judge the parameters, without the files that
// are there: those may have what is to be corrected. They are given in a file of their
// own, because everybody can read arguments, and a command may have a password in it.
func (e *Engine) tryParameters(ctx context.Context, next map[string]string) (err error) {
	text, err := formatConf(next)
	if err != nil {
		return err
	}
	trial := e.runPath("parameters.trial")
	if err := errors.Join(e.makeRunDir(), e.writeAbs(trial, text)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, atomicfile.Remove(trial)) }()
	if _, err := e.tool(ctx, "postgres", nil, "-D", e.cfg.DataDir, "--config-file="+trial, "-C", "max_connections"); err != nil {
		return err
	}
	// The one rule on several settings that a file can break without a value that is
	// wrong (PostmasterMain in postmaster.c).
	var connections, reserved int
	for _, s := range []struct {
		name string
		sum  *int
		from int // release
	}{{"max_connections", &connections, 0}, {"superuser_reserved_connections", &reserved, 0}, {"reserved_connections", &reserved, 16}} {
		if e.bin().Major < s.from {
			continue
		}
		text, given := next[s.name]
		if !given {
			out, err := e.tool(ctx, "postgres", nil, "-D", e.cfg.DataDir, "-C", s.name)
			if err != nil {
				return nil // the files that are there are in disorder, which the server tells at its start
			}
			text = strings.TrimSpace(out)
		}
		n, err := strconv.Atoi(text)
		if err != nil {
			return nil // a number that only the server reads
		}
		*s.sum += n
	}
	if reserved >= connections {
		return fmt.Errorf("max_connections %d: %d of them are reserved (superuser_reserved_connections), and the server would not start", connections, reserved)
	}
	return nil
}

// reloadAll makes the server read all its files, and returns when every process has
// been told: a new session, which shows when they were read, is forked after that.
func (e *Engine) reloadAll(ctx context.Context, srv server) error {
	const read = "SELECT pg_conf_load_time()::text"
	before, err := e.value(ctx, read)
	if letsNobodyIn(err) {
		return postmaster.Signal(srv.pid, sigReload) // a standby that is not consistent yet
	}
	if err != nil {
		return uncertain(err)
	}
	if err := postmaster.Signal(srv.pid, sigReload); err != nil {
		return err
	}
	return poll(ctx, "the server to read its configuration", func() (bool, error) {
		now, err := e.value(ctx, read)
		if letsNobodyIn(err) || err != nil && ctx.Err() != nil {
			return false, nil
		}
		return now != before, uncertain(err)
	})
}

// waitingSettings names the settings that have another value after a restart.
func (e *Engine) waitingSettings(ctx context.Context) (names []string, err error) {
	err = e.with(ctx, func(conn *pgx.Conn) error {
		rows, err := conn.Query(ctx, "SELECT name FROM pg_settings WHERE pending_restart ORDER BY name COLLATE \"C\"")
		if err != nil {
			return err
		}
		names, err = pgx.CollectRows(rows, pgx.RowTo[string])
		return err
	})
	if letsNobodyIn(err) {
		return nil, nil
	}
	return names, uncertain(err)
}
