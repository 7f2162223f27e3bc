// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/ha/wal"
)

// This file has what the search for outdated pages needs on openGauss. It covers the tables in the ordinary row store.

// isGaussHeap reports whether a page is a valid one of openGauss's row store (bufpage.h: PG_HEAP_PAGE_LAYOUT_VERSION).
func (p page) isGaussHeap(block int64) bool {
	const heapLayout = 6
	return p.u16(18)&0xFF == heapLayout && p.u16(8) == p.checksum(block) && gaussHeapHeaderSize <= p.lower() && p.lower() <= len(p)
}

// gaussHeapHeaderSize is the size of HeapPageHeaderData, which adds the bases of the page's transaction IDs.
const gaussHeapHeaderSize = pageHeaderSize + 16

// findGaussDir is like findDataDir. openGauss has no function that reads a missing file without an error, so its pages
// are compared only if this process can read them.
func (s *session) findGaussDir(ctx context.Context) {
	const segmentBytes = 1 << 30
	if v, err := s.queryRow(ctx, "SELECT current_setting('data_directory')"); err == nil {
		s.dataDir = v[0]
	}
	s.segmentBlocks = segmentBytes / s.blockSize
}

// gaussCheckpoint returns a sample without files. The server has one timeline, and its redo_lsn is a number.
func (s *session) gaussCheckpoint(ctx context.Context) (*pageSample, error) {
	v, err := s.queryRow(ctx, "SELECT redo_lsn, ceil(extract(epoch FROM pg_postmaster_start_time())) FROM pg_control_checkpoint()")
	if err != nil {
		return nil, err
	}
	return &pageSample{Redo: wal.LSN(v.int(0)), Timeline: 1, Started: v.int(1)}, nil
}

// gaussTableFiles is like [session.lookupAll], and returns a relation for each partition too.
func (s *session) gaussTableFiles(ctx context.Context, entries []entry) ([]*relation, error) {
	const tables = "c.oid BETWEEN '%d'::oid AND '%d'::oid AND c.relkind IN ('r', 'm') AND c.relpersistence = 'p' AND c.relbucket IS NULL ORDER BY c.oid"
	listed := map[int64]entry{}
	for _, e := range entries {
		listed[e.OID] = e
	}
	rows, err := s.query(ctx, strings.ReplaceAll(gaussFilesQuery, "$1", "c.oid")+tables, entries[0].OID, entries[len(entries)-1].OID)
	var all []*relation
	for _, v := range rows {
		r := &relation{entry: listed[v.int(4)], path: v[1], plain: true}
		if r.OID == 0 || r.path == "" || otherStorage.MatchString(v[2]) {
			continue
		}
		if partition := v[8]; partition != "" {
			r.path = filepath.Join(filepath.Dir(r.path), partition)
		}
		if size, err := s.measure(ctx, r.path); err == nil {
			r.blocks = size / s.blockSize
			all = append(all, r)
		}
	}
	return all, err
}
