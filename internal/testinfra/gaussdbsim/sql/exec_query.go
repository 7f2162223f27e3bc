// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sql

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/table"
)

func isAggregate(name string) bool {
	return slices.Contains([]string{"count", "max", "min", "sum", "avg", "string_agg"}, name)
}

func (r *run) selectRows(s *Select) (Relation, error) {
	fields, err := r.describeSelect(s)
	if err != nil {
		return Relation{}, err
	}
	sc, rows, err := r.sourceRows(s.from)
	if err != nil {
		return Relation{}, err
	}
	var kept [][]any
	for _, row := range rows {
		sc.values = row
		if ok, err := r.holds(s.where, sc); err != nil {
			return Relation{}, err
		} else if ok {
			kept = append(kept, row)
		}
	}
	rel := Relation{Fields: fields}
	if slices.ContainsFunc(s.items, func(it item) bool { return hasAggregate(it.expr) }) {
		row, err := r.aggregate(s.items, sc, kept)
		rel.Rows = [][]any{row}
		return rel, err
	}
	if err := r.sort(s, sc, kept); err != nil {
		return rel, err
	}
	if kept, err = r.cut(s, kept); err != nil {
		return rel, err
	}
	rel.Rows = make([][]any, 0, len(kept))
	for _, row := range kept {
		sc.values = row
		out, err := r.project(s.items, sc)
		if err != nil {
			return rel, err
		}
		rel.Rows = append(rel.Rows, out)
	}
	return rel, nil
}

func (r *run) project(items []item, sc *scope) ([]any, error) {
	var out []any
	for _, it := range items {
		if it.star {
			out = append(out, sc.values...)
			continue
		}
		v, err := r.eval(it.expr, sc)
		if err != nil {
			return nil, err
		}
		out = append(out, v)
	}
	return out, nil
}

func (r *run) holds(where Expr, sc *scope) (bool, error) {
	if where == nil {
		return true, nil
	}
	v, err := r.eval(where, sc)
	b, _ := v.(bool)
	return b, err
}

// sourceRows returns the input rows of a query. A query without FROM has a single input row.
func (r *run) sourceRows(src *source) (*scope, [][]any, error) {
	sc, err := r.sourceScope(src)
	switch {
	case err != nil:
		return nil, nil, err
	case src == nil:
		return sc, [][]any{nil}, nil
	case src.sub != nil:
		rel, err := r.selectRows(src.sub)
		return sc, rel.Rows, err
	case src.fn != nil:
		args := make([]any, len(src.fn.args))
		for i, a := range src.fn.args {
			if args[i], err = r.eval(a, nil); err != nil {
				return nil, nil, err
			}
		}
		if src.name == "generate_series" {
			rows, err := series(args)
			if err == nil {
				err = r.env.Hold(len(rows))
			}
			return sc, rows, err
		}
		rel, err := r.env.Relation(src.name, args, true)
		return sc, rel.Rows, err
	}
	if rows, ok := r.env.Scan(src.name); ok {
		out := make([][]any, len(rows))
		for i, row := range rows {
			out[i] = row.Values
		}
		return sc, out, nil
	}
	rel, err := r.env.Relation(src.name, nil, false)
	return sc, rel.Rows, err
}

func series(args []any) ([][]any, error) {
	if len(args) != 2 {
		return nil, noFunction("generate_series")
	}
	var bounds [2]int64
	for i, a := range args {
		v, err := convert(a, table.Int8)
		n, ok := v.(int64)
		if err != nil || !ok {
			return nil, noFunction("generate_series")
		}
		bounds[i] = n
	}
	if bounds[1]-bounds[0] > 10_000_000 {
		return nil, Errorf(CodeUnsupported, "a series that long is not supported by the simulated server")
	}
	var rows [][]any
	for n := bounds[0]; n <= bounds[1]; n++ {
		rows = append(rows, []any{n})
	}
	return rows, nil
}

// checkOrder rejects an ORDER BY name that several different result columns have. A cast keeps the name of
// its column.
func (s *Select) checkOrder() error {
	const codeAmbiguousColumn = "42702"
	for _, o := range s.order {
		c, isColumn := o.expr.(col)
		named := slices.DeleteFunc(slices.Clone(s.items), func(it item) bool { return !isColumn || it.name != c.name })
		if slices.ContainsFunc(named, func(it item) bool { return !reflect.DeepEqual(it.expr, named[0].expr) }) {
			return Errorf(codeAmbiguousColumn, "ORDER BY %q is ambiguous", c.name)
		}
	}
	return nil
}

func (r *run) sort(s *Select, sc *scope, rows [][]any) error {
	if len(s.order) == 0 {
		return nil
	}
	if err := s.checkOrder(); err != nil {
		return err
	}
	keys := make(map[*any][]any, len(rows))
	for _, row := range rows {
		sc.values = row
		var k []any
		for _, o := range s.order {
			e := o.expr
			if l, ok := e.(lit); ok { // a number refers to a result column
				if n, ok := l.value.(int64); ok && n >= 1 && int(n) <= len(s.items) && !s.items[n-1].star {
					e = s.items[n-1].expr
				} else if ok && n >= 1 && int(n) <= len(row) {
					k = append(k, row[n-1])
					continue
				}
			} else if c, ok := e.(col); ok {
				if i := slices.IndexFunc(s.items, func(it item) bool { return it.name == c.name && it.expr != nil }); i >= 0 {
					e = s.items[i].expr
				}
			}
			v, err := r.eval(e, sc)
			if err != nil {
				return err
			}
			k = append(k, v)
		}
		if len(row) > 0 {
			keys[&row[0]] = k
		}
	}
	slices.SortStableFunc(rows, func(a, b []any) int {
		if len(a) == 0 || len(b) == 0 {
			return 0
		}
		ka, kb := keys[&a[0]], keys[&b[0]]
		for i, o := range s.order {
			c := compareNullsLast(ka[i], kb[i])
			if o.desc {
				c = -c
			}
			if c != 0 {
				return c
			}
		}
		return 0
	})
	return nil
}

func compareNullsLast(a, b any) int {
	if a == nil || b == nil {
		return cmp.Compare(b2i(a == nil), b2i(b == nil))
	}
	c, _, err := compare(a, b)
	if err != nil {
		return 0
	}
	return c
}

func (r *run) cut(s *Select, rows [][]any) ([][]any, error) {
	for i, e := range []Expr{s.offset, s.limit} {
		if e == nil {
			continue
		}
		v, err := r.eval(e, nil)
		if err != nil {
			return nil, err
		}
		v, err = convert(v, table.Int8)
		if err != nil {
			return nil, err
		}
		n, ok := v.(int64)
		switch {
		case !ok:
		case n < 0:
			return nil, Errorf("2201W", "LIMIT and OFFSET must not be negative")
		case i == 0:
			rows = rows[min(int(n), len(rows)):]
		default:
			rows = rows[:min(int(n), len(rows))]
		}
	}
	return rows, nil
}
