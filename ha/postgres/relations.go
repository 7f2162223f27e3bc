// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// relationsQuery returns the arguments of tablespace.Relations.Add for the current database.
const relationsQuery = `SELECT coalesce(nullif(reltablespace, 0), dattablespace)::text, d.oid::text, pg_relation_filenode(c.oid)::text
  FROM pg_class c, pg_database d WHERE datname = current_database() AND pg_relation_filenode(c.oid) IS NOT NULL
    AND coalesce(nullif(reltablespace, 0), dattablespace) NOT IN (1663, 1664)
  UNION ALL SELECT dattablespace::text, oid::text, '' FROM pg_database WHERE datname = current_database()`

// listRelations records which files in the tablespaces belong to this member, before its server is stopped for a
// copy, a rewind or an upgrade. If the server cannot be queried, the list of an earlier attempt remains. Files that are not
// listed are moved aside instead of deleted.
func (rl *relationList) listRelations(ctx context.Context) {
	if spaces, _ := rl.dir.Tablespaces(); len(spaces) == 0 { // the caller reports an error
		return
	}
	var databases []string
	err := rl.queryIn(ctx, defaultDatabase, "SELECT datname FROM pg_database WHERE datallowconn", func(row []string) { databases = append(databases, row[0]) })
	if err == nil {
		rl.own = tablespace.Relations{}
	}
	for _, database := range databases {
		err = errors.Join(err, rl.queryIn(ctx, database, relationsQuery, func(row []string) { rl.own.Add(row[0], row[1], row[2]) }))
	}
	if err != nil {
		rl.log.Info("cannot list all relations of this member", zap.Error(err))
	}
}

// startAndListRelations is like listRelations, but first starts a stopped server as a standby without an upstream.
func (rl *relationList) startAndListRelations(ctx context.Context) error {
	if spaces, err := rl.dir.Tablespaces(); len(spaces) == 0 {
		return err
	}
	if _, stopped := rl.procs.running(); stopped != nil {
		if err := cmp.Or(rl.usable(), rl.dir.CheckVolumes()); err != nil {
			return err
		}
		if err := rl.managed.retryWithLimits(ctx, func() error { return rl.launcher.startDetached(ctx) }); err != nil {
			return err
		}
		if _, err := rl.follower.endOfWAL(ctx); err != nil {
			return err
		}
	}
	rl.listRelations(ctx)
	return nil
}

// queryIn runs a query in a new session with one database, and visits its rows.
func (rl *relationList) queryIn(ctx context.Context, database, query string, visit func(row []string)) error {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	conn, err := rl.local.loginTo(ctx, database)
	if sqlstate.Is(err, codeNoDatabase, codeNotInState) && database == defaultDatabase {
		conn, err = rl.local.loginTo(ctx, fallbackDatabase)
	}
	if err != nil {
		return err
	}
	defer closeSession(conn)
	rows, err := conn.Query(ctx, query, pgx.QueryExecModeSimpleProtocol)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var row []string
		for _, field := range rows.RawValues() {
			row = append(row, string(field))
		}
		visit(row)
	}
	return rows.Err()
}

// forget is called when the data has been replaced.
func (rl *relationList) forget() { rl.own = nil }
