// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

// TestOracleFindsDamage runs the workload on a primary with a standby, and then damages the data in
// one way after another.
func TestOracleFindsDamage(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cluster := pgtest.New(t, "wal_level = logical", "max_prepared_transactions = 500", "shared_preload_libraries = pg_prewarm")
	cluster.Primary.SQL("CREATE DATABASE orders ENCODING UTF8 TEMPLATE template0", "CREATE ROLE dba LOGIN SUPERUSER PASSWORD 'dba'")
	standby := cluster.Standby("s", cluster.Primary)
	server := func(s *pgtest.Server) untidy.Server {
		return untidy.Server{Name: s.Name, DSN: fmt.Sprintf("host=127.0.0.1 port=%d user=dba password=dba dbname=orders sslmode=disable", s.Port)}
	}
	p, s := server(cluster.Primary), server(standby)
	sql := func(statements ...string) string {
		t.Helper()
		value, err := p.Query(ctx, statements...)
		testkit.Must(t, err)
		return value
	}
	db, err := untidy.Create(ctx, untidy.Config{Servers: []untidy.Server{p, s}, Publisher: untidy.NewPublisher(t, "127.0.0.2"), Interval: 2 * time.Millisecond}, p)
	testkit.Must(t, err)
	defer db.Start(ctx)()
	work := func(writes int) {
		want := db.Counts().Acknowledged + writes
		testkit.Eventually(t, func() error {
			if got := db.Counts(); got.Acknowledged < want || got.Refused == 0 {
				return fmt.Errorf("the writes are %+v, want %d acknowledged and some refused", got, want)
			}
			return nil
		})
	}
	work(400)
	testkit.Must(t, db.Check(ctx, p, s))
	resume, err := db.FinishPrepared(ctx, p)
	testkit.Must(t, err)
	resume()
	testkit.Must(t, db.Resubscribe(ctx, p))
	mark := db.Mark()
	work(50)
	defer db.Pause()()
	sql("CHECKPOINT") // so that the standby does not restore damaged pages from the WAL when it restarts
	testkit.Must(t, db.Check(ctx, p, s))
	finds := func(err error, want string) {
		t.Helper()
		if !errors.Is(err, untidy.ErrDifference) || !strings.Contains(err.Error(), want) {
			t.Errorf("the oracle returns %v, want a difference with %q", err, want)
		}
	}
	finds(db.CheckRestored(ctx, p, mark), "rows are present, but must be absent")

	// An index that is not ready receives no new entries.
	const ready = "UPDATE pg_index SET indisready = %t WHERE indexrelid = 'untidy.history_pkey'::regclass"
	for _, c := range []struct{ damage, want string }{
		{"DELETE FROM untidy.feed WHERE id = (SELECT min(id) FROM untidy.feed)", "s: feed: 1 rows are missing"},
		{"DELETE FROM untidy.orders WHERE id = (SELECT min(id) FROM untidy.orders)", "p: orders: 1 rows are missing"},
		{"UPDATE untidy.accounts SET orders = 0", "the accounts do not match"},
		{"INSERT INTO untidy.transfers VALUES (0, '')", "transfers: 1 rows were never written"},
		{"SELECT lo_put(max(object), 2100, 'x') FROM untidy.documents", "documents: 1 rows have wrong values"},
		{"SELECT setval('untidy.serials', 1)", "orders beyond the sequence"},
		{"ROLLBACK PREPARED '" + sql("SELECT max(gid) FROM pg_prepared_xacts") + "'", "prepared transactions: 1 rows are missing"},
		{fmt.Sprintf(ready+"; UPDATE untidy.history SET id = 0 WHERE id = 1; "+ready, false, true), "history: the index differs from the heap"},
	} {
		sql(c.damage)
		finds(db.Check(ctx, p, s), c.want)
	}

	file, err := os.OpenFile(filepath.Join(standby.DataDir, sql("SELECT pg_relation_filepath('untidy.summary')")), os.O_WRONLY, 0)
	testkit.Must(t, err)
	standby.Stop()
	_, err = file.WriteAt([]byte("damage"), 4000)
	testkit.Must(t, errors.Join(err, file.Close()))
	standby.Start()
	finds(db.Check(ctx, p, s), "cannot read summary on s")
}
