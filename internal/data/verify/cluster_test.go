// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package verify_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// serve starts an agent for each server, and returns the options that check all of them.
func serve(t testing.TB, c *pgtest.Cluster) verify.Options { return serveWith(t, c, connector) }

func serveWith(t testing.TB, c *pgtest.Cluster, connector func(*pgtest.Server) verify.Connect) verify.Options {
	store := memory.New()
	o := verify.Options{Store: store, Cluster: "c", Primary: c.Primary.Name}
	var agents sync.WaitGroup
	t.Cleanup(agents.Wait)
	for _, s := range c.Servers {
		agents.Go(func() {
			verify.Agent{Store: store, Cluster: "c", Member: s.Name, Connect: connector(s)}.Run(t.Context())
		})
		if s != c.Primary {
			o.Standbys = append(o.Standbys, s.Name)
		}
	}
	return o
}

func check(t testing.TB, o verify.Options) verify.Result {
	t.Helper()
	result, err := verify.Cluster(t.Context(), o)
	testkit.Must(t, err)
	return result
}

func changeValue(t testing.TB, path string) {
	editBlock(t, path, 77, func(page []byte) { page[bytes.Index(page, []byte("value "))] = 'V' })
}

// silentDamage lists damage in pages with valid checksums, outside the sample of the quick check.
func silentDamage() []damage {
	return []damage{
		{"changed_value", "", verify.RowsDiffer, changeValue},
		{"lost_row", "", verify.RowsDiffer, func(t testing.TB, path string) {
			editBlock(t, path, 77, func(page []byte) { binary.LittleEndian.PutUint32(page[20+4*9:], 3<<15) })
		}},
		{"zeroed_page", "", verify.RowsDiffer, zero(77, 78)},
		{"revived_row", "", verify.RowsDiffer, func(t testing.TB, path string) {
			editBlock(t, path, 0, func(page []byte) {
				row := tuple(page, 1)
				clear(row[4:8])
				row[21] = row[21]&^0x04 | 0x08 // xmax is invalid instead of committed
			})
		}},
		{"bad_row_header", "", verify.CorruptHeap, func(t testing.TB, path string) {
			editBlock(t, path, 77, func(page []byte) { tuple(page, 3)[22] = 200 })
		}},
		{"index_order", "_pkey", verify.CorruptIndex, func(t testing.TB, path string) {
			editBlock(t, path, 5, func(page []byte) { binary.NativeEndian.PutUint32(tuple(page, 50)[8:], 1) })
		}},
		{"deep_bit", "", verify.InvalidPage, func(t testing.TB, path string) {
			edit(t, path, func(data []byte) []byte { data[78*blockSize-20] ^= 1; return data })
		}},
	}
}

// A standby whose snapshots are older than the primary's has deleted rows whose TOAST values are gone. Here a
// prepared transaction keeps the snapshots old, and pg_surgery removes the values.
func TestOnlyVisibleRowsNeedTheirToastValues(t *testing.T) {
	c := pgtest.New(t, "autovacuum = off", "max_prepared_transactions = 1")
	p := c.Primary
	if p.SQL("SELECT count(*) FROM pg_available_extensions WHERE name = 'pg_surgery'") == "0" {
		t.Skip("needs the extension pg_surgery of PostgreSQL 14 or later")
	}
	c.Standby("a", p)
	p.SQL("CREATE EXTENSION pg_surgery", "CREATE TABLE documents (id int, body text); ALTER TABLE documents ALTER body SET STORAGE EXTERNAL",
		"INSERT INTO documents SELECT i, repeat('x', 9000) FROM generate_series(1, 2) i",
		"BEGIN; SELECT txid_current(); PREPARE TRANSACTION 'old'")
	toast := p.SQL("SELECT reltoastrelid::regclass FROM pg_class WHERE relname = 'documents'")
	removeFirstValue := func() {
		chunks := p.SQL(fmt.Sprintf("SELECT array_agg(ctid) FROM %s WHERE chunk_id = (SELECT min(chunk_id) FROM %[1]s)", toast))
		p.SQL(fmt.Sprintf("SELECT heap_force_kill('%s', '%s')", toast, chunks))
	}
	o := serve(t, c)
	o.Databases, o.Tables = []string{"postgres"}, []string{"documents"}

	removeFirstValue()
	p.SQL("DELETE FROM documents WHERE id = 1")
	settle(c)
	if result := check(t, o); len(result.Findings) > 0 {
		t.Errorf("findings without the value of a deleted row = %v, want none", result.Findings)
	}
	removeFirstValue()
	settle(c)
	if found := check(t, o).Damage(); !strings.Contains(fmt.Sprint(found), "row (0,2): toast value") {
		t.Errorf("damage without the value of a visible row = %v, want row (0,2)", found)
	}
}

