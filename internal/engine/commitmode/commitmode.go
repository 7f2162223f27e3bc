// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package commitmode

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// Lower runs a statement that lowers synchronous_commit, unless that would affect other sessions. Before 3.0,
// openGauss has one wait mode for the whole server (syncrep.cpp: SyncRepWaitMode).
func Lower(ctx context.Context, conn *pgconn.PgConn, statement string) error {
	if gauss := strings.HasPrefix(conn.ParameterStatus("server_version"), "9.2"); gauss {
		results, err := conn.Exec(ctx, "SELECT pg_catalog.version()").ReadAll()
		if err != nil {
			return fmt.Errorf("cannot read the server's version: %w", err)
		}
		for _, result := range results {
			if len(result.Rows) == 1 && strings.Contains(string(result.Rows[0][0]), "(openGauss 2.") {
				return nil
			}
		}
	}
	return conn.Exec(ctx, statement).Close()
}

// Local is the statement with which a session's commits do not wait for standbys.
const Local = "SET synchronous_commit = local"
