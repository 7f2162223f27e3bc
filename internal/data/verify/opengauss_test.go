// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package verify_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// gaussCatalogs adds the objects that the queries for openGauss use.
const gaussCatalogs = `CREATE TABLE pg_catalog.gs_db_privilege (roleid oid);
CREATE TABLE pg_catalog.pg_partition (oid oid, parentid oid, relfilenode oid, reltablespace oid, parttype "char");
CREATE FUNCTION pg_catalog.pg_partition_filepath(oid) RETURNS text LANGUAGE sql AS 'SELECT NULL::text';
CREATE FUNCTION pg_catalog.working_version_num() RETURNS int LANGUAGE sql AS 'SELECT 92862';
ALTER SCHEMA public OWNER TO CURRENT_USER;`

// gaussNames replaces the columns and parameters that cannot be added to PostgreSQL.
type gaussNames struct{ net.Conn }

func (c gaussNames) Write(message []byte) (int, error) {
	var q pgproto3.Query
	if message[0] != 'Q' || q.Decode(message[5:]) != nil {
		return c.Conn.Write(message)
	}
	q.String = strings.NewReplacer("p.indisusable", "true", "indisusable", "true", "c.parttype", "CASE c.relname WHEN 'split_pkey' THEN 'p' ELSE 'n' END",
		"enable_double_write", "data_checksums", "enable_incremental_checkpoint", "data_checksums").Replace(q.String)
	changed, err := q.Encode(nil)
	if err == nil {
		_, err = c.Conn.Write(changed)
	}
	return len(message), err
}

// TestOpenGaussSteps uses PostgreSQL, which plans queries and computes checksums as openGauss does.
func TestOpenGaussSteps(t *testing.T) {
	p := pgtest.New(t, "autovacuum = off", "allow_system_table_mods = on").Primary
	p.SQL(gaussCatalogs, `CREATE ROLE app; GRANT ALL ON SCHEMA public TO app; CREATE SCHEMA theirs AUTHORIZATION app;
CREATE TABLE ours (id int PRIMARY KEY); CREATE TABLE theirs.guest (id int); SET ROLE app;
CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items SELECT generate_series(1, 20000); CREATE MATERIALIZED VIEW totals AS SELECT 1 n;
CREATE FUNCTION f() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN
  IF current_setting('application_name') = 'gausskit:verify' THEN RAISE 'called by the check'; END IF; RETURN 0; END$$;
RESET ROLE; CREATE TABLE borrowed (id int); CREATE INDEX ON borrowed (id) WHERE id > f()`, "CHECKPOINT")
	plain, err := connector(p)(t.Context(), "postgres")
	testkit.Must(t, err)
	cfg, dial := plain.Config(), plain.Config().DialFunc
	testkit.Must(t, plain.Close(t.Context()))
	cfg.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		return gaussNames{conn}, err
	}
	connect := func(ctx context.Context, _ string) (*pgx.Conn, error) { return pgx.ConnectConfig(ctx, cfg) }
	want := func(name, kind, between, access string, damage verify.Kind) {
		t.Helper()
		oid, err := strconv.ParseInt(p.SQL("SELECT '"+name+"'::regclass::oid"), 10, 64)
		testkit.Must(t, err)
		got, f := verify.CheckAsGauss(t.Context(), connect, oid, kind, func() { p.SQL(between) })
		if f == nil {
			f = &verify.Finding{}
		}
		if got != access || f.Kind != damage {
			t.Errorf("%s has the access %q and the finding %q (%s); want %q and %q", name, got, f.Kind, f.Detail, access, damage)
		}
	}
	const nothing = "SELECT 1"
	want("ours", "r", nothing, "", "")
	want("theirs.guest", "r", nothing, "copy", "")
	want("borrowed", "r", nothing, "copy", "")
	want("totals", "m", nothing, "unread", "")
	want("items", "r", "SET ROLE app; CREATE INDEX ON items (id) WHERE id > f(); RESET ROLE", "copy", "")
	p.SQL("INSERT INTO gs_db_privilege VALUES ('app'::regrole)", "CHECKPOINT")
	want("ours", "r", nothing, "copy", "")
	index := fileOf(p, "items_pkey")
	edit(t, index, func(data []byte) []byte {
		data[40*8192+8] ^= 1
		return data
	})
	want("items", "r", nothing, "copy", verify.InvalidPage)
	p.SQL("CREATE TABLE split (id int PRIMARY KEY); INSERT INTO pg_partition VALUES (1, 'split_pkey'::regclass, pg_relation_filenode('items_pkey'), 0, 'x')")
	want("split", "r", nothing, "copy", verify.InvalidPage)
	testkit.Must(t, os.Remove(index))
	want("items", "r", nothing, "copy", verify.MissingFile)

	for _, step := range []struct{ sql, want string }{
		{nothing, "older than 5.0.1"},
		{"CREATE FUNCTION pg_catalog.to_interval(text, int) RETURNS int LANGUAGE sql AS 'SELECT 1'", "older than 5.0.2"},
		{`CREATE COLLATION pg_catalog.gbk_bin FROM "C"`, "older than 5.0.3"},
		{"CREATE FUNCTION pg_catalog.float8_to_interval() RETURNS int STRICT LANGUAGE sql AS 'SELECT 1'", "[]"},
	} {
		p.SQL(step.sql)
		if got := fmt.Sprint(verify.OldCatalogs(t.Context(), connect)); !strings.Contains(got, step.want) {
			t.Errorf("notes after %q = %s, want %q", step.sql, got, step.want)
		}
	}
}
