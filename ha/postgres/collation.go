// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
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

// indexCollationQuery is like collationQuery for the other collations that the indexes of one database use.
const indexCollationQuery = `SELECT coalesce(string_agg(format('%I (collation %I, version %s, here %s)', current_database(), collname, collversion, pg_collation_actual_version(oid)), ', ' ORDER BY collname), '')
	FROM pg_collation WHERE CASE WHEN collversion IS NOT NULL AND oid IN (SELECT unnest(indcollation::oid[]) FROM pg_index) THEN collversion <> pg_collation_actual_version(oid) END`

// findOtherCollations lists the collations whose version on this machine is not the recorded one.
func (e *Engine) findOtherCollations(ctx context.Context) (string, error) {
	var databases []string
	found := make([]string, 1)
	err := e.local.withSession(ctx, func(conn *pgx.Conn) error {
		// A session in a template would make CREATE DATABASE wait.
		err := conn.QueryRow(ctx, "SELECT ARRAY(SELECT datname::text FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY 1)").Scan(&databases)
		if err != nil || !e.programs.caps().collations {
			return err
		}
		return conn.QueryRow(ctx, collationQuery).Scan(&found[0])
	})
	if err != nil {
		return "", err
	}
	for _, name := range databases {
		const timeout = 5 * time.Second
		ctx, cancel := context.WithTimeout(ctx, timeout)
		var text string
		// A database that was dropped, or is locked, must not hide the results of the others.
		_ = e.local.sessions(ctx)(name, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, indexCollationQuery).Scan(&text) })
		cancel()
		found = append(found, text)
	}
	return strings.Join(slices.DeleteFunc(found, func(text string) bool { return text == "" }), ", "), nil
}

// checkCollations compares the collation versions once, shortly after each server start. The member
// reports a mismatch as a problem until its indexes are rebuilt.
func (e *Engine) checkCollations(srv server) {
	if e.collationChecked.Swap(int64(srv.pid)) == int64(srv.pid) {
		return
	}
	e.tasks.run(func(ctx context.Context) {
		const delay, limit = time.Second, time.Minute
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		if !wait.For(ctx, delay) {
			return
		}
		found, err := e.findOtherCollations(ctx)
		if err != nil {
			e.collationChecked.Store(0)
			return
		}
		problem := ""
		if found != "" {
			problem = "this machine's collation version differs from the one used to build the indexes of " + found +
				": as primary, this member could return wrong results and violate unique constraints. Install the same collation libraries on all members, or run REINDEX and then ALTER DATABASE ... REFRESH COLLATION VERSION or ALTER COLLATION ... REFRESH VERSION on the primary"
			e.log.Warn(problem, zap.String("data", e.cfg.DataDir))
		}
		e.collationProblem.Store(&problem)
	})
}
