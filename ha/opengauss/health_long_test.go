// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

func raises(code ha.AlarmCode) func(ha.Observation) bool {
	return func(o ha.Observation) bool {
		_, raised := o.Warnings.Get(code)
		return raised
	}
}

// TestRealServerHealth runs the checks that need a real server's statistics, and the upgrade's own statements.
func TestRealServerHealth(t *testing.T) {
	const limit = 24
	m := realMembers(t, 2, map[string]string{"max_connections": fmt.Sprint(limit)})[0]
	ctx := t.Context()
	noError(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	noError(t, m.execute(ctx, "CREATE USER app PASSWORD 'Of_the_app1'", "CREATE TABLE waits (n int)"))

	t.Run("connections", func(t *testing.T) {
		var open []*pgx.Conn
		connect := func() error {
			conn, err := gausspgx.Connect(ctx, m.engine.ConnString("postgres")+" user=app password=Of_the_app1")
			if err == nil {
				open = append(open, conn)
				t.Cleanup(func() { _ = conn.Close(context.Background()) })
			}
			return err
		}
		last := m.awaitObservation(t, "the count", func(o ha.Observation) bool { return o.Usage.MaxConnections == limit }).Usage
		t.Logf("without clients: %+v", last)
		m.awaitObservation(t, "the alarm at exactly the server's limit", func(o ha.Observation) bool {
			err := connect()
			if o.Usage != last {
				last = o.Usage
				t.Logf("%d clients, %+v, the next login: %v", len(open), last, err)
			}
			return sqlstate.Is(err, "53300") && raises(ha.AlarmConnectionsFull)(o) && o.Usage.Connections == limit && !o.Closed
		})
		noError(t, open[0].Close(ctx))
		m.awaitObservation(t, "the alarm to end with one free connection", func(o ha.Observation) bool { return !raises(ha.AlarmConnectionsFull)(o) })
	})

	t.Run("read-only databases", func(t *testing.T) {
		noError(t, m.execute(ctx, "CREATE DATABASE orders", "ALTER DATABASE orders SET default_transaction_read_only = on"))
		m.awaitObservation(t, "refused writes", func(o ha.Observation) bool { return o.WritesRefused != "" })
		noError(t, m.execute(ctx, "DROP DATABASE orders"))
		m.awaitObservation(t, "accepted writes", func(o ha.Observation) bool { return o.WritesRefused == "" })
	})

	t.Run("waiting commit", func(t *testing.T) {
		noError(t, m.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2"}}))
		done := make(chan error, 1)
		go func() { done <- m.execute(ctx, "INSERT INTO waits VALUES (1)") }()
		defer func() { noError(t, m.engine.SetSync(ctx, ha.SyncSet{}), <-done) }()
		o := m.awaitObservation(t, "a waiting commit", func(o ha.Observation) bool { return o.WaitingCommit != "" })
		t.Logf("the commit is %q", o.WaitingCommit)
	})

	t.Run("audited logins", func(t *testing.T) {
		const logins = "SELECT count(*) FROM pg_query_audit(now() - interval '15 seconds', now()) WHERE type = 'login_success' AND client_conninfo LIKE 'gausskit%'"
		began := time.Now()
		m.awaitObservation(t, "several checks of logins", func(ha.Observation) bool { return time.Since(began) > 16*time.Second })
		rows, err := m.queryIn(ctx, "postgres", logins)
		noError(t, err)
		if count := rows[0][0]; count != "0" && count != "1" {
			t.Errorf("the engine has logged in %s times in 15 seconds, want at most once", count)
		}
	})

	t.Run("hung logins", func(t *testing.T) {
		socket := filepath.Join(filepath.Dir(m.engine.LogFile()), fmt.Sprint(".s.PGSQL.", m.cfg.Port+1))
		noError(t, os.Rename(socket, socket+".old"))
		silent, err := net.Listen("unix", socket) // like a postmaster that accepts no connection
		noError(t, err, os.Chmod(socket, 0o777))
		m.awaitObservation(t, "a closed server", func(o ha.Observation) bool { return o.Closed && raises(ha.AlarmNoNewConnections)(o) })
		noError(t, silent.Close(), os.Rename(socket+".old", socket))
		m.awaitObservation(t, "an open server", func(o ha.Observation) bool { return o.Answers && !o.Closed })
	})

	t.Run("index of pg_proc", func(t *testing.T) { checkPrepareRebuildsIndex(t, m) })
}

func (m *member) queryIn(ctx context.Context, database, sql string) (rows [][]string, err error) {
	conn, err := gausspgx.Connect(ctx, m.engine.ConnString(database)+" password="+string(m.cfg.Password))
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	results, err := conn.PgConn().Exec(ctx, sql).ReadAll()
	for _, result := range results {
		for _, row := range result.Rows {
			var values []string
			for _, value := range row {
				values = append(values, string(value))
			}
			rows = append(rows, values)
		}
	}
	return rows, err
}

func checkPrepareRebuildsIndex(t *testing.T, m *member) {
	ctx := t.Context()
	serve := func(r gausscatalog.Request) (s gausscatalog.State) {
		request, err := json.Marshal(r)
		noError(t, err)
		answer, err := m.engine.ServeUpgrade(ctx, request)
		noError(t, err, json.Unmarshal(answer, &s))
		return s
	}
	version := serve(gausscatalog.Request{Action: gausscatalog.Inspect}).Working
	serve(gausscatalog.Request{Action: gausscatalog.SetPin, Pin: gausscatalog.Pin{Programs: version, Working: version, Upgrading: true}})
	home, next := t.TempDir(), version+1
	script := fmt.Sprintf("upgrade_sql/upgrade_catalog_maindb/upgrade_catalog_maindb_%d_%03d.sql", next/1000, next%1000)
	noError(t, os.CopyFS(home, fstest.MapFS{script: {Data: []byte("SELECT 1")}}))
	server := gausscatalog.Server{
		Query: m.queryIn, Log: zap.NewNop(),
		Gsql: func(ctx context.Context, database string, _ int, input []byte) (command.Output, error) {
			_, err := m.queryIn(ctx, database, string(input))
			return command.Output{}, err
		},
	}
	files := func() (all []string) {
		for _, database := range []string{"postgres", "template0", "template1"} {
			rows, err := m.queryIn(ctx, database, "SELECT pg_relation_filenode('pg_proc_proname_args_nsp_new_index')")
			noError(t, err)
			all = append(all, rows[0][0])
		}
		return all
	}
	before, began := files(), time.Now()
	permit := custody.Judge(custody.Upgrade, custody.Facts{Consent: true}).Permit
	noError(t, server.Run(ctx, permit, gausscatalog.Request{Action: gausscatalog.Prepare, Span: gausscatalog.Span{From: version, To: next}}, home))
	t.Logf("prepared in %v", time.Since(began))
	for i, file := range files() {
		if file == before[i] {
			t.Errorf("the index of database %d still has the file %s (before: %s), want a new one", i, file, strings.Join(before, " "))
		}
	}
}
