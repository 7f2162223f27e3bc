// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/quote"
)

// amcheck holds the functions of that extension.
type amcheck struct{ heap, btree function }

// findAmcheck looks for amcheck's functions in the session's temporary schema and in an installed
// extension. Only a superuser can define a function of a C library, so a user
// cannot substitute other code.
func (s *session) findAmcheck(ctx context.Context) error {
	rows, err := s.send(ctx, `SELECT proname, `+functionColumns+` FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace
WHERE (proname = 'verify_heapam' OR proname = 'bt_index_check' AND pronargs = 2) AND prosrc = proname
AND prolang = (SELECT oid FROM pg_language WHERE lanname = 'c') AND probin IN ('$libdir/amcheck', 'amcheck')
AND (nspname = `+quote.Literal(s.temporary)+` OR nspname !~ '^pg_temp_') ORDER BY nspname ~ '^pg_temp_'`)
	s.tools = amcheck{}
	if len(rows) > 0 {
		// A standby has the primary's definitions even if its host lacks the library.
		if _, err := s.send(ctx, "LOAD '$libdir/amcheck'"); err != nil {
			return nil
		}
	}
	for _, r := range rows {
		if r[0] == "verify_heapam" {
			s.tools.heap = function{r[1], r[2], r[3]}
		} else {
			s.tools.btree = function{r[1], r[2], r[3]}
		}
	}
	return err
}

// checkHeap runs verify_heapam, which also follows the pointers into the TOAST table.
func (s *session) checkHeap(ctx context.Context, r *relation, spans []span) error {
	if s.tools.heap.name == "" || r.isSequence() {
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
	// After a change of primary, a standby regards the interrupted transactions as running for a while.
	// amcheck then expects the TOAST values of deleted rows, which the primary has already removed.
	rows, err := s.query(ctx, `%s SELECT format('(%%s,%%s)', v.blkno, v.offnum), v.msg, starts_with(v.msg, 'toast value ')
FROM unnest(%s, %s) b(lo, hi), %s('%d'::oid::regclass, false, true, 'none'::text, b.lo, b.hi) v ORDER BY 3, v.blkno, v.offnum LIMIT 10000`,
		s.tools.heap.unchanged(), arrayOf(first), arrayOf(last), s.tools.heap.name, r.OID)
	if err == nil && len(rows) > 0 && rows[0].bool(2) {
		rows, err = s.firstVisible(ctx, r, rows)
	}
	if err != nil || len(rows) == 0 {
		return err
	}
	return faultf(CorruptHeap, "row %s: %s", rows[0][0], rows[0][1])
}

// firstVisible returns amcheck's reports about the first row that is visible. If the session cannot select single
// rows, it reads all values instead, which fails if one is missing.
func (s *session) firstVisible(ctx context.Context, r *relation, reports []row) ([]row, error) {
	if err := s.chooseAccess(ctx, r); err != nil {
		return nil, err
	}
	if r.access != byQuery {
		return nil, s.copyRows(ctx, r, io.Discard)
	}
	positions := make([]string, len(reports))
	for i, v := range reports {
		positions[i] = quote.Literal(v[0])
	}
	visible, err := s.selectRows(ctx, r, 1, "SELECT t.ctid FROM ONLY %s t WHERE t.ctid = ANY (ARRAY[%s]::tid[]) LIMIT 1", r.sqlName, strings.Join(positions, ","))
	return slices.DeleteFunc(reports, func(v row) bool { return len(visible) == 0 || v[0] != visible[0][0] }), err
}

// checkBtree runs bt_index_check, which takes the same lock as a SELECT.
func (s *session) checkBtree(ctx context.Context, r *relation, allIndexed bool) error {
	if s.tools.btree.name == "" || r.method != "btree" {
		return nil
	}
	_, err := s.query(ctx, "%s SELECT %s('%d'::oid::regclass, %t)", s.tools.btree.unchanged(), s.tools.btree.name, r.OID, allIndexed)
	if s.kindOf(err) == Unreadable {
		return faultf(CorruptIndex, "%s", describe(err))
	}
	return err
}
