// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sql

import "github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/table"

// Field is a column of a result.
type Field struct {
	Name string
	Type uint32
}

// Relation is the content of a view or the result of a function.
type Relation struct {
	Fields []Field
	Rows   [][]any
}

// Env gives a statement access to the tables, as its transaction sees them, and to the server's
// views and functions.
type Env interface {
	// Columns returns the columns of a table.
	Columns(name string) ([]table.Column, bool)
	// Scan returns the rows of a table.
	Scan(name string) ([]*table.Row, bool)
	// Fields returns the columns of a view or function without computing it.
	Fields(name string, isCall bool) ([]Field, bool)
	// Relation computes a view or function.
	Relation(name string, args []any, isCall bool) (Relation, error)
	// Find returns the row with the given primary key.
	Find(name string, values []any) (*table.Row, bool)
	// Do applies a change.
	Do(op table.Op) error
	// NextID returns the ID for a new row in the named table.
	NextID(name string) int64
	// Hold accounts for the memory needed to keep the given number of rows, such as the result of a
	// set-returning function.
	Hold(rows int) error
}

// Result is the result of a statement.
type Result struct {
	Relation
	Tag string
}

// run is the execution of one statement.
type run struct {
	env    Env
	params []any
	types  []uint32 // parameter types; 0 if unknown
}

// scope is the row against which column names are resolved.
type scope struct {
	alias  string
	fields []Field
	values []any
	// excluded is the new row in ON DUPLICATE KEY UPDATE.
	excluded []any
}

func (s *scope) lookup(c col) (int, error) {
	if s != nil && (c.table == "" || c.table == s.alias || c.table == "excluded" && s.excluded != nil) {
		for i, f := range s.fields {
			if f.Name == c.name {
				return i, nil
			}
		}
	}
	if c.table != "" {
		return 0, Errorf(CodeNoColumn, "column %s.%s does not exist", c.table, c.name)
	}
	return 0, Errorf(CodeNoColumn, "column %q does not exist", c.name)
}

func fieldsOf(cols []table.Column) []Field {
	out := make([]Field, len(cols))
	for i, c := range cols {
		out[i] = Field{c.Name, c.Type}
	}
	return out
}