// TestEmptiedFileOfASmallTable truncates tables that have no index to show the loss. With checksums, the
// primary's first read of a page logs its image, and replay restores the standby's file from that.
func TestEmptiedFileOfASmallTable(t *testing.T) {
	c := pgtest.New(t, "autovacuum = off", "wal_log_hints = on")
	p := c.Primary
	a := c.Standby("a", p)
	c.Standby("b", p)
	p.SQL("CREATE TABLE seen AS SELECT 'row'::text v", "SELECT * FROM seen", "CREATE TABLE unseen AS SELECT 'row'::text v")
	settle(c)
	empty := func(t testing.TB, path string) { edit(t, path, func([]byte) []byte { return nil }) }
	all := []damage{{"seen", "", verify.RowsDiffer, empty}, {"unseen", "", verify.RowsDiffer, empty}}
	plant(t, a, all)
	o := serve(t, c)
	o.Databases, o.Tables = []string{"postgres"}, []string{"seen", "unseen"}
	found := check(t, o).Findings
	for _, d := range all {
		reported := slices.ContainsFunc(found, func(f verify.Finding) bool { return f.Relation == "public."+d.table && f.Member == "a" && f.Damaged() })
		rows := a.SQL("SELECT count(*) FROM " + d.table)
		t.Logf("%s: %s rows on the standby, reported: %t", d.table, rows, reported)
		if !reported && (rows != "1" || d.table == "seen") {
			t.Errorf("%s has %s rows on the standby, and the findings are %v; want it reported", d.table, rows, found)
		}
	}
}

