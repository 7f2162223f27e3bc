// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package verify_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
)

// extreme is valid data at the limits of the server.
var extreme = []string{
	`CREATE ROLE "it's 100% ""odd"""; GRANT ALL ON SCHEMA public TO PUBLIC; SET ROLE "it's 100% ""odd"""`,
	`DO $$BEGIN EXECUTE (SELECT 'CREATE TABLE wide (' || string_agg('c' || g || ' int2 DEFAULT 1', ',') || ')' FROM generate_series(1, 1600) g); END$$;
		INSERT INTO wide DEFAULT VALUES`,
	`CREATE TABLE bounds (n numeric, f float8, i int8, t timestamptz, d date, v interval, a int[], j jsonb, r numrange, c "char", o regclass, m money);
		INSERT INTO bounds VALUES ('NaN', '-0', -9223372036854775808, '294276-12-31 23:59:59Z', '5874897-12-31', '-178000000 years', '[-2147483648:-2147483648]={NULL}',
		(repeat('[', 2000) || repeat(']', 2000))::jsonb, 'empty', (-1)::"char", 4294967295::oid, '-92233720368547758.08'),
		(repeat('9', 131072)::numeric, 'NaN', 9223372036854775807, '-infinity', '4713-01-01 BC', '0', '{{{{{{1}}}}}}', 'null', '(,)', '', 0, 0)`,
	`CREATE TABLE large AS SELECT repeat('x', 20000000) v`,
	`CREATE TABLE tiny (); INSERT INTO tiny SELECT FROM generate_series(1, 20000)`,
	`CREATE TABLE repeated AS SELECT 1 t, NULL::int b, 2 lo, 3 o, 4 n FROM generate_series(1, 20000); CREATE INDEX ON repeated (t); CREATE INDEX ON repeated (b) INCLUDE (t)`,
	`CREATE DOMAIN positive AS int; CREATE TABLE violated (p positive, g int GENERATED ALWAYS AS (1) STORED); INSERT INTO violated VALUES (-1);
		ALTER DOMAIN positive ADD CHECK (VALUE > 0) NOT VALID; CREATE TABLE child () INHERITS (violated); INSERT INTO child VALUES (1)`,
	`CREATE TABLE revoked AS SELECT 1 id; CREATE SEQUENCE hidden; SELECT nextval('hidden'); REVOKE ALL ON revoked, hidden FROM CURRENT_USER`,
	`CREATE SEQUENCE spent START 9223372036854775807; SELECT nextval('spent'); CREATE SEQUENCE leap INCREMENT -9223372036854775807 CACHE 1000; SELECT nextval('leap')`,
	`CREATE FUNCTION fails() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'; CREATE TABLE raises AS SELECT 1 id; CREATE INDEX ON raises ((id + fails()));
		CREATE OR REPLACE FUNCTION fails() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RAISE data_corrupted; END'`,
}

func TestExtremeDataIsIntact(t *testing.T) {
	c := pgtest.New(t, "autovacuum = off", "shared_buffers = 64MB")
	c.Standby("a", c.Primary)
	c.Primary.SQL(extreme...)
	settle(c)
	o := serve(t, c)
	o.Databases = []string{"postgres"}
	wantIntact(t, o)
}

func TestFullDiskAndVacuumLeaveValidFiles(t *testing.T) {
	c := pgtest.New(t, "autovacuum = off", "shared_buffers = 64MB", "bgwriter_lru_maxpages = 0")
	p := c.Primary
	p.SQL(filledTable("extended"), filledTable("shrinking"), "VACUUM shrinking")
	a := c.Standby("a", p)
	for _, s := range c.Servers {
		edit(t, fileOf(s, "extended"), func(data []byte) []byte { return append(data, make([]byte, blockSize/2)...) })
	}
	a.Await("SELECT date_trunc('second', now() - interval '20ms') > pg_postmaster_start_time()", "t")
	// This is the state between the truncation and the last step of VACUUM.
	p.SQL("DELETE FROM shrinking WHERE id > 1000", "VACUUM shrinking", "UPDATE pg_class SET relpages = 150 WHERE relname = 'shrinking'", "CREATE TABLE replayed ()")
	a.Await("SELECT count(*) FROM replayed", "0")
	for _, s := range []*pgtest.Server{a, p} {
		if found := quick(t, s).Findings; len(found) > 0 {
			t.Errorf("undamaged server %s: findings %v, want none", s.Name, found)
		}
	}
}

// TestRegressionDatabase checks what PostgreSQL's regression tests leave behind. GAUSSKIT_PG_REGRESS names the directory
// src/test/regress of the server's source code, and pg_regress must be in PATH.
func TestRegressionDatabase(t *testing.T) {
	source := os.Getenv("GAUSSKIT_PG_REGRESS")
	if source == "" {
		t.Skip("GAUSSKIT_PG_REGRESS is not set")
	}
	c := pgtest.New(t, "max_prepared_transactions = 2", "shared_buffers = 128MB", "wal_keep_size = 1GB")
	p := c.Primary
	c.Standby("a", p)
	regress := exec.CommandContext(t.Context(), "pg_regress", "--bindir", c.BinDir, "--inputdir", source, "--dlpath", source, "--outputdir", t.TempDir(),
		"--schedule", filepath.Join(source, "parallel_schedule"), "--max-connections=2", "--host=127.0.0.1", "--port", p.SQL("SHOW port"), "--user", pgtest.User)
	regress.Env = append(os.Environ(), "PGPASSWORD="+pgtest.Password)
	out, err := regress.CombinedOutput() // some tests depend on the configuration
	t.Logf("pg_regress: %v\n%s", err, out[max(0, len(out)-600):])
	settle(c)
	o := serve(t, c)
	o.Databases, o.AllIndexed = []string{"regression"}, true
	wantIntact(t, o)
	c.Run("psql", login(p, "-Xc", "CREATE EXTENSION amcheck", "regression")...)
	settle(c)
	o.Quick = true
	if found := check(t, o).Findings; len(found) > 0 {
		t.Errorf("quick check with amcheck: findings %v, want none", found)
	}
}
