// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// SQL runs statements as the superuser in a database of one server, and returns the only value of their result, if any.
// The text may hold double quotes, and several statements, of which the first error must be returned.
type SQL func(database, statements string) (string, error)

// Gauss describes the untidy database of openGauss. It has no state, so the same value serves every member, a restored
// cluster and a second site. The zero value suits streaming replication and DCF.
type Gauss struct {
	// Database is the first database, which must exist. The default is "postgres".
	Database string
	// Location is the directory of the absolute tablespace. Each member needs its own under this path, and the server's
	// user must be able to create it. If it is empty, there is only a relative tablespace.
	Location string
	// SharedStorage omits what the server refuses with DSS: the absolute tablespace, and all but logged segment tables.
	SharedStorage bool
	// OneDatabase omits the second database, for a small volume.
	OneDatabase bool
	// Exhaustive puts every kind of table into every tablespace. Otherwise segment tables are in only one, because
	// they add files of 128 MB to each tablespace, which every backup stores in full.
	Exhaustive bool
}

// GaussParameter allows compressed row tables on 6.0. On a server without it, [Gauss.Create] compresses column tables instead.
const GaussParameter = "support_extended_features"

const compressedRows, compressedColumns = "WITH (compresstype = 2, compress_chunk_size = 1024)", "WITH (orientation = column, compression = high)"

// secondDatabase has a name that needs quotes.
const secondDatabase = "FarAway"

// gaussKind is a kind of table.
type gaussKind struct {
	name, options                  string
	segment, partitioned, unlogged bool
}

func gaussKinds() []gaussKind {
	return []gaussKind{
		{name: "heap"},
		{name: "ustore", options: "WITH (storage_type = ustore)"},
		{name: "columns", options: "WITH (orientation = column)"},
		{name: "compressed", options: compressedRows},
		{name: "unlogged", unlogged: true},
		{name: "parts", partitioned: true},
		{name: "columnparts", options: "WITH (orientation = column)", partitioned: true},
		{name: "segments", options: "WITH (segment = on)", segment: true},
		{name: "segmentparts", options: "WITH (segment = on)", segment: true, partitioned: true},
	}
}

type gaussTable struct {
	gaussKind
	space string
}

func (t gaussTable) String() string { return "untidy." + t.space + "_" + t.name }

func (t gaussTable) definition() string {
	var persistence, partitions, local string
	if t.unlogged {
		persistence = "UNLOGGED"
	}
	if t.partitioned {
		partitions = "PARTITION BY RANGE (n) (PARTITION low VALUES LESS THAN (300), PARTITION high VALUES LESS THAN (MAXVALUE))"
		local = "LOCAL"
	}
	return fmt.Sprintf("CREATE %s TABLE %s (n int, body text) %s TABLESPACE %s %s; CREATE INDEX ON %[2]s (n) %[6]s TABLESPACE %[4]s; "+
		"INSERT INTO %[2]s SELECT n, md5(n::text) FROM generate_series(1, 600) n; ", persistence, t, t.options, t.space, partitions, local)
}

func (g Gauss) hasAbsolute() bool { return g.Location != "" && !g.SharedStorage }

// lastSpace returns the absolute tablespace, or else the relative one.
func (g Gauss) lastSpace() string {
	if g.hasAbsolute() {
		return "far"
	}
	return "near"
}

// tables returns the tables of each database.
func (g Gauss) tables() map[string][]gaussTable {
	first := cmp.Or(g.Database, "postgres")
	all := map[string][]gaussTable{}
	for _, space := range slices.Compact([]string{"pg_default", "near", g.lastSpace()}) {
		for _, kind := range gaussKinds() {
			if g.has(kind, space) {
				all[first] = append(all[first], gaussTable{kind, space})
			}
		}
	}
	if !g.OneDatabase {
		all[secondDatabase] = []gaussTable{{all[first][0].gaussKind, g.lastSpace()}}
	}
	return all
}

func (g Gauss) has(kind gaussKind, space string) bool {
	if g.SharedStorage {
		return kind.segment
	}
	return !kind.segment || g.Exhaustive || space == g.lastSpace()
}