func TestClusterFindsEachKindOfDamage(t *testing.T) {
	c := pgtest.New(t, "max_prepared_transactions = 2", "autovacuum = off")
	p := c.Primary
	all := append(physicalDamage(), silentDamage()...)
	if p.SQL("SELECT current_setting('server_version_num')::int < 140000") == "t" { // amcheck checks no tables
		all = slices.DeleteFunc(all, func(d damage) bool { return d.want == verify.CorruptHeap })
	}
	for _, d := range all {
		p.SQL(filledTable(d.table))
	}
	p.SQL(vacuumDamaged)
	p.SQL(untidy...)
	p.SQL(filledTable("on_primary"), "CREATE SEQUENCE behind; SELECT setval('behind', 500)",
		"CREATE TABLE toasted (v text); ALTER TABLE toasted ALTER v SET STORAGE EXTERNAL; INSERT INTO toasted VALUES (repeat('value ', 200000))",
		"CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no DDL''; END'",
		"CREATE EVENT TRIGGER refuse ON ddl_command_start WHEN TAG IN ('CREATE FUNCTION') EXECUTE FUNCTION refuse()")
	p.SQL("DELETE FROM revived_row WHERE id = 1")
	all = append(all, damage{"behind", "", verify.SequenceDiffers, func(t testing.TB, path string) {
		editBlock(t, path, 0, func(page []byte) { binary.NativeEndian.PutUint64(tuple(page, 1)[24:], 499) })
	}})
	a, b := c.Standby("a", p), c.Standby("b", p)
	o := serve(t, c)
	if result := check(t, o); len(result.Findings) > 0 || result.Databases != 3 {
		t.Fatalf("undamaged cluster: %d databases and findings %v, want 3 and none", result.Databases, result.Findings)
	}
	for _, s := range c.Servers {
		s.Await("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'gausskit:verify'", "0")
		s.Await("SELECT count(*) FROM pg_proc WHERE probin LIKE '%amcheck'", "0")
	}

	settle(c)
	toast := fileOf(a, a.SQL("SELECT reltoastrelid::regclass FROM pg_class WHERE relname = 'toasted'"))
	all = append(all, damage{"toasted", "", verify.RowsDiffer, func(t testing.TB, _ string) { changeValue(t, toast) }})
	plant(t, a, all)
	result := check(t, o) // only a check of all databases can advise a reinit
	o.Databases = []string{"postgres"}
	wantDamage(t, result.Findings, "a", all)
	for _, f := range result.Findings {
		if f.Kind == verify.RowsDiffer && (f.Undecided || !strings.Contains(f.Fix, "reinitialize a")) {
			t.Errorf("%s: fix %q, want the reinit of a", f, f.Fix)
		}
	}

	t.Run("two members cannot tell which is right", func(t *testing.T) {
		o := o
		o.Standbys, o.Tables = []string{a.Name}, []string{"changed_value"}
		if found := check(t, o).Findings; len(found) != 1 || !found[0].Undecided {
			t.Errorf("findings %+v, want one that is undecided", found)
		}
	})
	t.Run("the standbys outvote the primary", func(t *testing.T) {
		onPrimary := []damage{{"on_primary", "", verify.RowsDiffer, changeValue}}
		plant(t, p, onPrimary)
		o := o
		o.Tables = []string{"public.on_primary"}
		wantDamage(t, check(t, o).Findings, "p", onPrimary)
	})
	t.Run("a standby that does not replay is not compared", func(t *testing.T) {
		b.SQL("SELECT pg_wal_replay_pause()")
		p.SQL("CHECKPOINT") // PostgreSQL 13 pauses at the next record
		b.Await("SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'startup'", "RecoveryPause")
		p.SQL("DELETE FROM part1 WHERE id > 500 AND id < 600")
		o := o
		o.Standbys, o.Tables, o.Wait = []string{b.Name}, []string{"part1"}, time.Second
		if result := check(t, o); len(result.Damage()) > 0 || result.Members[1].Complete {
			t.Errorf("findings %v and members %v, want no damage and b incomplete", result.Findings, result.Members)
		}
	})
	t.Run("a misspelled table is an error", func(t *testing.T) {
		o := o
		o.Standbys, o.Tables = nil, []string{"absent"}
		if _, err := verify.Cluster(t.Context(), o); !errors.Is(err, verify.ErrNotFound) {
			t.Errorf("error %v, want ErrNotFound", err)
		}
	})
}

// workload returns one random transaction, or a statement that cannot run in one.
func workload() string {
	id := rand.IntN(10000) + 1
	statements := []string{
		"UPDATE busy SET v = md5(random()::text) WHERE id = %d",
		"UPDATE busy SET v = v WHERE id BETWEEN %[1]d AND %[1]d + 50",
		"UPDATE counter SET n = %d",
		"SET LOCAL synchronous_commit = off; UPDATE counter SET n = 1 - n %% 2 + 0 * %d",
		"INSERT INTO queue (v) VALUES (repeat(md5('%d'), 200)); DELETE FROM queue WHERE id < currval('queue_id_seq') - 20",
		"BEGIN; DELETE FROM busy WHERE id = %d; SELECT nextval('down'), nextval('ring'); ROLLBACK",
		"BEGIN; SAVEPOINT s; SELECT FROM busy WHERE id = %[1]d FOR SHARE; SAVEPOINT t; UPDATE busy SET v = 'sub' WHERE id = %[1]d; COMMIT",
		"SELECT lo_unlink(lo_from_bytea(0, '%d'))",
	}
	return fmt.Sprintf(statements[rand.IntN(len(statements))], id)
}

