// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/internal/format/quote"
)

// The full check defines functions in the temporary schema of its session on the primary. The definitions are
// replicated, so sessions on the standbys can call them too. Dumps omit them, and the server drops them when the
// session ends.

const (
	btreeDefinition = `CREATE FUNCTION pg_temp.bt_index_check(regclass, boolean) RETURNS void
  AS '$libdir/amcheck', 'bt_index_check' LANGUAGE c STRICT;`
	heapDefinition = `CREATE FUNCTION pg_temp.verify_heapam(regclass, boolean, boolean, text, int8, int8,
  OUT blkno int8, OUT offnum int4, OUT attnum int4, OUT msg text) RETURNS SETOF record
  AS '$libdir/amcheck', 'verify_heapam' LANGUAGE c;`
)

// readerBody runs a query as the function's owner. Unlike SET ROLE, SECURITY DEFINER cannot be undone by the code
// that the query calls. The owner could remove that attribute, but cannot replace the body, which therefore tests it.
const readerBody = `BEGIN
  IF pg_catalog.nameeq(current_user, session_user) OR pg_catalog.textne(pg_catalog.current_setting('role'), 'none') THEN
    RAISE insufficient_privilege;
  END IF;
  RETURN QUERY EXECUTE $1;
END`

// readerRole is the role that reads the tables of the owner o. It is null for a superuser before PostgreSQL 14.
const readerRole = `CASE WHEN o.rolsuper THEN to_regrole('pg_read_all_data')::oid ELSE o.oid END`

// readerDefinitions defines a reader for each owner of tables. Each one takes a lock, so their number is limited.
// The superuser's function has_readers shows that no other user has taken the schema over.
const readerDefinitions = `CREATE FUNCTION pg_temp.has_readers() RETURNS bool LANGUAGE sql AS 'SELECT true';
DO $do$ DECLARE id oid; BEGIN
  FOR id IN SELECT ` + readerRole + ` FROM pg_class c JOIN pg_roles o ON o.oid = relowner
    WHERE c.oid >= 16384 AND relkind IN ('r', 'm', 'S') GROUP BY 1 ORDER BY sum(relpages) DESC LIMIT 1000
  LOOP
    CONTINUE WHEN id IS NULL;
    EXECUTE format('CREATE FUNCTION pg_temp.read_as_%1$s(text) RETURNS SETOF record LANGUAGE plpgsql SECURITY DEFINER AS %2$L;
      ALTER FUNCTION pg_temp.read_as_%1$s(text) OWNER TO %3$s', id, $body$` + readerBody + `$body$, id::regrole);
  END LOOP;
END $do$;`

// revocations lists the statements that remove all grants on the temporary functions, including default privileges.
const revocations = `SELECT string_agg(format('REVOKE ALL ON FUNCTION %s FROM %s;', p.oid::regprocedure,
  CASE WHEN grantee = 0 THEN 'PUBLIC' ELSE grantee::regrole::text END), ''), pg_my_temp_schema()::regnamespace
FROM pg_proc p, aclexplode(coalesce(proacl, acldefault('f', proowner))) WHERE pronamespace = pg_my_temp_schema()`

// defineFunctions defines amcheck's functions unless they are installed, and the readers if the session needs them.
func (s *session) defineFunctions(ctx context.Context) error {
	const firstWithHeapCheck = 140000
	s.notes, s.temporary = nil, ""
	switch {
	case s.version < firstWithHeapCheck:
		s.notes = append(s.notes, "amcheck checks only indexes before PostgreSQL 14")
		s.define(ctx, "amcheck's functions", btreeDefinition)
	case s.tools.heap.name == "":
		s.define(ctx, "amcheck's functions", btreeDefinition+heapDefinition)
	}
	if s.plans {
		s.define(ctx, "the functions that read tables as their owners", readerDefinitions)
	}
	return s.findAmcheck(ctx)
}

// define commits definitions, or adds a note.
func (s *session) define(ctx context.Context, what, definitions string) {
	// The replica role keeps the user's event triggers from firing.
	rows, err := s.send(ctx, "BEGIN READ WRITE; SET LOCAL session_replication_role = replica;"+definitions+revocations)
	if err == nil {
		_, err = s.send(ctx, rows[0][0]+"COMMIT")
	}
	if err != nil {
		_, _ = s.send(ctx, "ROLLBACK") // the next statement reports a lost connection
		s.notes = append(s.notes, "cannot define "+what+": "+describe(err))
	} else if rows[0][0] != "" {
		s.temporary = rows[0][1]
	}
}

// function is a function outside pg_catalog. It is zero if the function is not available.
type function struct{ name, signature, oid string }

// functionColumns selects a [function] from the row p of pg_proc.
const functionColumns = `p.pronamespace::regnamespace || '.' || p.proname, p.oid::regprocedure, p.oid`

// unchanged returns a statement without rows that fails if the function's name now belongs to another function.
// The server gives a temporary schema to another user when its session ends.
func (f function) unchanged() string {
	return fmt.Sprintf("SELECT 'replaced_function'::text::regproc WHERE %s::regprocedure::oid <> '%s'::oid;", quote.Literal(f.signature), f.oid)
}
