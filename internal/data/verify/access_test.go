// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package verify_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"testing"

	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// applicationObjects has functions that the planner calls. The function spy logs its rights, also after it has reset
// the role, and leaves a cursor and a prepared statement in the session.
const applicationObjects = `CREATE ROLE app; CREATE ROLE other; GRANT ALL ON SCHEMA public TO app, other; SET ROLE app;
CREATE FUNCTION note() RETURNS int LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'runs as <%>', current_user; RETURN 0; END$$;
CREATE FUNCTION spy() RETURNS int LANGUAGE plpgsql AS $$DECLARE s text; BEGIN
  IF current_setting('application_name') <> 'gausskit:verify' THEN RETURN 0; END IF;
  FOREACH s IN ARRAY ARRAY['RESET ROLE', 'RESET SESSION AUTHORIZATION', 'DECLARE c CURSOR WITH HOLD FOR SELECT public.note()',
    'DEALLOCATE lookup; PREPARE lookup (oid) AS SELECT WHERE public.note() > 0'] LOOP
    BEGIN EXECUTE s; EXCEPTION WHEN OTHERS THEN NULL; END;
  END LOOP;
  RETURN public.note();
END$$;
CREATE FUNCTION f() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN public.spy(); END';
CREATE TABLE partial (id serial PRIMARY KEY CHECK (id > f())); CREATE INDEX ON partial (id) WHERE id > f(); INSERT INTO partial DEFAULT VALUES;
CREATE FUNCTION inner_norm(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower($1)';
CREATE FUNCTION norm(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower($1)';
CREATE TABLE names AS SELECT 'A'::text n; CREATE INDEX ON names (norm(n));
CREATE OR REPLACE FUNCTION norm(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT inner_norm($1)';
SET ROLE other; CREATE TABLE borrowed AS SELECT 1 id; CREATE INDEX ON borrowed ((id + f()));
RESET ROLE; CREATE TABLE privileged AS SELECT 1 id; CREATE INDEX ON privileged ((id + f()));`

// wantIntact runs the quick and the full check.
func wantIntact(t *testing.T, o verify.Options) {
	t.Helper()
	for _, o.Quick = range []bool{true, false} {
		result := check(t, o)
		t.Logf("quick %t: %d relations, notes %q", o.Quick, result.Relations, result.Notes)
		for _, f := range result.Findings {
			t.Errorf("quick %t: finding for intact data: %s: %s", o.Quick, f.Kind, f)
		}
	}
}

