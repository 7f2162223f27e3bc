// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// firstUserOID is the lowest OID of an object that initdb has not created.
const firstUserOID = 16384

// access is how a member reads the rows of a relation. Only results with the same access are comparable.
type access string

const (
	byQuery access = ""       // planned queries, which can select blocks; the only access of older releases
	byCopy  access = "copy"   // COPY, which is not planned, but reads the whole table
	remote  access = "remote" // the rows are on other servers, and are not read
	unread  access = "unread" // the rows are on this server, but it has no safe way to read them
)

// accessQuery returns whether only superusers control a relation and its name, whether its indexes or statistics call
// a function of a third role, and its reader with that function's schema.
const accessQuery = `SELECT o.rolsuper AND (SELECT rolsuper FROM pg_roles WHERE oid = (SELECT CASE WHEN nspowner = to_regrole('pg_database_owner')::oid
    THEN (SELECT datdba FROM pg_database WHERE datname = current_database()) ELSE nspowner END FROM pg_namespace WHERE oid = c.relnamespace)),
  EXISTS (SELECT FROM pg_depend a, LATERAL (SELECT refobjid FROM pg_depend
      WHERE classid = a.classid AND objid = a.objid AND refclassid::int8 = 'pg_proc'::regclass::int8 OFFSET 0) b
    WHERE a.refclassid = 'pg_class'::regclass AND a.refobjid = $1 AND a.classid IN ('pg_class'::regclass, 'pg_statistic_ext'::regclass)
    AND (SELECT NOT pg_has_role(proowner, c.relowner, 'MEMBER') FROM pg_proc WHERE oid = b.refobjid)),
  ` + functionColumns + `, p.pronamespace::regnamespace
FROM pg_class c JOIN pg_roles o ON o.oid = c.relowner
LEFT JOIN pg_proc p ON p.proname = ('read_as_' || ` + readerRole + `)::name AND p.proowner = ` + readerRole + `
  AND EXISTS (SELECT FROM pg_proc WHERE proname = 'has_readers' AND pronamespace = p.pronamespace AND pg_get_userbyid(proowner) = session_user)
WHERE c.oid = $1`

// chooseAccess decides how the rows of a relation are read. The planner calls the functions in a table's indexes and
// statistics as the current user, so a query on a user's table runs in the reader of its owner. COPY is used if there
// is no reader, as in a standby cluster, or if the reader fails, as with forced row security. The superuser plans a
// query only if that gives no other role's code its rights.
func (s *session) chooseAccess(ctx context.Context, r *relation) error {
	r.access, r.reader = byCopy, function{}
	switch {
	case r.OID < firstUserOID, !r.populated:
		r.access = byQuery
		return nil
	case r.distributed:
		r.access = remote
		return nil
	case s.gauss:
		return s.chooseGaussAccess(ctx, r)
	case !s.plans:
		return nil
	}
	rows, err := s.queryCatalog(ctx, "access", accessQuery, r.OID)
	if err != nil || len(rows) == 0 || rows[0].bool(1) {
		return err
	}
	var readers []function
	for _, v := range rows {
		if v[5] != "" && v[5] == s.temporary {
			readers = append(readers, function{v[2], v[3], v[4]})
		}
	}
	if rows[0].bool(0) {
		readers = append(readers, function{})
	}
	for _, r.reader = range readers {
		_, err := s.selectRows(ctx, r, 1, "SELECT t.tableoid FROM ONLY %s t LIMIT 0", r.sqlName)
		if err == nil {
			r.access = byQuery
		}
		if err == nil || sqlstate.Is(err, codeLocked, codeCanceled, codeConflict, codeDeadlock, codeNoTable) {
			return err
		}
	}
	return nil
}

// selectRows runs a query with the given number of columns on a relation whose access is [byQuery].
func (s *session) selectRows(ctx context.Context, r *relation, columns int, format string, args ...any) ([]row, error) {
	if r.reader.name == "" {
		return s.query(ctx, format, args...)
	}
	list := func(suffix string) string {
		names := make([]string, columns)
		for i := range names {
			names[i] = fmt.Sprint("c", i, suffix)
		}
		return strings.Join(names, ", ")
	}
	sql := fmt.Sprintf("SELECT %s FROM (%s) q(%s)", list("::text"), fmt.Sprintf(format, args...), list(""))
	defer s.undo(ctx)
	return s.query(ctx, "BEGIN READ ONLY; %s SELECT * FROM %s(%s::text) q(%s)", r.reader.unchanged(), r.reader.name, quote.Literal(sql), list(" text"))
}

// undo removes what a user's code may have left for the superuser to run. The rollback covers settings, cursors and
// temporary objects, but not prepared statements.
func (s *session) undo(ctx context.Context) {
	const query = "ROLLBACK; SELECT count(*) = %d AND bool_or(from_sql) IS NOT TRUE FROM pg_prepared_statement()"
	v, err := s.queryRow(ctx, query, len(s.prepared))
	if err == nil && v.bool(0) {
		return
	}
	clear(s.prepared)
	if _, err = s.query(ctx, "ROLLBACK; DEALLOCATE ALL"); err != nil {
		s.close()
	}
}

// canCopy reports whether COPY accepts a relation, and reads it on this server.
func (s *session) canCopy(r *relation) bool {
	const firstWithViews = 180000
	if r.Kind == kindView {
		return r.populated && s.version >= firstWithViews
	}
	return r.Kind == kindTable && !r.distributed
}

// copyStatement reads every value of a table. It calls only the output functions of types, which are written in C.
func (s *session) copyStatement(r *relation) string {
	if s.gauss {
		return "COPY " + r.sqlName + " TO STDOUT WITH (ENCODING " + quote.Literal(s.conn.ParameterStatus("server_encoding")) + ");"
	}
	return "COPY " + r.sqlName + " TO STDOUT (ENCODING 'SQL_ASCII');" // a conversion can reject valid text
}

// copyRows writes each row of a table in one call.
func (s *session) copyRows(ctx context.Context, r *relation, w io.Writer) error {
	if r.distributed {
		return nil
	}
	if !s.canCopy(r) {
		return errNoAccess
	}
	if err := s.open(ctx); err != nil {
		return err
	}
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	_, err := s.conn.CopyTo(ctx, w, s.copyStatement(r))
	return err
}
