// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"fmt"
)

const (
	sampleBlocks = 32      // pages that are read from each relation
	smallBytes   = 4 << 20 // up to this size, the quick check runs the server's checker on a whole relation
	probeRows    = 20      // rows that are fetched from each end of an index
	searchRows   = 100_000 // the same, if there is a sign of damage
)

// sampleOf returns evenly spaced blocks, including the first and the last.
func sampleOf(blocks int64) []span {
	if blocks <= sampleBlocks {
		return []span{{0, blocks}}
	}
	spans := make([]span, sampleBlocks)
	for i := range spans {
		block := int64(i) * (blocks - 1) / (sampleBlocks - 1)
		spans[i] = span{block, block + 1}
	}
	return spans
}

// sample is the quick check of one relation.
func (s *session) sample(ctx context.Context, r *relation) error {
	switch {
	case s.gauss:
		return s.sampleGauss(ctx, r)
	case !r.plain:
		return s.sampleOther(ctx, r)
	}
	spans := sampleOf(r.blocks)
	if err := s.checkFiles(ctx, r); err != nil {
		return err
	}
	if err := s.checkStored(ctx, r, spans); err != nil {
		return err
	}
	if r.Kind == kindIndex {
		if r.bytes <= smallBytes {
			if err := s.checkBtree(ctx, r, false); err != nil {
				return err
			}
		}
		return s.probeIndex(ctx, r, probeRows)
	}
	if err := s.checkHeap(ctx, r, spans); err != nil {
		return err
	}
	var blocks []int64
	for _, sp := range spans {
		for block := sp.From; block < sp.To; block++ {
			blocks = append(blocks, block)
		}
	}
	return s.readRows(ctx, r, blocks)
}

// checkStored checks pages on disk. If a page may be harmless, the server has to read it.
func (s *session) checkStored(ctx context.Context, r *relation, spans []span) error {
	doubtful, err := s.checkPages(ctx, r, spans)
	if err != nil || len(doubtful) == 0 {
		return err
	}
	if r.hasRows() {
		err = s.readRows(ctx, r, doubtful)
	} else if err = s.checkBtree(ctx, r, false); err == nil {
		err = s.probeIndex(ctx, r, searchRows)
	}
	if s.kindOf(err) != Unchecked {
		return faultf(InvalidPage, "%s", describe(err))
	}
	if err != nil {
		return err
	}
	return faultf(Unchecked, "block %d of %s is invalid on disk, but WAL replay may have repaired it in the cache; run CHECKPOINT on the primary and check again", doubtful[0], r.path)
}

// readRows makes the server read the given blocks, and every value of their first rows.
func (s *session) readRows(ctx context.Context, r *relation, blocks []int64) error {
	const rowsPerBlock = 3
	if r.isSequence() {
		_, err := s.query(ctx, "SELECT last_value FROM %s", r.sqlName)
		return err
	}
	if !r.populated || len(blocks) == 0 {
		return nil
	}
	hash, err := s.rowHash(ctx, r)
	if err != nil {
		return err
	}
	_, err = s.query(ctx, "SELECT count(%s) FROM ONLY %s t WHERE t.ctid = ANY (ARRAY(SELECT format('(%%s,%%s)', b, o)::tid FROM unnest(%s) b, generate_series(1, %d) o))",
		hash, r.sqlName, arrayOf(blocks), rowsPerBlock)
	return err
}

// probeQuery describes the first column of an index, if a plain ORDER BY can use it.
const probeQuery = `SELECT t.oid::regclass, quote_ident(attname), indoption[0] & 1 = 1, indoption[0] & 2 = 2,
  pg_relation_size(t.oid) / current_setting('block_size')::int < t.relpages
FROM pg_index JOIN pg_class t ON t.oid = indrelid JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[0]
JOIN pg_opclass o ON o.oid = indclass[0]
WHERE indexrelid = $1 AND indpred IS NULL AND opcdefault AND indcollation[0] = attcollation AND t.relispopulated AND NOT indcheckxmin`

// probeIndex fetches rows through both ends of a B-tree. The newest rows are usually at one end, so
// this also finds a table that has lost its last blocks.
func (s *session) probeIndex(ctx context.Context, r *relation, limit int) error {
	if r.method != "btree" {
		return nil
	}
	rows, err := s.queryCatalog(ctx, "probe", probeQuery, r.OID)
	if err != nil || len(rows) == 0 {
		return err
	}
	v := rows[0]
	if v.bool(4) || r.blocks < r.Estimate {
		limit = searchRows
	}
	scan := func(backward bool) string {
		order, nulls := "ASC", "LAST"
		if v.bool(2) != backward {
			order = "DESC"
		}
		if v.bool(3) != backward {
			nulls = "FIRST"
		}
		return fmt.Sprintf("SELECT count(ctid) FROM (SELECT t.ctid FROM ONLY %s t ORDER BY t.%s %s NULLS %s LIMIT %d) s;", v[0], v[1], order, nulls, limit)
	}
	_, err = s.query(ctx, "SET LOCAL enable_sort = off; %s %s", scan(false), scan(true))
	if s.kindOf(err) == Unchecked {
		return err
	}
	return &tableFault{err}
}

// tableFault is damage that was found through an index, but may be in its table.
type tableFault struct{ error }

func (f *tableFault) Unwrap() error { return f.error }

// sampleOther reads the first rows of a table whose access method comes from an extension.
func (s *session) sampleOther(ctx context.Context, r *relation) error {
	if r.Kind == kindIndex || !r.populated {
		return nil
	}
	hash, err := s.rowHash(ctx, r)
	if err == nil {
		_, err = s.query(ctx, "SELECT %s FROM ONLY %s t LIMIT %d", hash, r.sqlName, probeRows)
	}
	return err
}
