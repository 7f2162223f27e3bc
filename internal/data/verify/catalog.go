// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// Values of pg_class.relkind.
const (
	kindTable         = "r"
	kindView          = "m" // materialized
	kindIndex         = "i"
	kindSequence      = "S"
	kindLargeSequence = "L" // openGauss
	kindToast         = "t"
)

// entry identifies a relation. Members of a cluster have the same OIDs.
type entry struct {
	OID      int64  `json:"oid"`
	Kind     string `json:"kind,omitempty"`
	Name     string `json:"name,omitempty"`  // quoted; only for display
	Table    string `json:"table,omitempty"` // the owner of an index or TOAST table, otherwise Name
	Unlogged bool   `json:"unlogged,omitempty"`
	Estimate int64  `json:"estimate,omitempty"` // pg_class.relpages
}

func (e entry) isSequence() bool { return e.Kind == kindSequence || e.Kind == kindLargeSequence }

// relation is the current state of an entry on one server.
type relation struct {
	entry
	sqlName   string
	method    string // access method; "heap" for a sequence
	plain     bool   // stored in pages of the standard format
	populated bool
	path      string // of the first segment, relative to the data directory
	bytes     int64
	blocks    int64
	// related is the file of an index's table, or of a table's TOAST table.
	related       string
	tableEstimate int64 // pg_class.relpages of an index's table
	distributed   bool  // Citus sends queries on this table to other servers

	// Set by [session.chooseAccess].
	access access
	reader function
}

// hasRows reports whether the relation consists of heap pages.
func (r *relation) hasRows() bool { return r.plain && r.Kind != kindIndex }

// databases lists the databases that accept connections.
func databases(ctx context.Context, connect Connect) ([]string, error) {
	var failures []error
	for _, name := range []string{"postgres", "template1"} {
		s := &session{connect: connect, database: name, timeout: sampleTimeout}
		// A connection limit of -2 marks a database whose DROP DATABASE was interrupted.
		rows, err := s.query(ctx, "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 ORDER BY 1")
		s.close()
		if err == nil {
			names := make([]string, len(rows))
			for i, r := range rows {
				names[i] = r[0]
			}
			return names, nil
		}
		failures = append(failures, err)
	}
	return nil, fmt.Errorf("cannot list the databases: %w", errors.Join(failures...))
}

// listLimit is the number of relations that are listed at a time.
const listLimit = 250

// listQuery finds the table of an index in pg_index, and the owner of a TOAST table in pg_depend.
// Subqueries keep the cost of a listing independent of the catalogs' statistics.
const listQuery = `SELECT c.oid, c.relkind, c.oid::regclass, coalesce(CASE WHEN c.relnamespace = 'pg_toast'::regnamespace THEN
  (SELECT refobjid FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = t.oid AND deptype = 'i' LIMIT 1) END, t.oid)::regclass,
  c.relpersistence = 'u', c.relpages
FROM pg_class c, LATERAL (SELECT coalesce((SELECT indrelid FROM pg_index WHERE indexrelid = c.oid), c.oid) AS oid OFFSET 0) t
WHERE c.oid > '%d'::oid AND c.relkind IN ('r', 'm', 't', 'S', 'i') AND c.relpersistence <> 't' AND (%t OR NOT c.relisshared)
ORDER BY c.oid LIMIT %d`

// gaussListQuery omits indexes and TOAST tables, which openGauss checks with their tables.
const gaussListQuery = `SELECT oid, relkind, oid::regclass, oid::regclass, relpersistence = 'u', relpages FROM pg_class
WHERE oid > '%d'::oid AND relkind IN ('r', 'm', 'S', 'L') AND relpersistence IN ('p', 'u') AND (%t OR NOT relisshared)
ORDER BY 1 LIMIT %d`

