// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"io"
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
		var err error
		if wanted[Table{name, ""}] {
			err = s.sampleDatabase(ctx, true, &report)
		}
		if err == nil {
			err = s.walk(ctx, true, &report, func(entries []entry) []entry {
				return slices.DeleteFunc(entries, func(e entry) bool { return !wanted[Table{name, e.Table}] })
			}, func(e entry) *Finding {
				report.Relations++
				return s.inspectAll(ctx, e, false)
			})
		}
		if err != nil {
			return report, err
		}
	}
	return report, context.Cause(ctx)
}

// inspectAll checks a whole relation, and stops at the first finding.
func (s *session) inspectAll(ctx context.Context, e entry, allIndexed bool) *Finding {
	for from, blocks := int64(0), int64(1); from < blocks; from += stepBlocks {
		f := s.attempt(ctx, e, func(r *relation) error {
			blocks = r.blocks
			err := s.inspect(ctx, r, span{from, from + stepBlocks}, allIndexed)
			if isLast := from+stepBlocks >= blocks; err == nil && isLast {
				err = s.readAll(ctx, r)
			}
			return err
		})
		if f != nil {
			return f
		}
	}
	return nil
}

// readAll makes the server read every value of a table. Other relations are only sampled.
func (s *session) readAll(ctx context.Context, r *relation) error {
	switch {
	case s.gauss && r.isCompared() && s.refused: // otherwise the checker has read the rows
		err := s.chooseAccess(ctx, r)
		if err == nil {
			_, err = s.values(ctx, opValue, r, item{})
		}
		return err
	case s.gauss, r.Kind == kindIndex:
		return nil
	case s.canCopy(r):
		return s.copyRows(ctx, r, io.Discard)
	}
	return s.sample(ctx, r)
}
