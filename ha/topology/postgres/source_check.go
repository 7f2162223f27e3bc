// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// These queries return something that the catalog lists, but that is not on the server's disk.
const (
	missingDirectoryQuery = `WITH space AS (SELECT oid, spcname, CASE spcname WHEN 'pg_default' THEN 'base' ELSE format('pg_tblspc/%s/PG_%s_%s',
		oid, current_setting('server_version_num')::int / 10000, (pg_control_system()).catalog_version_no) END AS path
	FROM pg_tablespace WHERE spcname <> 'pg_global')
SELECT format('the tablespace %I in %s', spcname, pg_tablespace_location(oid)) AS object, path FROM space WHERE (pg_stat_file(path, true)).size IS NULL
UNION ALL SELECT format('the database %I', datname), path || '/' || d.oid FROM pg_database d JOIN space s ON s.oid = dattablespace
	WHERE datconnlimit <> -2 AND (pg_stat_file(path || '/' || d.oid || '/PG_VERSION', true)).size IS NULL
LIMIT 1`

	missingFileQuery = `SELECT format('%s in the database %I', oid::regclass, current_database()) AS object, path
FROM pg_class, pg_relation_filepath(oid) path WHERE relpersistence = 'p' AND path IS NOT NULL AND (pg_stat_file(path, true)).size IS NULL LIMIT 1`
)

// checkSource returns an error if parent lacks the files of a tablespace, a database or a relation,
// as it does when a volume is not mounted. Such a server starts and streams normally. pg_rewind would
// delete those files on the member too, and pg_basebackup would leave them out without an error.
func (d *Driver) checkSource(ctx context.Context, parent topology.Member) error {
	return d.on(ctx, parent, func(p session) error {
		if err := findMissing(ctx, p.Conn, parent, missingDirectoryQuery); err != nil {
			return err
		}
		results, err := p.Query(ctx, "SELECT datname, datname = current_database() AS current FROM pg_database WHERE datallowconn ORDER BY oid")
		if err != nil {
			return err
		}
		for _, database := range results[0] {
			if database.Bool("current") {
				err = findMissing(ctx, p.Conn, parent, missingFileQuery)
			} else {
				err = d.checkDatabase(ctx, parent, database["datname"])
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// checkDatabase skips a database that refuses the login, because pg_hba.conf often admits the
// monitor to one database only. Its directory has already been checked.
func (d *Driver) checkDatabase(ctx context.Context, parent topology.Member, name string) error {
	conn, err := d.pool.ConnectTo(ctx, parent.Address, name)
	if pgsql.RefusesLogin(err) {
		return nil
	} else if err != nil {
		return fmt.Errorf("check the database %q on %s: %w", name, parent.Address, err)
	}
	defer conn.Close()
	if err := conn.Exec(ctx, "SET statement_timeout = 0"); err != nil {
		return err
	}
	return findMissing(ctx, conn, parent, missingFileQuery)
}

// findMissing runs one of the queries. A result counts only if it is repeated, because concurrent DDL
// also removes files.
func findMissing(ctx context.Context, conn *pgsql.Conn, parent topology.Member, query string) error {
	for previous := ""; ; {
		row, err := conn.Row(ctx, query)
		switch {
		case err != nil:
			return fmt.Errorf("check the files of %s: %w", parent.Address, err)
		case row == nil:
			return nil
		case row["path"] == previous:
			return fmt.Errorf("%s lacks the files of %s (%s), and this member may have the only copy; mount the volume or restore the files on %[1]s",
				parent.Address, row["object"], previous)
		}
		previous = row["path"]
	}
}
