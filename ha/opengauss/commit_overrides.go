// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gausskit/gausskit/internal/format/guc"
)

const commitOverridesQuery = `SELECT quote_ident(r.rolname) AS rolname, quote_ident(d.datname) AS datname, split_part(s.item, '=', 2) AS setting
FROM (SELECT setrole, setdatabase, unnest(setconfig) AS item FROM pg_db_role_setting) s
LEFT JOIN pg_roles r ON r.oid = s.setrole LEFT JOIN pg_database d ON d.oid = s.setdatabase
WHERE lower(split_part(s.item, '=', 1)) = 'synchronous_commit' ORDER BY 1, 2`

const commitSourceQuery = `SELECT source FROM pg_settings WHERE name = 'synchronous_commit'`

// commitOverrides tracks the roles and databases whose synchronous_commit lets a primary acknowledge a commit alone.
type commitOverrides struct{ found atomic.Pointer[string] }

// refresh reads the catalog. If that fails, the last result stays in use.
func (co *commitOverrides) refresh(ctx context.Context, c *Client, dcf bool) {
	if all, err := c.probeQuery(ctx, commitOverridesQuery); err == nil {
		co.found.Store(new(describeOverrides(slices.Concat(all...), dcf)))
	}
}

func (co *commitOverrides) forget() { co.found.Store(nil) }

// groupCause returns why a DCF leader acknowledges commits without the majority, or "".
func (co *commitOverrides) groupCause(ctx context.Context, c *Client) (string, error) {
	values, err := c.settings(ctx, "synchronous_commit")
	if err != nil {
		return "", err
	}
	if !commitWaits(co.serverLevel(ctx, c, values[0], true), true) {
		return "synchronous_commit is off in the server's configuration, so commits do not wait for the majority of the DCF group", nil
	}
	if co.found.Load() == nil { // a new leader must not report safe commits until its first inspection
		co.refresh(ctx, c, true)
	}
	return co.cause(), nil
}

// cause names the roles and databases, or returns "" if none is known.
func (co *commitOverrides) cause() string {
	if found := co.found.Load(); found != nil {
		return *found
	}
	return ""
}

// serverLevel returns the synchronous_commit of a primary, given the value that the session of c shows. That
// session can have an override itself, which no reload corrects. It is reported like the others, and leaves the
// synchronous set in force for the remaining clients.
func (co *commitOverrides) serverLevel(ctx context.Context, c *Client, shown string, dcf bool) string {
	if commitWaits(shown, dcf) {
		return shown
	}
	rows := c.probeRows(ctx, commitSourceQuery)
	if len(rows) != 1 || !slices.Contains([]string{"database", "user", "database user"}, rows[0].Field("source")) {
		return shown
	}
	co.refresh(ctx, c, dcf)
	if co.cause() == "" {
		c.hangUp() // the session has outlived the override, and would hide a change of the file
	}
	return "on"
}

func describeOverrides(rows []Row, dcf bool) string {
	var owners []string
	for _, row := range rows {
		if commitWaits(row.Field("setting"), dcf) {
			continue
		}
		switch role, database := row.Field("rolname"), row.Field("datname"); {
		case role == "":
			owners = append(owners, "database "+database)
		case database == "":
			owners = append(owners, "role "+role)
		default:
			owners = append(owners, "role "+role+" in database "+database)
		}
	}
	if len(owners) == 0 {
		return ""
	}
	return "synchronous_commit does not wait for standbys for " + strings.Join(owners, ", ")
}

// commitWaits reports whether a value of synchronous_commit waits until other members have flushed a commit. With DCF,
// every value but off waits for the majority (xact.cpp: RecordTransactionCommit).
func commitWaits(level string, dcf bool) bool {
	if on, isBool := guc.Bool(level); isBool {
		return on
	}
	return dcf || strings.EqualFold(level, "remote_apply") || level == "2" // the server's alias of remote_apply
}
