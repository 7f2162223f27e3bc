// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"fmt"
	"strconv"
)

// stepBlocks is the number of blocks that one statement reads. Short statements hold no snapshot or
// lock for long, so they hardly delay WAL replay, VACUUM or DDL.
const stepBlocks = 1024

// inspect checks every page in a span of a relation. The checks of the whole relation run with the
// span that starts at block 0.
func (s *session) inspect(ctx context.Context, r *relation, sp span, allIndexed bool) error {
	switch {
	case !r.plain && sp.From > 0:
		return nil
	case s.gauss && r.Kind == kindView:
		return s.checkGaussFiles(ctx, r, ownFiles, true)
	case s.gauss && !r.isSequence():
		return s.analyzeVerify(ctx, r, "COMPLETE")
	case !r.plain:
		return s.sample(ctx, r)
	}
	if sp.From == 0 {
		if err := s.checkFiles(ctx, r); err != nil {
			return err
		}
	}
	if err := s.checkStored(ctx, r, []span{sp}); err != nil {
		return err
	}
	switch {
	case r.isSequence():
		_, err := s.query(ctx, "%s", visitStatement(r, nil))
		return err
	case r.hasRows():
		return s.checkHeap(ctx, r, []span{sp})
	case sp.From > 0:
		return nil
	}
	return s.checkBtree(ctx, r, allIndexed)
}

// inBlocks returns a condition that selects the rows of table t in the blocks from lo up to hi, which
// are SQL expressions.
func (s *session) inBlocks(lo, hi string) string {
	const firstWithRangeScans = 140000
	if s.version >= firstWithRangeScans {
		return fmt.Sprintf("t.ctid >= format('(%%s,0)', %s)::tid AND t.ctid < format('(%%s,0)', %s)::tid", lo, hi)
	}
	const smallestRow = 28 // a header and a line pointer
	return fmt.Sprintf("t.ctid = ANY (ARRAY(SELECT format('(%%s,%%s)', n, o)::tid FROM generate_series(%s, %s - 1) n, generate_series(1, %d) o))",
		lo, hi, (s.blockSize-pageHeaderSize)/smallestRow)
}

// digests returns a digest of the visible rows for each run of width blocks that begins at one of the
// starts. An empty run has digest 0.
func (s *session) digests(ctx context.Context, r *relation, starts []int64, width int64) ([]uint64, error) {
	result := make([]uint64, len(starts))
	if !r.populated {
		return result, nil
	}
	hash, err := s.rowHash(ctx, r)
	if err != nil {
		return nil, err
	}
	rows, err := s.selectRows(ctx, r, 2, `SELECT b.i, (SELECT mod(abs(sum(%s)), 18446744073709551616) FROM ONLY %s t WHERE %s)
FROM unnest(%s) WITH ORDINALITY b(lo, i)`, hash, r.sqlName, s.inBlocks("b.lo", fmt.Sprintf("b.lo + %d", width)), arrayOf(starts))
	for _, v := range rows {
		if i := v.int(0) - 1; i >= 0 && i < int64(len(result)) {
			result[i], _ = strconv.ParseUint(v[1], 10, 64) // NULL is 0
		}
	}
	return result, err
}
