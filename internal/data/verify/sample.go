// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/internal/format/quote"
)

const (
	sampleBlocks = 32      // pages that are read from each relation
	smallBytes   = 4 << 20 // up to this size, the quick check runs the server's checker on a whole relation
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
	if s.gauss {
		return s.sampleGauss(ctx, r)
	}
	err := s.sampleFiles(ctx, r)
	switch {
	case err != nil:
	case r.hasRows():
		err = s.checkHeap(ctx, r, sampleOf(r.blocks))
	case r.plain && r.bytes <= smallBytes:
		err = s.checkBtree(ctx, r, false)
	}
	if sql := s.sampleStatement(ctx, r); err == nil && sql != "" {
		_, err = s.query(ctx, "%s", sql)
	}
	return err
}

func (s *session) sampleFiles(ctx context.Context, r *relation) error {
	if !r.plain {
		return nil
	}
	if err := s.checkFiles(ctx, r); err != nil {
		return err
	}
	return s.checkStored(ctx, r, sampleOf(r.blocks))
}

// sampleStatement returns a statement that makes the server read all values of a small table, or the sampled
// pages of a larger one. It returns "" if there is nothing to read.
func (s *session) sampleStatement(ctx context.Context, r *relation) string {
	if s.canCopy(r) && r.blocks <= sampleBlocks {
		if toast, err := s.measure(ctx, r.related); err == nil && toast <= smallBytes {
			return s.copyStatement(r)
		}
	}
	if !r.hasRows() || r.blocks == 0 {
		return ""
	}
	var blocks []int64
	for _, sp := range sampleOf(r.blocks) {
		for block := sp.From; block < sp.To; block++ {
			blocks = append(blocks, block)
		}
	}
	return visitStatement(r, blocks)
}

// visitStatement returns a statement without rows that makes the server read blocks, and decide whether their first
// rows are visible. It passes the relation to a function, so the planner does not open it.
func visitStatement(r *relation, blocks []int64) string {
	if r.isSequence() {
		return fmt.Sprintf("SELECT WHERE num_nulls(pg_sequence_last_value('%d'::oid)) < 0;", r.OID)
	}
	return fmt.Sprintf("SELECT FROM unnest(%s) b, generate_series(1, 3) o WHERE currtid2(%s, format('(%%s,%%s)', b, o)::tid) IS NULL;",
		arrayOf(blocks), quote.Literal(r.sqlName))
}

// checkStored checks pages on disk. If a page may be harmless, the server has to read it.
func (s *session) checkStored(ctx context.Context, r *relation, spans []span) error {
	doubtful, err := s.checkPages(ctx, r, spans)
	if err != nil || len(doubtful) == 0 {
		return err
	}
	if r.hasRows() {
		_, err = s.query(ctx, "%s", visitStatement(r, doubtful))
	} else {
		err = s.checkBtree(ctx, r, false)
	}
	if s.kindOf(err) != Unchecked {
		return faultf(InvalidPage, "%s", describe(err))
	}
	if err != nil {
		return err
	}
	return fmt.Errorf("block %d of %s is invalid on disk, but %w", doubtful[0], r.path, errUnflushed)
}