// Create creates the tablespaces, the second database, and the schema "untidy" with its tables and rows.
func (g Gauss) Create(primary SQL) error {
	statements := []string{"CREATE TABLESPACE near RELATIVE LOCATION 'near'"}
	if g.hasAbsolute() {
		statements = append(statements, "CREATE TABLESPACE far LOCATION "+literal(g.Location))
	}
	if !g.OneDatabase {
		statements = append(statements, fmt.Sprintf("CREATE DATABASE %q TABLESPACE %s", secondDatabase, g.lastSpace()))
	}
	for _, statement := range statements {
		if _, err := primary("postgres", statement); err != nil {
			return fmt.Errorf("untidy: cannot run %s: %w", statement, err)
		}
	}
	extended, err := primary("postgres", "SHOW "+GaussParameter)
	if err != nil {
		return fmt.Errorf("untidy: cannot read %s: %w", GaussParameter, err)
	}
	return g.forEachTable(primary, "create", "CREATE SCHEMA untidy; ", func(t gaussTable) string {
		if t.options == compressedRows && strings.TrimSpace(extended) != "on" {
			t.options = compressedColumns
		}
		return t.definition()
	})
}

// Change updates, deletes and inserts rows of every table, in one transaction for each database. Steps start at 1.
func (g Gauss) Change(primary SQL, step int) error {
	return g.forEachTable(primary, "change", "", func(t gaussTable) string {
		return fmt.Sprintf("UPDATE %[1]s SET body = md5(body) WHERE n %% 7 = %[2]d %% 7; DELETE FROM %[1]s WHERE n %% 100 = %[2]d %% 100; "+
			"INSERT INTO %[1]s SELECT n + 10000 * %[2]d, md5(n::text) FROM generate_series(1, 100) n; ", t, step)
	})
}

func (g Gauss) forEachTable(primary SQL, verb, preamble string, statements func(gaussTable) string) error {
	for database, tables := range g.tables() {
		text := "START TRANSACTION; " + preamble
		for _, t := range tables {
			text += statements(t)
		}
		if _, err := primary(database, text+"COMMIT"); err != nil {
			return fmt.Errorf("untidy: cannot %s the tables of %s: %w", verb, database, err)
		}
	}
	return nil
}

// Digest maps each table to the number and a hash of its rows.
type Digest map[string]string

// unreadable is the digest of a table that a standby cannot read.
const unreadable = "unreadable"

// Digest reads every table of a primary or a standby. A failover or a restore empties an unlogged table, so its rows are
// read but not recorded.
func (g Gauss) Digest(server SQL) (Digest, error) {
	standby, err := server("postgres", "SELECT pg_is_in_recovery()::int")
	if err != nil {
		return nil, fmt.Errorf("untidy: cannot read the server's role: %w", err)
	}
	skips := strings.TrimSpace(standby) == "1" && !g.SharedStorage
	d := Digest{}
	for database, tables := range g.tables() {
		var values []string
		var names []string
		for _, t := range tables {
			name := database + "." + t.String()
			if skips && (t.segment || t.unlogged) {
				d[name] = unreadable
				continue
			}
			names = append(names, name)
			values = append(values, t.digest())
		}
		text, err := server(database, "SELECT "+strings.Join(values, " || ' ' || "))
		if err != nil {
			return nil, fmt.Errorf("untidy: cannot read the tables of %s: %w", database, err)
		}
		results := strings.Fields(text)
		if len(results) != len(names) {
			return nil, fmt.Errorf("untidy: the digest of %s is %q, want %d values", database, text, len(names))
		}
		for i, name := range names {
			d[name] = results[i]
		}
	}
	return d, nil
}

// digest returns an expression without spaces in its value.
func (t gaussTable) digest() string {
	if t.unlogged {
		return fmt.Sprintf("(SELECT 'readable:' || least(count(body), 0) FROM %s)", t)
	}
	return fmt.Sprintf("(SELECT count(*) || ':' || coalesce(md5(string_agg(n || body, ',' ORDER BY n, body)), 'empty') FROM %s)", t)
}

// Check compares a server's tables with the digest of a primary. On a standby, repeat it until the WAL is replayed.
func (g Gauss) Check(server SQL, want Digest) error {
	got, err := g.Digest(server)
	if err != nil {
		return err
	}
	var differences []error
	for _, name := range slices.Sorted(maps.Keys(got)) {
		if got[name] != unreadable && got[name] != want[name] {
			differences = append(differences, fmt.Errorf("untidy: %s has the rows %s, want %s", name, got[name], want[name]))
		}
	}
	return errors.Join(differences...)
}
