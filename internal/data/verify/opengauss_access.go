// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"errors"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// On openGauss, a role that can change a relation or its schema can always run code in a query on it: no lock that a
// standby can take blocks a new index, or a view that takes over the name. Such code could also undo SET ROLE.

// gaussTrustQuery returns the privileges on a relation and its schema, if the initial user owns both, no role has
// that user's rights or an ANY privilege, and the indexes and constraints have no users' functions, operators or types.
const gaussTrustQuery = `SELECT c.relacl, n.nspacl FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.oid = $1 AND c.relowner = '10'::oid AND n.nspowner = '10'::oid
AND NOT EXISTS (SELECT 1 FROM pg_auth_members WHERE roleid = '10'::oid) AND NOT EXISTS (SELECT 1 FROM gs_db_privilege)
AND NOT EXISTS (SELECT 1 FROM pg_depend a JOIN pg_depend b ON b.classid = a.classid AND b.objid = a.objid
  WHERE a.refclassid = 'pg_class'::regclass::oid AND a.refobjid = $1 AND a.classid IN ('pg_class'::regclass::oid, 'pg_constraint'::regclass::oid)
  AND b.refclassid IN ('pg_proc'::regclass::oid, 'pg_operator'::regclass::oid, 'pg_type'::regclass::oid) AND b.refobjid >= '16384'::oid)`

// grantsDDL matches an access list that has the privilege ALTER, DROP or INDEX (acl.h).
var grantsDDL = regexp.MustCompile(`=[\w*]*[APi][\w*]*/`) // read-only

// chooseGaussAccess allows queries only on a relation that no role but an administrator can change.
func (s *session) chooseGaussAccess(ctx context.Context, r *relation) error {
	rows, err := s.queryCatalog(ctx, "trust", gaussTrustQuery, r.OID)
	switch {
	case err != nil && !sqlstate.Is(err, codeNoTable): // 2.1 has no gs_db_privilege
		return err
	case len(rows) == 1 && !grantsDDL.MatchString(rows[0][0]+rows[0][1]):
		r.access = byQuery
	case r.Kind == kindView: // COPY rejects it
		r.access = unread
	}
	return nil
}

// gaussSequence is [session.sequenceValues] on openGauss.
func (s *session) gaussSequence(ctx context.Context, r *relation) (numbers, error) {
	if r.access == byQuery {
		return numbersOf(s.query(ctx, "SELECT last_value, is_called::int4, increment_by, cache_value, log_cnt FROM %s", r.sqlName))
	}
	// The functions hide whether the sequence was called and how many values are logged, so this assumes the maximum.
	return numbersOf(s.query(ctx, `SELECT v.last_value, 1, p.increment, v.cache_value, 32
FROM pg_sequence_last_value('%[1]d'::oid) v, pg_sequence_parameters('%[1]d'::oid) p`, r.OID))
}

// needsPrimary reports whether a standby has refused to read a segment table, as 5.0 and 6.0 do (bufmgr.cpp).
func needsPrimary(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Code == codeUnsupported && strings.Contains(e.Message, "segment standby read")
}
