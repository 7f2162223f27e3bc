// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// ErrUnsupported means that a release does not support a query.
var ErrUnsupported = errors.New("dms: not supported by this release")

// Query is an SQL statement together with the parser for its rows. All result columns are non-NULL
// text ("-" represents NULL), so the query works with any driver:
//
//	rows, err := conn.Query(ctx, q.SQL, q.Args...)
//	...
//	row, err := q.Row(values) // the row's columns as strings
type Query[T any] struct {
	SQL     string
	Args    []any // values for $1, $2 and so on; nil for most queries
	columns []column[T]
}

// null is the placeholder that queries return for SQL NULL. An empty string would not work, because
// the default compatibility mode (A) treats empty strings as NULL.
const null = "-"

// isNull reports whether a column has no value.
func isNull(s string) bool { return s == null || s == "" }

// column reads one column of a row.
type column[T any] struct {
	name string
	set  func(*T, string) error
}

// Columns returns the names of the result columns, in order.
func (q Query[T]) Columns() []string {
	names := make([]string, len(q.columns))
	for i, c := range q.columns {
		names[i] = c.name
	}
	return names
}

// Row parses one result row. The error wraps [ErrFormat].
func (q Query[T]) Row(values []string) (T, error) {
	var row T
	if len(values) != len(q.columns) {
		return row, fmt.Errorf("%w: the row has %d columns, want %d", ErrFormat, len(values), len(q.columns))
	}
	for i, c := range q.columns {
		if err := c.set(&row, values[i]); err != nil {
			var zero T
			return zero, fmt.Errorf("%w: column %s: %s: %w", ErrFormat, c.name, quoteShort(values[i]), err)
		}
	}
	return row, nil
}

// Rows parses all result rows and stops at the first invalid one.
func (q Query[T]) Rows(rows [][]string) ([]T, error) {
	all := make([]T, 0, len(rows))
	for n, values := range rows {
		row, err := q.Row(values)
		if err != nil {
			return nil, fmt.Errorf("dms: row %d: %w", n, err)
		}
		all = append(all, row)
	}
	return all, nil
}

// ask builds the query for a function call. It selects the columns by position, because their names
// changed between releases. The times argument names the columns of type timestamp with time zone.
func ask[T any](call string, columns []column[T], times ...string) Query[T] {
	var list, names strings.Builder
	for i, c := range columns {
		if i > 0 {
			list.WriteString(", ")
			names.WriteString(", ")
		}
		names.WriteString(c.name)
		text := c.name + "::text"
		for _, t := range times {
			if t == c.name {
				text = fmt.Sprintf("to_char(%s at time zone 'UTC', '%s')", c.name, sqlTime)
			}
		}
		fmt.Fprintf(&list, "coalesce(%s, '%s') as %s", text, null, c.name)
	}
	return Query[T]{SQL: fmt.Sprintf("select %s from %s as t(%s)", &list, call, &names), columns: columns}
}

// sqlTime and goTime are the same time layout in SQL and Go notation.
const (
	sqlTime = "YYYY-MM-DD HH24:MI:SS.US"
	goTime  = "2006-01-02 15:04:05.000000"
)

// unsupported returns an error that names the first release that supports a query.
func unsupported(what string, r, since Release) error {
	return fmt.Errorf("%w: %s is not available in %s; it requires %s or later", ErrUnsupported, what, r.real(), since)
}

func intColumn[T any](name string, at func(*T) *int) column[T] {
	return column[T]{name, func(row *T, s string) error { return assign(at(row))(parseInt(s)) }}
}

// assign returns a function that takes a value and an error, and stores the value if the error is
// nil.
func assign[T any](at *T) func(T, error) error {
	return func(v T, err error) error {
		if err == nil {
			*at = v
		}
		return err
	}
}

// idColumn reads an 8-bit instance ID. 255 means none and becomes -1.
func idColumn[T any](name string, at func(*T) *int) column[T] {
	return column[T]{name, func(row *T, s string) error {
		n, err := parseInt(s)
		if n == 255 {
			n = -1
		}
		return assign(at(row))(n, err)
	}}
}

// uintColumn reads an unsigned 64-bit number. SQL has no such type and shows the upper half of the
// range as negative.
func uintColumn[T any, U ~uint64](name string, at func(*T) *U) column[T] {
	return column[T]{name, func(row *T, s string) error {
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil {
			return errors.New("want a 64-bit number")
		}
		*at(row) = U(n)
		return nil
	}}
}

func floatColumn[T any](name string, at func(*T) *float64) column[T] {
	return column[T]{name, func(row *T, s string) error {
		n, err := strconv.ParseFloat(s, 64)
		if err != nil {
			return errors.New("want a number")
		}
		*at(row) = n
		return nil
	}}
}

func textColumn[T any](name string, at func(*T) *string) column[T] {
	return column[T]{name, func(row *T, s string) error {
		*at(row) = s
		return nil
	}}
}

// boolColumn reads an SQL boolean.
func boolColumn[T any](name string, at func(*T) *bool) column[T] {
	return column[T]{name, func(row *T, s string) error {
		switch s {
		case "true", "t":
			*at(row) = true
		case "false", "f":
			*at(row) = false
		default:
			return errors.New("want true or false")
		}
		return nil
	}}
}

// flagColumn reads a C boolean: a number that is zero or nonzero.
func flagColumn[T any](name string, at func(*T) *bool) column[T] {
	return column[T]{name, func(row *T, s string) error {
		n, err := parseInt(s)
		return assign(at(row))(n != 0, err)
	}}
}

// wordColumn reads a value of an enumeration.
func wordColumn[T, E any](name string, at func(*T) *E, parse func(string) (E, error)) column[T] {
	return column[T]{name, func(row *T, s string) error { return assign(at(row))(parse(s)) }}
}

// lockColumn reads a numeric lock mode.
func lockColumn[T any](name string, at func(*T) *LockMode) column[T] {
	return column[T]{name, func(row *T, s string) error {
		n, err := parseInt(s)
		if err == nil && !lockModeWords.has(n) {
			err = errors.New("want 0, 1 or 2")
		}
		return assign(at(row))(LockMode(n), err)
	}}
}

// timeColumn reads an optional time in UTC.
func timeColumn[T any](name string, at func(*T) *time.Time) column[T] {
	return column[T]{name, func(row *T, s string) error {
		if isNull(s) {
			*at(row) = time.Time{}
			return nil
		}
		return assign(at(row))(time.Parse(goTime, s))
	}}
}

// localTimeColumn reads an optional time in the format of 5.1.0, which has no zone and prints the
// milliseconds after the point without leading zeros (timeval_to_string in pgstatfuncs.cpp).
func localTimeColumn[T any](name string, at func(*T) *time.Time) column[T] {
	return column[T]{name, func(row *T, s string) error {
		s = strings.TrimSpace(s)
		if isNull(s) {
			*at(row) = time.Time{}
			return nil
		}
		seconds, millis, ok := strings.Cut(s, ".")
		t, err := time.Parse(time.DateTime, seconds)
		n, err2 := strconv.ParseUint(millis, 10, 10)
		if err != nil || err2 != nil || !ok || n > 999 {
			return errors.New("want a date, a time and milliseconds")
		}
		*at(row) = t.Add(time.Duration(n) * time.Millisecond)
		return nil
	}}
}
