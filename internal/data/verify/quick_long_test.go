// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package verify_test

import (
	"encoding/binary"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const blockSize = 8192

// untidy creates the kinds of object that a check could misjudge.
var untidy = []string{
	`CREATE SCHEMA "odd ""schema"""`,
	`CREATE TABLE "odd ""schema"""."it's 100%s; é
" ("a %d" int PRIMARY KEY, t text, "ctid " bool)`,
	`INSERT INTO "odd ""schema"""."it's 100%s; é
" SELECT g, g::text FROM generate_series(1, 500) g`,
	`CREATE TYPE mood AS ENUM ('calm', 'busy')`,
	`CREATE TABLE types (a bool, b int2, c int8, d real, e float8, f varchar(9), g char(3), h uuid, i jsonb, j timestamp,
		k timestamptz, l date, m bytea, n numeric, o point, p int[], q mood, r json, s money, u interval, dropped int, w tsvector)`,
	`INSERT INTO types SELECT true, g, g, g, g, 'f', 'g', md5(g::text)::uuid, jsonb_build_object('a', g), now(), now(), 'infinity', '\x00ff', -g,
		point(g, g), ARRAY[g], 'calm', '{}', 1, '1 day', 1, 'a b' FROM generate_series(1, 2000) g`,
	`INSERT INTO types DEFAULT VALUES`,
	`ALTER TABLE types DROP dropped, ADD added int DEFAULT 7`,
	`CREATE INDEX ON types USING gin (i); CREATE INDEX ON types USING gist (o); CREATE INDEX ON types USING spgist (o);
		CREATE INDEX ON types USING brin (c); CREATE INDEX ON types USING hash (h); CREATE INDEX ON types (c DESC NULLS LAST);
		CREATE INDEX ON types (lower(f)); CREATE INDEX ON types (b) WHERE a; CREATE INDEX ON types (f text_pattern_ops); CREATE INDEX ON types (q)`,
	`CREATE TABLE nothing (); INSERT INTO nothing DEFAULT VALUES`,
	`CREATE TABLE parts (id int PRIMARY KEY, v text) PARTITION BY HASH (id);
		CREATE TABLE part0 PARTITION OF parts FOR VALUES WITH (MODULUS 2, REMAINDER 0);
		CREATE TABLE part1 PARTITION OF parts FOR VALUES WITH (MODULUS 2, REMAINDER 1);
		INSERT INTO parts SELECT g, 'v' FROM generate_series(1, 1000) g`,
	`CREATE UNLOGGED TABLE scratch (id serial PRIMARY KEY, p point); CREATE INDEX ON scratch USING gist (p);
		INSERT INTO scratch (p) SELECT point(g, g) FROM generate_series(1, 1000) g`,
	`CREATE MATERIALIZED VIEW filled AS SELECT * FROM parts; CREATE MATERIALIZED VIEW unfilled AS SELECT * FROM parts WITH NO DATA;
		CREATE INDEX ON unfilled (id)`,
	`ALTER TABLE part0 ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY`,
	`SELECT lo_from_bytea(0, convert_to(repeat('large', 5000), 'UTF8'))`,
	`CREATE SEQUENCE down INCREMENT -3 CACHE 20; CREATE SEQUENCE unused; CREATE SEQUENCE ring MAXVALUE 5 CYCLE; SELECT nextval('down'), nextval('ring')`,
	`BEGIN; DELETE FROM parts WHERE id < 10; INSERT INTO parts VALUES (5000); PREPARE TRANSACTION 'pending'`,
	`CREATE DATABASE "other db" TEMPLATE template0 ENCODING 'LATIN1'`,
	`ALTER DATABASE "other db" SET default_transaction_read_only = on`,
}

// filledTable returns statements that create a table of about 150 blocks.
func filledTable(name string) string {
	return "CREATE TABLE " + name + " (id int PRIMARY KEY, v text); INSERT INTO " + name + " SELECT g, 'value ' || lpad(g::text, 70, '0') FROM generate_series(1, 10000) g"
}

func fileOf(s *pgtest.Server, relation string) string {
	return filepath.Join(s.DataDir, s.SQL("SELECT pg_relation_filepath('"+relation+"')"))
}

// edit changes a file of a stopped server.
func edit(t testing.TB, path string, change func(data []byte) []byte) {
	t.Helper()
	data, err := os.ReadFile(path)
	testkit.Must(t, err)
	testkit.Must(t, os.WriteFile(path, change(data), 0o600))
}

// editBlock changes one page and gives it a valid checksum.
func editBlock(t testing.TB, path string, block int, change func(page []byte)) {
	t.Helper()
	edit(t, path, func(data []byte) []byte {
		page := data[block*blockSize:][:blockSize]
		change(page)
		binary.NativeEndian.PutUint16(page[8:], verify.Checksum(page, block))
		return data
	})
}

// tuple returns the page from the start of an item, counted from 1.
func tuple(page []byte, item int) []byte {
	return page[binary.LittleEndian.Uint32(page[20+4*item:])&0x7fff:]
}

// damage is one way to damage a table that filledTable has created.
type damage struct {
	table  string
	suffix string // of the relation whose file is changed
	want   verify.Kind
	plant  func(t testing.TB, path string)
}

// zero returns a function that fills a range of blocks with zeros.
func zero(from, to int) func(testing.TB, string) {
	return func(t testing.TB, path string) {
		edit(t, path, func(data []byte) []byte {
			clear(data[from*blockSize : min(to, len(data)/blockSize)*blockSize])
			return data
		})
	}
}

const vacuumDamaged = "VACUUM vacuumed_middle, vacuumed_whole"

// physicalDamage lists what the quick check must find.
func physicalDamage() []damage {
	return []damage{
		{"no_file", "", verify.MissingFile, func(t testing.TB, path string) { testkit.Must(t, os.Remove(path)) }},
		{"no_index_file", "_pkey", verify.MissingFile, func(t testing.TB, path string) { testkit.Must(t, os.Remove(path)) }},
		{"half_page", "", verify.TruncatedFile, func(t testing.TB, path string) { testkit.Must(t, os.Truncate(path, 20*blockSize+100)) }},
		{"short_table", "", verify.TruncatedFile, func(t testing.TB, path string) { testkit.Must(t, os.Truncate(path, 20*blockSize)) }},
		{"short_index", "_pkey", verify.TruncatedFile, func(t testing.TB, path string) { testkit.Must(t, os.Truncate(path, 10*blockSize)) }},
		{"bad_header", "", verify.InvalidPage, func(t testing.TB, path string) {
			edit(t, path, func(data []byte) []byte { copy(data, "this is not the header of a page"); return data })
		}},
		{"flipped_bit", "", verify.InvalidPage, func(t testing.TB, path string) {
			edit(t, path, func(data []byte) []byte { data[blockSize-20] ^= 1; return data })
		}},
		{"flipped_index_bit", "_pkey", verify.InvalidPage, func(t testing.TB, path string) {
			edit(t, path, func(data []byte) []byte { data[5*blockSize-40] ^= 1; return data })
		}},
		{"vacuumed_middle", "", verify.ZeroedPage, zero(40, 60)},
		{"vacuumed_whole", "", verify.ZeroedPage, zero(0, math.MaxInt32)},
		{"zeroed_leaf", "_pkey", verify.CorruptIndex, zero(12, 13)},
		{"future_xid", "", verify.FutureTransaction, func(t testing.TB, path string) {
			editBlock(t, path, 0, func(page []byte) { binary.NativeEndian.PutUint32(tuple(page, 5), 50_000_000) })
		}},
		{"future_lsn", "", verify.FutureWAL, func(t testing.TB, path string) {
			editBlock(t, path, 0, func(page []byte) { binary.NativeEndian.PutUint32(page, 77) })
		}},
	}
}

// settle makes every standby replay a checkpoint, so that a restart overwrites no page from the WAL.
func settle(c *pgtest.Cluster) {
	position := c.Primary.SQL("CHECKPOINT", "SELECT pg_current_wal_flush_lsn()")
	for _, s := range c.Servers[1:] {
		s.Await("SELECT pg_last_wal_replay_lsn() >= '"+position+"'", "t")
	}
}

// plant damages a server, whose tables must already exist.
func plant(t testing.TB, s *pgtest.Server, all []damage) {
	t.Helper()
	paths := make([]string, len(all))
	for i, d := range all {
		paths[i] = fileOf(s, d.table+d.suffix)
	}
	s.Stop()
	for i, d := range all {
		d.plant(t, paths[i])
	}
	s.Start()
}

// wantDamage checks that the findings name each damaged table and no other.
func wantDamage(t *testing.T, findings []verify.Finding, member string, all []damage) {
	t.Helper()
	for _, d := range all {
		if !slices.ContainsFunc(findings, func(f verify.Finding) bool {
			return f.Member == member && f.Relation == "public."+d.table && f.Kind == d.want && f.Fix != ""
		}) {
			t.Errorf("table %s has no finding of kind %s", d.table, d.want)
		}
	}
	for _, f := range findings {
		t.Logf("%s: %s", f.Kind, f)
		if f.Member != member || !slices.ContainsFunc(all, func(d damage) bool { return f.Relation == "public."+d.table }) {
			t.Errorf("finding for an undamaged object: %s", f)
		}
	}
}

func quick(t *testing.T, s *pgtest.Server) verify.Report {
	t.Helper()
	report, err := verify.Quick(t.Context(), connector(s))
	testkit.Must(t, err)
	return report
}

func TestQuickFindsDamageAndNothingElse(t *testing.T) {
	c := pgtest.New(t, "max_prepared_transactions = 2", "autovacuum = off")
	p := c.Primary
	for _, d := range physicalDamage() {
		p.SQL(filledTable(d.table))
	}
	p.SQL(vacuumDamaged) // before the prepared transaction, which would keep VACUUM from marking pages
	p.SQL(untidy...)
	standby := c.Standby("s", p)
	for _, s := range c.Servers {
		if report := quick(t, s); len(report.Findings) > 0 || report.Databases != 3 {
			t.Fatalf("undamaged server %s: %d databases and findings %v, want 3 and none", s.Name, report.Databases, report.Findings)
		}
	}

	settle(c)
	plant(t, standby, physicalDamage())
	// Without amcheck, only a restartpoint shows that an index page with a wrong checksum is not a torn one.
	if open := quick(t, standby).Unchecked(); len(open) != 1 || open[0].Relation != "public.flipped_index_bit" || !open[0].Pending() {
		t.Errorf("unchecked before a restartpoint: %v, want only public.flipped_index_bit, pending", open)
	}
	standby.Await("SELECT date_trunc('second', now() - interval '20ms') > pg_postmaster_start_time()", "t")
	settle(c)
	wantDamage(t, quick(t, standby).Findings, "", physicalDamage())

	p.SQL("CREATE EXTENSION amcheck")
	if report := quick(t, p); len(report.Findings) > 0 {
		t.Fatalf("undamaged server with amcheck: findings %v, want none", report.Findings)
	}
	plant(t, p, physicalDamage())
	wantDamage(t, quick(t, p).Findings, "", physicalDamage())

	tables := []verify.Table{{Database: "postgres", Relation: "public.types"}, {Database: "postgres", Relation: "public.absent"}, {Database: "absent"}}
	for _, d := range physicalDamage()[4:] {
		tables = append(tables, verify.Table{Database: "postgres", Relation: "public." + d.table})
	}
	report, err := verify.Tables(t.Context(), connector(p), tables)
	testkit.Must(t, err)
	wantDamage(t, report.Findings, "", physicalDamage()[4:])
}

// TestOnlyLostPagesOfZerosAreDamage covers the states in which the files show a page of zeros that the
// visibility map marks, or does not mark, while nothing is lost.
func TestOnlyLostPagesOfZerosAreDamage(t *testing.T) {
	c := pgtest.New(t, "autovacuum = off", "shared_buffers = 64MB", "bgwriter_lru_maxpages = 0")
	p := c.Primary
	p.SQL(filledTable("regrown"), filledTable("extended"), filledTable("tail"), "VACUUM")
	c.Standby("s", p)
	settle(c)
	for _, s := range c.Servers {
		plant(t, s, []damage{{table: "extended", plant: func(t testing.TB, path string) {
			edit(t, path, func(data []byte) []byte { return append(data, make([]byte, 50*blockSize)...) })
		}}})
	}
	// The map on disk still marks the blocks that are truncated here and then allocated again.
	p.SQL("DELETE FROM regrown WHERE id > 1000", "VACUUM regrown",
		"BEGIN; INSERT INTO regrown SELECT g, repeat('x', 76) FROM generate_series(1001, 10000) g; ROLLBACK", "CREATE TABLE replayed ()")
	c.Server("s").Await("SELECT count(*) FROM replayed", "0")
	for _, s := range c.Servers {
		if found := quick(t, s).Findings; len(found) > 0 {
			t.Errorf("undamaged server %s: findings %v, want none", s.Name, found)
		}
	}

	tail := []damage{{"tail", "", verify.ZeroedPage, zero(100, math.MaxInt32)}}
	plant(t, p, tail)
	wantDamage(t, quick(t, p).Findings, "", tail)
}

func TestQuickTellsLocksFromDamage(t *testing.T) {
	p := pgtest.New(t, "max_prepared_transactions = 2").Primary
	p.SQL("CREATE TABLE held (id int)", "BEGIN; LOCK held; PREPARE TRANSACTION 'lock'", "CREATE DATABASE lost")
	report := quick(t, p)
	if unchecked := report.Unchecked(); report.Err() != nil || len(unchecked) != 1 || unchecked[0].Relation != "public.held" {
		t.Errorf("locked table: findings %v, want only public.held, unchecked", report.Findings)
	}

	p.SQL("ROLLBACK PREPARED 'lock'", "CHECKPOINT")
	testkit.Must(t, os.RemoveAll(filepath.Join(p.DataDir, "base", p.SQL("SELECT oid FROM pg_database WHERE datname = 'lost'"))))
	if found := quick(t, p).Findings; len(found) != 1 || found[0].Database != "lost" || found[0].Kind != verify.MissingFile {
		t.Errorf("removed database directory: findings %v, want a missing file in database lost", found)
	}

	p.Kill()
	if report, err := verify.Quick(t.Context(), connector(p)); err == nil || report.Err() != nil {
		t.Errorf("stopped server: error %v and findings %v, want an error and no damage", err, report.Findings)
	}
}