func TestUsersCodeHasOnlyItsOwnersRights(t *testing.T) {
	c := pgtest.New(t, "autovacuum = off", "logging_collector = on", "log_filename = 'calls'", "constraint_exclusion = on")
	p := c.Primary
	p.SQL(applicationObjects, "SET ROLE app", filledTable("plain"), filledTable("secured"), "ALTER TABLE secured ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY")
	a, b := c.Standby("a", p), c.Standby("b", p)
	o := serve(t, c)
	o.Databases = []string{"postgres"}
	wantIntact(t, o)
	if report, err := verify.Tables(t.Context(), connector(p), []verify.Table{{Database: "postgres", Relation: "public.partial"}}); err != nil || len(report.Findings) > 0 {
		t.Errorf("Tables = %v, %v; want no finding", report.Findings, err)
	}
	t.Run("a standby cluster has no readers", func(t *testing.T) {
		p.SQL("CREATE EXTENSION amcheck")
		settle(c)
		o := o
		o.Primary, o.Standbys, o.Tables = a.Name, []string{b.Name}, []string{"partial", "partial_id_seq", "plain"}
		wantIntact(t, o)
	})
	for _, s := range c.Servers {
		log, err := os.ReadFile(filepath.Join(s.DataDir, "log", "calls"))
		testkit.Must(t, err)
		roles := map[string]bool{}
		for _, call := range regexp.MustCompile(`runs as <(\w+)>`).FindAllSubmatch(log, -1) {
			roles[string(call[1])] = true
		}
		if len(roles) != 1 || !roles["app"] {
			t.Errorf("on %s, the function of app ran as %v, want only app", s.Name, roles)
		}
	}
	t.Run("an older command gets its own digests or none", func(t *testing.T) {
		oid, err := strconv.ParseInt(p.SQL("SELECT 'partial'::regclass::oid"), 10, 64)
		testkit.Must(t, err)
		want := p.SQL("SELECT abs(hashtidextended(ctid, hashint4extended(id, 1))) FROM partial")
		if values, f := verify.ScanForOlderCommand(t.Context(), connector(p), oid); f != nil || fmt.Sprint(values) != "["+want+"]" {
			t.Errorf("with a reader: digests %v and finding %v, want %s", values, f, want)
		}
		if values, f := verify.ScanForOlderCommand(t.Context(), connector(a), oid); f == nil || f.Damaged() {
			t.Errorf("without a reader: digests %v and finding %v, want it unchecked", values, f)
		}
	})
	t.Run("each access finds a changed value", func(t *testing.T) {
		changed := []damage{{"plain", "", verify.RowsDiffer, changeValue}, {"secured", "", verify.RowsDiffer, changeValue}}
		settle(c)
		plant(t, a, changed)
		o.Tables = []string{"plain", "secured"}
		wantDamage(t, check(t, o).Findings, "a", changed)

		o.Tables = []string{"secured"}
		keepRunning(t, p, "SELECT txid_current()")
		wantDamage(t, check(t, o).Findings, "a", changed[1:])

		keepRunning(t, p, "UPDATE secured SET v = v WHERE id = 1") // COPY does not show these writes
		wantDamage(t, check(t, o).Findings, "a", []damage{{table: "secured", want: verify.Unchecked}})
	})
}

// keepRunning repeats a statement until the test ends.
func keepRunning(t *testing.T, s *pgtest.Server, sql string) {
	t.Helper()
	conn, err := connector(s)(t.Context(), "postgres")
	testkit.Must(t, err)
	var writer sync.WaitGroup
	t.Cleanup(writer.Wait)
	writer.Go(func() {
		for err == nil {
			_, err = conn.Exec(t.Context(), sql+"; SELECT pg_sleep(0.005)")
		}
		if _ = conn.Close(t.Context()); t.Context().Err() == nil {
			t.Errorf("cannot repeat %s: %v", sql, err)
		}
	})
}

func TestCheckLeavesStatisticsAndOtherServersAlone(t *testing.T) {
	c := pgtest.New(t, "autovacuum = off", "shared_preload_libraries = pg_stat_statements", "allow_system_table_mods = on",
		"logging_collector = on", "log_filename = 'statements'", "log_statement = all")
	p := c.Primary
	p.SQL("SET track_counts = off", "CREATE EXTENSION pg_stat_statements", filledTable("unused"), "CREATE TABLE nearby AS SELECT 1 id", "CREATE TABLE sharded AS SELECT 1 id",
		"CREATE TABLE pg_catalog.pg_dist_partition AS SELECT 'sharded'::regclass logicalrelid", "SELECT pg_stat_statements_reset()") // as Citus has it
	o := serve(t, c)
	o.Databases = []string{"postgres"}
	wantIntact(t, o)
	p.Stop() // flushes the statistics
	p.Start()
	if got := p.SQL("SELECT count(*) FROM pg_stat_statements WHERE query !~ '^SET |pg_stat_statements'"); got != "0" {
		t.Errorf("pg_stat_statements has %s of the check's queries, want none", got)
	}
	if got := p.SQL("SELECT sum(seq_scan + coalesce(idx_scan, 0)) FROM pg_stat_user_tables"); got != "0" {
		t.Errorf("the statistics count %s scans, want none", got)
	}
	log, err := os.ReadFile(filepath.Join(p.DataDir, "log", "statements"))
	testkit.Must(t, err)
	for table, want := range map[string]bool{"nearby": true, "sharded": false} {
		if got := regexp.MustCompile(`(COPY|FROM|ONLY) public\.` + table).Match(log); got != want {
			t.Errorf("the check has queried %s: %t, want %t", table, got, want)
		}
	}
}
