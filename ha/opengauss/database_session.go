// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/internal/engine"
)

// ConnectDatabase opens a session in a database of this member's server, as the engine's own user.
// The caller must close it. The session's search_path is pg_catalog, so that no user's object can run with these
// privileges. Name other objects with their schema, as in public.orders.
func (e *Engine) ConnectDatabase(ctx context.Context, database string) (conn *pgx.Conn, err error) {
	cfg, err := engine.ParseConfig(e.ConnString(database), false)
	if err != nil {
		return nil, err
	}
	_, err = e.own.connect(ctx, func(ctx context.Context, login *pgconn.Config) (*pgconn.PgConn, error) {
		cfg.Config = *login
		cfg.Database = database
		if conn, err = pgx.ConnectConfig(ctx, cfg); err != nil {
			return nil, err
		}
		return conn.PgConn(), nil
	})
	return conn, err
}

// ConnectDatabase is like [Engine.ConnectDatabase].
func (e *SharedEngine) ConnectDatabase(ctx context.Context, database string) (*pgx.Conn, error) {
	return e.db.ConnectDatabase(ctx, database)
}
