// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"fmt"
	"strconv"

	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// isCompared reports whether the members compare the relation's contents. The rows of a TOAST table
// are compared as part of the values that they hold.
func (e entry) isCompared() bool { return !e.Unlogged && e.Kind != kindIndex && e.Kind != kindToast }

// values reads what the members compare, with the access that [session.chooseAccess] has chosen.
func (s *session) values(ctx context.Context, op operation, r *relation, it item) (numbers, error) {
	switch {
	case !r.isCompared() || !r.populated || r.access == remote || r.access == unread:
		return nil, nil
	case r.isSequence():
		return s.sequenceValues(ctx, r)
	case r.access == byCopy && op == opValue:
		return s.copyDigest(ctx, r)
	case r.access == byCopy:
		return nil, errNoAccess
	case op == opValue:
		return s.tableDigest(ctx, r)
	case len(it.Starts) == 0:
		return nil, nil
	case op == opDigest:
		return s.digests(ctx, r, it.Starts, it.Width)
	}
	return s.rowVersions(ctx, r, it.Starts)
}

func numbersOf(rows []row, err error) (numbers, error) {
	var all numbers
	for _, v := range rows {
		for i := range v {
			all = append(all, uint64(v.int(i)))
		}
	}
	return all, err
}

// rowVersions returns two numbers for each visible row in the blocks: its position, and a hash of its
// values and of the transaction that wrote it. A row version never changes either of them.
func (s *session) rowVersions(ctx context.Context, r *relation, blocks []int64) (numbers, error) {
	hash, err := s.rowHash(ctx, r)
	if err != nil {
		return nil, err
	}
	rows, err := s.selectRows(ctx, r, 2, `SELECT v.* FROM unnest(%s) b(lo),
LATERAL (SELECT t.ctid, hashtextextended(t.xmin::text COLLATE "C", %s) FROM ONLY %s t WHERE %s OFFSET 0) v`,
		arrayOf(blocks), hash, r.sqlName, s.inBlocks("b.lo", "b.lo + 1"))
	for _, v := range rows {
		var block, offset int64
		if _, err := fmt.Sscanf(v[0], "(%d,%d)", &block, &offset); err != nil {
			return nil, fmt.Errorf("row position %q: %w", v[0], err)
		}
		v[0] = strconv.FormatInt(block<<16|offset, 10)
	}
	return numbersOf(rows, err)
}

// sequenceValues returns the fields of a [sequence].
func (s *session) sequenceValues(ctx context.Context, r *relation) (numbers, error) {
	if s.gauss {
		return s.gaussSequence(ctx, r)
	}
	if r.access == byCopy { // the function hides how many values are logged, so this assumes the maximum
		return numbersOf(s.query(ctx, `SELECT coalesce(v, seqstart), (v IS NOT NULL)::int4, seqincrement, seqcache, 32
FROM pg_sequence, pg_sequence_last_value(seqrelid) v WHERE seqrelid = '%d'::oid`, r.OID))
	}
	return numbersOf(s.selectRows(ctx, r, 5,
		"SELECT last_value, is_called::int4, seqincrement, seqcache, log_cnt FROM %s t, pg_sequence WHERE seqrelid = '%d'::oid", r.sqlName, r.OID))
}

// tableDigest returns the row count and a digest of a table that cannot be read by block. Where the
// storage has xmin, a third number shows that rows were rewritten even if their values are the same.
func (s *session) tableDigest(ctx context.Context, r *relation) (numbers, error) {
	hash, only := "hashtext("+gaussRowText+")", ""
	if !s.gauss {
		var err error
		if hash, err = s.rowHash(ctx, r); err != nil {
			return nil, err
		}
		only = "ONLY"
	}
	const query = "SELECT count(*), mod(sum((%s)::numeric), 9223372036854775807)%s FROM %s %s t"
	values, err := numbersOf(s.selectRows(ctx, r, 3, query, hash, ", sum(hashtext(textin(xidout(t.xmin)))::int8)", only, r.sqlName))
	if sqlstate.Is(err, codeNoColumn, codeUnsupported) {
		return numbersOf(s.selectRows(ctx, r, 2, query, hash, "", only, r.sqlName))
	}
	return values, err
}
