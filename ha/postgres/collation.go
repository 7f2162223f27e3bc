// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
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

// collationMismatch describes the collations whose version on this machine is not the recorded one.
type collationMismatch struct {
	defaults string            // the result of collationQuery
	indexed  map[string]string // the non-empty results of indexCollationQuery, by database
	scanned  time.Time         // when all databases were last queried
}

func (m collationMismatch) String() string {
	return strings.Trim(m.defaults+", "+strings.Join(slices.Sorted(maps.Values(m.indexed)), ", "), ", ")
}

// collationScanInterval is the time between two scans, each of which opens a session in every database.
const collationScanInterval = 5 * time.Minute

// findOtherCollations compares the versions again. Between two scans it queries only the databases that had a mismatch.
func (mo *monitor) findOtherCollations(ctx context.Context, last collationMismatch) (collationMismatch, error) {
	scan := time.Since(last.scanned) >= collationScanInterval
	if !scan && last.String() == "" {
		return last, nil
	}
	var databases []string
	found := collationMismatch{indexed: map[string]string{}, scanned: last.scanned}
	err := mo.local.withSession(ctx, func(conn *pgx.Conn) error {
		// A session in a template would make CREATE DATABASE wait.
		err := conn.QueryRow(ctx, "SELECT ARRAY(SELECT datname::text FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY 1)").Scan(&databases)
		if err != nil || !mo.programs.caps().collations {
			return err
		}
		return conn.QueryRow(ctx, collationQuery).Scan(&found.defaults)
	})
	if err != nil {
		return last, err
	}
	for _, name := range databases {
		text := last.indexed[name]
		if !scan && text == "" {
			continue
		}
		const timeout = 5 * time.Second
		ctx, cancel := context.WithTimeout(ctx, timeout)
		// A database that is locked keeps its last result, and must not hide the results of the others.
		_ = mo.local.sessions(ctx)(name, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, indexCollationQuery).Scan(&text) })
		cancel()
		if text != "" {
			found.indexed[name] = text
		}
	}
	if scan {
		found.scanned = time.Now()
	}
	if text := found.String(); text != "" && text != last.String() {
		mo.log.Warn(collationProblem(text), zap.String("data", mo.cfg.DataDir))
	}
	return found, nil
}

// reportCollations reports a mismatch as the member's problem, unless the member has another one.
func (mo *monitor) reportCollations(srv server, o *ha.Observation) {
	if o.ProblemCode == cause.ReplayDelayed {
		return // such a standby is not promoted, and replays a repair only after its delay
	}
	if found := mo.collations.Latest(srv.pid, mo.tasks.run, mo.findOtherCollations).String(); found != "" && o.Problem == "" {
		o.Problem, o.ProblemCode = collationProblem(found), cause.Collation
	}
}

func collationProblem(mismatch string) string {
	return "this machine's collation version differs from the one used to build the indexes of " + mismatch +
		": as primary, this member could return wrong results and violate unique constraints"
}
