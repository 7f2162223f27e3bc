// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// A reload reports no result. The server logs what it rejects and keeps the old values, so the
// engine checks the effect of each change.

// applyParameters writes the parameters and reloads the running server. If the server does not take
// them or stops admitting sessions, it restores the old parameters.
func (e *Engine) applyParameters(ctx context.Context, srv server, next map[string]string) error {
	old := e.conf.Parameters()
	changed := differing(old, next)
	changesTLS := slices.ContainsFunc(changed, func(name string) bool { return strings.HasPrefix(name, "ssl") })
	admitted := changesTLS && e.logins.loginAsMember(ctx) == nil
	if err := e.managed.writeParameters(next); err != nil {
		return err
	}
	err := e.reloadAndCheck(ctx, srv, changed)
	if err == nil && admitted {
		if err = e.logins.loginAsMember(ctx); err != nil {
			err = fmt.Errorf("the members could not connect with the new TLS settings: %w", err)
		}
	}
	if err == nil || len(changed) == 0 {
		return err
	}
	if undo := errors.Join(e.managed.writeParameters(old), postmaster.Signal(srv.pid, sigReload)); undo != nil {
		return uncertain(fmt.Errorf("%w; restoring the earlier values also failed: %w", err, undo))
	}
	return err
}

// rejectedQuery lists those of the given parameters whose line in the files the server cannot apply.
const rejectedQuery = `SELECT coalesce(string_agg(s.name, ', ' ORDER BY s.name), '') FROM pg_file_settings f JOIN pg_settings s ON lower(s.name) = lower(f.name)
	WHERE f.error IS NOT NULL AND lower(f.name) = ANY ($1) AND NOT s.pending_restart`

// reloadAndCheck reloads the server, and verifies that it has taken the changed parameters.
func (e *Engine) reloadAndCheck(ctx context.Context, srv server, changed []string) error {
	if len(changed) > 0 {
		// One unreadable line anywhere makes the server ignore the whole reload.
		if _, err := e.managed.repairRunning(ctx, srv); err != nil {
			return err
		}
	}
	if err := e.local.reloadAll(ctx, srv); err != nil || len(changed) == 0 {
		return err
	}
	rejected, err := e.local.value(ctx, rejectedQuery, changed)
	if err == nil && rejected != "" {
		err = fmt.Errorf("the server rejects the new value of %s; its log has the reason", rejected)
	}
	return err
}

// admitsSession reports whether the server opens a new session for the engine.
func (s *localServer) admitsSession(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, observeTimeout)
	defer cancel()
	return s.withSession(ctx, func(*pgx.Conn) error { return nil }) == nil
}

// loginAsMember connects to this member's own server in the same way as the other members.
func (lg *logins) loginAsMember(ctx context.Context) error {
	const timeout = 5 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := lg.peers.open(ctx, lg.cfg.upstream(), applicationName, pgx.ConnectConfig)
	if err == nil {
		closeSession(conn)
	}
	if sqlstate.Is(err, codeTooMany) {
		return nil
	}
	return err
}

// trySession opens a session that has a parameter set, which affects no other session. The server
// thereby loads a library, or has an extension validate a value.
func (s *localServer) trySession(ctx context.Context, name, value string) error {
	conn, _, err := s.open(ctx, applicationName, func(ctx context.Context, cfg *pgx.ConnConfig) (*pgx.Conn, error) {
		cfg.RuntimeParams[name] = value
		return pgx.ConnectConfig(ctx, cfg)
	})
	if err == nil {
		closeSession(conn)
	}
	if unresponsive(err) || sqlstate.Is(err, codeTooMany) {
		return nil
	}
	return err
}

// isTriedInSession reports whether only a session can validate a parameter with the given context in
// pg_settings.
func isTriedInSession(name, context string) bool {
	perSession := context == "user" || context == "superuser"
	return perSession && (strings.HasSuffix(name, "_preload_libraries") || strings.Contains(name, "."))
}