// list returns the next relations that have storage, in the order of their OIDs. It includes the
// catalogs that all databases share only if shared is true.
func (s *session) list(ctx context.Context, after int64, shared bool) ([]entry, error) {
	if err := s.open(ctx); err != nil {
		return nil, err
	}
	query := listQuery
	if s.gauss {
		query = gaussListQuery
	}
	rows, err := s.query(ctx, query, after, shared, listLimit)
	entries := make([]entry, len(rows))
	for i, r := range rows {
		entries[i] = entry{r.int(0), r[1], strings.ToValidUTF8(r[2], "?"), strings.ToValidUTF8(r[3], "?"), r.bool(4), r.int(5)}
	}
	return entries, err
}

// lookupQuery describes the relations that meet a condition, with an expression for their size. It skips indexes that
// are still being built, or whose build has failed.
func (s *session) lookupQuery(size, condition string) string {
	distributed := "false"
	if s.citus {
		distributed = "EXISTS (SELECT FROM pg_dist_partition WHERE logicalrelid = c.oid)"
	}
	return `SELECT c.oid::regclass, c.relpersistence = 'u', ` + size + `, pg_relation_filepath(c.oid),
  coalesce((SELECT amname FROM pg_am WHERE oid = c.relam), 'heap'), coalesce(t.relam, c.relam) IN (0, 2), c.relispopulated, c.relpages,
  pg_relation_filepath(coalesce(t.oid, c.reltoastrelid)), t.relpages, ` + distributed + `, c.oid
FROM pg_class c LEFT JOIN LATERAL (SELECT t.oid, relam, relpages, indisvalid FROM pg_index JOIN pg_class t ON t.oid = indrelid WHERE indexrelid = c.oid OFFSET 0) t ON true
WHERE ` + condition + ` AND t.indisvalid IS NOT FALSE AND (c.relpersistence = 'p' OR NOT pg_is_in_recovery())`
}

const gaussLookupQuery = `SELECT oid::regclass, relpersistence = 'u', pg_relation_size(oid), relfilenode,
  CASE WHEN lower(array_to_string(reloptions, ',')) LIKE '%orientation=column%' THEN '` + methodColumns + `' ELSE 'unknown' END, false, true, relpages, 0, 0, false
FROM pg_class WHERE oid = $1 AND (relpersistence = 'p' OR NOT pg_is_in_recovery())`

// lookup returns nil if the relation does not exist, or is unlogged and the server is a standby.
func (s *session) lookup(ctx context.Context, e entry) (*relation, error) {
	if err := s.open(ctx); err != nil {
		return nil, err
	}
	query := gaussLookupQuery
	if !s.gauss {
		query = s.lookupQuery("pg_relation_size(c.oid)", "c.oid = $1")
	}
	rows, err := s.queryCatalog(ctx, "lookup", query, e.OID)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	return s.relationOf(e, rows[0]), nil
}

// lookupAll is like lookup for a listing on PostgreSQL. It takes no locks, and leaves out what it cannot measure.
func (s *session) lookupAll(ctx context.Context, entries []entry) ([]*relation, error) {
	listed := map[int64]entry{}
	for _, e := range entries {
		listed[e.OID] = e
	}
	rows, err := s.query(ctx, s.lookupQuery("0", "c.oid BETWEEN '%d'::oid AND '%d'::oid")+" ORDER BY c.oid", entries[0].OID, entries[len(entries)-1].OID)
	var all []*relation
	for _, v := range rows {
		if r := s.relationOf(listed[v.int(11)], v); r != nil && r.OID != 0 {
			if size, err := s.measure(ctx, r.path); err == nil {
				r.bytes, r.blocks = size, size/s.blockSize
				all = append(all, r)
			}
		}
	}
	return all, err
}

func (s *session) relationOf(e entry, v row) *relation {
	if v[2] == "" || v[3] == "" { // dropped during the query
		return nil
	}
	e.Unlogged, e.Estimate = v.bool(1), v.int(7)
	r := &relation{entry: e, sqlName: v[0], bytes: v.int(2), path: v[3], method: v[4], populated: v.bool(6),
		related: v[8], tableEstimate: v.int(9), distributed: v.bool(10)}
	r.blocks = r.bytes / s.blockSize
	switch r.method {
	case "heap", "btree", "hash", "gist", "gin", "spgist", "brin":
		r.plain = v.bool(5)
	}
	return r
}
