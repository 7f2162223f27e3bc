// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// The names of the parts of a server's contents.
const (
	partOrders    = "orders"
	partNames     = "orders by name"
	partLines     = "order lines"
	partAccounts  = "accounts"
	partDocuments = "documents"
	partTransfers = "transfers"
	partSessions  = "sessions (unlogged)"
	partHistory   = "history"
	partSummary   = "summary"
	partFeed      = "feed"
	partPrepared  = "prepared transactions"
	partObjects   = "large objects"
	partCatalog   = "catalog"
)

// isPrimaryOnly reports whether a part is invisible on a standby.
func isPrimaryOnly(part string) bool { return part == partSessions || part == partPrepared }

// probe is a query whose first column identifies a row.
type probe struct {
	part, sql string
	indexed   bool // an index provides the query's order
}

func probes() []probe {
	plain := func(part, table string) probe {
		return probe{part, "SELECT id, body FROM " + table + " ORDER BY id", true}
	}
	return []probe{
		{partOrders, "SELECT id, name, serial, account FROM untidy.orders ORDER BY id", true},
		{partNames, "SELECT name FROM untidy.orders ORDER BY name", true},
		{partAccounts, "SELECT id, orders FROM untidy.accounts ORDER BY id", true},
		{partDocuments, "SELECT id, md5(body), (SELECT md5(lo_get(oid)) FROM pg_largeobject_metadata WHERE oid = object) FROM untidy.documents ORDER BY id", true},
		plain(partLines, linesTable),
		plain(partTransfers, "untidy.transfers"),
		plain(partSessions, "untidy.sessions"),
		plain(partHistory, "untidy.history"),
		plain(partSummary, "untidy.summary"),
		plain(partFeed, "untidy.feed"),
		{partObjects, "SELECT loid || '/' || pageno, md5(data) FROM pg_largeobject ORDER BY loid, pageno", true},
		{partPrepared, preparedIDs + " ORDER BY 1", false},
		{partCatalog, `SELECT 'published tables', count(*) FROM pg_publication_tables WHERE pubname = 'untidy'
			UNION ALL SELECT 'pg_prewarm', count(*) FROM pg_extension WHERE extname = 'pg_prewarm'
			UNION ALL SELECT 'unlogged tables', count(*) FROM pg_class WHERE relnamespace = 'untidy'::regnamespace AND relkind = 'r' AND relpersistence = 'u'
			UNION ALL SELECT 'orders beyond the sequence', count(*) FROM untidy.orders WHERE serial > (SELECT last_value FROM untidy.serials)
			UNION ALL SELECT 'repeated sequence values', count(*) - count(DISTINCT serial) FROM untidy.orders ORDER BY 1`, false},
	}
}

// contents maps the name of each part to its rows.
type contents map[string][][]string

const (
	// A disabled plan type has a high cost, which would turn on JIT compilation.
	beginRead = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET jit = off; SET max_parallel_workers_per_gather = 0; " +
		"SET enable_bitmapscan = off; SELECT pg_is_in_recovery()"
	throughHeap  = "SET enable_seqscan = on; SET enable_sort = on; SET enable_indexscan = off; SET enable_indexonlyscan = off; "
	throughIndex = "SET enable_seqscan = off; SET enable_sort = off; SET enable_indexscan = on; SET enable_indexonlyscan = on; "
)

// read returns a server's contents in one snapshot, and how its indexes differ from its heaps.
func read(ctx context.Context, s Server) (contents, []string, error) {
	conn, err := s.connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer conn.Close(ctx)
	standby, err := query(ctx, conn, beginRead)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot read %s: %w", s.Name, err)
	}
	all, found := contents{}, []string(nil)
	for _, p := range probes() {
		if isPrimaryOnly(p.part) && first(standby) == "t" {
			continue
		}
		if all[p.part], err = query(ctx, conn, throughHeap+p.sql); err != nil {
			return nil, nil, fmt.Errorf("cannot read %s on %s: %w", p.part, s.Name, err)
		}
		if !p.indexed {
			continue
		}
		rows, err := query(ctx, conn, throughIndex+p.sql)
		if err != nil {
			return nil, nil, fmt.Errorf("cannot read the index of %s on %s: %w", p.part, s.Name, err)
		}
		if text := compare(rows, all[p.part]); text != "" {
			found = append(found, fmt.Sprintf("%s: %s: the index differs from the heap: %s", s.Name, p.part, text))
		}
	}
	return all, found, nil
}

// compare describes the first difference between two results, or returns "".
func compare(got, want [][]string) string {
	row := func(rows [][]string, i int) string {
		if i >= len(rows) {
			return "missing"
		}
		return "(" + strings.Join(rows[i], ", ") + ")"
	}
	for i := range max(len(got), len(want)) {
		if i >= min(len(got), len(want)) || !slices.Equal(got[i], want[i]) {
			return fmt.Sprintf("%d rows, want %d; row %d is %s, want %s", len(got), len(want), i+1, row(got, i), row(want, i))
		}
	}
	return ""
}
