// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// screenRelations is the number of relations that share one transaction, and its locks.
const screenRelations = 64

// screen runs the tests of [session.sample] on a listing with few round trips. It returns the entries that have not
// passed, for whatever reason, and that must be checked one at a time.
func (s *session) screen(ctx context.Context, entries []entry) []entry {
	if s.gauss {
		return entries
	}
	relations, _ := s.lookupAll(ctx, entries) // the single checks report the error
	relations = slices.DeleteFunc(relations, func(r *relation) bool { return ctx.Err() != nil || s.sampleFiles(ctx, r) != nil })
	passed := map[int64]bool{}
	for group := range slices.Chunk(relations, screenRelations) {
		complaints, err := s.query(ctx, "SET LOCAL lock_timeout = '10ms'; %s", s.screenStatements(ctx, group))
		for _, r := range group {
			passed[r.OID] = err == nil && len(complaints) == 0
		}
	}
	return slices.DeleteFunc(entries, func(e entry) bool { return passed[e.OID] })
}

// screenStatements returns statements that fail or return a row unless the server accepts all relations.
func (s *session) screenStatements(ctx context.Context, group []*relation) string {
	var sql strings.Builder
	var indexes, tables, first, last []int64
	for _, r := range group {
		switch {
		case r.plain && r.method == "btree" && r.bytes <= smallBytes:
			indexes = append(indexes, r.OID)
		case r.hasRows() && !r.isSequence() && r.blocks > 0:
			for _, sp := range sampleOf(r.blocks) {
				tables = append(tables, r.OID)
				first = append(first, sp.From)
				last = append(last, sp.To-1)
			}
		}
	}
	if f := s.tools.btree; f.name != "" {
		fmt.Fprintf(&sql, "%s SELECT FROM unnest(%s) id WHERE %s(id::oid::regclass, false) IS NULL;", f.unchanged(), arrayOf(indexes), f.name)
	}
	if f := s.tools.heap; f.name != "" {
		// The cast fails at the first report, because reading a rejected row could crash the server.
		fmt.Fprintf(&sql, "%s SELECT v.msg::bool FROM unnest(%s, %s, %s) b(id, lo, hi), %s(id::oid::regclass, true, true, 'none'::text, lo, hi) v;",
			f.unchanged(), arrayOf(tables), arrayOf(first), arrayOf(last), f.name)
	}
	for _, r := range group {
		sql.WriteString(s.sampleStatement(ctx, r))
	}
	return sql.String()
}
