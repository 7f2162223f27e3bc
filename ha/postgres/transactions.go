// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

var _ ha.TransactionEnder = (*Engine)(nil)

// olderTransactions selects the clients' transactions that are older than $1 seconds.
const olderTransactions = ` FROM pg_stat_get_activity(NULL)
WHERE backend_type = 'client backend' AND usesysid IS NOT NULL AND datid IS NOT NULL
  AND application_name NOT LIKE 'gausskit:%' AND xact_start < now() - make_interval(secs => $1)`

// DescribeTransactions implements [ha.TransactionEnder].
func (e *Engine) DescribeTransactions(ctx context.Context, age time.Duration) (text string, err error) {
	asked := time.Now()
	err = e.onRunningServer(ctx, func(conn *pgx.Conn) (err error) {
		text, err = describeTransactions(ctx, conn, age+time.Since(asked))
		return err
	})
	return text, e.failed("list open transactions", err)
}

// EndTransactions implements [ha.TransactionEnder]. It spares a commit that waits for standbys, which would
// otherwise become visible before they have it.
func (e *Engine) EndTransactions(ctx context.Context, age time.Duration) error {
	return e.failed("end long transactions", e.onRunningServer(ctx, func(conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, "SELECT pg_terminate_backend(pid)"+olderTransactions+" AND wait_event IS DISTINCT FROM 'SyncRep'", age.Seconds())
		return err
	}))
}

func (e *Engine) onRunningServer(ctx context.Context, f func(*pgx.Conn) error) error {
	srv, err := e.procs.findCertain(ctx)
	if err != nil {
		return err
	}
	return e.local.onSession(ctx, srv, f)
}

// describeTransactions reads the catalogs only if there is such a transaction, which may have locked them.
func describeTransactions(ctx context.Context, conn *pgx.Conn, age time.Duration) (string, error) {
	list := func(names string) ([]engine.Transaction, error) {
		query := "SELECT pid::text, " + names + ", application_name, extract(epoch FROM xact_start)::bigint" + olderTransactions + " ORDER BY xact_start, pid"
		rows, _ := conn.Query(ctx, query, age.Seconds()) // CollectRows returns the error
		return pgx.CollectRows(rows, pgx.RowToStructByPos[engine.Transaction])
	}
	all, err := list("usesysid::text, datid::text")
	if err != nil || len(all) == 0 {
		return "", err
	}
	err = pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{BeginQuery: "BEGIN; SET LOCAL lock_timeout = '50ms'"}, func(pgx.Tx) error {
		named, err := list("pg_get_userbyid(usesysid)::text, coalesce((SELECT datname::text FROM pg_database WHERE oid = datid), '')")
		if err == nil {
			all = named
		}
		return err
	})
	if err != nil && !sqlstate.Is(err, lockNotAvailable) {
		return "", err
	}
	return engine.DescribeTransactions(all), nil
}
