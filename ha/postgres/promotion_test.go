// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
)

// run sends statements one by one, because some need their own transaction.
func run(ctx context.Context, conn *pgx.Conn, sql string) error {
	for _, s := range strings.Split(sql, "; ") {
		if _, err := conn.Exec(ctx, s); err != nil {
			return fmt.Errorf("%s: %w", s, err)
		}
	}
	return nil
}
