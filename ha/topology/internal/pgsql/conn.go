// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgsql

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Conn is a connection to a PostgreSQL or openGauss server.
type Conn struct {
	// Cache lets a driver store values that stay constant for the life of the connection.
	Cache map[string]string

	pg     *pgconn.PgConn
	opened time.Time
}

// Row maps column names to values. NULL is the empty string.
type Row map[string]string

// Rows is the result of one statement.
type Rows []Row

// First returns the first row, or an empty one.
func (r Rows) First() Row {
	if len(r) == 0 {
		return nil
	}
	return r[0]
}

// Bool reads a boolean column or parameter.
func (r Row) Bool(name string) bool { return r[name] == "t" || r[name] == "on" }

// Int reads a number. It returns 0 if the value is not a number.
func (r Row) Int(name string) int {
	n, _ := strconv.Atoi(r[name]) // NULL is 0
	return n
}

// LSN reads a WAL position. It returns 0 if the value is not a valid position.
func (r Row) LSN(name string) wal.LSN {
	lsn, _ := wal.ParseLSN(r[name]) // NULL is 0
	return lsn
}

// Seconds reads a number of seconds.
func (r Row) Seconds(name string) time.Duration {
	seconds, _ := strconv.ParseFloat(r[name], 64) // NULL is 0
	return max(time.Duration(seconds*float64(time.Second)), 0)
}

// Settings converts the result of "SELECT name, setting" into a single Row that maps each parameter
// name to its value.
func (r Rows) Settings() Row {
	settings := Row{}
	for _, row := range r {
		settings[row["name"]] = row["setting"]
	}
	return settings
}

// Pick returns the values with the given names, omitting any that the row does not have.
func (r Row) Pick(names string) map[string]string {
	picked := map[string]string{}
	for name := range strings.FieldsSeq(names) {
		if value, ok := r[name]; ok {
			picked[name] = value
		}
	}
	return picked
}

// Query runs statements in one round trip and one transaction, and returns a result for each.
func (c *Conn) Query(ctx context.Context, statements ...string) ([]Rows, error) {
	results, err := c.pg.Exec(ctx, strings.Join(statements, ";\n")).ReadAll()
	if err != nil {
		return nil, err
	}
	if len(results) != len(statements) {
		return nil, fmt.Errorf("the server returned %d results for %d statements", len(results), len(statements))
	}
	all := make([]Rows, len(results))
	for i, result := range results {
		for _, values := range result.Rows {
			row := make(Row, len(values))
			for j := range min(len(values), len(result.FieldDescriptions)) {
				row[result.FieldDescriptions[j].Name] = string(values[j])
			}
			all[i] = append(all[i], row)
		}
	}
	return all, nil
}

// Row runs one statement and returns its first row.
func (c *Conn) Row(ctx context.Context, statement string) (Row, error) {
	results, err := c.Query(ctx, statement)
	if err != nil {
		return nil, err
	}
	return results[0].First(), nil
}

// Exec runs statements one by one, each in its own transaction.
func (c *Conn) Exec(ctx context.Context, statements ...string) error {
	for _, statement := range statements {
		if _, err := c.Query(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

// Await repeats a query until its "ok" column is true.
func (c *Conn) Await(ctx context.Context, what, statement string) error {
	return Poll(ctx, what, func() (bool, error) {
		row, err := c.Row(ctx, statement)
		return row.Bool("ok"), err
	})
}

// Parameter returns a value that the server reported at login.
func (c *Conn) Parameter(name string) string { return c.pg.ParameterStatus(name) }

// Close ends the session without waiting for the server.
func (c *Conn) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	_ = c.pg.Close(ctx) // the socket is closed in any case
}

// Literal quotes text as an SQL string literal that is valid with any setting of
// standard_conforming_strings.
func Literal(text string) string {
	return "E'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(text) + "'"
}

// List formats space-separated words as a quoted list for SQL's IN operator.
func List(words string) string { return "('" + strings.Join(strings.Fields(words), "','") + "')" }

// Poll calls done repeatedly until it returns true or an error. On timeout, the error reads "timed
// out waiting for <what>".
func Poll(ctx context.Context, what string, done func() (bool, error)) error {
	for range wait.Attempts(ctx, wait.Doubling(5*time.Millisecond, 100*time.Millisecond)) {
		if ok, err := done(); ctx.Err() == nil && (ok || err != nil) {
			return err
		}
	}
	return fmt.Errorf("timed out waiting for %s: %w", what, ctx.Err())
}
