// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// databasesQuery lists the databases that accept connections. The limit -2 marks an interrupted DROP DATABASE.
const databasesQuery = `SELECT ARRAY(SELECT datname::text FROM pg_database WHERE datallowconn AND datconnlimit <> -2 ORDER BY 1)`

// tableFilesQuery lists the first file of each table that a user or an extension has created. It omits
// the tables of the SQL standard, which the new database has its own copies of.
const tableFilesQuery = `SELECT pg_relation_filepath(c.oid), format('%I.%I in database %I', nspname, relname, current_database())
	FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
	WHERE c.oid >= 16384 AND relkind IN ('r', 'm') AND relpersistence <> 't'
		AND NOT (nspname = 'information_schema' AND relname ~ '` + standardTables + `')`

// standardTables matches the names of the tables in information_schema.
const standardTables = `^sql_(features|implementation_info|languages|packages|parts|sizing|sizing_profiles)$`

// readTableFiles returns the names of the tables in all databases, by the path of their first file.
func readTableFiles(ctx context.Context, in inDatabase) (map[string]string, error) {
	var databases []string
	if err := in(fallbackDatabase, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, databasesQuery).Scan(&databases) }); err != nil {
		return nil, fmt.Errorf("cannot list the databases: %w", err)
	}
	tables := map[string]string{}
	for _, database := range databases {
		err := in(database, func(conn *pgx.Conn) error {
			var file, name string
			rows, _ := conn.Query(ctx, tableFilesQuery) // ForEachRow returns the error
			_, err := pgx.ForEachRow(rows, []any{&file, &name}, func() error { tables[file] = name; return nil })
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("cannot list the tables of database %s: %w", database, err)
		}
	}
	return tables, nil
}
