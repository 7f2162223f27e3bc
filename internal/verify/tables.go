// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"maps"
	"slices"
)

// Table names a table or sequence as a [Finding] does. An empty Relation stands for the whole database.
type Table struct{ Database, Relation string }

// Tables checks every page and row of the given tables, with their indexes and TOAST tables. A table
// or database that does not exist is not a finding. Errors are as for [Quick].
func Tables(ctx context.Context, connect Connect, tables []Table) (Report, error) {
	var report Report
	wanted, names := map[Table]bool{}, map[string]bool{}
	for _, t := range tables {
		wanted[t], names[t.Database] = true, true
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		s := &session{connect: connect, database: name}
		err := s.walk(ctx, true, &report, func(e entry) *Finding {
			switch {
			case wanted[Table{name, e.Table}]:
				report.Relations++
				return s.inspectAll(ctx, e)
			case wanted[Table{name, ""}]:
				report.Relations++
				return s.attempt(ctx, e, func(r *relation) error { return s.sample(ctx, r) })
			}
			return nil
		})
		if err != nil {
			return report, err
		}
	}
	return report, context.Cause(ctx)
}

// inspectAll checks a whole relation, and stops at the first finding.
func (s *session) inspectAll(ctx context.Context, e entry) *Finding {
	for from, blocks := int64(0), int64(1); from < blocks; from += stepBlocks {
		f := s.attempt(ctx, e, func(r *relation) error {
			blocks = r.blocks
			err := s.inspect(ctx, r, span{from, from + stepBlocks}, false)
			if err == nil && r.hasRows() && !r.isSequence() {
				_, err = s.digests(ctx, r, []int64{from}, max(min(stepBlocks, blocks-from), 1))
			}
			return err
		})
		if f != nil {
			return f
		}
	}
	return nil
}
