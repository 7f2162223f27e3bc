// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package roles

import (
	"context"

	"github.com/gausskit/gausskit/internal/format/quote"
)

// A database on shared storage exists before its managers start, so its first primary applies the setup. The progress is a
// setting of the database "postgres", which every later primary and every backup has too.

const setupSetting = "gausskit.setup"

// BeginSetup reports whether a setup is due: either it has begun and not ended, or the database is as gs_initdb has
// left it, except for the given role.
func (s Server) BeginSetup(ctx context.Context, ownRole string) (due bool, err error) {
	const query = `SELECT (SELECT max(split_part(entry, '=', 2)) FROM (SELECT unnest(setconfig) AS entry FROM pg_db_role_setting) settings
		WHERE split_part(entry, '=', 1) = '` + setupSetting + `'),
	(SELECT count(*) FROM pg_database WHERE datname NOT IN ('postgres', 'template0', 'template1')) +
	(SELECT count(*) FROM pg_class WHERE oid >= 16384) +
	(SELECT count(*) FROM pg_roles WHERE oid >= 16384 AND rolname != `
	err = s.with(ctx, "", func(c *session) error {
		rows, err := c.rows(ctx, query+quote.Literal(ownRole)+")")
		if err != nil {
			return err
		}
		progress, objects := rows[0][0], rows[0][1]
		if progress != "" || objects != "0" {
			due = progress == "begun"
			return nil
		}
		due = true
		return c.noteSetup(ctx, "begun")
	})
	return due && err == nil, err
}

// EndSetup records that the setup has succeeded.
func (s Server) EndSetup(ctx context.Context) error {
	return s.with(ctx, "", func(c *session) error { return c.noteSetup(ctx, "done") })
}

func (s *session) noteSetup(ctx context.Context, progress string) error {
	return s.execute(ctx, statement{text: "ALTER DATABASE postgres SET " + setupSetting + " = " + quote.Literal(progress)})
}
