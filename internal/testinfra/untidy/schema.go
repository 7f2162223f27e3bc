// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"crypto/md5"
	"fmt"
	"strings"
)

// Parameters are the server parameters that the database needs on every member, as entries of a
// YAML flow mapping.
const Parameters = "wal_level: logical, max_prepared_transactions: 20, shared_preload_libraries: pg_prewarm, " +
	"pg_prewarm.autoprewarm_interval: 30s, wal_retrieve_retry_interval: 2s"

const (
	accounts    = 8
	historyRows = 3000
	linesTable  = `untidy."Order ""Lines""; -- ü"`
	feedTable   = "CREATE TABLE untidy.feed (id bigint PRIMARY KEY, body text NOT NULL)"
)

// schema returns the statements that create the database's objects.
func schema(tablespace, collation string) []string {
	space, statements := "pg_default", []string(nil)
	if tablespace != "" {
		space, statements = "untidy", []string{"CREATE TABLESPACE untidy LOCATION " + literal(tablespace)}
	}
	return append(statements, fmt.Sprintf(`
		CREATE SCHEMA untidy;
		CREATE EXTENSION IF NOT EXISTS pg_prewarm;
		CREATE COLLATION untidy.phonebook (%[6]s);
		CREATE SEQUENCE untidy.serials;
		CREATE TABLE untidy.accounts (id int PRIMARY KEY, orders bigint NOT NULL) WITH (fillfactor = 50);
		INSERT INTO untidy.accounts SELECT i, 0 FROM generate_series(0, %[2]d - 1) i;
		CREATE TABLE untidy.orders (id bigint PRIMARY KEY, name text COLLATE untidy.phonebook NOT NULL,
			serial bigint NOT NULL DEFAULT nextval('untidy.serials'),
			account int NOT NULL REFERENCES untidy.accounts DEFERRABLE INITIALLY DEFERRED) PARTITION BY HASH (id);
		CREATE TABLE untidy.orders_0 PARTITION OF untidy.orders FOR VALUES WITH (MODULUS 2, REMAINDER 0);
		CREATE TABLE untidy.orders_1 PARTITION OF untidy.orders FOR VALUES WITH (MODULUS 2, REMAINDER 1) TABLESPACE %[1]s;
		CREATE INDEX ON untidy.orders (name);
		CREATE TABLE %[4]s (id bigint PRIMARY KEY USING INDEX TABLESPACE %[1]s, body text NOT NULL);
		CREATE TABLE untidy.documents (id bigint PRIMARY KEY, body text NOT NULL, object oid NOT NULL);
		ALTER TABLE untidy.documents ALTER body SET STORAGE EXTERNAL;
		CREATE TABLE untidy.transfers (id bigint PRIMARY KEY, body text NOT NULL);
		CREATE UNLOGGED TABLE untidy.sessions (id bigint PRIMARY KEY, body text NOT NULL);
		CREATE TABLE untidy.history (id bigint PRIMARY KEY, body text NOT NULL) TABLESPACE %[1]s;
		INSERT INTO untidy.history SELECT i, md5(i::text) FROM generate_series(1, %[3]d) i;
		CREATE MATERIALIZED VIEW untidy.summary AS TABLE untidy.history;
		CREATE UNIQUE INDEX ON untidy.summary (id);
		CREATE TABLE untidy.markers (id bigint PRIMARY KEY);
		%[5]s;
		CREATE PUBLICATION untidy FOR TABLE untidy.orders, %[4]s WITH (publish_via_partition_root)`,
		space, accounts, historyRows, linesTable, feedTable, collation),
		"VACUUM FREEZE ANALYZE untidy.history")
}

func literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// The contents of every row are a function of its ID, so the ledger does not have to store them.

func digest(text string) string { return fmt.Sprintf("%x", md5.Sum([]byte(text))) }

func body(id int64) string { return digest(fmt.Sprint(id)) }

// document is long enough for a TOAST value, and for two pages of a large object.
func document(id int64) string { return strings.Repeat(body(id), 80) }

// customer returns names that the phone book collation sorts differently from their bytes.
func customer(id int64) string {
	names := []string{"Müller", "mueller", "Muffler", "Ärger", "zebra", "Zürich", "aerger"}
	return fmt.Sprint(names[id%int64(len(names))], " ", id)
}