var maintenance = []string{
	"VACUUM busy, queue, counter", "ANALYZE busy", "TRUNCATE churn; INSERT INTO churn SELECT generate_series(1, 3000)",
	"CREATE TABLE brief AS SELECT generate_series(1, 1000) n; CREATE INDEX ON brief (n)", "ALTER TABLE brief ADD m serial", "VACUUM FULL churn",
	"DELETE FROM churn WHERE id > 100", "VACUUM churn", "DROP TABLE brief", "REINDEX INDEX CONCURRENTLY churn_pkey", "REFRESH MATERIALIZED VIEW filled", "CHECKPOINT",
}

func TestNoFalseReportBesideAWorkload(t *testing.T) {
	c := pgtest.New(t, "max_prepared_transactions = 2", "autovacuum_naptime = 1", "synchronous_commit = remote_apply", "max_wal_size = 64MB")
	p := c.Primary
	p.SQL(untidy...)
	p.SQL("COMMIT PREPARED 'pending'", filledTable("busy"), "CREATE TABLE counter (n int); INSERT INTO counter VALUES (0)",
		"CREATE TABLE queue (id serial PRIMARY KEY, v text)", "CREATE TABLE churn (id int PRIMARY KEY)")
	c.Standby("a", p)
	c.Standby("b", p, "recovery_min_apply_delay = 30ms")
	p.Set("synchronous_standby_names", "ANY 2 (a, b)") // a shows each commit well before the primary
	o := serve(t, c)
	o.Databases = []string{"postgres"}

	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	var commits atomic.Int64
	for client := range 4 {
		clients.Go(func() {
			conn, err := p.Connect(ctx)
			for i := 0; err == nil; i++ {
				sql := workload()
				if client == 0 {
					sql = maintenance[i%len(maintenance)]
				}
				if _, err = conn.Exec(ctx, sql); err != nil && strings.Contains(err.Error(), "40P01") {
					_, err = conn.Exec(ctx, "ROLLBACK")
				}
				commits.Add(1)
			}
			if ctx.Err() == nil {
				t.Errorf("client %d: %v; want no error before the end", client, err)
			}
		})
	}
	hot := []string{"busy", "counter", "queue", "queue_id_seq", "churn", "down", "ring", "filled", "pg_class"}
	for i, tables := range [][]string{nil, hot, hot, hot} {
		o.Tables = tables
		before := commits.Load()
		result := check(t, o)
		t.Logf("run %d: %d transactions, unchecked: %v", i, commits.Load()-before, result.Unchecked())
		if len(result.Damage()) > 0 || commits.Load() == before {
			t.Errorf("run %d: damage %v beside %d transactions, want no damage and some transactions", i, result.Damage(), commits.Load()-before)
		}
		withoutDDL := []string{"", "public.busy", "public.counter", "public.queue"}
		if slices.ContainsFunc(result.Unchecked(), func(f verify.Finding) bool { return slices.Contains(withoutDDL, f.Relation) }) {
			t.Errorf("run %d: unchecked %v, want at most tables with DDL", i, result.Unchecked())
		}
	}
	o.Quick, o.Tables = true, nil
	if damage := check(t, o).Damage(); len(damage) > 0 {
		t.Errorf("quick check: damage %v, want none", damage)
	}
}

func TestInterruptedCheckLeavesNothing(t *testing.T) {
	c := pgtest.New(t)
	c.Standby("a", c.Primary)
	o := serve(t, c)
	o.Rate = 1 << 10
	ctx, interrupt := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer interrupt()
	running.Go(func() {
		if result, err := verify.Cluster(ctx, o); err == nil || result.Members[0].Complete {
			t.Errorf("interrupted check: error %v and members %v, want an error and no complete member", err, result.Members)
		}
	})
	const sessions = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'gausskit:verify'"
	c.Primary.Await(sessions+" AND state = 'idle in transaction' AND backend_xmin IS NOT NULL", "1")
	if _, err := verify.Cluster(t.Context(), o); !errors.Is(err, verify.ErrBusy) {
		t.Errorf("second check: error %v, want ErrBusy", err)
	}
	interrupt()
	for _, s := range c.Servers {
		s.Await(sessions, "0")
	}
}
