// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sql

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/table"
)

func (r *run) target(name string) (*scope, []*table.Row, error) {
	sc, err := r.tableScope(name)
	if err != nil {
		return nil, nil, err
	}
	rows, _ := r.env.Scan(name)
	return sc, rows, nil
}

func (r *run) insert(s *Insert) (Result, error) {
	res := Result{}
	sc, err := r.tableScope(s.Table)
	if err != nil {
		return res, err
	}
	cols, _ := r.env.Columns(s.Table)
	at, err := positions(sc, s.cols)
	if err != nil {
		return res, err
	}
	if res.Fields, err = r.describeItems(s.returning, sc); err != nil {
		return res, err
	}
	rows, err := r.newRows(s)
	if err != nil {
		return res, err
	}
	n := 0
	for _, row := range rows {
		if len(row) > len(at) {
			return res, Errorf(CodeSyntax, "INSERT has more expressions than target columns")
		}
		values, err := fillRow(cols, at, row)
		if err != nil {
			return res, err
		}
		done, err := r.insertRow(s, sc, cols, values)
		if err != nil {
			return res, err
		}
		if done {
			n++
			sc.excluded = nil
			if err := r.returnRow(&res, s.returning, sc); err != nil {
				return res, err
			}
		}
	}
	res.Tag = fmt.Sprintf("INSERT 0 %d", n)
	return res, nil
}

func (r *run) returnRow(res *Result, items []item, sc *scope) error {
	if items == nil {
		return nil
	}
	out, err := r.project(items, sc)
	res.Rows = append(res.Rows, out)
	return err
}

// defaultValue stands for the word DEFAULT in VALUES.
type defaultValue struct{}

func (r *run) newRows(s *Insert) ([][]any, error) {
	if s.sel != nil {
		rel, err := r.selectRows(s.sel)
		return rel.Rows, err
	}
	var rows [][]any
	for _, exprs := range s.rows {
		var row []any
		for _, e := range exprs {
			if c, ok := e.(call); ok && c.name == "default" {
				row = append(row, defaultValue{})
				continue
			}
			v, err := r.eval(e, nil)
			if err != nil {
				return nil, err
			}
			row = append(row, v)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func fillRow(cols []table.Column, at []int, row []any) ([]any, error) {
	values := make([]any, len(cols))
	given := make([]bool, len(cols))
	for i, v := range row {
		if _, ok := v.(defaultValue); ok {
			continue
		}
		x, err := convert(v, cols[at[i]].Type)
		if err != nil {
			return nil, err
		}
		values[at[i]], given[at[i]] = x, true
	}
	for i, c := range cols {
		if given[i] || c.Default == nil {
			continue
		}
		text := *c.Default
		if text == "now()" {
			v, _, _ := builtin("now", nil)
			text = table.FormatValue(v)
		}
		x, err := convert(text, c.Type)
		if err != nil {
			return nil, err
		}
		values[i] = x
	}
	return values, nil
}

// insertRow inserts a row, or updates the row with the same key, and leaves the resulting row in
// the scope.
func (r *run) insertRow(s *Insert, sc *scope, cols []table.Column, values []any) (bool, error) {
	if old, ok := r.env.Find(s.Table, values); ok && (s.ignoreDup || s.onDup != nil) {
		if s.ignoreDup {
			return false, nil
		}
		sc.values, sc.excluded = old.Values, values
		return true, r.replace(s.Table, sc, cols, old, s.onDup)
	}
	sc.values = values
	return true, r.put(s.Table, cols, values)
}

func (r *run) put(name string, cols []table.Column, values []any) error {
	for i, c := range cols {
		if values[i] == nil && c.NotNull {
			return Errorf("23502", "null value in column %q violates not-null constraint", c.Name)
		}
	}
	texts := make([]*string, len(values))
	for i, v := range values {
		if v != nil {
			t := table.FormatValue(v)
			texts[i] = &t
		}
	}
	err := r.env.Do(table.Op{Kind: "insert", Name: name, ID: r.env.NextID(name), Vals: texts})
	if errors.Is(err, table.ErrDuplicate) {
		return Errorf("23505", "%s", err.Error())
	}
	return err
}

// replace writes a new version of a row. It evaluates the assignments in the scope, which holds the
// old values.
func (r *run) replace(name string, sc *scope, cols []table.Column, old *table.Row, sets []assign) error {
	values := slices.Clone(old.Values)
	for _, a := range sets {
		i, err := sc.lookup(col{name: a.name})
		if err != nil {
			return err
		}
		v, err := r.eval(a.expr, sc)
		if err != nil {
			return err
		}
		if values[i], err = convert(v, cols[i].Type); err != nil {
			return err
		}
	}
	if err := r.env.Do(table.Op{Kind: "delete", Name: name, ID: old.ID}); err != nil {
		return err
	}
	sc.values = values
	return r.put(name, cols, values)
}

func (r *run) update(s *Update) (Result, error) {
	res := Result{}
	sc, rows, err := r.target(s.Table)
	if err != nil {
		return res, err
	}
	cols, _ := r.env.Columns(s.Table)
	if res.Fields, err = r.describeItems(s.returning, sc); err != nil {
		return res, err
	}
	n := 0
	for _, row := range rows {
		sc.values = row.Values
		if ok, err := r.holds(s.where, sc); err != nil {
			return res, err
		} else if !ok {
			continue
		}
		if err := r.replace(s.Table, sc, cols, row, s.set); err != nil {
			return res, err
		}
		n++
		if err := r.returnRow(&res, s.returning, sc); err != nil {
			return res, err
		}
	}
	res.Tag = fmt.Sprintf("UPDATE %d", n)
	return res, nil
}

func (r *run) delete(s *Delete) (Result, error) {
	res := Result{}
	sc, rows, err := r.target(s.Table)
	if err != nil {
		return res, err
	}
	if res.Fields, err = r.describeItems(s.returning, sc); err != nil {
		return res, err
	}
	n := 0
	for _, row := range rows {
		sc.values = row.Values
		if ok, err := r.holds(s.where, sc); err != nil {
			return res, err
		} else if !ok {
			continue
		}
		if err := r.env.Do(table.Op{Kind: "delete", Name: s.Table, ID: row.ID}); err != nil {
			return res, err
		}
		n++
		if err := r.returnRow(&res, s.returning, sc); err != nil {
			return res, err
		}
	}
	res.Tag = fmt.Sprintf("DELETE %d", n)
	return res, nil
}
