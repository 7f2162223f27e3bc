// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
)

var _ ha.DetailReporter = (*Engine)(nil)

const detailsQuery = `
SELECT json_build_object('started', pg_postmaster_start_time(), 'version', current_setting('server_version_num')::int,
  'lastReplayed', pg_last_xact_replay_timestamp(), 'replayPaused', CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END,
  'senders', (SELECT json_agg(r ORDER BY application_name) FROM pg_stat_replication r))`

// Details implements [ha.DetailReporter]. It opens its own session, so it never delays Observe.
func (e *Engine) Details(ctx context.Context) (d ha.ServerDetails, err error) {
	err = e.local.withSession(ctx, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, detailsQuery).Scan(&d) })
	return d, e.failed("read server details", err)
}
