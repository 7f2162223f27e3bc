// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"fmt"
	"strings"
)

// amcheck holds the qualified names of amcheck's functions. A name is empty if the function is not
// available.
type amcheck struct{ heap, btree string }

// findAmcheck looks for amcheck's functions in the session's temporary schema and in an installed
// extension. Only a superuser can define a function of a C library, so a user
// cannot substitute other code.
func (s *session) findAmcheck(ctx context.Context) error {
	rows, err := s.send(ctx, `SELECT proname, quote_ident(nspname) || '.' || proname FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace
WHERE (proname = 'verify_heapam' OR proname = 'bt_index_check' AND pronargs = 2) AND prosrc = proname
AND prolang = (SELECT oid FROM pg_language WHERE lanname = 'c') AND probin IN ('$libdir/amcheck', 'amcheck')
AND (nspname = `+literal(s.temporary)+` OR nspname !~ '^pg_temp_') ORDER BY nspname ~ '^pg_temp_'`)
	s.tools = amcheck{}
	if len(rows) > 0 {
		// A standby has the primary's definitions even if its host lacks the library.
		if _, err := s.send(ctx, "LOAD '$libdir/amcheck'"); err != nil {
			return nil
		}
	}
	for _, r := range rows {
		if r[0] == "verify_heapam" {
			s.tools.heap = r[1]
		} else {
			s.tools.btree = r[1]
		}
	}
	return err
}

// defineAmcheck defines amcheck's functions in the session's temporary schema on a primary. The
// definitions are replicated, so sessions on the standbys can call them too. Dumps omit them, and the
// server drops them when the session ends.
func (s *session) defineAmcheck(ctx context.Context) error {
	const firstWithHeapCheck = 140000
	definitions := `CREATE FUNCTION pg_temp.bt_index_check(regclass, boolean) RETURNS void
  AS '$libdir/amcheck', 'bt_index_check' LANGUAGE c STRICT;`
	if s.version >= firstWithHeapCheck {
		definitions += `CREATE FUNCTION pg_temp.verify_heapam(regclass, boolean, boolean, text, int8, int8,
  OUT blkno int8, OUT offnum int4, OUT attnum int4, OUT msg text) RETURNS SETOF record
  AS '$libdir/amcheck', 'verify_heapam' LANGUAGE c;`
	}
	// The replica role keeps the user's event triggers from firing.
	v, err := s.queryRow(ctx, `SET TRANSACTION READ WRITE; SET LOCAL session_replication_role = replica; %s
SELECT nspname FROM pg_namespace WHERE oid = pg_my_temp_schema()`, definitions)
	if err != nil {
		return err
	}
	s.temporary = v[0]
	return s.findAmcheck(ctx)
}

// checkHeap runs verify_heapam, which also follows the pointers into the TOAST table.
func (s *session) checkHeap(ctx context.Context, r *relation, spans []span) error {
	if s.tools.heap == "" || r.isSequence() {
		return nil
	}
	// Each call reads through a ring of this many buffers (freelist.c). If it does not reuse them, the
	// statement that then hashes the rows finds every page in the cache.
	const ringBlocks = 32
	var first, last []int64
	for _, sp := range spans {
		end := min(sp.To, r.blocks)
		for from := sp.From; from < end; from += ringBlocks {
			first, last = append(first, from), append(last, min(from+ringBlocks, end)-1)
		}
	}
	const query = `SELECT v.blkno, v.offnum, v.msg FROM unnest(%s, %s) b(lo, hi),
%s('%d'::oid::regclass, %t, true, 'none'::text, b.lo, b.hi) v WHERE %s LIMIT 1`
	rows, err := s.query(ctx, query, arrayOf(first), arrayOf(last), s.tools.heap, r.OID, true, "true")
	// After a change of primary, a standby regards the interrupted transactions as running for a while.
	// amcheck then expects the TOAST values of deleted rows, which the primary has already removed.
	const aboutToast = "toast value "
	if err == nil && len(rows) > 0 && strings.HasPrefix(rows[0][2], aboutToast) {
		matters := fmt.Sprintf(`CASE WHEN starts_with(v.msg, '%s') THEN EXISTS (SELECT FROM ONLY %s t WHERE t.ctid = format('(%%s,%%s)', v.blkno, v.offnum)::tid) ELSE true END`, aboutToast, r.sqlName)
		rows, err = s.query(ctx, query, arrayOf(first), arrayOf(last), s.tools.heap, r.OID, false, matters)
	}
	if err != nil || len(rows) == 0 {
		return err
	}
	return faultf(CorruptHeap, "row (%s,%s): %s", rows[0][0], rows[0][1], rows[0][2])
}

// checkBtree runs bt_index_check, which takes the same lock as a SELECT.
func (s *session) checkBtree(ctx context.Context, r *relation, allIndexed bool) error {
	if s.tools.btree == "" || r.method != "btree" {
		return nil
	}
	_, err := s.query(ctx, "SELECT %s('%d'::oid::regclass, %t)", s.tools.btree, r.OID, allIndexed)
	if s.kindOf(err) == Unreadable {
		return faultf(CorruptIndex, "%s", describe(err))
	}
	return err
}
