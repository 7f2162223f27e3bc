// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/wait"
)

// Collation rules come from an operating system library. If its version differs from the one that
// built an index, for example after an OS upgrade on one member, queries miss rows and unique
// indexes accept duplicates once that member is primary.

// collationQuery lists the databases whose recorded collation version differs from this machine's.
// PostgreSQL 15 and later record the version per database.
const collationQuery = `SELECT coalesce(string_agg(quote_ident(datname) || ' (version ' || datcollversion || ', here ' || pg_database_collation_actual_version(oid) || ')', ', ' ORDER BY datname), '')
	FROM pg_database WHERE datcollversion <> pg_database_collation_actual_version(oid)`

// checkCollations compares the collation versions once, shortly after each server start. The member
// reports a mismatch as a problem until its indexes are rebuilt.
func (e *Engine) checkCollations(srv server) {
	if !e.programs.caps().collations || e.collationChecked.Swap(int64(srv.pid)) == int64(srv.pid) {
		return
	}
	e.tasks.run(func(ctx context.Context) {
		const delay, limit = time.Second, time.Minute
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		if !wait.For(ctx, delay) {
			return
		}
		found, err := e.local.value(ctx, collationQuery)
		if err != nil {
			e.collationChecked.Store(0)
			return
		}
		problem := ""
		if found != "" {
			problem = "this machine's collation version differs from the one used to build the indexes of " + found +
				": as primary, this member could return wrong results and violate unique constraints. Install the same collation libraries on all members, or run REINDEX and ALTER DATABASE ... REFRESH COLLATION VERSION on the primary"
			e.log.Warn(problem, zap.String("data", e.cfg.DataDir))
		}
		e.collationProblem.Store(&problem)
	})
}
