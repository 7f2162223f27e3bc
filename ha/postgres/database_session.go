// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/host/priority"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// ConnectDatabase opens a superuser session in a database of this member's server, over the Unix
// socket. The caller must close it. Commits in the session do not wait for standbys. If clients occupy all
// connections, the session takes a slot for replication, and supports only the simple protocol.
// Its search_path is pg_catalog, so name other objects with their schema, as in public.orders.
func (e *Engine) ConnectDatabase(ctx context.Context, database string) (*pgx.Conn, error) {
	cfg, err := e.local.config(route{database: database}, applicationName)
	if err != nil {
		return nil, err
	}
	conn, err := pgx.ConnectConfig(ctx, cfg)
	if sqlstate.Is(err, codeTooMany) { // the clients may be waiting for a standby whose rejoin needs a data check
		if sender, senderErr := connectAsSender(ctx, cfg); senderErr == nil {
			conn, err = sender, nil
		}
	}
	if err == nil && datacheck.IsUrgent(ctx) {
		e.procs.each([]int{int(conn.PgConn().PID())}, priority.FavorProcess)
	}
	return conn, err
}
