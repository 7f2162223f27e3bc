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
const listQuery = `SELECT c.oid, c.relkind, c.oid::regclass, coalesce(d.refobjid, i.indrelid, c.oid)::regclass, c.relpersistence = 'u', c.relpages
FROM pg_class c LEFT JOIN pg_index i ON i.indexrelid = c.oid
LEFT JOIN pg_class t ON t.oid = coalesce(i.indrelid, c.oid) AND t.relkind = 't'
LEFT JOIN pg_depend d ON d.classid = 'pg_class'::regclass AND d.objid = t.oid AND d.deptype = 'i'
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

// lookupQuery skips indexes that are still being built, or whose build has failed.
const lookupQuery = `SELECT c.oid::regclass, c.relpersistence = 'u', pg_relation_size(c.oid), pg_relation_filepath(c.oid),
  coalesce(a.amname, 'heap'), coalesce(t.relam, c.relam) IN (0, 2), c.relispopulated, c.relpages
FROM pg_class c LEFT JOIN pg_am a ON a.oid = c.relam LEFT JOIN pg_index i ON i.indexrelid = c.oid LEFT JOIN pg_class t ON t.oid = i.indrelid
WHERE c.oid = $1 AND i.indisvalid IS NOT FALSE AND (c.relpersistence = 'p' OR NOT pg_is_in_recovery())`

const gaussLookupQuery = `SELECT oid::regclass, relpersistence = 'u', pg_relation_size(oid), relfilenode, 'unknown', false, true, relpages
FROM pg_class WHERE oid = $1 AND (relpersistence = 'p' OR NOT pg_is_in_recovery())`

// lookup returns nil if the relation does not exist, or is unlogged and the server is a standby.
func (s *session) lookup(ctx context.Context, e entry) (*relation, error) {
	if err := s.open(ctx); err != nil {
		return nil, err
	}
	query := lookupQuery
	if s.gauss {
		query = gaussLookupQuery
	}
	rows, err := s.queryCatalog(ctx, "lookup", query, e.OID)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	v := rows[0]
	if v[2] == "" || v[3] == "" { // dropped while the query waited for its lock
		return nil, nil
	}
	e.Unlogged, e.Estimate = v.bool(1), v.int(7)
	r := &relation{entry: e, sqlName: v[0], bytes: v.int(2), path: v[3], method: v[4], populated: v.bool(6)}
	r.blocks = r.bytes / s.blockSize
	switch r.method {
	case "heap", "btree", "hash", "gist", "gin", "spgist", "brin":
		r.plain = v.bool(5)
	}
	return r, nil
}
