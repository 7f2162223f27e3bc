// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
)

// badLinesQuery makes a running server parse its files again and lists the lines that prevent a
// reload. A removed parameter that needs a restart is listed as an error too, but prevents nothing.
const badLinesQuery = `SELECT coalesce(sourcefile, ''), coalesce(sourceline, 0), error FROM pg_file_settings
	WHERE error <> 'setting could not be applied' AND error NOT LIKE '%cannot be changed without restarting the server' ORDER BY seqno`

// repairRunning comments out the lines that prevent a running server from reloading. It reports
// whether it fixed the problem; the error names any line that an operator must fix.
func (mc *managedConfig) repairRunning(ctx context.Context, srv server) (repaired bool, err error) {
	var lines []pgconf.BadLine
	err = mc.local.onSession(ctx, srv, func(conn *pgx.Conn) error {
		rows, err := conn.Query(ctx, badLinesQuery)
		if err != nil {
			return err
		}
		lines, err = pgx.CollectRows(rows, pgx.RowToStructByPos[pgconf.BadLine])
		return err
	})
	if err != nil {
		return false, err
	}
	return mc.conf.DisableLines(lines, true)
}
