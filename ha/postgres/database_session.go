// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// ConnectDatabase opens a superuser session in a database of this member's server, over the Unix
// socket. The caller must close it. Commits in the session do not wait for standbys.
func (e *Engine) ConnectDatabase(ctx context.Context, database string) (*pgx.Conn, error) {
	cfg, err := e.local.config(route{database: database}, applicationName)
	if err != nil {
		return nil, err
	}
	return pgx.ConnectConfig(ctx, cfg)
}
